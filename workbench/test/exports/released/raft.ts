import { Effect, Schema } from "effect"
import { KeyValue } from "glomers/protocol"
import { NodeRuntime, RpcError } from "glomers"
import { Raft } from "glomers/raft"
const Command = Schema.Struct({
  f: Schema.Literals(["read", "write", "cas"]),
  key: Schema.Json,
  value: Schema.optionalKey(Schema.Json),
  from: Schema.optionalKey(Schema.Json)
})
type Result = { readonly value?: Schema.Json; readonly error?: "missing" | "differs" }
export const layer = KeyValue.toLayer(
  Effect.gen(function* () {
    const state = new Map<string, Schema.Json>()
    const raft = yield* Raft.make({
      name: "kv",
      command: Command,
      apply: ({ f, from, key, value }): Result => {
        const k = JSON.stringify(key),
          current = state.get(k)
        if (f === "write") {
          state.set(k, value!)
          return {}
        }
        if (current === undefined) {
          return { error: "missing" }
        }
        if (f === "read") {
          return { value: current }
        }
        if (JSON.stringify(current) !== JSON.stringify(from)) {
          return { error: "differs" }
        }
        state.set(k, value!)
        return {}
      },
      element: Schema.Tuple([Schema.String, Schema.Json]),
      take: () => [...state],
      restore: (elements) => {
        state.clear()
        for (const [k, v] of elements) {
          state.set(k, v)
        }
      }
    })
    const run = (command: typeof Command.Type) =>
      Effect.flatMap(raft.submit(command), (r): Effect.Effect<Result, RpcError.RpcError> =>
        r.error === "missing"
          ? Effect.fail(new RpcError.KeyDoesNotExist({ text: "none" }))
          : r.error === "differs"
            ? Effect.fail(new RpcError.PreconditionFailed({ text: "differs" }))
            : Effect.succeed(r)
      )
    return {
      read: ({ key }) => Effect.map(run({ f: "read", key }), ({ value }) => ({ value: value! })),
      write: ({ key, value }) => Effect.as(run({ f: "write", key, value }), {}),
      cas: ({ from, key, to }) => Effect.as(run({ f: "cas", key, from, value: to }), {})
    }
  })
)
NodeRuntime.runMain(layer)
