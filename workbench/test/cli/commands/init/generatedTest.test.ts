import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, inject, layer } from "@effect/vitest"
import { Effect, FileSystem, Path, Queue, Stream } from "effect"
import { ChildProcess } from "effect/process"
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

/** Writes a new project in which these files are replaced, and returns its folder. */
const project = Effect.fnUntraced(function* (id: string, files: Record<string, string>) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* temporaryDirectory
  yield* init(id, folder)
  yield* fileSystem.makeDirectory(`${folder}/node_modules/glomers`, { recursive: true })
  for (const name of ["src", "workbench"]) {
    yield* fileSystem.symlink(`${root}/${name}`, `${folder}/node_modules/glomers/${name}`)
  }
  for (const name of ["effect", "@effect", "@types", "vitest"]) {
    yield* fileSystem.symlink(`${root}/node_modules/${name}`, `${folder}/node_modules/${name}`)
  }
  for (const [name, text] of Object.entries({ ...files, "node_modules/glomers/package.json": manifest })) {
    yield* fileSystem.writeFileString(`${folder}/${name}`, text)
  }
  return folder
})

const vitest = `${root}/node_modules/.bin/vitest`

/** Runs the tests of a project, and returns their output. */
const npmTest = (folder: string, env = {}) =>
  Effect.map(ending({ NO_COLOR: "1", ...env }, folder, vitest, "run"), ({ output }) => output)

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
      const [, report] = /^All of it: (.*)/m.exec(yield* npmTest(folder))!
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

  it.effect.each([
    { id: "2", does: "counts in its module", node: countsInModule, finds: "duplicated: " },
    { id: "4", does: "loses updates", node: losesUpdates, finds: "final-read-unacceptable: " },
    { id: "5b", does: "numbers each poll from 0", node: pollsFromZero, finds: "duplicate: " },
    { id: "6b", does: "is not totally available", node: strategy("6b", "raft"), finds: "unavailable: " },
    { id: "3d", does: "is over a limit", node: strategy("3d", "flood"), finds: "limit: median latency (ms) is 4" },
    { id: "3d", does: "is untouched, and begins with the lost values", node: undefined, finds: "lost: " }
  ])("fails a node of $id that $does", ({ finds, id, node }) =>
    Effect.gen(function* () {
      const output = yield* npmTest(yield* project(id, node === undefined ? {} : { "node.ts": node }))
      assert.include(output, ` is not valid\n  ${finds}`)
      assert.match(output, /Tests +1 failed \(1\)/)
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

  it.effect.each([
    { id: "4", does: "is the default", node: strategy("4", "per-node") },
    { id: "lin-kv", does: "refuses its first requests", node: startsLate }
  ])("passes a right node of $id that $does, without a warning", ({ id, node }) =>
    Effect.gen(function* () {
      const output = yield* npmTest(yield* project(id, { "node.ts": node }))
      assert.match(output, /Tests +1 passed \(1\)/)
      assert.notInclude(output, "Warning")
    })
  )

  it.effect.each([
    { handler: 'Effect.sync(() => console.log("written"))', isNamed: true },
    { handler: 'Effect.log("written")', isNamed: true },
    { handler: "Effect.void", isNamed: false }
  ])("names the nodes' output in a failure only if there is some: $handler", ({ handler, isNamed }) =>
    Effect.gen(function* () {
      const node = `
        import { Effect } from "effect"
        import { Echo } from "glomers/protocol"
        export const layer = Echo.toLayer({ echo: () => Effect.as(${handler}, { echo: "wrong" }) })`
      const folder = yield* project("1", { "node.ts": node })
      const output = yield* npmTest(folder)
      assert.include(output, " is not valid\n")
      const logs = /^The nodes' output: (.*)/m.exec(output)?.[1]
      assert.strictEqual(logs !== undefined, isNamed, output)
      if (logs !== undefined) {
        assert.include(readFileSync((yield* Path.Path).resolve(folder, logs, "n0.log"), "utf8"), "written")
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

  it.effect.each([
    { does: "loses updates", node: losesUpdates },
    { does: "loses updates within a node", node: racesWithItself },
    { does: "trusts old values", node: counter.replace("yield* add(0)", "") }
  ])("fails a counter that $does, with each of its seeds", ({ node }) =>
    Effect.gen(function* () {
      const folder = yield* project("4", { "counter.ts": node, "node.test.ts": test })
      for (const seed of seeds) {
        const output = yield* npmTest(folder, { GLOMERS_SEED: seed })
        assert.include(output, `seed ${seed} is not valid\n  final-read-unacceptable: `)
      }
    })
  )
})
