import { spawn } from "node:child_process"
import { once } from "node:events"
import { createInterface } from "node:readline"
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem, Layer, Option, Schema } from "effect"
import { Durability, Node, Rpc, Rpcs, Storage, TestNode } from "../../../src/index.ts"
import { Replicated } from "../../../src/replication.ts"
import * as DiskFlags from "../../../src/services/node/DiskFlags.ts"
import * as LogRecorder from "../../support/services/LogRecorder.ts"

const Tokens = Rpcs.make(Rpc.make("next", { reply: { token: Schema.Int } }))

const tokens = Tokens.toLayer(
  Effect.map(Replicated.local("tokens", { initial: 0, item: Schema.Int, apply: (_, token) => token }), (last) => ({
    next: () => last.modify((token) => [{ token: token + 1 }, Option.some(token + 1)])
  }))
)

/** The tokens that two successive runs of a node give out, and the warnings of those runs. */
const runTwice = Effect.fnUntraced(function* (args: ReadonlyArray<string>, node = tokens) {
  const logs = LogRecorder.make()
  const run = TestNode.start(node, { settings: Layer.provideMerge(DiskFlags.layer(args), logs.layer) }).pipe(
    Effect.flatMap(({ call }) => call(Tokens.next, {})),
    Effect.scoped
  )
  const given = [(yield* run).token, (yield* run).token]
  return { given, warnings: logs.entries.filter(({ level }) => level === "Warn").map(({ text }) => text) }
})

const temporary = FileSystem.FileSystem.use((fileSystem) => fileSystem.makeTempDirectoryScoped())

layer(NodeFileSystem.layer)("a node that is its own program", (it) => {
  it.effect.each([
    { line: "--durability synced --data-dir DIR", given: [1, 2] },
    { line: "own --data-dir=DIR --port 1 --durability=synced", given: [1, 2] },
    { line: "--durability memory --durability synced --data-dir DIR/a/b", given: [1, 2] },
    { line: "--data-dir DIR", given: [1, 2] },
    { line: "-- --durability synced", given: [1, 1] },
    { line: "--durability-of-cache synced", given: [1, 1] },
    { line: "--durability memory --data-dir DIR", given: [1, 1], warning: "is not stored in --data-dir" },
    { line: "--data-dir DIR --durability replicated", given: [1, 1], warning: "because its durability is replicated" }
  ])("gives out $given with $line", ({ given, line, warning }) =>
    Effect.gen(function* () {
      const directory = yield* temporary
      const result = yield* runTwice(line.split(" ").map((arg) => arg.replace("DIR", directory)))
      assert.deepStrictEqual(result.given, given)
      assert.lengthOf(result.warnings, warning === undefined ? 0 : 2)
      assert.include(result.warnings.join(), warning ?? "")
    })
  )

  it.effect("is refused with a renamed fold", () =>
    Effect.gen(function* () {
      const args = ["--data-dir", yield* temporary]
      const renamed = Replicated.local("serials", { initial: 0, item: Schema.Int, apply: (_, token) => token })
      yield* runTwice(args)
      assert.include(String(yield* Effect.exit(runTwice(args, Layer.effectDiscard(renamed)))), "would start empty")
    })
  )

  it.effect("keeps the level that its layer names, and says that its folder stays unused", () =>
    Effect.gen(function* () {
      const inMemory = Layer.provide(tokens, Layer.succeed(Durability, "memory"))
      const { given, warnings } = yield* runTwice(["--data-dir", yield* temporary], inMemory)
      assert.deepStrictEqual(given, [1, 1])
      assert.include(warnings[0], "is not stored in --data-dir")
    })
  )

  it.effect.each([
    { line: "--durability sync --data-dir data", text: 'is "sync", expected one of: memory, synced, replicated' },
    { line: "--durability", text: 'is "", expected one of' },
    { line: "--data-dir --durability memory", text: "--data-dir requires a folder" },
    { line: "--data-dir=", text: "--data-dir requires a folder" }
  ])("opens neither a fold nor a log with $line, but runs without them", ({ line, text }) =>
    Effect.gen(function* () {
      const log = Layer.effectDiscard(Storage.use((storage) => storage.open("log", Schema.Int)))
      for (const node of [tokens, log]) {
        assert.include(String(yield* Effect.exit(runTwice(line.split(" "), node))), text)
      }
      const constant = Tokens.toLayer({ next: () => Effect.succeed({ token: 7 }) })
      assert.deepStrictEqual(yield* runTwice(line.split(" "), constant), { given: [7, 7], warnings: [] })
    })
  )

  it.effect("keeps the storage that it provides itself, even in the same folder", () =>
    Effect.gen(function* () {
      const directory = yield* temporary
      const disk = Layer.unwrap(Effect.map(Node, ({ id }) => Storage.layerLocked(`${directory}/${id}`)))
      const node = Layer.provide(tokens, [
        Layer.provide(disk, NodeFileSystem.layer),
        Layer.succeed(Durability, "synced")
      ])
      for (const [index, args] of [
        ["--data-dir", directory],
        ["--durability", "synced"]
      ].entries()) {
        assert.deepStrictEqual((yield* runTwice(args, node)).given, [2 * index + 1, 2 * index + 2])
      }
    })
  )

  it.effect("keeps its data after kill -9, and names the remedy without a disk", () =>
    Effect.gen(function* () {
      const flags = ["--data-dir", yield* temporary]
      assert.include(yield* askProcess({ type: "write", key: 1, value: 7 }, flags), { type: "write_ok" })
      assert.include(yield* askProcess({ type: "read", key: 1 }, flags), { value: 7 })
      const { text } = yield* askProcess({ type: "read", key: 1 }, ["--durability", "synced"])
      assert.include(text, "no disk to store anything on: start it with --data-dir")
    })
  )
})

/** Starts a program that uses `runMain`, and kills it once it has answered a request or refused its `init`. */
const askProcess = (request: object, flags: ReadonlyArray<string>) =>
  Effect.promise(async () => {
    const child = spawn(process.execPath, ["src/challenges/main.ts", "lin-kv", "raft", ...flags])
    const ended = once(child, "exit")
    const send = (body: object) => child.stdin.write(`${JSON.stringify({ src: "c1", dest: "n0", body })}\n`)
    send({ type: "init", msg_id: 1, node_id: "n0", node_ids: ["n0"] })
    for await (const line of createInterface(child.stdout)) {
      const { body } = JSON.parse(line)
      if (body.type !== "init_ok") {
        child.kill("SIGKILL")
        await ended
        return body
      }
      send({ ...request, msg_id: 2 })
    }
  })
