import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { layer } from "../../../../src/challenges/5-log/other-authors/primary.ts"
import { LinKv, SeqKv } from "../../../../src/services/kv/Kv.ts"
import type { Settings } from "../../../run/TestOptions.ts"
import { crashes, run } from "../../support/challenges/runs.ts"

const test = (commitStore: typeof LinKv | typeof SeqKv, settings: Settings) =>
  Effect.map(
    run(layer<LinKv | SeqKv>(commitStore), "kafka", {
      nodeCount: 2,
      concurrency: 4,
      rate: 100,
      timeLimit: "5 seconds",
      kv: "stale",
      finalReads: true,
      ...settings
    }),
    ({ history, problems }) => ({ crashed: crashes(history), names: problems.map((text) => text.split(":")[0]) })
  )

describe("logs that only the first node writes", () => {
  it.effect("keep acknowledged records through partitions and crashes", () =>
    Effect.gen(function* () {
      const faults = { nemesis: ["partition", "crash"], nemesisInterval: "1 second", latency: "5 millis" } as const
      const { crashed, names } = yield* test(LinKv, faults)
      assert.isAbove(crashed, 1)
      assert.deepStrictEqual(names, [])
    })
  )

  it.effect("append a record twice if the network duplicates its send", () =>
    Effect.map(test(LinKv, { faults: { loss: 0, duplicate: 0.2, reorder: 0 } }), ({ names }) =>
      assert.include(names, "duplicate")
    )
  )

  it.effect("show stale commits on the other nodes if only the first node writes them to seq-kv", () =>
    Effect.map(test(SeqKv, {}), ({ names }) => assert.deepStrictEqual(names, ["lost-commit"]))
  )

  it.effect("show a stale commit with the usual seq-kv too, in a random order of fibers", () =>
    Effect.map(
      test(SeqKv, {
        concurrency: 8,
        rate: 30,
        timeLimit: "2 seconds",
        kv: "maelstrom",
        finalReads: false,
        fibers: "random",
        seed: "21"
      }),
      ({ names }) => assert.deepStrictEqual(names, ["lost-commit"])
    )
  )
})
