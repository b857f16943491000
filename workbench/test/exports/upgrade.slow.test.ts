import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import { globSync } from "node:fs"
import manifest from "../../../package.json" with { type: "json" }
import { temporaryDirectory } from "../support/cli/Printed.ts"
import * as Packed from "../support/exports/Packed.ts"
import { install, newProject } from "../support/exports/Projects.ts"
import { run } from "../support/Sources.ts"

const lastRelease = "7e32075e"

/** Packs the sources of a commit, and returns the path of the tarball. */
const packCommit = Effect.fnUntraced(function* (commit: string) {
  const folder = yield* temporaryDirectory
  yield* run(".", "git", "archive", "--prefix", "sources/", "--output", `${folder}/sources.tar`, commit)
  yield* run(folder, "tar", "xf", "sources.tar")
  // The commit needs its own dependencies, because its sources may not compile with today's types.
  yield* run(`${folder}/sources`, "npm", ...install, "--ignore-scripts", "--prefer-offline")
  yield* run(`${folder}/sources`, "npm", "pack", "--pack-destination", folder)
  return globSync(`${folder}/*.tgz`)[0]!
})

layer(NodeServices.layer, { excludeTestServices: true })("a project from `init` of the last release", (it) => {
  it.effect(
    "keeps its types, its test, its bundle and its stored run with today's package",
    () =>
      Effect.gen(function* () {
        const [tools, project] = [yield* newProject, yield* temporaryDirectory]
        yield* run(tools, "npm", ...install, yield* packCommit(lastRelease))
        yield* run(tools, "node_modules/.bin/glomers", "init", "1", project, "--lang", "ts")
        yield* run(project, "npm", ...install)
        const glomers = (line: string) => run(project, "npx", "--no", "--", "glomers", ...line.split(" "))
        yield* glomers("test 1 --bin ./main.ts --simulated --time-limit 1")
        assert.notInclude(yield* glomers("--version"), manifest.version)

        yield* run(project, "npm", ...install, yield* Packed.tarball)
        assert.include(yield* glomers("--version"), manifest.version)
        assert.deepStrictEqual(globSync("**/node_modules/effect/package.json", { cwd: project }), [
          "node_modules/effect/package.json"
        ])
        assert.match(yield* glomers("check store/latest"), /^1 .* valid /m)
        yield* run(project, "npm", "run", "typecheck")
        assert.match(yield* run(project, "npm", "test"), /Tests .*1 passed/)
        yield* run(project, "node", "bundle.mjs")
        assert.match(yield* glomers("test 1 --bin bundle/main.mjs --time-limit 1"), /^1 .* valid /m)
      }),
    900_000
  )
})
