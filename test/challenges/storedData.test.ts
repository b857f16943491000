import { globSync } from "node:fs"
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { assert, layer } from "@effect/vitest"
import { Array, Effect, FileSystem, Layer, Logger } from "effect"
import { challenges } from "../../src/challenges/registry.ts"
import { Durability } from "../../src/services/storage/Storage.ts"
import { Storage, StorageOfNode } from "../../src/services/storage/Storage.ts"
import * as TestNode from "../support/services/TestNode.ts"
import type { TestBody } from "../../src/services/transport/TestTransport.ts"

/** Asks a node that starts with a copy of these files. */
const askWith = Effect.fnUntraced(function* (stored: string, body: TestBody) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* fileSystem.makeTempDirectoryScoped()
  yield* fileSystem.copy(`test/challenges/journals/${stored}`, folder)
  const challenge = challenges.find(({ id }) => id === stored.replace(/^\w+\/|-(restarted|checkpoint)$/g, ""))!
  const [strategy] = Object.values(challenge.strategies)
  const storage = Layer.provide(Storage.layer(folder), Layer.succeed(FileSystem.FileSystem, fileSystem))
  const node = yield* TestNode.start(strategy!.layer, {
    id: "n0",
    settings: Layer.mergeAll(
      Logger.layer([]),
      Layer.succeed(Durability, "synced"),
      Layer.succeed(StorageOfNode, () => storage)
    )
  })
  return yield* node.ask(body)
})

// The release 638ccb9 has written these files with --durability synced.
layer(NodeFileSystem.layer, { excludeTestServices: true })(
  "a node that starts with the files of the first release",
  (it) => {
    it.effect("recovers all broadcast values", () =>
      Effect.gen(function* () {
        assert.deepInclude(yield* askWith("3b", { type: "read" }), { messages: [1, 2, 3, 4, 5] })
      })
    )

    it.effect("recovers a checkpoint and the values after it", () =>
      Effect.gen(function* () {
        const { messages } = yield* askWith("3b-restarted", { type: "read" })
        assert.sameMembers(messages as Array<number>, [11, 12, 13, 21, 22, 23, 31, 32, 33])
      })
    )

    it.effect("recovers all records of a log at their offsets", () =>
      Effect.gen(function* () {
        const records = [1, 2, 3, 4, 5].map((record, offset) => [offset, record])
        assert.deepInclude(yield* askWith("5c", { type: "poll", offsets: { k: 0 } }), { msgs: { k: records } })
      })
    )

    it.effect("recovers the value of a key from Raft's log", () =>
      Effect.gen(function* () {
        assert.deepInclude(yield* askWith("lin-kv", { type: "read", key: "k" }), { value: 5 })
      })
    )

    it.effect("recovers all registers that transactions wrote", () =>
      Effect.gen(function* () {
        const keys = [1, 2, 3, 4, 5]
        const txn = keys.map((key) => ["r", key, null])
        assert.deepInclude(yield* askWith("6c", { type: "txn", txn }), { txn: keys.map((key) => ["r", key, key]) })
      })
    )
  }
)

layer(NodeFileSystem.layer, { excludeTestServices: true })(
  "a node that starts with the files of a later release",
  (it) => {
    const inBoth = [
      { id: "3b", request: { type: "read" }, reply: { messages: [1, 2, 3] } },
      {
        id: "5c",
        request: { type: "poll", offsets: { k: 0 } },
        reply: { msgs: { k: [7, 8].map((record, offset) => [offset, record]) } }
      },
      {
        id: "6c",
        request: { type: "txn", txn: [1, 2].map((key) => ["r", key, null]) },
        reply: { txn: [1, 2].map((key) => ["r", key, key]) }
      },
      { id: "lin-kv", request: { type: "read", key: "k" }, reply: { value: 5 } }
    ]
    const onlyInVersion2 = [
      { id: "append", request: { type: "txn", txn: [["r", "k", null]] }, reply: { txn: [["r", "k", [1, 2]]] } },
      { id: "3b-checkpoint", request: { type: "read" }, reply: { messages: Array.range(1, 1100) } },
      ...[1, 1100].map((key) => ({ id: "lin-kv-checkpoint", request: { type: "read", key }, reply: { value: key } }))
    ]
    const ofSingleLog = [
      { ...inBoth.find(({ id }) => id === "5c")!, id: "5a" },
      {
        id: "5a-checkpoint",
        request: { type: "poll", offsets: { k: 1098 } },
        reply: { msgs: { k: [1099, 1100].map((record) => [record - 1, record]) } }
      },
      ...Object.entries({ "5a": 1, "5a-checkpoint": 1000 }).map(([id, offset]) => ({
        id,
        request: { type: "list_committed_offsets", keys: ["k"] },
        reply: { offsets: { k: offset } }
      }))
    ]
    // A release has a folder only for the files whose shape is new in that release.
    const stored = globSync("????????/*/*.log", { cwd: `${import.meta.dirname}/journals` })
      .map((file) => file.split("/"))
      .filter(([commit]) => /^[\da-f]+$/.test(commit!))
      .map(([commit, id]) => ({
        commit,
        id,
        samples: [...inBoth, ...onlyInVersion2, ...ofSingleLog].filter((sample) => sample.id === id)
      }))

    it("has a request for each of those files", () => {
      assert.isAtLeast(stored.length, 20)
      assert.isEmpty(stored.filter(({ samples }) => samples.length === 0))
    })

    it.effect.each(stored.flatMap(({ commit, samples }) => samples.map((sample) => ({ commit, sample }))))(
      "recovers all that $sample.id of $commit has stored",
      ({ commit, sample: { id, reply, request } }) =>
        Effect.map(askWith(`${commit}/${id}`, request as TestBody), (answer) => assert.deepInclude(answer, reply))
    )
  }
)
