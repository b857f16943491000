/**
 * Simulates the services that every cluster has on its network: `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso`.
 *
 * After `maelstrom.service`. Each service is a state machine behind a consistency model, which decides which of the
 * machine's states a client sees. As in Maelstrom, requests are not checked: a missing field is null, and a request
 * without `msg_id` gets a reply whose `in_reply_to` is null. Only requests of unknown type differ: Maelstrom's
 * service throws an exception and never replies, whereas this service replies with an error. Both ignore a reply.
 */
import { HashMap, Option, type Random, Record, type Schema } from "effect"
import type { Body } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { KeyDoesNotExist, NotSupported, PreconditionFailed, toBody } from "../../../src/protocol/RpcError.ts"
import { KeyValue, type ServiceName, services, Timestamp } from "../../../src/protocol/Services.ts"
import { decode, type Raw } from "../../data/Bodies.ts"
import * as Edn from "../../data/Edn.ts"
import { canonical, same } from "../../data/JsonValue.ts"
import type { Network } from "../network/Network.ts"
import { type Access, makeLog } from "./Accesses.ts"

export type { Access }

export const names: ReadonlyArray<ServiceName> = Record.keys(services)

/**
 * The state that `seq-kv` shows, among those that sequential consistency allows: a random recent state for `maelstrom`,
 * and the oldest for `stale`.
 */
export const staleness = ["maelstrom", "stale"] as const
export type Staleness = (typeof staleness)[number]

/**
 * Attaches the services to the network, all of them empty. `random` returns a separate source for each service. Returns
 * the growing log of the stores.
 */
export const attach = (
  network: Network,
  random: (service: ServiceName) => Random.Random,
  { kv = "maelstrom" }: { readonly kv?: Staleness } = {}
): ReadonlyArray<Access> => {
  const { accesses, record } = makeLog()
  const all: Record<ServiceName, Service> = {
    "lin-kv": linearizable(keyValueStore),
    "lww-kv": lastWriteWins(random("lww-kv")),
    "lin-tso": linearizable(timestampOracle),
    "seq-kv": kv === "stale" ? stalest(keyValueStore) : sequential(keyValueStore, random("seq-kv"))
  }
  for (const name of names) {
    const types: ReadonlyArray<string> = services[name].calls.map(({ type }) => type)
    network.attach(NodeId.make(name), (request) => {
      const { body, dest, src } = request
      const isKnown = types.includes(body.type)
      if (!isKnown && isReply(body)) {
        return
      }
      // A write that takes place in the past changes nothing, and is left out of the log.
      let isApplied = isKnown
      const answer = isKnown
        ? all[name].handle(src, body, () => (isApplied = body.type === KeyValue.read.type))
        : notSupported(name, body, types)
      // The id is returned unchanged, even if it is not an integer: only the sender uses it.
      const in_reply_to = (body.msg_id ?? null) as NonNullable<Body["in_reply_to"]>
      // Sending cannot fail, since the sender of the request is on the network.
      network.send({ src: dest, dest: src, body: { ...answer, in_reply_to } })
      if (isApplied) {
        record(request, answer, network.journal.at(-1)!.message.id)
      }
    })
  }
  return accesses
}

/**
 * Whether a message that a service does not know is a reply. The messages of a service have no id, so a node's reply to
 * one of them often lacks `in_reply_to`, or has null or 0 there.
 */
export const isReply = (body: Raw): boolean => {
  const { namesRequest, type } = decode(body)
  return namesRequest || /^error$|_ok$/.test(type)
}

const notSupported = (name: ServiceName, body: Raw, types: ReadonlyArray<string>): Answer => {
  const requested = decode(body).type || "request without a type"
  return toBody(new NotSupported({ text: `${name} knows no ${requested}, only ${types.join(", ")}` }))
}

export interface Service {
  /** Executes a request from `client`, of a supported type. Calls `inPast` if the answer comes from a stale state. */
  handle(client: NodeId, request: Body, inPast?: () => void): Answer
}

/**
 * A reply's body without `in_reply_to`. An error is a body as well and not an `RpcError`: failed cas requests are
 * common, and creating a stack trace would take most of the time.
 */
export type Answer = Body

/**
 * A service without a consistency model: the state after a request, and the answer. A request that changes nothing must
 * return the same state object, because the consistency models compare states by identity.
 */
export interface StateMachine<State> {
  readonly initial: State
  step(state: State, request: Body): readonly [state: State, answer: Answer]
}

/** Linearizable: one state, which every request sees and changes at the instant of its arrival. */
export const linearizable = <State>(machine: StateMachine<State>): Service => {
  let state = machine.initial
  return {
    handle: (_client, request) => {
      const [next, answer] = machine.step(state, request)
      state = next
      return answer
    }
  }
}

/** How many states a sequential service remembers, as in Maelstrom. */
const rememberedStates = 32

/**
 * Sequentially consistent: a request that changes nothing may see any remembered state that is not older than the last
 * state that its client saw. Changes apply to the newest state. `random` chooses the state.
 *
 * So all requests have one order, which preserves each client's order. But only its own change
 * guarantees that a client sees the changes of others, however old they are. A request may even take place in the past
 * although it would change the newest state: writing the value that the key had *then* changes nothing, and the client
 * is told that it succeeded.
 *
 * After `maelstrom.service/Sequential`, with one difference: for a client that is more than 32 states behind, Maelstrom
 * records an older state than the one it showed, so the client may go back in time afterwards.
 */
export const sequential = <State>(
  machine: StateMachine<State>,
  random: Pick<Random.Random, "nextDoubleUnsafe">,
  remembered = rememberedStates
): Service => {
  // State number `i` is at index `i` modulo the length.
  const states: Array<State> = [machine.initial]
  const lastSeen = new Map<NodeId, number>()
  let newest = 0
  const state = (number: number) => states[number % remembered]!

  return {
    handle: (client, request, inPast) => {
      const oldest = Math.max(lastSeen.get(client) ?? 0, newest - remembered + 1)
      const seen = oldest + Math.floor(random.nextDoubleUnsafe() * (newest - oldest + 1))
      const [after, answer] = machine.step(state(seen), request)
      if (after === state(seen)) {
        lastSeen.set(client, seen)
        if (seen < newest) {
          inPast?.()
        }
        return answer
      }
      const [next, answerOfNewest] = machine.step(state(newest), request)
      newest += 1
      states[newest % remembered] = next
      lastSeen.set(client, newest)
      return answerOfNewest
    }
  }
}

/**
 * Sequentially consistent, and as stale as that allows: each client sees the state after its own last change. Finds
 * nodes that rely on `seq-kv` being fresher than it guarantees.
 */
export const stalest = <State>(machine: StateMachine<State>): Service =>
  sequential(machine, { nextDoubleUnsafe: () => 0 }, Number.POSITIVE_INFINITY)

/** The timestamp oracle returns the next integer, from 0. After `maelstrom.service/PersistentTSO`. */
export const timestampOracle: StateMachine<number> = {
  initial: 0,
  step: (ts) => [ts + 1, { type: Timestamp.replyType, ts }]
}

/** The value of each key, under the key's {@link canonical} text. States share their unchanged entries. */
type KeyValueState = HashMap.HashMap<string, Schema.Json>

/**
 * The key-value store. Keys and values are any JSON and are equal if they have the same type and content, like
 * Clojure's `=`. A write or cas that sets the current value again changes nothing.
 *
 * After `maelstrom.service/PersistentKV`: `create_if_not_exists` may be any JSON, and only `false` and `null` mean no.
 */
export const keyValueStore: StateMachine<KeyValueState> = {
  initial: HashMap.empty(),
  step: (store, request) => {
    const key = canonical(field(request, "key"))
    const current = HashMap.get(store, key)
    const creates = field(request, "create_if_not_exists")
    const mayCreate = creates !== null && creates !== false
    const [answer, value] = execute(request, Option.getOrUndefined(current), Edn.print, mayCreate)
    const isNew = value !== undefined && !Option.exists(current, (current) => same(current, value))
    return [isNew ? HashMap.set(store, key, value) : store, answer]
  }
}

/**
 * The answer to a request for a key, and the value to write, if any. `current` is undefined if the key does not exist;
 * a cas then needs `creates`. `print` formats the expected value in an error, in which the services differ.
 */
const execute = (
  request: Body,
  current: Schema.Json | undefined,
  print: (value: Schema.Json) => string,
  creates = false
): readonly [answer: Answer, value?: Schema.Json] => {
  if (request.type === KeyValue.write.type) {
    return [{ type: KeyValue.write.replyType }, field(request, "value")]
  }
  if (request.type === KeyValue.read.type) {
    return [current === undefined ? keyDoesNotExist : { type: KeyValue.read.replyType, value: current }]
  }
  const from = field(request, "from")
  if (current === undefined && !creates) {
    return [keyDoesNotExist]
  }
  return current === undefined || same(current, from)
    ? [{ type: KeyValue.cas.replyType }, field(request, "to")]
    : [{ ...preconditionFailed, text: `current value ${Edn.print(current)} is not ${print(from)}` }]
}

const field = (body: Body, name: string): Schema.Json => body[name] ?? null

const keyDoesNotExist = toBody(new KeyDoesNotExist({ text: "key does not exist" }))
const preconditionFailed = toBody(new PreconditionFailed({ text: "" }))

/**
 * Eventually consistent, the last write wins: two replicas, each of which answers on its own. With every request a
 * random replica is merged into a random replica (often itself, which does nothing), and then a random one answers. In
 * a merge the value with the later Lamport timestamp wins, and the other write is lost.
 *
 * After `maelstrom.service/Eventual` and `LWWKV`, which ignores `create_if_not_exists`: a cas of a key that does not
 * exist fails. Maelstrom (as of 0.2.4) computes merges but drops the result, so its replicas never converge. Ours do.
 */
export const lastWriteWins = (random: Random.Random): Service => {
  const replicas = [emptyReplica(), emptyReplica()] as const
  const anyReplica = () => replicas[random.nextDoubleUnsafe() < 0.5 ? 0 : 1]
  return {
    handle: (_client, request) => {
      const source = anyReplica()
      const dest = anyReplica()
      if (source !== dest) {
        merge(source, dest)
      }
      const replica = anyReplica()
      const key = canonical(field(request, "key"))
      const [answer, value] = execute(request, replica.entries.get(key)?.value, Edn.text)
      if (value !== undefined) {
        replica.entries.set(key, { timestamp: replica.clock++, value })
        replica.written.add(key)
      }
      return answer
    }
  }
}

type Replica = ReturnType<typeof emptyReplica>

const emptyReplica = () => ({
  /** Greater than the timestamp of every entry. */
  clock: 0,
  entries: new Map<string, { readonly timestamp: number; readonly value: Schema.Json }>(),
  /** The keys written here since this replica was last merged into the other. A merge needs only these keys. */
  written: new Set<string>()
})

const merge = (source: Replica, dest: Replica) => {
  dest.clock = Math.max(source.clock, dest.clock)
  for (const key of source.written) {
    const entry = source.entries.get(key)!
    if ((dest.entries.get(key)?.timestamp ?? 0) <= entry.timestamp) {
      dest.entries.set(key, entry)
    }
  }
  source.written.clear()
}
