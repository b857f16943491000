import { Effect, Option, Schema } from "effect"
import { LinKv, Rpc, Rpcs } from "glomers"
import { Draw, ObjectWorkload, type SequentialObject } from "glomers/workbench"

const request = { lock: Schema.String, client: Schema.String }

export const Lock = Rpcs.make(
  Rpc.make("acquire", { request, reply: { acquired: Schema.Boolean } }),
  Rpc.make("release", { request })
)

export const layer = Lock.toLayer(
  Effect.gen(function* () {
    const holders = (yield* LinKv).collection({ key: Schema.String, value: Schema.NullOr(Schema.String) })
    return {
      acquire: ({ client, lock }) =>
        holders
          .update(lock, (holder) => Option.getOrNull(holder) ?? client)
          .pipe(Effect.map((holder) => ({ acquired: holder === client }))),
      release: ({ client, lock }) =>
        holders
          .update(lock, (holder) => (Option.contains(holder, client) ? null : Option.getOrNull(holder)))
          .pipe(Effect.as({}))
    }
  })
)

interface LockOperation {
  readonly f: "acquire" | "release"
  readonly value: { readonly lock: string; readonly client: string }
}

const lock: SequentialObject<string | null, LockOperation, boolean> = {
  initial: null,
  step: (holder, { f, value: { client } }, output) => {
    if (f === "release") {
      return holder === client ? null : holder
    }
    const next = holder ?? client
    return output === undefined || output === (next === client) ? next : undefined
  }
}

export const workload = ObjectWorkload.make({
  name: "lock",
  rpcs: Lock,
  functions: ["acquire", "release"],
  object: lock,
  key: ({ value }) => value.lock,
  generator: (_options, random) => ({
    next: (thread): LockOperation => ({
      f: Draw.pick(random, ["acquire", "release"]),
      value: { lock: Draw.pick(random, ["a", "b", "c"]), client: `client ${thread}` }
    })
  }),
  invoke: ({ f, value }, { call }) =>
    f === "acquire"
      ? Effect.map(call(Lock.acquire, value), ({ acquired }) => acquired)
      : Effect.as(call(Lock.release, value), true)
})
