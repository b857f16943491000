import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import type { ConsistencyModelName } from "../../../checkers/elle/ConsistencyModel.ts"
import { isProvedStrictlySerializable } from "../../../checkers/elle/StrictSerializability.ts"
import { type Objects, transactionHistory } from "../../../checkers/elle/Transaction.ts"
import type { History } from "../../../record/History.ts"
import * as TxnListAppend from "../../../workloads/TxnListAppend.ts"
import { check } from "../../../workloads/TxnRwRegister.ts"
import { sweep } from "../../support/sweep.ts"
import { loadRun, recordedRuns } from "../../support/stored-runs/recordedRuns.ts"
import { models } from "../../support/checkers/elle/byModel.ts"
import { causalRuns, CausalSteps } from "../../support/checkers/elle/causalRuns.ts"
import { clientRuns, Steps } from "../../support/checkers/elle/clientRuns.ts"
import { concurrent, registerHistory, serial } from "../../support/checkers/elle/registerHistory.ts"
import { storeRuns } from "../../support/checkers/elle/storeRuns.ts"

const isProved = (history: History, over?: Objects): boolean =>
  isProvedStrictlySerializable(transactionHistory(history, over))

const judgedBy: ReadonlyArray<ConsistencyModelName> = [
  "strict-serializable",
  "strong-session-snapshot-isolation",
  "read-uncommitted",
  ...models
]

const saysTheSameWithoutProof = (history: History) => {
  for (const model of isProved(history) ? judgedBy : []) {
    for (const nodeCount of [1, 3]) {
      const options = { consistencyModels: [model], concurrency: 3, nodeCount }
      const searched = check(history, options, () => false)
      assert.deepStrictEqual(check(history, options), searched, model)
    }
  }
}

const saysTheSameOfListsWithoutProof = (history: History) => {
  for (const model of isProved(history, "lists") ? judgedBy : []) {
    const options = { consistencyModels: [model], concurrency: 3, nodeCount: 3, availability: null }
    const searched = TxnListAppend.check(history, options, () => false)
    assert.deepStrictEqual(TxnListAppend.check(history, options), searched, model)
  }
}

const runs = (await Effect.runPromise(recordedRuns)).filter((name) => name.startsWith("rw-"))

describe("strict serializability", () => {
  it.prop("is proved for every history of a serial store", [Steps], ([steps]) => {
    assert.isTrue(isProved(clientRuns(steps)))
  })

  it.each(sweep(200))("is proved if many writes could have come first, seed %s", (seed) => {
    assert.isTrue(isProved(storeRuns({ seed, transactions: 2000, clients: 3 + (Number(seed) % 30) })))
  })

  it.each(sweep(200))("is proved for lists to which many clients append concurrently, seed %s", (seed) => {
    const clients = 3 + (Number(seed) % 30)
    assert.isTrue(isProved(storeRuns({ seed, transactions: 2000, clients, over: "lists" }), "lists"))
  })

  it.each<{ readonly what: string; readonly history: History }>([
    { what: "a read is stale", history: serial("w x 1", "w x 2", "r x 1") },
    { what: "a write is lost", history: concurrent("r x _, w x 1", "r x _, w x 2", "r x 1") },
    { what: "reads skew", history: concurrent("w x 1, w y 1", "r x 1, r y _") },
    { what: "writes skew", history: concurrent("r x _, w y 1", "r y _, w x 1", "r x 1, r y 1") },
    { what: "a transaction contradicts itself", history: serial("w x 1", "r x 1, r x _") },
    { what: "a failed write was read", history: registerHistory("0 begins w x 1", "0 aborts w x 1", "1 runs r x 1") },
    { what: "a read value was never written", history: serial("w x 1", "r x 1", "r y 1") },
    { what: "no transaction read another's writes", history: serial("w x 1", "r y _") },
    { what: "a value was written twice", history: serial("w x 1", "r x 1", "w y 1", "w y 1") },
    { what: "null was written", history: serial("w x 1", "r x 1", "w x _") },
    {
      what: "a reply belongs to another transaction",
      history: registerHistory("0 runs w x 1", "0 begins r x _", "0 commits r x 1, r y _")
    },
    {
      what: "a client continues after an unknown outcome",
      history: registerHistory("0 begins w x 1", "0 crashes w x 1", "0 runs r x _", "1 runs r x 1")
    }
  ])("is not proved if $what", ({ history }) => {
    assert.isFalse(isProved(history))
  })

  it("is abandoned quickly if one wrong read follows a correct history", () => {
    const history = storeRuns({ seed: "1", transactions: 40_000, clients: 10 })
    const wrong = serial("w x 1", "w x 2", "r x 1").map((entry) =>
      Object.assign({}, entry, { index: history.length + entry.index, process: 1e6 + Number(entry.process) })
    )
    assert.isTrue(isProved(history))
    assert.isFalse(isProved([...history, ...wrong]))
  })

  it("orders transactions of unknown outcome by the reads that observed them", () => {
    const crashed = ["0 begins w x 1", "0 crashes w x 1"]
    assert.isTrue(isProved(registerHistory(...crashed, "1 runs r x _", "1 runs w y 1", "1 runs r x 1, r y 1")))
    assert.isFalse(isProved(registerHistory(...crashed, "1 runs r x 1, w y 1", "1 runs r x _, r y 1")))
  })
})

describe("a proof of strict serializability", () => {
  it.prop("hides no anomaly in histories of clients", [Steps, Schema.Boolean], ([steps, delayed]) => {
    saysTheSameWithoutProof(clientRuns(steps, { delayed }))
  })

  it.prop("hides no anomaly in histories of replicas", [CausalSteps, Schema.Boolean], ([steps, whole]) => {
    saysTheSameWithoutProof(causalRuns(steps, { whole }))
  })

  it.each(sweep(200))("hides no anomaly if a read may be stale, seed %s", (seed) => {
    for (const clients of [2, 5, 20]) {
      saysTheSameWithoutProof(storeRuns({ seed, transactions: 50, clients, stale: 0.02 }))
    }
  })

  it.each(sweep(200))("hides no anomaly if a list may be stale, seed %s", (seed) => {
    for (const clients of [2, 5, 20]) {
      saysTheSameOfListsWithoutProof(storeRuns({ seed, transactions: 50, clients, stale: 0.02, over: "lists" }))
    }
  })

  it.effect.each(runs)("hides no anomaly in the recorded run %s", (name) =>
    Effect.map(loadRun(name), ({ history }) => saysTheSameWithoutProof(history))
  )
})
