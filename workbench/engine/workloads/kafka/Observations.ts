/**
 * What a history shows of the logs: which client sent each message, which client polled it, and at which offset.
 *
 * A history names the same record again and again: the final polls alone repeat every log once for each client. So
 * keys, messages and offsets are interned while the history is read, once, and the checks compare references instead of
 * values.
 */
import { firstWhere } from "../../collections/Sorted.ts"
import { Predicate } from "effect"
import { getOrInsert } from "../../collections/MultiMap.ts"
import { type ClientOperation, clientOperations, type History, pairs } from "../../history/History.ts"
import * as Integer from "../../json/Integer.ts"
import { canonical } from "../../json/JsonValue.ts"

/**
 * One key with everything that the history shows of it, and the order of its messages, as acknowledged sends and polls
 * show it.
 *
 * Offsets may be sparse, so positions are counted by index: the offsets at which some message was seen, without the
 * gaps. If several messages were seen at one offset, the first one seen stands for all of them; the conflict is an
 * anomaly of its own.
 *
 * - `messages`: by the identity of their values.
 * - `seen`: every message at every offset where it was seen, in the order of first sight.
 * - `offsets`: the offsets in ascending order.
 * - `placements`: the same as `seen` for each index.
 * - `byIndex`: one message for each index.
 * - `indexOf`: the index of a message, or its highest index if it has several. A message without an offset is absent.
 */
export interface Log {
  readonly key: string
  readonly messages: ReadonlyMap<unknown, Message>
  readonly seen: ReadonlyArray<Placement>
  readonly offsets: ReadonlyArray<Integer.Integer>
  readonly placements: ReadonlyArray<ReadonlyArray<Placement>>
  readonly byIndex: ReadonlyArray<Message>
  readonly indexOf: ReadonlyMap<Message, number>
}

/**
 * A value sent to, or polled from, one log. Values are unique within a key, so a value identifies its send.
 *
 * - `attempt`: the beginning of the send; absent if no client sent the value.
 * - `writer`: the end of the send, whatever its outcome; absent if the send never ended.
 * - `acknowledged`, `aborted`: the end of the send, if it was `ok` or `fail`.
 * - `reader`: the first successful poll that returned the value.
 * - `placements`: the offsets where it was seen. One of them may have no offset.
 */
export interface Message {
  readonly log: Log
  readonly value: unknown
  readonly attempt: ClientOperation | undefined
  readonly writer: ClientOperation | undefined
  readonly acknowledged: ClientOperation | undefined
  readonly aborted: ClientOperation | undefined
  readonly reader: ClientOperation | undefined
  readonly placements: ReadonlyArray<Placement>
}

/** A message at an offset, and the first operation that showed it there. */
export interface Placement {
  readonly message: Message
  readonly offset: Integer.Integer | undefined
  readonly witness: ClientOperation
}

/**
 * The end of an operation, with the records that it sent and polled by log, in the order of its micro-operations.
 * `assigned` are the logs that an assign names. Without an `invocation` in the history, it is its own.
 */
export interface Completion {
  readonly operation: ClientOperation
  readonly invocation: ClientOperation
  readonly sends: ReadonlyMap<Log, ReadonlyArray<Placement>>
  readonly polls: ReadonlyMap<Log, ReadonlyArray<Placement>>
  readonly assigned: ReadonlyArray<Log>
}

/**
 * - `completions`: the ends of the clients' operations in history order.
 * - `pending`: operations that began and never ended.
 * - `malformed`: parts of values that are neither sends nor polls, or have no usable offset.
 */
export interface Observations {
  readonly logs: ReadonlyMap<string, Log>
  readonly completions: ReadonlyArray<Completion>
  readonly pending: ReadonlyArray<ClientOperation>
  readonly malformed: ReadonlyArray<MalformedPart>
}

/** Reads a history once, ignoring operations of the nemesis. */
export const observe = (history: History): Observations => {
  const logs = new Map<string, MutableLog>()
  const completions: Array<Completion> = []
  const pending: Array<ClientOperation> = []
  const malformed: Array<MalformedPart> = []
  const counterparts = pairs(history)
  const logOf = (key: string): MutableLog =>
    getOrInsert(logs, key, () => ({ key, messages: new Map(), seen: [], ...noOrder }))
  const recordsOf = (operation: ClientOperation, f: "send" | "poll"): Records => {
    let found: Map<Log, Array<Placement>> | undefined
    visitRecords(operation, f, malformed, (key, records) => {
      const log = logOf(key)
      const placements = getOrInsert((found ??= new Map()), log, () => [])
      for (const { offset, value } of records) {
        const message = messageOf(log, value)
        if (f === "send") {
          noteSend(message, operation)
        } else if (operation.type === "ok") {
          message.reader ??= operation
        }
        const isKnown = f === "poll" || operation.type === "ok"
        placements.push(placementOf(log, message, isKnown ? offset : undefined, operation))
      }
    })
    return found ?? noRecords
  }
  for (const operation of clientOperations(history)) {
    const counterpart = counterparts.get(operation)
    if (operation.type !== "invoke") {
      completions.push({
        operation,
        invocation: counterpart ?? operation,
        sends: recordsOf(operation, "send"),
        polls: recordsOf(operation, "poll"),
        assigned:
          operation.f === "assign" && Array.isArray(operation.value) ? operation.value.map(String).map(logOf) : []
      })
      continue
    }
    visitRecords(operation, "send", malformed, (key, records) => {
      for (const { value } of records) {
        messageOf(logOf(key), value).attempt ??= operation
      }
    })
    if (counterpart === undefined) {
      pending.push(operation)
    }
  }
  for (const log of logs.values()) {
    putInOrder(log)
  }
  return { logs, completions, pending, malformed }
}

/** Whether an operation may have records: `send`, `poll`, or a `txn` of both. */
export const hasRecords = (operation: ClientOperation): boolean =>
  operation.f === "poll" || operation.f === "send" || operation.f === "txn"

type Mutable<A> = { -readonly [K in keyof A]: A[K] }
type MutableMessage = Mutable<Message> & { readonly placements: Array<Placement> }
type MutableLog = Mutable<Log> & {
  readonly messages: Map<unknown, MutableMessage>
  readonly seen: Array<Placement>
}
type Records = ReadonlyMap<Log, ReadonlyArray<Placement>>

/** Shared by all operations without records: most operations only send or only poll, and most polls return nothing. */
const noRecords: Records = new Map()

const noOrder = { offsets: [], placements: [], byIndex: [], indexOf: new Map<Message, number>() }

const putInOrder = (log: MutableLog): void => {
  const byOffset = Map.groupBy(log.seen, ({ offset }) => offset!)
  log.offsets = [...byOffset.keys()].toSorted(Integer.order)
  log.placements = log.offsets.map((offset) => byOffset.get(offset)!)
  log.byIndex = log.placements.map((candidates) => candidates[0]!.message)
  log.indexOf = new Map(log.byIndex.map((message, index) => [message, index]))
}

const noteSend = (message: MutableMessage, operation: ClientOperation): void => {
  message.attempt ??= operation
  message.writer = operation
  if (operation.type === "ok") {
    message.acknowledged ??= operation
  } else if (operation.type === "fail") {
    message.aborted ??= operation
  }
}

const messageOf = (log: MutableLog, value: unknown): MutableMessage =>
  getOrInsert(log.messages, identityOf(value), () => ({
    log,
    value,
    attempt: undefined,
    writer: undefined,
    acknowledged: undefined,
    aborted: undefined,
    reader: undefined,
    placements: []
  }))

const placementOf = (
  log: MutableLog,
  message: MutableMessage,
  offset: Integer.Integer | undefined,
  witness: ClientOperation
): Placement => {
  for (const placement of message.placements) {
    if (placement.offset === offset) {
      return placement
    }
  }
  const placement: Placement = { message, offset, witness }
  message.placements.push(placement)
  if (offset !== undefined) {
    log.seen.push(placement)
  }
  return placement
}

// Lists and objects are equal if their content is. A symbol never equals a plain value.
const identityOf = (value: unknown): unknown =>
  Predicate.isObjectOrArray(value) ? Symbol.for(canonical(value)) : value

/** The first index whose offset is at least `offset`, or the number of indexes if there is none. */
export const indexFrom = ({ offsets }: Log, offset: Integer.Integer): number =>
  firstWhere(offsets, (other) => other >= offset)

/** The highest offset of some records, or `least` if none has a higher one. */
export const highestOffset = (
  records: Iterable<Pick<Placement, "offset">>,
  least: Integer.Integer = -1
): Integer.Integer => {
  let highest = least
  for (const { offset = least } of records) {
    highest = Integer.max(highest, offset)
  }
  return highest
}

/** A record as an operation names it. `offset` is undefined if it is unknown or malformed. */
export interface NamedRecord {
  readonly offset: Integer.Integer | undefined
  readonly value: unknown
}

/** A part of an operation's value that is not in the workload's form, with the reason in words. */
export interface MalformedPart {
  readonly operation: ClientOperation
  readonly reason: string
}

/**
 * Visits the records that an operation sent or polled, key by key. It also visits a key that a poll returned without
 * records, since that differs from one that the poll did not return.
 *
 * Values are lists of micro-operations. `["send", key, value]` begins a send, and `["send", key, [offset, value]]` is
 * its result. `["poll"]` begins a poll, and `["poll", { key: [[offset, value], ...] }]` is its result. An offset of
 * `null` is unknown, and `null` for a key's records means none. Anything else is malformed: it is reported with a
 * reason and otherwise ignored.
 */
export const visitRecords = (
  operation: ClientOperation,
  f: "send" | "poll",
  malformed: Array<MalformedPart>,
  visit: (key: string, records: ReadonlyArray<NamedRecord>) => void
): void => {
  if (operation.f !== f && operation.f !== "txn") {
    return
  }
  const reject = (reason: string) => void malformed.push({ operation, reason })
  const recordOf = (key: string, [offset, value]: ReadonlyArray<unknown>): NamedRecord => {
    if (Integer.isInteger(offset)) {
      return { offset: Integer.fromJson(offset), value }
    }
    if (!Predicate.isNullish(offset)) {
      reject(`${canonical(offset)} is no offset of key ${canonical(key)}`)
    }
    return { offset: undefined, value }
  }
  const polled = (key: string, pairs: unknown): ReadonlyArray<NamedRecord> => {
    const returned = (what: unknown, expected: string) =>
      reject(`the poll of key ${canonical(key)} returned ${canonical(what)} instead of ${expected}`)
    if (!Array.isArray(pairs)) {
      return pairs === null ? [] : (returned(pairs, "a list"), [])
    }
    return pairs.flatMap((pair: unknown) => {
      if (Array.isArray(pair) && pair.length === 2) {
        return recordOf(key, pair)
      }
      returned(pair, "an offset and a message")
      return []
    })
  }
  if (!Array.isArray(operation.value)) {
    return reject(`${canonical(operation.value)} is not a list of micro-operations`)
  }
  for (const micro of operation.value as ReadonlyArray<unknown>) {
    if (!Array.isArray(micro) || micro[0] !== f || (f === "poll" && micro.length === 1)) {
      continue
    }
    const [, target, sent] = micro as ReadonlyArray<unknown>
    if (f === "poll") {
      if (Predicate.isObject(target)) {
        for (const [key, pairs] of Object.entries(target)) {
          visit(key, polled(key, pairs))
        }
      } else {
        reject(`the poll returned ${canonical(target)} instead of records by key`)
      }
    } else if (micro.length === 3 && (Predicate.isString(target) || Predicate.isNumber(target))) {
      const key = String(target)
      visit(key, [Array.isArray(sent) ? recordOf(key, sent) : { offset: undefined, value: sent }])
    } else {
      reject(`${canonical(micro)} is not a send of a value to a key`)
    }
  }
}
