import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Duration, Effect, FileSystem } from "effect"
import { readFileSync } from "node:fs"
import { runInNewContext } from "node:vm"
import { challenges } from "../../../../../src/challenges/registry.ts"
import { testOptions } from "../../../../plan/test-flags/TestFlags.ts"
import { usualSeed } from "../../../../plan/TestRequest.ts"
import * as TestOptions from "../../../../run/TestOptions.ts"
import { root } from "../../../support/sourceFiles.ts"
import { ending } from "../../../support/Sources.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"

/** Writes a project, and returns the source of its test. */
const init = Effect.fnUntraced(function* (id: string, folder: string) {
  yield* invoke(["init", id, folder, "--lang", "ts"])
  return yield* (yield* FileSystem.FileSystem).readFileString(`${folder}/node.test.ts`)
})

const strategy = (id: string, name: string) => `
import { findStrategy } from "${root}/src/challenges/Challenge.ts"
import { find } from "${root}/src/challenges/registry.ts"
export const layer = findStrategy(find("${id}"), "${name}").layer`

/** Reads the total and then writes it, so an addition at another node in between is lost. */
const losesUpdates = `
import { Effect, Option, Schema } from "effect"
import { LinKv } from "glomers"
import { Counter } from "glomers/protocol"
export const layer = Counter.toLayer(Effect.gen(function* () {
  const totals = (yield* LinKv).collection({ key: Schema.String, value: Schema.Int })
  const total = Effect.map(totals.readOption("total"), Option.getOrElse(() => 0))
  return {
    add: ({ delta }) => Effect.flatMap(total, (old) => Effect.as(totals.write("total", old + delta), {})),
    read: () => Effect.map(total, (value) => ({ value }))
  }
}))`

/** Lets a project import the package from the sources of this checkout. */
const config = `import own from "${root}/vitest.config.ts"
export default { resolve: own.resolve, cacheDir: "cache" }`

/** Runs the tests of a new project, in which these files are replaced. */
const npmTest = Effect.fnUntraced(function* (id: string, files: Record<string, string>) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* temporaryDirectory
  yield* init(id, folder)
  yield* fileSystem.symlink(`${root}/node_modules`, `${folder}/node_modules`)
  for (const [name, text] of Object.entries({ ...files, "vitest.config.mjs": config })) {
    yield* fileSystem.writeFileString(`${folder}/${name}`, text)
  }
  return (yield* ending({ NO_COLOR: "1" }, folder, "node_modules/.bin/vitest", "run")).output
})

layer(NodeServices.layer, { excludeTestServices: true })("the test of a new project in TypeScript", (it) => {
  const heavy = new Set(["2", "3d", "3e", "5a", "5b", "5c", "6a", "6b", "6c", "append", "append-available"])

  it.effect.each(challenges)("has the official flags and limits of $id, and a latency", ({ flags, id, ...challenge }) =>
    Effect.gen(function* () {
      const source = yield* init(id, yield* temporaryDirectory)
      const [, options] = /"solves the challenge", layer, (\{.*\})\)\n$/s.exec(source)!
      const { limits, seeds, timeout, workload, ...settings } = structuredClone(runInNewContext(`(${options})`))
      const official = testOptions({}, flags, 0)
      assert.deepStrictEqual(TestOptions.make({ concurrency: settings.nodeCount, ...settings }), {
        ...official,
        latency: Duration.millis(flags.latency ?? 1)
      })
      assert.deepStrictEqual([workload, limits], [challenge.workload, challenge.limits])
      assert.deepStrictEqual([seeds, timeout], [heavy.has(id) ? [usualSeed(official)] : 5, 600_000])
      assert.strictEqual(/\/\/ .* race.*\n {2}latency/.test(source), flags.latency === undefined)
      assert.notMatch(source, /.{121}|":|,\S/)
    })
  )

  it.effect.each([
    { id: "4", does: "loses updates", node: losesUpdates, finds: "final-read-unacceptable: " },
    { id: "6b", does: "is not totally available", node: strategy("6b", "raft"), finds: "unavailable: " },
    { id: "3d", does: "is over a limit", node: strategy("3d", "flood"), finds: "limit: median latency (ms) is 4" },
    { id: "3d", does: "is untouched, and begins with the lost values", node: undefined, finds: "lost: " }
  ])("fails a node of $id that $does", ({ finds, id, node }) =>
    Effect.gen(function* () {
      const output = yield* npmTest(id, node === undefined ? {} : { "node.ts": node })
      assert.include(output, ` is not valid\n  ${finds}`)
      assert.match(output, /Tests +1 failed \| 1 passed/)
    })
  )

  it.effect("passes a right node", () =>
    Effect.map(npmTest("4", { "node.ts": strategy("4", "per-node") }), (output) =>
      assert.match(output, /Tests +2 passed/)
    )
  )
})

layer(NodeServices.layer, { excludeTestServices: true })("the simulated test of docs/testing.md", (it) => {
  const [counter, test] = ["counter.ts", "counter.test.ts"].map((name) =>
    readFileSync(`${root}/examples/${name}`, "utf8")
  )

  it.effect.each([
    { does: "loses updates", node: losesUpdates },
    { does: "trusts old values", node: counter.replace("yield* add(0)", "") }
  ])("fails a counter that $does", ({ node }) =>
    Effect.map(npmTest("4", { "counter.ts": node, "node.test.ts": test }), (output) =>
      assert.include(output, " is not valid\n  final-read-unacceptable: ")
    )
  )
})
