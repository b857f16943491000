import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, FileSystem, Layer, Option, Schema } from "effect"
import { Raft } from "../../../src/raft.ts"
import { Flush, Replicated, Topology } from "../../../src/replication.ts"
import type { Opened } from "../../../src/services/storage/LogFile.ts"
import { Storage } from "../../../src/services/storage/Storage.ts"
import * as TestNode from "../../support/services/TestNode.ts"

const highest = Replicated.mergeable({
  initial: 0,
  item: Schema.Int,
  apply: (state, item) => Math.max(state, item),
  element: Schema.Int,
  snapshot: (state) => [state],
  merge: (state, elements) => Math.max(state, ...elements)
})

const local = Replicated.local("scores", highest)
const gossip = Effect.provide(Replicated.gossip("scores", highest), [
  Topology.layer(Topology.direct),
  Flush.layer(Flush.immediately)
])
const raft = Raft.replicate({
  ...highest,
  name: "scores",
  command: Schema.Int,
  apply: (_, score) => [score, score],
  restore: ([score = 0]) => score
})

const open = Storage.use((storage) => storage.open("scores", Schema.Int))
const read = Effect.scoped(Effect.map(open, ({ recovered }) => recovered))
const write = ({ log }: Opened<number>, score: number) =>
  Effect.andThen(
    Effect.sync(() => log.append(score)),
    log.sync
  )

const nodeWithDisk = Layer.effectContext(
  Effect.map(TestNode.services({ durability: "synced" }), ({ context }) => context)
)

describe("the log of a fold", () => {
  for (const [kind, other] of Object.entries({ local, gossip, raft })) {
    it.effect(`keeps the node from starting if a ${kind} fold has the same name`, () =>
      Effect.gen(function* () {
        const layer = Layer.effectDiscard(Effect.all([local, other], { concurrency: 2 }))
        const node = yield* TestNode.run(layer, { durability: "synced", onFailure: () => Effect.void })
        assert.match(String((yield* node.init).text), /"scores" already belongs to a fold/)
      })
    )
  }

  it.effect("is free again once the fold has closed, or has failed to open", () =>
    Effect.gen(function* () {
      yield* Effect.scoped(Effect.flatMap(local, (fold) => fold.modify(() => [0, Option.some(7)])))
      yield* Effect.flip(Replicated.local("scores", { initial: "", item: Schema.String, apply: (_, item) => item }))
      assert.strictEqual(yield* (yield* local).get, 7)
    }).pipe(Effect.provide(nodeWithDisk))
  )

  it.effect("is free before the file of its checkpoint closes, which takes time on a real disk", () =>
    Effect.gen(function* () {
      const real = yield* FileSystem.FileSystem
      let whileClosing = Effect.void
      const watched = {
        ...real,
        open: (path, options) =>
          Effect.tap(
            real.open(path, options),
            Effect.addFinalizer(() => (path.endsWith(".new") ? whileClosing : Effect.void))
          )
      }
      const storage = yield* Layer.build(Storage.layer(yield* real.makeTempDirectoryScoped())).pipe(
        Effect.provideService(FileSystem.FileSystem, watched)
      )
      const fold = { kind: "local", isWrite: () => true, review: () => () => undefined }
      const asFold = Context.get(storage, Storage).open("scores", Schema.Int, fold)
      const found = []
      whileClosing = Effect.scoped(Effect.map(asFold, ({ recovered }) => found.push(recovered)))
      yield* Effect.scoped(Effect.flatMap(asFold, ({ log }) => log.replace([7])))
      assert.deepStrictEqual(found, [[7]])
    }).pipe(Effect.provide(NodeServices.layer))
  )

  it.effect("advises a retried start to close the fold's scope, after which the start succeeds", () =>
    Effect.gen(function* () {
      const attempt = Effect.andThen(local, Effect.fail("not ready"))
      const refusal = yield* attempt.pipe(Effect.retry({ times: 1 }), Effect.scoped, Effect.flip)
      assert.match(refusal.text, /close the fold's scope before .* retry/)
      yield* Effect.catch(Effect.scoped(attempt), () => local)
    }).pipe(Effect.provide(nodeWithDisk))
  )

  it.effect("can be opened before and after the fold, to read it", () =>
    Effect.gen(function* () {
      const fold = yield* Effect.andThen(open, local)
      yield* fold.modify(() => [0, Option.some(7)])
      assert.deepStrictEqual(yield* read, [7])
    }).pipe(Effect.provide(nodeWithDisk))
  )

  it.effect("does not include another log that a wrapper of the storage opens for each fold", () =>
    Effect.gen(function* () {
      const inner = yield* Storage
      const indexing = {
        open: (...args) => Effect.andThen(inner.open("index", Schema.Any), inner.open(...args))
      }
      const both = Effect.andThen(local, Replicated.local("others", highest))
      assert.isTrue(yield* Effect.isSuccess(Effect.provideService(both, Storage, indexing)))
    }).pipe(Effect.provide(nodeWithDisk))
  )

  it.effect("refuses a second fold through a wrapper of the storage that encodes its records", () =>
    Effect.gen(function* () {
      const inner = yield* Storage
      const encoding = { open: (name, record, fold) => inner.open(name, Schema.fromJsonString(record), fold) }
      const both = Effect.provideService(Effect.andThen(local, local), Storage, encoding)
      assert.include((yield* Effect.flip(both)).text, "already belongs to a fold")
    }).pipe(Effect.provide(nodeWithDisk))
  )
})

describe("a log that is open twice", () => {
  it.effect("takes appends from both users in turn", () =>
    Effect.gen(function* () {
      const first = yield* open
      yield* first.log.replace([1])
      yield* write(yield* open, 2)
      yield* write(first, 3)
      assert.deepStrictEqual(yield* read, [1, 2, 3])
    }).pipe(Effect.provide(nodeWithDisk))
  )
})
