/**
 * Whether a cluster has data that a test must not erase. The server stores the answer beside the cluster's record, so
 * it outlives the nodes. The stores alone cannot tell, because some nodes write to them as soon as they start.
 */
import { Config, Effect, Fiber, Option, Schedule, Schema, type Scope } from "effect"
import { Init, type Message } from "../../src/protocol/Message.ts"
import { TemporarilyUnavailable, toBody } from "../../src/protocol/RpcError.ts"
import type { Transport } from "../../src/services/transport/Transport.ts"
import * as Bucket from "./Bucket.ts"
import * as NatsCluster from "./NatsCluster.ts"
import { Nats } from "./Nats.ts"
import type { NatsError } from "./NatsError.ts"

/** Whose data the cluster has. A test leaves data only in nodes that were started by hand. */
const Users = Schema.Literals(["nobody", "tests", "clients"])
export type Users = typeof Users.Type

/** The users of an existing cluster. If no node has recorded them yet, any stored data counts as that of clients. */
export const read = Effect.fnUntraced(function* (
  cluster: NatsCluster.ClusterName
): Effect.fn.Return<Users, NatsError, Nats> {
  const recorded = yield* (yield* open(cluster)).read(key)
  return Option.isSome(recorded) ? recorded.value.value : yield* infer(cluster)
})

/** Records the users of a cluster that has no such entry. A node calls this before it writes anything else. */
export const begin = Effect.fnUntraced(function* (
  cluster: NatsCluster.ClusterName
): Effect.fn.Return<void, NatsError, Nats> {
  const entries = yield* open(cluster)
  if (Option.isNone(yield* entries.read(key))) {
    yield* Effect.catchTag(entries.update(key, yield* infer(cluster), 0), "Conflict", () => Effect.void)
  }
})

/** Records that an existing cluster has data of these users. */
export const record = (cluster: NatsCluster.ClusterName, users: Users): Effect.Effect<void, NatsError, Nats> =>
  Effect.asVoid(Effect.flatMap(open(cluster), (entries) => entries.write(key, users)))

/** Records that a node has started with a client's data in this folder, which a test of that node would overwrite. */
export const recordFolder = (cluster: NatsCluster.ClusterName, folder: string): Effect.Effect<void, NatsError, Nats> =>
  Effect.asVoid(Effect.flatMap(openFolder(cluster), (entries) => entries.write(folderKey, folder)))

/** A folder that {@link recordFolder} has recorded. */
export const readFolder = Effect.fnUntraced(function* (
  cluster: NatsCluster.ClusterName
): Effect.fn.Return<Option.Option<string>, NatsError, Nats> {
  return Option.map(yield* (yield* openFolder(cluster)).read(folderKey), ({ value }) => value)
})

/** The environment of a node that was started for a test, after which its data is erased. */
export const testEnvironment = { GLOMERS_STARTED_FOR_TEST: "true" }

/** Whether this process runs in a {@link testEnvironment}. */
export const isTested: Effect.Effect<boolean> = Effect.orDie(
  Config.withDefault(Config.Boolean("GLOMERS_STARTED_FOR_TEST"), false)
)

/** A transport that records the use by clients, or refuses them in a {@link testEnvironment}, to protect their data. */
export const guardingClients = Effect.fnUntraced(function* (
  cluster: NatsCluster.ClusterName,
  transport: Transport["Service"]
): Effect.fn.Return<Transport["Service"], never, Nats | Scope.Scope> {
  return (yield* isTested) ? refusingClients(cluster, transport) : yield* recordingClients(cluster, transport)
})

const refusingClients = (cluster: NatsCluster.ClusterName, transport: Transport["Service"]): Transport["Service"] => {
  const refusal = toBody(new TemporarilyUnavailable({ text: `a test is running on the cluster ${cluster}` }))
  const refuse = ({ body: { msg_id }, dest, src }: Message) =>
    msg_id === undefined
      ? Effect.void
      : transport.send({ src: dest, dest: src, body: { ...refusal, in_reply_to: msg_id } })
  return {
    ...transport,
    run: (onMessage) => transport.run((message) => (isOfClient(message) ? refuse(message) : onMessage(message)))
  }
}

/**
 * A transport that records the first request of a client before it passes that request on. If JetStream is slow or
 * away, the request waits only for {@link maxWait}, and the attempts go on in the background.
 */
export const recordingClients = Effect.fnUntraced(function* (
  cluster: NatsCluster.ClusterName,
  transport: Transport["Service"]
): Effect.fn.Return<Transport["Service"], never, Nats | Scope.Scope> {
  const [nats, scope] = [yield* Nats, yield* Effect.scope]
  // `services` can run before its cluster exists, and opening the cluster's bucket would create it.
  const recording = Effect.andThen(NatsCluster.read(cluster), record(cluster, "clients")).pipe(
    Effect.retry(Schedule.spaced("1 second")),
    Effect.provideService(Nats, nats),
    Effect.forkIn(scope),
    Effect.flatMap((fiber) => Effect.timeoutOption(Fiber.await(fiber), maxWait))
  )
  let hasClient = false
  return {
    ...transport,
    run: (onMessage) =>
      transport.run((message) => {
        if (hasClient || !isOfClient(message)) {
          return onMessage(message)
        }
        hasClient = true
        return Effect.flatMap(recording, () => onMessage(message))
      })
  }
})

const maxWait = "500 millis"

/** The end of the names that a test's clients have on the network. `test` is the unique name of the test. */
export const suffixOfClients = (test: string): string => `-of-test-${test}`

/** A client outside a test may have any name but those of the nodes. */
const isOfClient = ({ body, src }: Message): boolean =>
  body.in_reply_to === undefined && body.type !== Init.type && !/^n\d+$|-of-test-\w+$/.test(src)

const infer = Effect.fnUntraced(function* (cluster: NatsCluster.ClusterName): Effect.fn.Return<Users, NatsError, Nats> {
  const stores = yield* NatsCluster.storesOf(cluster)
  const hasEntries = yield* Effect.forEach(stores, Bucket.hasEntries)
  return hasEntries.includes(true) ? "clients" : "nobody"
})

const open = (cluster: NatsCluster.ClusterName) => Bucket.open(NatsCluster.bucket(cluster, "record"), Users)

const key = "users"

const openFolder = (cluster: NatsCluster.ClusterName) =>
  Bucket.open(NatsCluster.bucket(cluster, "record"), Schema.String)

const folderKey = "used-folder"
