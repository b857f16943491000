import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem, Path } from "effect"
import manifest from "../../../package.json" with { type: "json" }
import { run } from "../Sources.ts"

/** The first release. */
const released = { commit: "638ccb9", tarball: "glomers-0.1.0.tgz" }

const managers = [
  { name: "npm", install: ["install", "--no-audit", "--no-fund"] },
  { name: "pnpm", install: ["install", "--no-frozen-lockfile"] },
  { name: "yarn", install: ["install"] }
]
const entries = ["glomers", "glomers/protocol", "glomers/replication", "glomers/raft", "glomers/workbench"]
const imports = entries.map((entry) => `import "${entry}"`).join("\n")

layer(NodeServices.layer, { excludeTestServices: true, timeout: "15 minutes" })(
  "a project of the first release",
  (it) => {
    it.effect(
      "keeps running after an upgrade, with one copy of effect",
      () =>
        Effect.gen(function* () {
          const fileSystem = yield* FileSystem.FileSystem
          const path = yield* Path.Path
          const folder = yield* fileSystem.makeTempDirectoryScoped()
          const sources = path.join(folder, "sources")
          yield* fileSystem.makeDirectory(sources)
          yield* run(".", "git", "archive", "--output", path.join(folder, "sources.tar"), released.commit)
          yield* run(sources, "tar", "xf", "../sources.tar")
          yield* fileSystem.symlink(path.resolve("node_modules"), path.join(sources, "node_modules"))
          yield* run(sources, "npm", "pack", "--pack-destination", folder)
          yield* run(".", "npm", "pack", "--pack-destination", folder)
          yield* run(folder, "npm", "install", "--prefix", "tools", "--no-audit", "--no-fund", "pnpm@12", "yarn@1")

          const upgrade = Effect.fnUntraced(function* (
            { install, name }: (typeof managers)[number],
            others: Readonly<Record<string, string>>
          ) {
            const project = yield* fileSystem.makeTempDirectoryScoped()
            const program = name === "npm" ? name : path.join(folder, "tools/node_modules/.bin", name)
            for (const tarball of [released.tarball, `glomers-${manifest.version}.tgz`]) {
              const dependencies = { glomers: `file:${path.join(folder, tarball)}`, ...others }
              const written = JSON.stringify({ private: true, type: "module", dependencies })
              yield* fileSystem.writeFileString(path.join(project, "package.json"), written)
              yield* run(project, program, ...install)
              yield* run(project, "node", "--input-type", "module", "--eval", imports)
            }
            const modules = path.join(project, "node_modules")
            const files = yield* fileSystem.readDirectory(modules, { recursive: true })
            const found = files.filter((file) => /(^|node_modules\/)effect\/package\.json$/.test(file))
            // pnpm links to its only copy from every package that needs it.
            const copies = new Set(
              yield* Effect.forEach(found, (file) => fileSystem.realPath(path.join(modules, file)))
            )
            assert.strictEqual(copies.size, 1, `${name} ${[...copies].join()}`)
          }, Effect.scoped)

          // Yarn never installs peers, so its projects have always named `effect`.
          yield* Effect.forEach(managers.slice(0, 2), (manager) => upgrade(manager, {}))
          yield* Effect.forEach(managers, (manager) => upgrade(manager, { effect: manifest.devDependencies.effect }))
        }),
      900_000
    )
  }
)
