import { Effect, Layer, Option, Schema } from "effect"
import { fromStore, LinKv, Node, NodeId, Policy, RpcError, type Collection, type Kv, type Store } from "glomers"
const id = NodeId.make("n0")
const ids: ReadonlyArray<NodeId> = [id]
const layerNode = Layer.succeed(
  Node,
  Node.of({
    id,
    nodeIds: ids,
    peers: [],
    send: () => Effect.void,
    receive: () => Effect.void,
    call: () => Effect.fail(new RpcError.Timeout({ text: "no peer" })),
    handle: () => Effect.void
  })
)
const data = new Map<string, Schema.Json>()
const store: Store = {
  read: (key) =>
    Effect.suspend(() =>
      data.has(JSON.stringify(key))
        ? Effect.succeed(data.get(JSON.stringify(key))!)
        : Effect.fail(new RpcError.KeyDoesNotExist({ text: "none" }))
    ),
  write: (key, value) => Effect.sync(() => void data.set(JSON.stringify(key), value)),
  cas: (key, { to }) => Effect.sync(() => void data.set(JSON.stringify(key), to))
}
const spied: Kv = {
  collection<K, V>(schemas: {
    readonly key: Schema.Codec<K, Schema.Json>
    readonly value: Schema.Codec<V, Schema.Json>
  }): Collection<K, V> {
    const inner = fromStore("spied", store).collection(schemas)
    return { ...inner, readOption: (key) => Effect.map(inner.read(key), Option.some) }
  }
}
const program = Effect.gen(function* () {
  const node = yield* Node
  const kv = (yield* LinKv).collection({ key: Schema.String, value: Schema.Int })
  yield* kv.write(node.id, 4)
  const back = yield* Policy.retryForever(kv.read(node.id))
  const none = yield* kv.readOption("none").pipe(Effect.catchTag("KeyDoesNotExist", () => Effect.succeedNone))
  return { back, none: Option.isNone(none) }
})
console.log(
  JSON.stringify(await Effect.runPromise(Effect.provide(program, [layerNode, Layer.succeed(LinKv, LinKv.of(spied))])))
)
