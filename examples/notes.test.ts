import { assert, it } from "@effect/vitest"
import { Array, Effect, Option, Schema } from "effect"
import { Folded, Rpc, Rpcs, TestNode } from "glomers"

const Notes = Rpcs.make(
  Rpc.make("add", { request: { note: Schema.String } }),
  Rpc.make("list", { reply: { notes: Schema.Array(Schema.String) } })
)

const layer = Notes.toLayer(
  Effect.gen(function* () {
    const stored = yield* Folded.local("notes", {
      initial: Array.empty<string>(),
      item: Schema.String,
      apply: (notes, note) => Array.append(notes, note)
    })
    return {
      // The reply waits until the item is on the disk.
      add: ({ note }) => stored.modify(() => [{}, Option.some(note)]),
      list: () => Effect.map(stored.get, (notes) => ({ notes }))
    }
  })
)

it.effect("keeps a note through a crash", () =>
  Effect.gen(function* () {
    const node = yield* TestNode.start(layer, { durability: "synced" })
    yield* node.call(Notes.add, { note: "buy milk" })
    const restarted = yield* node.restart
    assert.deepStrictEqual(yield* restarted.call(Notes.list, {}), { notes: ["buy milk"] })
  })
)
