import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, layer } from "@effect/vitest"
import { Context, Effect, FileSystem, Layer, Path } from "effect"
import manifest from "../../../package.json" with { type: "json" }
import { challenges } from "../../../src/challenges/registry.ts"
import * as Markdown from "../docs/Markdown.ts"
import { commitSources, ending, run, runWith } from "../Sources.ts"

/** The versions with which the package is tested here. */
const versioned = (...names: ReadonlyArray<keyof typeof manifest.devDependencies>): ReadonlyArray<string> =>
  names.map((name) => `${name}@${manifest.devDependencies[name]}`)

/**
 * The package as it would be published, a repository with the same sources, and a project that has the package and its
 * peers.
 */
class Project extends Context.Service<
  Project,
  { readonly tarball: string; readonly repository: string; readonly folder: string }
>()("Project") {
  static readonly layer = Layer.effect(
    Project,
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const path = yield* Path.Path
      const folder = yield* fileSystem.makeTempDirectoryScoped()
      yield* run(".", "npm", "pack", "--pack-destination", folder)
      const tarball = path.join(folder, `glomers-${manifest.version}.tgz`)
      for (const name of yield* fileSystem.readDirectory("examples")) {
        yield* fileSystem.copyFile(path.join("examples", name), path.join(folder, name))
      }
      yield* fileSystem.writeFileString(path.join(folder, "package.json"), '{ "private": true, "type": "module" }')
      yield* fileSystem.writeFileString(
        path.join(folder, "tsconfig.json"),
        JSON.stringify({
          compilerOptions: {
            module: "nodenext",
            target: "es2024",
            strict: true,
            // Types that are inferred here have to have names that others can import.
            declaration: true,
            emitDeclarationOnly: true,
            outDir: "declarations",
            allowImportingTsExtensions: true,
            types: ["node"]
          }
        })
      )
      const peers = versioned("effect", "@effect/platform-node", "@effect/vitest", "vitest")
      const tools = versioned("typescript", "@types/node")
      yield* run(folder, "npm", "install", "--no-audit", "--no-fund", tarball, ...peers, ...tools)

      const repository = path.join(folder, "glomers.git")
      yield* commitSources(repository)
      return { folder, repository: `git+file://${repository}`, tarball }
    })
  ).pipe(Layer.provideMerge(NodeServices.layer))
}

/** Tests that fail as long as Effect has the bugs that the examples show. The bug of workflows is fixed. */
const faultsOfEffect = `
import { it } from "glomers/vitest"
import * as faults from "./effect.ts"

for (const [name, { layer, program }] of Object.entries(faults)) {
  const options = { runners: 2, seeds: 10, timeLimit: "10 minutes", timeout: 240_000 }
  it.runners(name, layer, options, program)
}
`

describe("the package", () => {
  layer(Project.layer, { excludeTestServices: true, timeout: "5 minutes" })((it) => {
    it.effect("passes publint and are-the-types-wrong", () =>
      Effect.gen(function* () {
        const { tarball } = yield* Project
        yield* run("tools", "npm", "ci", "--no-audit", "--no-fund")
        yield* run("tools", "node_modules/.bin/publint", tarball, "--strict")
        // The package has no CommonJS, and Node 10's resolution ignores `exports`.
        yield* run("tools", "node_modules/.bin/attw", tarball, "--profile", "esm-only")
      })
    )

    it.effect("includes API documentation", () =>
      Effect.gen(function* () {
        const { folder } = yield* Project
        yield* run(".", "tools/node_modules/.bin/typedoc", "--options", "tools/typedoc.json", "--out", `${folder}/api`)
      })
    )

    it.effect("includes all files that its pages link to", () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const path = yield* Path.Path
        const root = path.join((yield* Project).folder, "node_modules/glomers")
        const pages = (yield* fileSystem.readDirectory(root, { recursive: true })).filter((name) =>
          name.endsWith(".md")
        )
        const isMissing = (file: string) => Effect.map(fileSystem.exists(file), (exists) => !exists)
        assert.includeMembers(pages, ["README.md", "docs/package.md"])
        const links = yield* Effect.forEach(pages, (page) =>
          Effect.map(fileSystem.readFileString(path.join(root, page)), (text) =>
            Markdown.links(text).map(({ file }) => path.join(root, path.dirname(page), file))
          )
        )
        assert.deepStrictEqual(yield* Effect.filter(links.flat(), isMissing), [])
      })
    )

    it.effect("type-checks a node, its test and a workload that import nothing else", () =>
      Effect.flatMap(Project, ({ folder }) => run(folder, "node_modules/.bin/tsc"))
    )

    it.effect("runs their tests", () =>
      Effect.gen(function* () {
        const { folder } = yield* Project
        assert.match(yield* run(folder, "node_modules/.bin/vitest", "run"), /Tests .*8 passed/)
      })
    )

    it.effect("tests applications on a newer Effect too", () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const folder = yield* fileSystem.makeTempDirectoryScoped()
        for (const name of ["account.ts", "account.test.ts", "bank.ts", "bank.test.ts", "effect.ts"]) {
          yield* fileSystem.copyFile(`examples/${name}`, `${folder}/${name}`)
        }
        yield* fileSystem.writeFileString(`${folder}/package.json`, '{ "private": true, "type": "module" }')
        const newer = ["effect@4.2.1", "@effect/platform-node@4.2.1"]
        const { tarball } = yield* Project
        yield* run(folder, "npm", "install", "--no-audit", tarball, ...newer, ...versioned("@effect/vitest", "vitest"))
        assert.match(yield* run(folder, "node_modules/.bin/vitest", "run"), /Tests .*2 passed/)

        yield* fileSystem.writeFileString(`${folder}/effect.test.ts`, faultsOfEffect)
        const { output } = yield* ending({}, folder, "node_modules/.bin/vitest", "run", "effect.test.ts")
        assert.match(output, /Tests .*2 failed.*1 passed/)
        assert.lengthOf(output.match(/Smallest case: [^]+?To run it again: .+\s+All of it: .+report\.html/g)!, 2)
      })
    )

    it.effect("has a command that writes a node in TypeScript for every workload, and a test that runs", () =>
      Effect.gen(function* () {
        const { folder } = yield* Project
        const path = yield* Path.Path
        const written = path.join(folder, "written")
        const ofWorkloads = new Map(challenges.map((challenge) => [challenge.workload, challenge]))
        for (const { id } of ofWorkloads.values()) {
          yield* run(folder, "npx", "--no", "glomers", "init", id, path.join(written, id), "--lang", "ts")
        }
        yield* run(folder, "node_modules/.bin/tsc")
        const vitest = path.join(folder, "node_modules/.bin/vitest")
        const passed = new RegExp(`Tests .*\\D${ofWorkloads.size} passed`)
        assert.match(yield* run(written, vitest, "run", "-t", "answers"), passed)
        assert.match(yield* run(path.join(written, "1"), vitest, "run"), /Tests .*2 passed/)
      })
    )

    it.effect("has a command that tests the node as processes", () =>
      Effect.gen(function* () {
        const { folder } = yield* Project
        const flags = ["--node-count", "3", "--time-limit", "2", "--bin", "./main.ts"]
        assert.match(yield* run(folder, "npx", "--no", "glomers", "test", "3b", ...flags), /^3b .* valid /m)
      })
    )

    it.effect("offers its command in a clone right after installation", () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const clone = yield* fileSystem.makeTempDirectoryScoped()
        yield* run(clone, "git", "clone", "--quiet", (yield* Project).repository.replace("git+", ""), ".")
        yield* fileSystem.symlink(`${process.cwd()}/node_modules`, `${clone}/node_modules`)
        // `npm ci` runs this script. `npx` looks for the command only once, and then remembers that there is none.
        yield* run(clone, "npm", "run", "prepare")
        const npx = runWith({ npm_config_cache: `${clone}/cache` }, clone, "npx", "glomers", "--version")
        assert.include(yield* npx, `glomers v${manifest.version}`)
      })
    )

    // The oldest supported Node, and the version that the workbench needs.
    for (const major of [20, 24]) {
      for (const source of ["tarball", "repository"] as const) {
        it.effect(
          `is installed from a ${source} on Node ${major}`,
          () =>
            Effect.gen(function* () {
              const fileSystem = yield* FileSystem.FileSystem
              const path = yield* Path.Path
              const { [source]: origin } = yield* Project
              const folder = yield* fileSystem.makeTempDirectoryScoped()
              const inProject = yield* programsOn(major, folder)

              yield* fileSystem.writeFileString(path.join(folder, "package.json"), "{}")
              yield* inProject("npm", "install", origin)
              yield* inProject("node", "--input-type", "module", "--eval", 'import "glomers"')

              yield* fileSystem.writeFileString(path.join(folder, "echo.mjs"), program)
              yield* fileSystem.writeFileString(path.join(folder, "input"), input)
              yield* inProject("npm", "install", ...versioned("effect", "@effect/platform-node"))
              assert.include(yield* inProject("sh", "-c", "node echo.mjs < input"), '"echo":"hello"')

              if (major < 24) {
                yield* inProject("npm", "install", "node@24")
              }
              const test = ["test", "3b", "--time-limit", "2"]
              assert.match(yield* inProject("npx", "--no", "glomers", ...test), /^3b .* valid /m)

              // A node in TypeScript has the package from the same source.
              yield* inProject("npx", "--no", "glomers", "init", "3b", "written", "--lang", "ts")
              const written = yield* fileSystem.readFileString(path.join(folder, "written/package.json"))
              const { glomers } = JSON.parse(written).dependencies
              const isFile = source === "tarball"
              assert.strictEqual(
                isFile ? path.resolve(folder, "written", glomers.replace("file:", "")) : glomers,
                origin
              )
            }),
          600_000
        )
      }

      it.effect(
        `has a global command on Node ${major} that writes a project in TypeScript whose tests pass`,
        () =>
          Effect.gen(function* () {
            const { tarball } = yield* Project
            const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
            const inFolder = yield* programsOn(major, folder)
            yield* inFolder("npm", "install", "--global", "--prefix", "global", tarball)
            yield* inFolder("global/bin/glomers", "init", "1", "written", "--lang", "ts")
            // Without the flag, npm would inherit this repository's `loglevel`, and print no warning at all.
            const installed = yield* inFolder("npm", "install", "--prefix", "written", "--loglevel", "warn")
            // Vitest and Effect's platform ask for Node 22. The project's scripts run on the Node 24 that it installs.
            const expected = major < 22 ? ["npm warn EBADENGINE"] : []
            assert.deepStrictEqual([...new Set(installed.match(/^.*?warn\S*(?: \S+)?/gm))], expected, installed)
            assert.match(yield* inFolder("npm", "test", "--prefix", "written"), /Tests .*2 passed/)
          }),
        600_000
      )
    }

    it.effect(
      "has a global command that names its version in new projects, once npm has published it",
      () =>
        Effect.gen(function* () {
          const fileSystem = yield* FileSystem.FileSystem
          const folder = yield* fileSystem.makeTempDirectoryScoped()
          yield* runWith({ npm_command: "publish" }, ".", "sh", "-c", manifest.scripts.prepack)
          yield* run(".", "npm", "pack", "--ignore-scripts", "--pack-destination", folder)
          yield* run(folder, "npm", "install", "--global", "--prefix", "global", `./glomers-${manifest.version}.tgz`)
          yield* run(folder, "global/bin/glomers", "init", "1", "written", "--lang", "ts")
          const written = JSON.parse(yield* fileSystem.readFileString(`${folder}/written/package.json`))
          assert.strictEqual(written.dependencies.glomers, `^${manifest.version}`)
          assert.deepStrictEqual(written.allowScripts, { node: true })
        }),
      600_000
    )
  })
})

/** Installs a version of Node in a folder, and returns a function that runs programs there with it. */
const programsOn = Effect.fnUntraced(function* (major: number, folder: string) {
  const node = `${folder}/node`
  yield* run(folder, "npm", "install", "--prefix", node, `node@${major}`)
  const inFolder = (program: string, ...args: ReadonlyArray<string>) =>
    runWith({ PATH: `${node}/node_modules/.bin:${process.env["PATH"]}` }, folder, program, ...args)
  assert.match(yield* inFolder("node", "--version"), new RegExp(`^v${major}\\.`))
  return inFolder
})

const program = `import { Effect } from "effect"
import { NodeRuntime } from "glomers"
import { Echo } from "glomers/protocol"

NodeRuntime.runMain(Echo.toLayer({ echo: ({ echo }) => Effect.succeed({ echo }) }))
`

const input = [
  { type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1"] },
  { type: "echo", msg_id: 2, echo: "hello" }
]
  .map((body) => `${JSON.stringify({ src: "c1", dest: "n1", body })}\n`)
  .join("")
