import { assert, describe, it } from "@effect/vitest"
import { Effect, Record, Schema } from "effect"
import * as TxnListAppend from "../../workloads/TxnListAppend.ts"
import { check } from "../../workloads/TxnRwRegister.ts"
import { Results } from "../../checkers/elle/Elle.ts"
import type { Verdict } from "../../checkers/Verdict.ts"
import { loadRun, recordedRuns } from "../support/stored-runs/recordedRuns.ts"

const runs = await Effect.runPromise(recordedRuns)
const ofLists = runs.filter((name) => name.startsWith("la-"))
const ofRegisters = runs.filter((name) => name.startsWith("rw-"))

/** A cycle in results. */
interface CycleRecord {
  readonly steps: ReadonlyArray<{ readonly type: string }>
}

const checkRun = Effect.fnUntraced(function* (name: string) {
  const run = yield* loadRun(name)
  return { ...run, verdict: (ofLists.includes(name) ? TxnListAppend.check : check)(run.history, run.options) }
})

// Numbers of cases in place of the cases.
const figures = ({ results }: Verdict<Results>) => ({
  ...Schema.encodeSync(Results)(results),
  anomalies: Record.map(results.anomalies ?? {}, (cases) => ({ count: cases.length }))
})

const kinds = ({ warnings }: Verdict): ReadonlyArray<string> => [...new Set(warnings.map(({ name }) => name))]

describe("TxnRwRegister, on recorded runs of Maelstrom", () => {
  it.effect.each(ofRegisters.filter((name) => name !== "rw-stale-strict-1"))(
    "%s has the verdict, the anomalies and the models ruled out that Elle found, in the same numbers",
    (name) =>
      Effect.gen(function* () {
        const { expected, verdict } = yield* checkRun(name)
        assert.strictEqual(verdict.validity, expected.valid)
        assert.deepStrictEqual(figures(verdict), expected.workload)
      })
  )

  // Elle 0.2.2, which that Maelstrom has, takes the first cycle of a kind that it comes to, names it by its
  // explanation, and drops it without looking for another if that is the name of another kind. An edge that is in real
  // time and an anti-dependency, too, can stand for the former in its search and is explained as the latter: a
  // candidate for G-single-item-realtime then has two anti-dependencies, and the next kind is what it finds. 21 of the
  // 24 components have such edges. It is not its search's limit of time, which it would tell; where it begins follows
  // from hashes.
  it.effect("rw-stale-strict-1 has one cycle with a better name than Elle gave it", () =>
    Effect.gen(function* () {
      const { expected, verdict } = yield* checkRun("rw-stale-strict-1")
      assert.deepStrictEqual([verdict.validity, expected.valid], [false, false])
      assert.deepStrictEqual(expected.workload["anomaly-types"], [
        "G-nonadjacent-item-realtime",
        "G-single-item-realtime"
      ])
      assert.deepStrictEqual(expected.workload["anomalies"], {
        "G-nonadjacent-item-realtime": { count: 1 },
        "G-single-item-realtime": { count: 23 }
      })
      const { alsoNot, anomalies = {}, not } = verdict.results
      assert.deepStrictEqual(Object.keys(anomalies), ["G-single-item-realtime"])
      assert.deepStrictEqual([not, alsoNot], [expected.workload["not"], expected.workload["also-not"]])
      // One anti-dependency, and otherwise the order in real time: the name is right in every component.
      const cycles = (anomalies["G-single-item-realtime"] as ReadonlyArray<CycleRecord>).map(({ steps }) =>
        steps.map(({ type }) => type).toSorted()
      )
      assert.strictEqual(cycles.filter((types) => types.join() === "realtime,rw").length, 22)
      assert.strictEqual(cycles.filter((types) => types.join() === "realtime,realtime,rw").length, 2)
      assert.strictEqual(cycles.length, 24)
    })
  )

  it.effect.each([
    { name: "rw-g0-ru-1", warnings: ["G0"] },
    { name: "rw-g0-rc-1", warnings: ["G0"] },
    { name: "rw-writeecho-1", warnings: ["changed-write"] }
  ])("$name has a bug that Maelstrom does not notice", ({ name, warnings }) =>
    Effect.gen(function* () {
      const { verdict } = yield* checkRun(name)
      assert.isTrue(verdict.validity)
      assert.deepStrictEqual(kinds(verdict), warnings)
    })
  )

  it.effect.each(["rw-phantom-1", "rw-phantom-2"])("%s has values that no transaction wrote", (name) =>
    Effect.gen(function* () {
      const { verdict } = yield* checkRun(name)
      assert.deepStrictEqual(kinds(verdict), ["garbage-read"])
    })
  )

  // Keys are applied in halves, in the order of each transaction, so that halves of two transactions cross.
  it.effect.each(["rw-fractured-rc-1", "rw-fractured-si-1"])("%s has dirty writes", (name) =>
    Effect.gen(function* () {
      const { verdict } = yield* checkRun(name)
      assert.deepStrictEqual(kinds(verdict), ["G0"])
    })
  )

  // Bugs that Maelstrom does not judge: transactions applied in halves, reads from a stale copy, and writes lost in
  // transit.
  it.effect.each([
    { name: "rw-fractured-rc-1", atomic: ["observed-transaction-vanishes"], causal: [] },
    { name: "rw-g0-rc-1", atomic: ["observed-transaction-vanishes"], causal: [] },
    { name: "rw-staleall-rc-1", atomic: [], causal: ["missing-your-writes"] },
    { name: "rw-ok-goA6c-1", atomic: [], causal: ["PRAM-violation"] },
    { name: "rw-ok-strict-1", atomic: [], causal: [] },
    { name: "rw-writeskew-si-1", atomic: [], causal: [] },
    { name: "rw-norepl-rc-1", atomic: [], causal: [] }
  ])("$name is judged by monotonic-atomic-view and by causal", ({ atomic, causal, name }) =>
    Effect.gen(function* () {
      const { history, options } = yield* loadRun(name)
      const found = (model: "monotonic-atomic-view" | "causal") =>
        check(history, { ...options, consistencyModels: [model] }).results.anomalyTypes
      assert.deepStrictEqual([found("monotonic-atomic-view"), found("causal")], [atomic, causal])
    })
  )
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
  it.effect.each(ofLists.filter((name) => undecided[name] === undefined))(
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
})

describe("both checkers, on recorded runs of Maelstrom", () => {
  it.effect.each([...ofLists, ...ofRegisters])(
    "%s shows an example of each anomaly with entries of the history",
    (name) =>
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

  it.effect.each([
    "la-ok-1",
    "la-ok-datomic-1",
    "rw-ok-strict-1",
    "rw-ok-goA6c-1",
    "rw-lww-rc-1",
    "rw-indef-1",
    "rw-err13-1",
    "rw-writeskew-si-1",
    "rw-stale-ser-1",
    "rw-staleall-rc-1",
    "rw-norepl-ru-1",
    "rw-norepl-rc-1"
  ])("%s is valid, and nothing is found", (name) =>
    Effect.gen(function* () {
      const { verdict } = yield* checkRun(name)
      assert.deepStrictEqual([verdict.validity, verdict.anomalies, verdict.warnings], [true, [], []])
    })
  )
})
