/** For each check, a mistake that has to fail it. A mistake is planted around the handlers of any correct strategy. */
import { Clock, Effect, Layer, Predicate, Record, Schema } from "effect"
import type { Check } from "../../../src/challenges/Guarantees.ts"
import type { WorkloadName } from "../../../src/challenges/Official.ts"
import { PreconditionFailed, type RpcError, TemporarilyUnavailable } from "../../../src/protocol/RpcError.ts"
import { RpcServer } from "../../../src/protocol/Rpcs.ts"
import { LwwKv, Node } from "../../../src/index.ts"
import { isClient } from "../../record/isClient.ts"
import type { Plant } from "./run.ts"
import { kindOf } from "./Witness.ts"

/** The mistake of a check has the name of that check. The other mistakes affect only some requests or values. */
type Mistake = Check | "storeError" | "cutValues" | "refusedWrites"

/**
 * Plants a mistake, which begins `fromSeconds` after the first request. By default it begins once the passing faults are
 * over, so that they cannot excuse it.
 */
export const plant =
  (mistake: Mistake, fromSeconds?: number): Plant =>
  ({ challenge, strategy }, { load, nodes, trouble }) => {
    // A fault may keep reads from showing new writes, and then only an earlier write can be seen twice.
    const byDefault = mistake === "uniqueness" ? 0 : trouble.kinds.length === 0 ? load.seconds / 2 : load.seconds
    const chosen = nodes.find((id) => !trouble.lasting.some(({ down }) => down.includes(id)))
    let firstNanos: bigint | undefined
    const counts = new Map<string, number>()
    const count = (name: string) => counts.set(name, (counts.get(name) ?? 0) + 1).get(name)!
    const mistaken = Effect.gen(function* () {
      const server = yield* RpcServer
      const common = { format: formats[challenge.workload], isChosen: (yield* Node).id === chosen, count }
      const store = yield* LwwKv
      const clock = yield* Clock.Clock
      return RpcServer.of({
        handle: (rpc, handler) =>
          server.handle(rpc, (request, message) => {
            const right = handler(request, message) as Call["right"]
            if (!isClient(message.src) || rpc.type === "topology") {
              return right
            }
            const nanos = clock.monotonicTimeNanosUnsafe()
            const seconds = Number(nanos - (firstNanos ??= nanos)) / 1e9 - (fromSeconds ?? byDefault)
            const isWrite = kindOf(rpc.type, request) === "write"
            const wrong = () => mistakes[mistake]({ ...common, isWrite, request, right, seconds })
            return seconds < 0 ? right : Effect.provideService(wrong(), LwwKv, store)
          })
      })
    })
    return Layer.provide(strategy.layer, Layer.effect(RpcServer, mistaken))
  }

/** A request of a client. */
interface Call {
  readonly request: Json
  readonly isWrite: boolean
  /** The strategy's own handler for this request. */
  readonly right: Effect.Effect<Json, RpcError>
  readonly format: Format
  /** Whether the request is at the one node that was chosen to differ from the others. */
  readonly isChosen: boolean
  /** The time since the mistake began. */
  readonly seconds: number
  /** Counts an event over all nodes, from 1. */
  count(event: string): number
}

const mistakes: { readonly [Name in Mistake]: (call: Call) => Effect.Effect<Json, RpcError, LwwKv> } = {
  // Every fifth request is refused.
  availability: ({ count, right }) => (count("request") % 5 === 0 ? refusal : right),
  progress: () => refusal,
  // Reads show nothing for longer than any strategy may be late.
  freshness: (call) => change(call, call.format.hide, () => call.seconds < 12),
  monotonicReads: (call) => change(call, call.format.hide, () => call.count("read") % 3 === 0),
  // A write is acknowledged, but not executed.
  durability: ({ count, format, request, right }) => {
    const reply = format.acknowledge?.(request, count("request"))
    return reply !== undefined && (format.losesAll || count("write") === 1) ? Effect.succeed(reply) : right
  },
  // Some writes are executed twice, unless the workload has another way to repeat something.
  uniqueness: (call) =>
    call.format.repeat === undefined && call.format.acknowledge?.(call.request, 0) && call.count("write") % 4 === 1
      ? Effect.andThen(call.right, call.right)
      : change(call, call.format.repeat, () => call.count("read") % 2 === 0),
  consistency: (call) => change(call, call.format.falsify, () => call.count("read") % 2 === 1),
  // The first read of a transaction misses committed writes, which is still read committed.
  isolation: (call) => change(call, call.format.hide, () => true),
  convergence: (call) => change(call, call.format.hide, () => call.isChosen),
  noCrash: ({ count, right }) => (count("request") === 1 ? Effect.andThen(Effect.logError("a mistake"), right) : right),
  boundedWork: ({ count, right }) => (count("request") <= 3 ? Effect.andThen(Effect.forkDetach(waste), right) : right),
  // Every write fails with the error of a lost compare-and-set.
  storeError: ({ isWrite, right }) => (isWrite ? Effect.fail(new PreconditionFailed({ text: "a mistake" })) : right),
  cutValues: ({ right }) => Effect.map(right, cutShort),
  refusedWrites: ({ isWrite, right }) => (isWrite ? refusal : right)
}

const refusal = Effect.fail(new TemporarilyUnavailable({ text: "a mistake" }))

const waste = LwwKv.use((store) =>
  Effect.ignore(store.collection({ key: Schema.String, value: Schema.String }).write("waste", "x".repeat(1_000_000)))
)

/** Keeps only the beginning of every long text in a reply. */
const cutShort = (reply: Json): Json =>
  reply && JSON.parse(JSON.stringify(reply), (_, value) => (Predicate.isString(value) ? value.slice(0, 40) : value))

/** Replaces the right reply if `wrong` has another reply for it, and if `isDue` then. */
const change = ({ right }: Call, wrong: Change | undefined, isDue: () => boolean) =>
  Effect.map(right, (reply) => {
    const changed = wrong?.(reply)
    return changed !== undefined && isDue() ? changed : reply
  })

/** A request or a reply of any workload. */
type Json = any

/** Turns a right reply into a wrong reply. Undefined for a reply that it does not apply to. */
type Change = (reply: Json) => Json

/** The wrong replies of a workload. */
interface Format {
  /** Shows none of the data, or none in the first read of a transaction. */
  readonly hide?: Change
  /** Shows data that no client has written, or skips a record. */
  readonly falsify: Change
  /** Gives an id or an element twice. */
  readonly repeat?: Change
  /** The reply to a write that changes something. */
  acknowledge?(request: Json, serial: number): Json
  /** Set if later writes would cover a single lost write, or would make it a skipped record. */
  readonly losesAll?: true
}

const ofSet = (written: string, read: string): Format => ({
  hide: (reply) => reply[read] && { [read]: [] },
  falsify: (reply) => reply[read] && { [read]: [...reply[read], -1] },
  repeat: (reply) => (reply[read]?.length > 0 ? { [read]: [...reply[read], reply[read][0]] } : undefined),
  acknowledge: (request) => (written in request ? {} : undefined)
})

const ofNumber: Format = {
  hide: (reply) => ("value" in reply ? { value: 0 } : undefined),
  falsify: (reply) => ("value" in reply ? { value: reply.value + 1_000 } : undefined)
}

const ofCounter: Format = { ...ofNumber, acknowledge: ({ delta }) => (delta ? {} : undefined) }

const ofTransactions = (unwritten: Json): Format => {
  const reading =
    (value: Json): Change =>
    ({ txn }) =>
      txn[0][0] === "r" ? { txn: txn.with(0, ["r", txn[0][1], value]) } : undefined
  return {
    hide: reading(null),
    falsify: reading(unwritten),
    acknowledge: ({ txn }) => (txn.every(([f]: Json) => f !== "r") ? { txn } : undefined)
  }
}

const formats: { readonly [Name in WorkloadName]: Format } = {
  echo: { falsify: () => ({ echo: "another text" }) },
  "unique-ids": { falsify: () => undefined, repeat: () => ({ id: "the same" }) },
  broadcast: ofSet("message", "messages"),
  "g-set": ofSet("element", "value"),
  "g-counter": ofCounter,
  "pn-counter": ofCounter,
  kafka: {
    hide: ({ msgs, offsets }) => (msgs ? { msgs: {} } : offsets && { offsets: {} }),
    falsify: ({ msgs = {} }) =>
      Object.values<Json>(msgs).some(({ length }) => length > 2)
        ? { msgs: Record.map(msgs, (records: Json) => records.toSpliced(1, 1)) }
        : undefined,
    acknowledge: (request, serial) => ("msg" in request ? { offset: 1e15 + serial } : undefined),
    losesAll: true
  },
  "txn-rw-register": {
    ...ofTransactions(-1),
    acknowledge: ({ txn }) => (txn.some(([f]: Json) => f !== "r") ? { txn } : undefined),
    losesAll: true
  },
  "txn-list-append": ofTransactions([-1]),
  "lin-kv": ofNumber
}
