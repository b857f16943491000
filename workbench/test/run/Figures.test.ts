import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem, Schema } from "effect"
import { NodeFileSystem } from "@effect/platform-node"
import * as Zlib from "node:zlib"
import * as Edn from "../../data/Edn.ts"
import { canonical } from "../../data/JsonValue.ts"
import { figures, resultsOf } from "../../run/Figures.ts"
import { WorkloadName } from "../../workloads/Workloads.ts"
import { loadRun, recordedRuns } from "../support/stored-runs/recordedRuns.ts"

const folder = `${import.meta.dirname}/../recorded`

/** The runs whose Maelstrom results are recorded in full, with those results. */
const results = Effect.gen(function* () {
  const fileSystem = yield* FileSystem.FileSystem
  const names = yield* Effect.filter(yield* recordedRuns, (name) =>
    fileSystem.exists(`${folder}/${name}/results.edn.gz`)
  )
  return yield* Effect.forEach(names, (name) =>
    Effect.gen(function* () {
      const text = Zlib.gunzipSync(yield* fileSystem.readFile(`${folder}/${name}/results.edn.gz`)).toString()
      const { workload } = yield* loadRun(name)
      return { name, workload, written: Edn.parse(text) }
    })
  )
}).pipe(Effect.provide(NodeFileSystem.layer))

const all = (await Effect.runPromise(results)).flatMap(({ name, workload, written }) =>
  Schema.is(WorkloadName)(workload) ? [{ name, workload, written }] : []
)

describe("the results of a run", () => {
  it.each(all)("are read from Maelstrom's results, and written back unchanged: $name", ({ workload, written }) => {
    const schema = resultsOf(workload)
    const read = Schema.decodeUnknownSync(schema)(written)
    assert.strictEqual(canonical(Schema.encodeSync(schema)(read)), canonical(written))
    // Results in an unknown form keep only their validity.
    assert.isTrue(read.stats !== undefined && "byF" in read.stats)
    assert.isTrue(read.net !== undefined && "servers" in read.net)
    const { okFraction, serverMessagesPerOperation } = figures(workload, read)
    assert.isNumber(okFraction)
    assert.isNumber(serverMessagesPerOperation)
  })

  it("are tested with Maelstrom's recorded results of more than three workloads", () => {
    assert.isAbove(new Set(all.map(({ workload }) => workload)).size, 3)
  })
})
