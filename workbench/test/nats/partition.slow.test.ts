/** `lin-kv` on three real servers, while its leader is cut off and while that partition heals. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Context, Duration, Effect, Layer, Option, Schedule } from "effect"
import type { RpcError } from "../../../src/protocol/RpcError.ts"
import * as Policy from "../../../src/services/Policy.ts"
import { defaultOptions } from "../../checkers/Verdict.ts"
import * as Bucket from "../../nats/Bucket.ts"
import { Nats, retryWhileAway } from "../../nats/Nats.ts"
import { bucket, ClusterName } from "../../nats/NatsCluster.ts"
import * as NatsStores from "../../nats/NatsStores.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as Recorder from "../../world/clients/Recorder.ts"
import { realTime } from "../../world/time/Timeline.ts"
import * as Links from "../support/nats/Links.ts"

const cluster = ClusterName.make("test")
const stream = `KV_${bucket(cluster, "lin-kv")}`

/** A client of one server, which records its operations on `lin-kv`. Each returns its result if it has succeeded. */
const connect = Effect.fnUntraced(function* (url: string, recorder: Recorder.Recorder) {
  const nats = Context.get(yield* Layer.build(Nats.layer({ address: NatsServer.addressOf(url) })), Nats)
  const store = yield* retryWhileAway(NatsStores.store(cluster, "lin-kv")).pipe(
    Effect.provideService(Nats, nats),
    Effect.provideService(Bucket.Replicas, 3)
  )
  const perform = <A>(f: string, key: number, argument: unknown, operation: Effect.Effect<A, RpcError>) =>
    Effect.suspend(() => {
      const entry = { f, process: recorder.history.length, value: [key, argument] }
      recorder.record({ ...entry, type: "invoke" })
      return operation.pipe(
        Effect.tap((result) =>
          Effect.sync(() => recorder.record({ ...entry, type: "ok", value: [key, result ?? argument] }))
        ),
        Effect.tapError(({ definite }) =>
          Effect.sync(() => recorder.record({ ...entry, type: definite ? "fail" : "info" }))
        ),
        Effect.option
      )
    })
  const ask = (subject: string, body = "") =>
    Effect.option(nats.request((connection) => connection.request(`$JS.API.STREAM.${subject}.${stream}`, body)))
  return {
    read: (key: number) => perform("read", key, null, store.read(key)),
    write: (key: number, value: number) => perform("write", key, value, store.write(key, value)),
    cas: (key: number, from: number, to: number) => perform("cas", key, [from, to], store.cas(key, { from, to })),
    /** The leader of the store, as far as this server knows. */
    leader: Effect.map(ask("INFO"), (reply) => Option.getOrUndefined(reply)?.json<Info>().cluster?.leader),
    stepDown: ask("LEADER.STEPDOWN")
  }
})

interface Info {
  readonly cluster?: { readonly leader?: string }
}

const until = <A, E>(effect: Effect.Effect<A, E>, isDone: (result: A) => boolean) =>
  Effect.repeat(effect, { until: isDone, schedule: Schedule.spaced("200 millis") })

/**
 * Cuts off the leader until it has a successor, and then lets clients reach both. Returns whether there
 * were two leaders to the end: the old one resigns 10 to 20 s after the cut, which may be too soon on a busy machine.
 */
const partition = Effect.fnUntraced(function* (recorder: Recorder.Recorder) {
  // Only the leader of the metadata goes on answering reads while it is cut off.
  const { hold, metadataLeader: old, urls } = yield* Links.make
  const minority = yield* connect(urls.get(old)!, recorder)
  const majority = yield* connect(urls.get(old === "s0" ? "s1" : "s0")!, recorder)
  const keys = [0, 1]
  const writeAll = (value: number) => Effect.forEach(keys, (key) => until(majority.write(key, value), Option.isSome))
  const elect = Effect.tap(majority.leader, (leader) => (leader && leader !== old ? majority.stepDown : Effect.void))
  yield* until(elect, (leader) => leader === old)
  yield* writeAll(1)

  yield* hold(old, "everything")
  // The old leader cannot commit this write. Newer servers then refuse writes of its key with another error.
  yield* minority.cas(1, 1, 0)
  yield* until(majority.leader, (leader) => leader !== undefined && leader !== old)
  yield* writeAll(2)

  yield* hold(old, "the system account")
  for (const value of [2, 3, 4]) {
    for (const key of keys) {
      yield* minority.read(key)
      yield* majority.cas(key, value, value + 1)
      yield* majority.read(key)
    }
  }
  const hadTwoLeaders = (yield* minority.leader) === old

  yield* hold(old, "nothing")
  for (const key of keys) {
    yield* until(minority.read(key), Option.isSome)
  }
  return hadTwoLeaders
}, Effect.scoped)

describe.skipIf(!NatsServer.isInstalled)("lin-kv on three servers", () => {
  it.live("is linearizable while clients reach both a deposed leader and its successor", () =>
    Effect.gen(function* () {
      for (let isShown = false; !isShown;) {
        const recorder = Recorder.make(yield* realTime)
        // New servers sometimes form no cluster. The next round then starts them afresh.
        isShown = Option.contains(yield* Effect.timeoutOption(partition(recorder), "90 seconds"), true)
        const options = { ...defaultOptions, concurrency: 1, nodeCount: 1 }
        const { anomalies, results } = workloads["lin-kv"].check(recorder.history, options)
        assert.deepStrictEqual(anomalies, [])
        assert.isTrue(!isShown || results.validity)
      }
    }).pipe(Effect.provide(NodeServices.layer), Effect.provideService(Policy.RpcTimeout, Duration.seconds(2)))
  )
})
