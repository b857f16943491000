import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it, layer } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { basename } from "node:path"
import { invoke } from "../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import { withoutThreads } from "../../support/cli/withoutThreads.ts"
import { programs } from "../../support/nodes/programs.ts"

/** The programs in the folders of workloads, each with the test and the finding that its first comment names. */
const entries = programs
  .filter((path) => /\/wrong\/(?!families|process|timing)[^/]*\/[^/]*$/.test(path))
  .map((path) => {
    const [, test, finds] = /^\/\/ `glomers test (.*)` finds (.*)\.$/m.exec(readFileSync(path, "utf8")) ?? []
    return { name: basename(path, ".mjs"), path, test, finds }
  })

it("no two programs have the same name", () => {
  const names = programs.map((path) => basename(path))
  assert.deepStrictEqual([...new Set(names)], names)
})

layer(NodeServices.layer, { excludeTestServices: true })("the catalogue of wrong nodes", (it) => {
  it.effect.each(entries)("has the finding that is expected of $name", ({ finds, path, test }) =>
    Effect.gen(function* () {
      assert.isDefined(test, "the first comment lacks the line: `glomers test <arguments>` finds <name>.")
      const [challenge, ...flags] = test!
        .match(/"[^"]*"|'[^']*'|\S+/g)!
        .map((word) => word.replace(/^(["'])(.*)\1$/, "$2"))
      const out = yield* temporaryDirectory
      const own = ["--bin", path, "--simulated", "--no-shrink", "--json", "--out", out]
      const { code, stderr, stdout } = yield* withoutThreads(out)(invoke(["test", challenge!, ...own, ...flags]))
      assert.strictEqual(code, 1, stderr)
      const { anomalies, traffic, warnings } = JSON.parse(stdout)
      assert.include(
        [...anomalies, ...warnings, traffic ?? {}].map(({ name }) => name),
        finds
      )
    })
  )
})
