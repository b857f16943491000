import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema, Struct } from "effect"
import * as Composite from "../../checkers/Composite.ts"
import { workloads } from "../../workloads/Workloads.ts"
import { canonical } from "../../data/JsonValue.ts"
import type { AnyWorkload } from "../../workloads/Workload.ts"
import { loadRun, recordedRuns } from "../support/stored-runs/recordedRuns.ts"

const all = await Effect.runPromise(recordedRuns)

// The transactional workloads and kafka have tests of their own.
const compared = all.filter((run) => /^(echo|uid|bc|gc|gs|pn|lin)-/.test(run))

/** Our results, some of which the recording lacks. */
const named: { readonly [name: string]: AnyWorkload | undefined } = workloads

const checkRun = Effect.fnUntraced(function* (name: string) {
  const run = yield* loadRun(name)
  const workload = named[run.workload]!
  const verdict = Composite.composite(workload)(run.history, run.options)
  return { ...run, verdict, encoded: Schema.encodeSync(workload.results)(verdict.results.workload) }
})

// Maelstrom lists wrong echoes in no particular order.
const inOrder = (results: { readonly [key: string]: unknown }) =>
  Array.isArray(results["errors"]) ? { ...results, errors: new Set(results["errors"].map(canonical)) } : results

describe("recorded runs", () => {
  describe.each(all)("%s", (name) => {
    it.effect("has the statistics, availability and exceptions that Maelstrom found", () =>
      Effect.gen(function* () {
        const { expected, history, options, exceptions, workload } = yield* loadRun(name)
        const stats = Composite.checkStats(history, named[workload]?.neverSucceeds).results
        assert.deepStrictEqual(Schema.encodeSync(Composite.StatsResults)(stats), expected.stats)
        const availability = Composite.checkAvailability(history, options).results
        assert.deepStrictEqual(Schema.encodeSync(Composite.AvailabilityResults)(availability), expected.availability)
        const kinds = Composite.checkExceptions(history, options).results.exceptions ?? []
        assert.strictEqual(
          kinds.reduce((sum, { count }) => sum + count, 0),
          exceptions
        )
      })
    )
  })

  describe.each(compared)("%s", (name) => {
    it.effect("gets Maelstrom's verdict, unless Maelstrom reached none", () =>
      Effect.gen(function* () {
        const { encoded, expected, verdict } = yield* checkRun(name)
        if (expected.valid === "unknown") {
          assert.isTrue(verdict.validity)
          return
        }
        assert.strictEqual(verdict.validity, expected.valid)
        const comparable = Struct.pick(encoded, Object.keys(expected.workload))
        assert.deepStrictEqual(inOrder(comparable), inOrder(expected.workload))
        assert.strictEqual(verdict.anomalies.length > 0, !expected.valid)
      })
    )
  })

  it.effect.each([
    { name: "echo-silent-1", warnings: ["unanswered"] },
    { name: "echo-malformed-1", warnings: ["malformed-reply"] },
    { name: "bc-forget-1", warnings: ["forgotten", "final-reads-disagree"] },
    { name: "bc-dup-1", warnings: ["duplicated"] },
    { name: "bc-phantom-1", warnings: ["phantom"] },
    { name: "bc-strings-1", warnings: ["wrong-type"] },
    { name: "gc-err11-1", warnings: ["refused"] }
  ])("$name has a bug that Maelstrom does not notice", ({ name, warnings }) =>
    Effect.gen(function* () {
      const { verdict } = yield* checkRun(name)
      assert.isTrue(verdict.validity)
      assert.deepStrictEqual([...new Set(verdict.warnings.map((anomaly) => anomaly.name))], warnings)
    })
  )

  it.effect.each(
    [
      ["echo-ok-1", "uid-ok-1", "uid-lists-1", "uid-kinds-1", "uid-err13-90-1"],
      ["bc-ok-goA3d-1", "bc-late-1", "gc-indef4-1", "pn-ok-1"],
      ["lin-ok-1", "lin-ok-raft-1", "lin-indef-1", "gs-ok-1"]
    ].flat()
  )("%s has no bug, and none is found", (name) =>
    Effect.gen(function* () {
      const { verdict } = yield* checkRun(name)
      assert.deepStrictEqual([verdict.anomalies, verdict.warnings], [[], []])
    })
  )
})
