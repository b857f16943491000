/**
 * Layers with a bug that needs bad luck. A node logs when a timer is the cause; faults are in the history of the run.
 */
import { Clock, Effect, Layer, Option, Schedule, Schema } from "effect"
import { KeyDoesNotExist, PreconditionFailed } from "../../../src/protocol/RpcError.ts"
import * as OneWay from "../../../src/protocol/OneWay.ts"
import * as Rpc from "../../../src/protocol/Rpc.ts"
import { KeyValue } from "../../../src/protocol/Services.ts"
import { Broadcast, type CompletedMicroOperation, Counter, Kafka, Txn } from "../../../src/protocol/WorkloadCalls.ts"
import { Node } from "../../../src/services/Node.ts"
import { Timers } from "../../../src/services/Timers.ts"

const Share = OneWay.make("share", { values: Schema.Array(Schema.Json) })
const Totals = OneWay.make("totals", { total: Schema.Int })
const Back = Rpc.make("back", { request: { state: Schema.Json }, reply: { state: Schema.Json } })

/** The faulty step may have taken a while. */
const causeFor = (millis: number) =>
  Effect.flatMap(Clock.currentTimeMillis, (now) => Effect.log(`cause "*" ${now} ${millis}`))
const cause = causeFor(0)

/** Sends new values `every` so often, and never again. */
export const broadcast = (every: "0 millis" | "1 second") =>
  Broadcast.toLayer(
    Effect.gen(function* () {
      const node = yield* Node
      const timers = yield* Timers
      const known = new Set<Schema.Json>()
      let fresh: Array<Schema.Json> = []
      const share = Effect.suspend(() => {
        const values = fresh
        fresh = []
        return values.length === 0
          ? Effect.void
          : Effect.forEach(node.peers, (peer) => node.send(Share, peer, { values }), { discard: true })
      })
      yield* node.receive(Share, ({ values }) => Effect.sync(() => values.forEach((value) => known.add(value))))
      yield* every === "1 second" ? timers.recur("share", Schedule.spaced(every), share) : Effect.void
      return {
        topology: () => Effect.succeed({}),
        read: () => Effect.sync(() => ({ messages: [...known] })),
        broadcast: ({ message }) =>
          Effect.suspend(() => {
            known.add(message)
            fresh.push(message)
            return Effect.as(every === "1 second" ? Effect.void : share, {})
          })
      }
    })
  )

/** Copies a total to the next node, and restores it from there after a restart, without the last additions. */
export const counter = Counter.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const timers = yield* Timers
    const totals = new Map<string, number>()
    const own = () => totals.get(node.id) ?? 0
    yield* node.receive(Totals, ({ total }, { src }) =>
      Effect.sync(() => void totals.set(src, Math.max(totals.get(src) ?? 0, total)))
    )
    yield* node.handle(Back, (_request, { src }) => Effect.sync(() => ({ state: totals.get(src) ?? 0 })))
    const restore = Effect.forEach(
      node.peers,
      (peer) =>
        Effect.map(node.call(Back, peer, { state: null }), ({ state }) =>
          totals.set(node.id, Math.max(own(), Number(state)))
        ),
      { discard: true }
    )
    yield* Effect.forkScoped(Effect.ignore(restore))
    const share = Effect.suspend(() =>
      Effect.forEach(node.peers, (peer) => node.send(Totals, peer, { total: own() }), { discard: true })
    )
    yield* timers.recur("share", Schedule.spaced("1 second"), share)
    return {
      add: ({ delta }) => Effect.sync(() => (totals.set(node.id, own() + delta), {})),
      read: () => Effect.sync(() => ({ value: [...totals.values()].reduce((sum, each) => sum + each, 0) }))
    }
  })
)

/** Copies a map periodically, which takes a while. Writes during the copy are lost. */
const compacted = <V>() =>
  Effect.gen(function* () {
    const timers = yield* Timers
    let values = new Map<string, V>()
    let isCopying = false
    yield* timers.recur(
      "compact",
      Schedule.spaced("900 millis"),
      Effect.gen(function* () {
        const copy = new Map(values)
        isCopying = true
        yield* Effect.sleep("4 millis")
        isCopying = false
        values = copy
      })
    )
    return {
      get: (key: Schema.Json) => values.get(String(key)),
      set: (key: Schema.Json, value: V) =>
        Effect.suspend(() => {
          values.set(String(key), value)
          return isCopying ? cause : Effect.void
        })
    }
  })

export const log = Kafka.toLayer(
  Effect.gen(function* () {
    const logs = yield* compacted<ReadonlyArray<Schema.Json>>()
    return {
      send: ({ key, msg }) =>
        Effect.suspend(() => {
          const log = [...(logs.get(key) ?? []), msg]
          return Effect.as(logs.set(key, log), { offset: log.length - 1 })
        }),
      poll: ({ offsets }) =>
        Effect.sync(() => ({
          msgs: Object.fromEntries(
            Object.entries(offsets).map(([key, from]) => [
              key,
              (logs.get(key) ?? []).slice(Number(from)).map((msg, index) => [Number(from) + index, msg] as const)
            ])
          )
        })),
      commit_offsets: () => Effect.succeed({}),
      list_committed_offsets: () => Effect.succeed({ offsets: {} })
    }
  })
)

export const transactions = Txn.toLayer(
  Effect.gen(function* () {
    const registers = yield* compacted<Schema.Json>()
    return {
      txn: ({ txn }) =>
        Effect.map(
          Effect.forEach(txn, ([f, key, value]) =>
            f === "w"
              ? Effect.as(registers.set(key, value), [f, key, value] satisfies CompletedMicroOperation)
              : Effect.sync((): CompletedMicroOperation => [f, key, registers.get(key) ?? null])
          ),
          (txn) => ({ txn })
        )
    }
  })
)

/**
 * The first node has the store. If it replies too slowly, the other nodes answer a read with the last value that they
 * saw.
 */
export const store = Layer.unwrap(
  Effect.gen(function* () {
    const node = yield* Node
    const first = node.nodeIds[0]!
    const values = new Map<string, Schema.Json>()
    const read = (key: Schema.Json) =>
      Effect.suspend(() =>
        Option.match(Option.fromUndefinedOr(values.get(String(key))), {
          onNone: () => Effect.fail(new KeyDoesNotExist({ text: "not found" })),
          onSome: (value) => Effect.succeed({ value })
        })
      )
    const set = (key: Schema.Json, value: Schema.Json) => Effect.sync(() => (values.set(String(key), value), {}))
    if (node.id === first) {
      return Layer.mergeAll(
        Node.serve(KeyValue.read, ({ key }) => read(key)),
        Node.serve(KeyValue.write, ({ key, value }) => set(key, value)),
        Node.serve(KeyValue.cas, ({ from, key, to }) =>
          Effect.flatMap(read(key), ({ value }) =>
            value === from ? set(key, to) : Effect.fail(new PreconditionFailed({ text: "another value" }))
          )
        )
      )
    }
    return Layer.mergeAll(
      Node.serve(KeyValue.read, (request) =>
        Effect.raceFirst(
          Effect.tap(node.call(KeyValue.read, first, request), ({ value }) => set(request.key, value)),
          Effect.delay(Effect.tap(read(request.key), causeFor(70)), "70 millis")
        )
      ),
      Node.serve(KeyValue.write, (request) => node.call(KeyValue.write, first, request)),
      Node.serve(KeyValue.cas, (request) => node.call(KeyValue.cas, first, request))
    )
  })
)
