/**
 * The package as its users get it. Packing and installing are slow, so there is one installation of each kind: a
 * project with the newest peers, a project with the oldest, a project that installs from git, and a global command.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, layer } from "@effect/vitest"
import { Context, Effect, FileSystem, Layer, Path } from "effect"
import { delimiter, dirname } from "node:path"
import manifest from "../../../package.json" with { type: "json" }
import { challenges } from "../../../src/challenges/registry.ts"
import { officialChallenges } from "../../plan/Challenges.ts"
import * as Markdown from "../docs/Markdown.ts"
import { ending, run, runWith } from "../Sources.ts"
import * as Packed from "./Packed.ts"

/** The versions with which the package is tested here. */
const versioned = (...names: ReadonlyArray<keyof typeof manifest.devDependencies>): ReadonlyArray<string> =>
  names.map((name) => `${name}@${manifest.devDependencies[name]}`)

/** The oldest versions that the package admits. The newest shared part of the platform needs a newer Effect. */
const oldestPeers = Object.entries({
  ...manifest.peerDependencies,
  "@effect/platform-node-shared": manifest.peerDependencies["@effect/platform-node"]
}).map(([name, range]) => `${name}@${range.replace("^", "")}`)

const install = ["install", "--no-audit", "--no-fund"]

/** One challenge of each workload. */
const ofWorkloads = [...new Map(challenges.map(({ id, workload }) => [workload, id])).values()]

/**
 * The package as it would be published, and a project that has it, its peers and the examples. The project's folder
 * `written` has a node from `glomers init` for each workload. `node20` is the folder of the oldest supported Node.
 */
class Project extends Context.Service<
  Project,
  { readonly tarball: string; readonly folder: string; readonly node20: string }
>()("Project") {
  static readonly layer = Layer.effect(
    Project,
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const path = yield* Path.Path
      const tarball = yield* Packed.tarball
      const folder = yield* newProject
      yield* copyExamples(folder, yield* fileSystem.readDirectory("examples"))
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
      yield* run(folder, "npm", ...install, tarball, ...peers, ...versioned("typescript", "@types/node"))
      for (const id of ofWorkloads) {
        yield* run(folder, "node_modules/.bin/glomers", "init", id, `written/${id}`, "--lang", "ts")
      }

      const node = yield* newProject
      yield* run(node, "npm", ...install, "node@20")
      const node20 = `${node}/node_modules/.bin`
      assert.match(yield* programsOn(node20, node)("node", "--version"), /^v20\./)
      return { folder, node20, tarball }
    })
  ).pipe(Layer.provideMerge(NodeServices.layer))
}

/** A test that fails as long as Effect has a bug that the examples show. */
const faultOfEffect = `
import { it } from "glomers/vitest"
import { lostMessage } from "./effect.ts"

it.runners("lost message", lostMessage.layer, { runners: 2, seeds: 10, timeout: 240_000 }, lostMessage.program)
`

describe("the package", () => {
  layer(Project.layer, { excludeTestServices: true, timeout: "10 minutes" })((it) => {
    it.effect("passes publint and are-the-types-wrong", () =>
      Effect.gen(function* () {
        const { tarball } = yield* Project
        yield* run("tools/inspect", "npm", "ci", "--no-audit", "--no-fund")
        yield* run("tools/inspect", "node_modules/.bin/publint", tarball, "--strict")
        // The package has no CommonJS, and Node 10's resolution ignores `exports`.
        yield* run("tools/inspect", "node_modules/.bin/attw", tarball, "--profile", "esm-only")
      })
    )

    it.effect("includes API documentation", () =>
      Effect.gen(function* () {
        const { folder } = yield* Project
        yield* run(
          ".",
          "tools/inspect/node_modules/.bin/typedoc",
          "--options",
          "tools/inspect/typedoc.json",
          "--out",
          `${folder}/api`
        )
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
        assert.includeMembers(pages, ["README.md", "workbench/docs/nodes-in-typescript.md"])
        const links = yield* Effect.forEach(pages, (page) =>
          Effect.map(fileSystem.readFileString(path.join(root, page)), (text) =>
            Markdown.links(text).map(({ file }) => path.join(root, path.dirname(page), file))
          )
        )
        assert.deepStrictEqual(yield* Effect.filter(links.flat(), isMissing), [])
      })
    )

    it.effect("type-checks the examples and the nodes that it writes, which import nothing else", () =>
      Effect.flatMap(Project, ({ folder }) => run(folder, "node_modules/.bin/tsc"))
    )

    it.effect("runs the tests of the examples", () =>
      Effect.gen(function* () {
        const { folder } = yield* Project
        assert.match(
          yield* run(folder, "node_modules/.bin/vitest", "run", "--no-isolate", "--exclude", "written/**"),
          /Tests .*14 passed/
        )
      })
    )

    it.effect("has a command that writes a node in TypeScript for every workload, and a test that runs", () =>
      Effect.gen(function* () {
        const { folder } = yield* Project
        const vitest = `${folder}/node_modules/.bin/vitest`
        const passed = new RegExp(`Tests .*\\D${ofWorkloads.length} passed`)
        assert.match(yield* run(`${folder}/written`, vitest, "run", "--no-isolate", "-t", "answers"), passed)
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
        yield* run(clone, "git", "clone", "--quiet", yield* Packed.repository, ".")
        yield* fileSystem.symlink(`${process.cwd()}/node_modules`, `${clone}/node_modules`)
        // `npm ci` runs this script. `npx` looks for the command only once, and then remembers that there is none.
        yield* run(clone, "npm", "run", "prepare")
        const npx = runWith({ npm_config_cache: `${clone}/cache` }, clone, "npx", "glomers", "--version")
        assert.include(yield* npx, `glomers v${manifest.version}`)
      })
    )

    it.effect("is installed from a tarball, and tests applications on the oldest Effect", () =>
      Effect.gen(function* () {
        const { tarball } = yield* Project
        const { folder, source } = yield* installedFrom(tarball, oldestPeers)
        assert.strictEqual((yield* Path.Path).resolve(folder, "written", source.replace("file:", "")), tarball)

        yield* copyExamples(folder, ["account.ts", "account.test.ts", "bank.ts", "bank.test.ts", "effect.ts"])
        yield* (yield* FileSystem.FileSystem).writeFileString(`${folder}/effect.test.ts`, faultOfEffect)
        const { output } = yield* ending({}, folder, "node_modules/.bin/vitest", "run", "--exclude", "written/**")
        assert.match(output, /Tests .*1 failed.*2 passed/)
        assert.match(output, /Smallest case: [^]+?To run it again: .+\s+All of it: .+report\.html/)
      })
    )

    it.effect(
      "is installed from a repository",
      () =>
        Effect.gen(function* () {
          const origin = `git+file://${yield* Packed.repository}`
          const peers = versioned("effect", "@effect/platform-node", "@effect/vitest", "vitest")
          assert.strictEqual((yield* installedFrom(origin, peers)).source, origin)
        }),
      900_000
    )

    it.effect("has a global command that writes a project in TypeScript, whose tests pass and find a race", () =>
      Effect.gen(function* () {
        const { node20, tarball } = yield* Project
        const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
        const [on20, on24] = [programsOn(node20, folder), programsOn(node24, folder)]
        yield* on20("npm", ...install, "--global", "--prefix", "global", tarball)
        yield* on20("global/bin/glomers", "init", "1", "written", "--lang", "ts")
        yield* on24("global/bin/glomers", "init", "1", "again", "--lang", "ts")
        yield* run(folder, "diff", "written/package.json", "again/package.json")

        // Without the flag, npm would inherit this repository's `loglevel`, and print no warning at all.
        const warningsOn = (on: typeof on20) =>
          Effect.map(on("npm", ...install, "--prefix", "written", "--loglevel", "warn"), (output) => [
            ...new Set(output.match(/^.*?warn\S*(?: \S+)?/gm))
          ])
        // Vitest and Effect's platform ask for Node 22. The project's scripts run on the Node 24 that it installs.
        assert.deepStrictEqual(yield* warningsOn(on20), ["npm warn EBADENGINE"])
        assert.deepStrictEqual(yield* warningsOn(on24), [])
        assert.match(yield* on20("npm", "test", "--prefix", "written"), /Tests .*2 passed/)
        yield* findsRaceOfWallet(`${folder}/written`, `${folder}/written`)
      })
    )

    it.effect("has a global command that names its version in new projects, once npm has published it", () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const folder = yield* fileSystem.makeTempDirectoryScoped()
        yield* run(folder, "tar", "xzf", (yield* Project).tarball)
        // Only the last step of the script differs between packing and publishing.
        const lastStep = manifest.scripts.prepack.split(" && ").at(-1)!
        yield* runWith({ npm_command: "publish" }, `${folder}/package`, "sh", "-c", lastStep)
        yield* run(`${folder}/package`, "npm", "pack", "--ignore-scripts", "--pack-destination", folder)
        // The command needs no peers.
        const global = ["--global", "--prefix", "global", "--legacy-peer-deps"]
        yield* run(folder, "npm", ...install, ...global, `./glomers-${manifest.version}.tgz`)
        yield* run(folder, "global/bin/glomers", "init", "1", "written", "--lang", "ts")
        const written = JSON.parse(yield* fileSystem.readFileString(`${folder}/written/package.json`))
        assert.strictEqual(written.dependencies.glomers, `^${manifest.version}`)
        assert.deepStrictEqual(written.allowScripts, { node: true })
      })
    )
  })
})

/**
 * Installs the package in a new project with Node 20, and uses it with Node 20 and 24. Returns the project's folder,
 * and the source of the package in the project that `glomers init` has written there.
 */
const installedFrom = Effect.fnUntraced(function* (origin: string, peers: ReadonlyArray<string>) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* newProject
  const [on20, on24] = [programsOn((yield* Project).node20, folder), programsOn(node24, folder)]

  yield* on20("npm", ...install, origin)
  for (const on of [on20, on24]) {
    yield* on("node", "--input-type", "module", "--eval", 'import "glomers"')
  }

  yield* on20("npm", ...install, "--save-exact", ...peers)
  yield* fileSystem.writeFileString(`${folder}/echo.mjs`, program)
  yield* fileSystem.writeFileString(`${folder}/input`, input)
  for (const on of [on20, on24]) {
    assert.include(yield* on("sh", "-c", "node echo.mjs < input"), '"echo":"hello"')
  }

  // The test of README runs the same program with the official flags, which takes a minute.
  const table = yield* on24("npx", "--no", "glomers", "test", "all", "--time-limit", "2", "--rate", "100")
  assert.includeMembers(
    Array.from(table.matchAll(/^(\S+) .* valid /gm), ([, id]) => id),
    officialChallenges.map(({ id }) => id),
    table
  )
  // On Node 20, the command continues on the Node 24 that the project has.
  yield* fileSystem.symlink(`${process.cwd()}/node_modules/node`, `${folder}/node_modules/node`)
  assert.match(yield* on20("npx", "--no", "glomers", "test", "3b", "--time-limit", "2"), /^3b .* valid /m)

  yield* on20("npx", "--no", "glomers", "init", "3b", "written", "--lang", "ts")
  // The new project finds the packages of the project around it, which saves an installation.
  yield* findsRaceOfWallet(`${folder}/written`, folder)
  const written = JSON.parse(yield* fileSystem.readFileString(`${folder}/written/package.json`))
  return { folder, source: written.dependencies.glomers as string }
})

/** Adds the wallet of the docs to a project, and expects the lines of its race from the Vitest of `installation`. */
const findsRaceOfWallet = Effect.fnUntraced(function* (project: string, installation: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const test = yield* fileSystem.readFileString("examples/wallet.test.ts")
  yield* copyExamples(project, ["wallet.ts"])
  yield* fileSystem.writeFileString(`${project}/wallet.test.ts`, test.replace("withdrawAtomically as ", ""))
  const { output } = yield* ending({}, project, `${installation}/node_modules/.bin/vitest`, "run", "wallet")
  assert.match(output, /fails with 1\.\nA fiber yields in withdraw:\n +after +wallet\.ts:6 .*\n +before +wallet\.ts:8 /)
})

const newProject = Effect.gen(function* () {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* fileSystem.makeTempDirectoryScoped()
  yield* fileSystem.writeFileString(`${folder}/package.json`, '{ "private": true, "type": "module" }')
  return folder
})

const copyExamples = Effect.fnUntraced(function* (folder: string, names: ReadonlyArray<string>) {
  const fileSystem = yield* FileSystem.FileSystem
  yield* Effect.forEach(names, (name) => fileSystem.copyFile(`examples/${name}`, `${folder}/${name}`))
})

/** The folder of the Node that runs the tests. */
const node24 = dirname(process.execPath)

/** Returns a function that runs programs in `folder`, with the Node that is in the folder `node`. */
const programsOn =
  (node: string, folder: string) =>
  (program: string, ...args: ReadonlyArray<string>) =>
    runWith({ PATH: `${node}${delimiter}${process.env["PATH"]}` }, folder, program, ...args)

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
