import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Context, Effect, FileSystem, Layer, Path } from "effect"
import manifest from "../../../package.json" with { type: "json" }
import { run } from "../support/Sources.ts"
import * as Packed from "../support/exports/Packed.ts"

const managers = [
  { name: "npm", install: ["install", "--no-audit", "--no-fund"] },
  { name: "pnpm", install: ["install", "--no-frozen-lockfile"] },
  { name: "yarn", install: ["install"] }
] as const
const entries = ["glomers", "glomers/protocol", "glomers/replication", "glomers/raft", "glomers/workbench"]
const imports = entries.map((entry) => `import "${entry}"`).join("\n")

/** Packs the sources of a commit, and returns the path of the tarball. */
const packCommit = Effect.fnUntraced(function* (commit: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const folder = yield* fileSystem.makeTempDirectoryScoped()
  const sources = path.join(folder, "sources")
  yield* fileSystem.makeDirectory(sources)
  yield* run(".", "git", "archive", "--output", path.join(folder, "sources.tar"), commit)
  yield* run(sources, "tar", "xf", "../sources.tar")
  yield* fileSystem.symlink(path.resolve("node_modules"), path.join(sources, "node_modules"))
  yield* run(sources, "npm", "pack", "--pack-destination", folder)
  return path.join(
    folder,
    (yield* fileSystem.readDirectory(folder)).find((name) => name.endsWith(".tgz"))!
  )
})

const writeManifest = Effect.fnUntraced(function* (
  project: string,
  tarball: string,
  others: Readonly<Record<string, string>>
) {
  const dependencies = { glomers: `file:${tarball}`, ...others }
  const text = JSON.stringify({ private: true, type: "module", dependencies })
  yield* (yield* FileSystem.FileSystem).writeFileString(`${project}/package.json`, text)
})

/** The tarball of this checkout. */
class Current extends Context.Service<Current, string>()("Current") {}

const services = Layer.provideMerge(Layer.effect(Current, Packed.tarball), NodeServices.layer)

layer(services, { excludeTestServices: true, timeout: "15 minutes" })("an upgraded project", (it) => {
  it.effect(
    "of the first release keeps running, with one copy of effect",
    () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const path = yield* Path.Path
        const tarballs = [yield* packCommit("638ccb9"), yield* Current]
        const tools = yield* fileSystem.makeTempDirectoryScoped()
        yield* run(tools, "npm", "install", "--prefix", tools, "--no-audit", "--no-fund", "pnpm@12", "yarn@1")

        const upgrade = Effect.fnUntraced(function* (
          { install, name }: (typeof managers)[number],
          others: Readonly<Record<string, string>>
        ) {
          const project = yield* fileSystem.makeTempDirectoryScoped()
          const program = name === "npm" ? name : path.join(tools, "node_modules/.bin", name)
          for (const tarball of tarballs) {
            yield* writeManifest(project, tarball, others)
            yield* run(project, program, ...install)
            yield* run(project, "node", "--input-type", "module", "--eval", imports)
          }
          const modules = path.join(project, "node_modules")
          const files = yield* fileSystem.readDirectory(modules, { recursive: true })
          const found = files.filter((file) => /(^|node_modules\/)effect\/package\.json$/.test(file))
          // pnpm links to its only copy from every package that needs it.
          const copies = new Set(yield* Effect.forEach(found, (file) => fileSystem.realPath(path.join(modules, file))))
          assert.strictEqual(copies.size, 1, `${name} ${[...copies].join()}`)
        }, Effect.scoped)

        // Yarn never installs peers, so its projects have always named `effect`. The next test has such a project of npm.
        yield* Effect.forEach(managers, (manager) =>
          upgrade(manager, manager.name === "yarn" ? { effect: manifest.devDependencies.effect } : {})
        )
      }),
    900_000
  )

  it.effect(
    "of the second release keeps its node running and its stored runs valid",
    () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const project = yield* fileSystem.makeTempDirectoryScoped()
        const { effect, "@effect/platform-node": platform } = manifest.devDependencies
        const install = Effect.fnUntraced(function* (tarball: string) {
          yield* writeManifest(project, tarball, { effect, "@effect/platform-node": platform })
          yield* run(project, "npm", ...managers[0].install)
        })
        const glomers = (...args: ReadonlyArray<string>) => run(project, "node_modules/.bin/glomers", ...args)
        const requests = [
          { type: "init", node_id: "n0", node_ids: ["n0"] },
          { type: "broadcast", message: 7 },
          { type: "read" }
        ].map((body, index) => `${JSON.stringify({ src: "c0", dest: "n0", body: { ...body, msg_id: index } })}\n`)
        yield* fileSystem.writeFileString(`${project}/requests`, requests.join(""))
        yield* fileSystem.copyFile("workbench/test/exports/released/gossip.ts", `${project}/gossip.ts`)
        const replies = run(project, "sh", "-c", "node gossip.ts < requests")

        yield* install(yield* packCommit("c7578160"))
        yield* glomers("test", "3b", "--time-limit", "1")
        assert.include(yield* replies, '"messages":[7]')
        assert.notInclude(yield* glomers("--help"), "pinpoint")

        yield* install(yield* Current)
        assert.include(yield* glomers("--help"), "pinpoint")
        assert.include(yield* replies, '"messages":[7]')
        yield* glomers("check", "store/latest")
        yield* run(project, "node", "--input-type", "module", "--eval", imports)
      }),
    900_000
  )
})
