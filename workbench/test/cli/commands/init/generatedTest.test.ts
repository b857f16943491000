import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, inject, layer } from "@effect/vitest"
import { Effect, FileSystem, Path, Queue, Stream } from "effect"
import { ChildProcess } from "effect/process"
import { readFileSync } from "node:fs"
import { runInNewContext } from "node:vm"
import type { JsonTestResults } from "vitest/node"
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

/** Imports only one strategy, because each simulated node loads all modules of its program again. */
const strategy = (file: string, layer = "layer") => `
import * as strategy from "${root}/src/challenges/${file}"
export const layer = strategy.${layer}`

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

/** Keeps a total for each node, and adds without a lock, so only two additions at one node can lose an update. */
const losesOwnUpdates = `
import { Effect, Option, Schema } from "effect"
import { LinKv, Node } from "glomers"
import { Counter } from "glomers/protocol"
export const layer = Counter.toLayer(Effect.gen(function* () {
  const { id, nodeIds } = yield* Node
  const totals = (yield* LinKv).collection({ key: Schema.String, value: Schema.Int })
  const total = (key) => Effect.map(totals.readOption(key), Option.getOrElse(() => 0))
  return {
    add: ({ delta }) => Effect.flatMap(total(id), (old) => Effect.as(totals.write(id, old + delta), {})),
    read: () => Effect.map(Effect.forEach(nodeIds, total), (all) => ({ value: all.reduce((sum, each) => sum + each) }))
  }
}))`

/** Its ids are unique only if all nodes share the variable of the module. */
const countsInModule = `
import { Effect } from "effect"
import { UniqueIds } from "glomers/protocol"
let count = 0
export const layer = UniqueIds.toLayer({ generate: () => Effect.sync(() => ({ id: count++ })) })`

/** Sends each value to its peers only once, so a partition loses values. */
const sendsOnce = `
import { Effect, Schema } from "effect"
import { Node, Rpc } from "glomers"
import { Broadcast } from "glomers/protocol"
const Copy = Rpc.make("copy", { request: { message: Schema.Json } })
export const layer = Broadcast.toLayer(Effect.gen(function* () {
  const node = yield* Node
  const messages = []
  const add = ({ message }) => Effect.sync(() => (messages.push(message), {}))
  const copy = (request) => (peer) => Effect.ignore(node.call(Copy, peer, request))
  yield* node.handle(Copy, add)
  return {
    topology: () => Effect.succeed({}),
    broadcast: (request) => Effect.andThen(Effect.forEach(node.peers, copy(request), { concurrency: 4 }), add(request)),
    read: () => Effect.sync(() => ({ messages: [...messages] }))
  }
}))`

/** Its clients never get further in a log, so its polls grow, and the full run takes more than ten minutes. */
const pollsFromZero = `
import { Effect, Option, Schema } from "effect"
import { LinKv } from "glomers"
import { Kafka } from "glomers/protocol"
export const layer = Kafka.toLayer(Effect.gen(function* () {
  const logs = (yield* LinKv).collection({ key: Schema.String, value: Schema.Array(Schema.Json) })
  const orEmpty = Option.getOrElse(() => [])
  const records = ([key, from]) =>
    Effect.map(logs.readOption(key), (log) => [key, orEmpty(log).slice(from).map((msg, at) => [at, msg])])
  return {
    send: ({ key, msg }) => Effect.map(logs.update(key, (old) => [...orEmpty(old), msg]), (log) => ({ offset: log.length - 1 })),
    poll: ({ offsets }) => Effect.map(Effect.forEach(Object.entries(offsets), records), (all) => ({ msgs: Object.fromEntries(all) })),
    commit_offsets: () => Effect.succeed({}),
    list_committed_offsets: () => Effect.succeed({ offsets: {} })
  }
}))`

/** Refuses requests during its first second, as a node of Raft does before its first election. */
const startsLate = `
import { Clock, Effect, Schema } from "effect"
import { LinKv, RpcError } from "glomers"
import { KeyValue } from "glomers/protocol"
export const layer = KeyValue.toLayer(Effect.gen(function* () {
  const store = (yield* LinKv).collection({ key: Schema.Json, value: Schema.Json })
  const start = yield* Clock.currentTimeMillis
  const ready = Effect.flatMap(Clock.currentTimeMillis, (now) =>
    now < start + 1000 ? Effect.fail(new RpcError.TemporarilyUnavailable({ text: "no leader" })) : Effect.void)
  return {
    read: ({ key }) => ready.pipe(Effect.andThen(store.read(key)), Effect.map((value) => ({ value }))),
    write: ({ key, value }) => ready.pipe(Effect.andThen(store.write(key, value)), Effect.as({})),
    cas: ({ key, from, to }) => ready.pipe(Effect.andThen(store.cas(key, from, to)), Effect.as({}))
  }
}))`

/** The package's manifest, with entries that lead to the sources of this checkout. */
const manifest = readFileSync(`${root}/package.json`, "utf8").replaceAll(/"\.\/lib\/([^"]*)\.js"/g, '"./$1.ts"')

/** A new project of a challenge, with files that are added or replaced. */
interface Project {
  readonly id: string
  readonly files: Record<string, string>
  /** Options that replace those of the generated test, to make its run smaller. */
  readonly options?: object
}

const write = Effect.fnUntraced(function* (folder: string, { files, id, options }: Project) {
  const fileSystem = yield* FileSystem.FileSystem
  const test = yield* init(id, folder)
  const changed = options === undefined ? test : test.replace(/\n\}\)\n$/, `,\n...${JSON.stringify(options)}$&`)
  for (const [name, text] of Object.entries({ "node.test.ts": changed, ...files })) {
    yield* fileSystem.writeFileString(`${folder}/${name}`, text)
  }
})

const linkPackages = Effect.fnUntraced(function* (folder: string) {
  const fileSystem = yield* FileSystem.FileSystem
  yield* fileSystem.makeDirectory(`${folder}/node_modules/glomers`, { recursive: true })
  yield* fileSystem.writeFileString(`${folder}/node_modules/glomers/package.json`, manifest)
  for (const name of ["src", "workbench"]) {
    yield* fileSystem.symlink(`${root}/${name}`, `${folder}/node_modules/glomers/${name}`)
  }
  for (const name of ["effect", "@effect", "@types", "vitest"]) {
    yield* fileSystem.symlink(`${root}/node_modules/${name}`, `${folder}/node_modules/${name}`)
  }
})

/** Writes a new project in which these files are replaced, and returns its folder. */
const project = Effect.fnUntraced(function* (id: string, files: Record<string, string>) {
  const folder = yield* temporaryDirectory
  yield* write(folder, { id, files })
  yield* linkPackages(folder)
  return folder
})

const vitest = `${root}/node_modules/.bin/vitest`

/** Runs the tests of a project, and returns their output. */
const npmTest = (folder: string, ...flags: ReadonlyArray<string>) =>
  Effect.map(ending({ NO_COLOR: "1" }, folder, vitest, "run", ...flags), ({ output }) => output)

/**
 * Runs the tests of several projects in one Vitest, because loading the package takes longer than most of these tests.
 * Returns the working directory, the whole output, and each project with the messages of its failed tests.
 */
const testTogether = Effect.fnUntraced(function* <P extends Project>(projects: ReadonlyArray<P>) {
  const folder = yield* temporaryDirectory
  yield* linkPackages(folder)
  yield* Effect.forEach(projects, (each, index) => write(`${folder}/${index}`, each))
  const shared = "--config 0/vitest.config.mjs --no-isolate --maxWorkers 1"
  const reporters = "--reporter default --reporter json --outputFile results.json"
  const output = yield* npmTest(folder, ...`${shared} ${reporters}`.split(" "))
  const { testResults }: JsonTestResults = JSON.parse(readFileSync(`${folder}/results.json`, "utf8"))
  const tested = projects.map((each, index) => {
    const { assertionResults } = testResults.find(({ name }) => name.endsWith(`/${index}/node.test.ts`))!
    assert.isNotEmpty(assertionResults, output)
    return { ...each, failures: assertionResults.flatMap(({ failureMessages }) => failureMessages ?? []) }
  })
  return { folder, output, tested }
})

layer(NodeServices.layer, { excludeTestServices: true })("the test of a new project in TypeScript", (it) => {
  const heavy = new Set(["2", "3d", "3e", "5a", "5b", "5c", "6a", "6b", "6c", "append", "append-available"])

  it.effect.each(challenges)("has the official flags, limits and seed of $id", ({ flags, id, ...challenge }) =>
    Effect.gen(function* () {
      const source = yield* init(id, yield* temporaryDirectory)
      const [, options] = /"solves the challenge", main, (\{.*\})\)\n$/s.exec(source)!
      const { limits, seeds, shortRun, timeout, workload, ...settings } = structuredClone(
        runInNewContext(`(${options})`)
      )
      const official = testOptions({}, flags, 0)
      assert.deepStrictEqual(TestOptions.make({ concurrency: settings.nodeCount, ...settings }), official)
      assert.deepStrictEqual([workload, limits], [challenge.workload, challenge.limits])
      assert.deepStrictEqual(
        [seeds[0], new Set(seeds).size, timeout],
        [usualSeed(official), heavy.has(id) ? 1 : 5, 600_000]
      )
      assert.strictEqual(shortRun, heavy.has(id) && !["3d", "3e"].includes(id) ? "1 second" : undefined)
      assert.notMatch(source, /.{121}|":|,\S/)
    })
  )

  it.effect("makes the same history and messages as glomers test, with partitions", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* project("3c", { "node.ts": sendsOnce })
      const printed = yield* npmTest(folder)
      assert.include(printed, " is not valid\n  lost: ")
      assert.match(printed, /Tests +1 failed \(1\)/)
      const [, report] = /^All of it: (.*)/m.exec(printed)!
      const flags = ["--bin", "./main.ts", "--simulated", "--no-shrink", "--json"]
      const { output } = yield* ending({}, folder, inject("executable"), "test", "3c", ...flags)
      assert.include(output, '"valid":false')
      const path = yield* Path.Path
      for (const name of ["history.jsonl", "messages.jsonl"]) {
        const generated = yield* fileSystem.readFileString(path.resolve(folder, report!, "..", name))
        assert.include(generated, name === "history.jsonl" ? "partition" : '"copy"')
        assert.strictEqual(generated, yield* fileSystem.readFileString(`${folder}/store/latest/${name}`))
      }
    })
  )

  it.effect("fails wrong nodes, and begins with their main problem", () =>
    Effect.gen(function* () {
      const cases = [
        { id: "2", files: { "node.ts": countsInModule }, finds: "duplicated: " },
        { id: "4", files: { "node.ts": losesUpdates }, finds: "final-read-unacceptable: " },
        { id: "5b", files: { "node.ts": pollsFromZero }, finds: "duplicate: " },
        {
          id: "6b",
          files: { "node.ts": strategy("6-transactions/alternatives/raft.ts") },
          options: { rate: 50 },
          finds: "unavailable: "
        },
        {
          id: "3d",
          files: { "node.ts": strategy("3-broadcast/other-authors/flood.ts") },
          options: { timeLimit: "3 seconds" },
          finds: "limit: median latency (ms) is 4"
        },
        { id: "3d", files: {}, options: { nodeCount: 3, timeLimit: "3 seconds" }, finds: "lost: " }
      ]
      const { output, tested } = yield* testTogether(cases)
      for (const { failures, finds, id } of tested) {
        assert.include(failures.join("\n"), ` is not valid\n  ${finds}`, `${id}\n${failures.join("\n")}`)
      }
      // The untouched node also misses limits, which come after its lost values.
      assert.match(tested.at(-1)!.failures.join("\n"), /\n {2}lost: .*\n {2}limit: /s)
      assert.match(output, /Tests +6 failed \(6\)/)
    })
  )

  it.effect("names a command that finds a race between two requests to one node", () =>
    Effect.gen(function* () {
      const folder = yield* project("4", { "node.ts": losesOwnUpdates })
      const [, command] = /npx glomers (.*)/.exec(readFileSync(`${folder}/node.test.ts`, "utf8"))!
      const { output } = yield* ending({}, folder, inject("executable"), ...command!.split(" "))
      assert.include(output, "final-read-unacceptable")
    })
  )

  it.effect("passes the default of 4, and a node of lin-kv that refuses its first requests, without a warning", () =>
    Effect.gen(function* () {
      const { output } = yield* testTogether([
        { id: "4", files: { "node.ts": strategy("4-counter/perNode.ts", 'layer("grow-only")') } },
        { id: "lin-kv", files: { "node.ts": startsLate } }
      ])
      assert.match(output, /Tests +2 passed \(2\)/)
      assert.notInclude(output, "Warning")
    })
  )

  it.effect("names the nodes' output in a failure only if there is some", () =>
    Effect.gen(function* () {
      const cases = [
        { handler: 'Effect.sync(() => console.log("written"))', isNamed: true },
        { handler: 'Effect.log("written")', isNamed: true },
        { handler: "Effect.void", isNamed: false }
      ].map(({ handler, isNamed }) => {
        const node = `
          import { Effect } from "effect"
          import { Echo } from "glomers/protocol"
          export const layer = Echo.toLayer({ echo: () => Effect.as(${handler}, { echo: "wrong" }) })`
        return { id: "1", files: { "node.ts": node }, isNamed }
      })
      const { folder, tested } = yield* testTogether(cases)
      for (const { failures, isNamed } of tested) {
        const failure = failures.join("\n")
        assert.include(failure, " is not valid\n")
        const logs = /^The nodes' output: (.*)/m.exec(failure)?.[1]
        assert.strictEqual(logs !== undefined, isNamed, failure)
        if (logs !== undefined) {
          assert.include(readFileSync((yield* Path.Path).resolve(folder, logs, "n0.log"), "utf8"), "written")
        }
      }
    })
  )

  it.effect.each([
    { keyword: "import", says: /error TS1484: 'Entry' is a type/ },
    { keyword: "import type", says: /^$/ }
  ])("has a type check that agrees with Node on $keyword of an interface", ({ keyword, says }) =>
    Effect.gen(function* () {
      const folder = yield* project("1", {
        "entry.ts": "export interface Entry { offset: number }",
        "helper.ts": `${keyword} { Entry } from "./entry.ts"; export const entries: Array<Entry> = []`,
        "helper.json": '{ "extends": "./tsconfig.json", "files": ["helper.ts"] }'
      })
      const checked = yield* ending({}, folder, `${root}/node_modules/.bin/tsc`, "--project", "helper.json")
      const ran = yield* ending({}, folder, process.execPath, "helper.ts")
      assert.match(checked.output, says)
      assert.strictEqual(checked.code === 0, ran.code === 0)
    })
  )

  it.effect("is repeated in watch mode after an edit of the node, the program or a helper", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* project("1", { "helper.ts": "" })
      const env = { NO_COLOR: "1", GLOMERS_SEED: "0" }
      const child = yield* ChildProcess.make(vitest, ["--watch"], { cwd: folder, env, extendEnv: true })
      const verdicts = yield* child.all.pipe(
        Stream.decodeText(),
        Stream.splitLines,
        Stream.filter((line) => /(Waiting|Watching) for file changes/.test(line)),
        Stream.toQueue({ capacity: 1 })
      )
      assert.include(yield* Queue.take(verdicts), "PASS")
      for (const [name, text, verdict] of [
        ["main.ts", 'import "./helper.ts"', "PASS"],
        ["helper.ts", 'throw new Error("planted")', "FAIL"],
        ["node.ts", "// An edit.", "FAIL"]
      ] as const) {
        yield* fileSystem.writeFileString(`${folder}/${name}`, text, { flag: "a" })
        assert.include(yield* Queue.take(verdicts), verdict, name)
      }
    })
  )
})

layer(NodeServices.layer, { excludeTestServices: true })("the simulated test of docs/testing.md", (it) => {
  const [counter, test] = ["counter.ts", "counter.test.ts"].map((name) =>
    readFileSync(`${root}/examples/${name}`, "utf8")
  )
  const racesWithItself = counter
    .replace("totals.update(node.id,", "Effect.flatMap(totals.readOption(node.id),")
    .replace(/return (\{ total: total \+ delta.*\})/, "return totals.write(node.id, $1)")
  const seeds = Array.from({ length: Number(/seeds: (\d+)/.exec(test)![1]) }, (_, index) => String(index + 1))

  it.effect("fails counters that lose updates or trust old values, with each of its seeds", () =>
    Effect.gen(function* () {
      const trustsOldValues = counter.replace("yield* add(0)", "")
      const cases = Object.entries({ losesUpdates, racesWithItself, trustsOldValues }).flatMap(([name, node]) =>
        seeds.map((seed) => {
          const files = { "counter.ts": node, "node.test.ts": test.replace(/seeds: \d+/, `seeds: [${seed}]`) }
          return { id: "4", files, name, seed }
        })
      )
      for (const { failures, name, seed } of (yield* testTogether(cases)).tested) {
        assert.include(failures.join("\n"), `seed ${seed} is not valid\n  final-read-unacceptable: `, name)
      }
    })
  )
})
