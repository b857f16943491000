import { assert, describe, it } from "@effect/vitest"
import { JetStreamApiError } from "@nats-io/jetstream"
import { Array, Duration, Effect, Option, Schedule, Schema } from "effect"
import * as LogRecorder from "../../../test/support/services/LogRecorder.ts"
import * as Bucket from "../../nats/Bucket.ts"
import { jetStream, Nats } from "../../nats/Nats.ts"
import { fromClient } from "../../nats/NatsError.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"

describe.skipIf(!NatsServer.isInstalled)("Bucket", () => {
  it.live("sets a key only if it is at the expected revision", () =>
    Effect.gen(function* () {
      const bucket = yield* Bucket.open("numbers", Schema.Int)
      assert.isTrue(Option.isNone(yield* bucket.read("a")))
      const first = yield* bucket.update("a", 1, 0)
      assert.strictEqual((yield* Effect.flip(bucket.update("a", 2, 0)))._tag, "Conflict")
      const second = yield* bucket.update("a", 2, first)
      assert.strictEqual((yield* Effect.flip(bucket.update("a", 3, first)))._tag, "Conflict")
      assert.deepStrictEqual(yield* bucket.read("a"), Option.some({ key: "a", value: 2, revision: second }))

      assert.strictEqual((yield* Effect.flip(bucket.remove("a", first)))._tag, "Conflict")
      yield* bucket.remove("a", second)
      assert.isTrue(Option.isNone(yield* bucket.read("a")))
      yield* bucket.update("a", 4, 0)
      yield* bucket.write("b", 5)
      assert.sameMembers([...(yield* bucket.keys)], ["a", "b"])
    }).pipe(Effect.provide(NatsServer.layerConnected))
  )

  it.live("is opened by two processes at once, although they would create it differently", () =>
    Effect.gen(function* () {
      // The first bucket loads the library, so both requests for the second leave before either is answered.
      yield* Bucket.open("first", Schema.Int)
      const [one, other] = yield* Effect.forEach(
        [true, false],
        (readsAnywhere) => Bucket.open("numbers", Schema.Int, { readsAnywhere }),
        { concurrency: "unbounded" }
      )
      yield* one.write("a", 1)
      assert.strictEqual(Option.getOrThrow(yield* other.read("a")).value, 1)
    }).pipe(Effect.provide(NatsServer.layerConnected))
  )

  // From errors.json of nats-server: the answers of one server, and of several while another write is in flight.
  it.live.each([
    { code: 400, err_code: 10071, description: "wrong last sequence: 7" },
    { code: 400, err_code: 10164, description: "wrong last sequence" }
  ])("reports a lost race when the server answers $err_code", (answer) =>
    Effect.gen(function* () {
      const nats = yield* Nats
      let isLate = false
      const request: typeof nats.request = (ask) =>
        isLate ? Effect.fail(fromClient(new JetStreamApiError(answer))) : nats.request(ask)
      const bucket = yield* Effect.provideService(Bucket.open("numbers", Schema.Int), Nats, { ...nats, request })
      isLate = true
      assert.strictEqual((yield* Effect.flip(bucket.update("a", 1, 0)))._tag, "Conflict")
    }).pipe(Effect.provide(NatsServer.layerConnected))
  )

  it.live.each([
    {
      full: "account",
      configuration:
        "no_auth_user: a, accounts { A { jetstream { max_file: 1MB }, users: [{ user: a, password: p }] } }",
      reason: "resource limits exceeded for account"
    },
    { full: "server", configuration: "jetstream { max_file_store: 1MB }", reason: "insufficient resources" },
    { full: "bucket's size", limits: { max_bytes: 1 << 20 }, reason: "maximum bytes exceeded" },
    { full: "bucket's keys", limits: { max_msgs: 5 }, reason: "maximum messages exceeded" }
  ])(
    "logs the reason once for all writes that exceed the limit of the $full",
    ({ configuration = "", limits = {}, reason }) =>
      Effect.gen(function* () {
        const { entries, layer } = LogRecorder.make()
        const bucket = yield* Bucket.open("texts", Schema.String)
        const api = yield* jetStream
        yield* Effect.promise(() => api.jetstreamManager().then(({ streams }) => streams.update("KV_texts", limits)))
        // The second creation of the first key is a conflict, which needs no warning.
        const create = (key: number) => Effect.ignore(bucket.update(`${key}`, "x".repeat(100_000), 0))
        yield* Effect.provide(Effect.forEach([1, ...Array.range(1, 15)], create), layer)
        assert.lengthOf(entries, 1)
        assert.match(entries[0].text, new RegExp(`There is no room for a write to texts: .*${reason}`))
      }).pipe(Effect.provide(NatsServer.layerConfigured(configuration)))
  )

  it.live("survives a crash of the server, and removes expired values", () =>
    Effect.gen(function* () {
      const server = yield* NatsServer.NatsServer
      const kept = yield* Bucket.open("kept", Schema.Int)
      const lent = yield* Bucket.open("lent", Schema.Int, { timeToLive: Duration.seconds(1) })
      yield* kept.write("a", 1)
      yield* lent.write("a", 1)
      yield* server.kill
      yield* server.start
      const read = Effect.retry(kept.read("a"), Schedule.spaced("50 millis"))
      assert.strictEqual(Option.getOrThrow(yield* read).value, 1)
      yield* Effect.repeat(lent.read("a"), { until: Option.isNone, schedule: Schedule.spaced("50 millis") })
      yield* lent.update("a", 2, 0)
    }).pipe(Effect.provide(NatsServer.layerConnected))
  )
})
