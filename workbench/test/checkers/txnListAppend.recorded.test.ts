import { assert, describe, it } from "@effect/vitest"
import { Effect, Record, Schema } from "effect"
import type { Verdict } from "../../checkers/Verdict.ts"
import { check } from "../../workloads/TxnListAppend.ts"
import { Results } from "../../checkers/elle/Elle.ts"
import { loadRun, recordedRuns } from "../support/stored-runs/recordedRuns.ts"

const runs = (await Effect.runPromise(recordedRuns)).filter((name) => name.startsWith("la-"))

const checkRun = Effect.fnUntraced(function* (name: string) {
  const run = yield* loadRun(name)
  return { ...run, verdict: check(run.history, run.options) }
})

// Numbers of cases in place of the cases.
const figures = ({ results }: Verdict<Results>) => ({
  ...Schema.encodeSync(Results)(results),
  anomalies: Record.map(results.anomalies ?? {}, (cases) => ({ count: cases.length }))
})

// If reads disagree on an order, Elle uses one of the longest lists of a key, chosen by hashes. Its search for a cycle
// may also run out of time. As in `rw-stale-strict-1`, it may also report a G-nonadjacent-item for a G-single-item. So
// the numbers of cycles differ in these runs.
const undecided: { readonly [run: string]: { readonly only: ReadonlyArray<string> } } = {
  "la-lostupdate-1": { only: ["G-nonadjacent-item", "G1c", "cycle-search-timeout"] },
  "la-norepl-1": { only: [] },
  "la-norepl-2": { only: ["cycle-search-timeout"] },
  "la-stale-1": { only: ["G-nonadjacent-item-realtime"] }
}

describe("TxnListAppend, on recorded runs of Maelstrom", () => {
  it.effect.each(runs.filter((name) => undecided[name] === undefined))(
    "%s has the verdict, the anomalies and the models ruled out that Elle found, in the same numbers",
    (name) =>
      Effect.gen(function* () {
        const { expected, verdict } = yield* checkRun(name)
        assert.strictEqual(verdict.validity, expected.valid)
        assert.deepStrictEqual(
          figures(verdict),
          // For a valid history of lists, Elle reports nothing else.
          expected.valid === true ? { "valid?": true, "anomaly-types": [], anomalies: {} } : expected.workload
        )
      })
  )

  it.effect.each(Object.entries(undecided))(
    "%s has the same results, except for those that Elle leaves to chance",
    ([name, { only }]) =>
      Effect.gen(function* () {
        const { expected, verdict } = yield* checkRun(name)
        assert.deepStrictEqual([verdict.validity, expected.valid], [false, false])
        const { alsoNot, anomalyTypes, not } = verdict.results
        assert.deepStrictEqual([not, alsoNot], [expected.workload["not"], expected.workload["also-not"]])
        assert.deepStrictEqual([...anomalyTypes!, ...only].toSorted(), expected.workload["anomaly-types"])
      })
  )

  it.effect.each(runs)("%s shows an example of each anomaly with entries of the history", (name) =>
    Effect.gen(function* () {
      const { history, verdict } = yield* checkRun(name)
      assert.deepStrictEqual(
        verdict.anomalies.map((example) => example.name),
        verdict.results.anomalyTypes
      )
      for (const { operations } of [...verdict.anomalies, ...verdict.warnings]) {
        assert.isNotEmpty(operations)
        assert.isTrue(operations.every((operation) => history[operation.index] === operation))
      }
    })
  )

  it.effect.each(["la-ok-1", "la-ok-datomic-1"])("%s is valid, and nothing is found", (name) =>
    Effect.gen(function* () {
      const { verdict } = yield* checkRun(name)
      assert.deepStrictEqual([verdict.validity, verdict.anomalies, verdict.warnings], [true, [], []])
    })
  )
})
