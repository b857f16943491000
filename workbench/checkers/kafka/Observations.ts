/**
 * The logs as a history shows them: which client sent each message, which client polled it, and at which offset.
 *
 * A history names the same record again and again: the final polls alone repeat every log once for each client. So
 * keys, messages and offsets are interned while the history is read, once, and the checks compare references instead of
 * values.
 */
import { Predicate } from "effect"
import { getOrInsert } from "../../data/MultiMap.ts"
import { firstWhere } from "../../data/Sorted.ts"
import { type ClientOperation, clientOperations, type History, pairs } from "../../record/History.ts"
import * as Integer from "../../data/Integer.ts"
import { canonical } from "../../data/JsonValue.ts"

/**
 * The messages of one key, in the order that acknowledged sends and polls show.
 *
 * Offsets may be sparse, so positions are counted by index: the offsets at which some message was seen, without the
 * gaps. If several messages were seen at one offset, the first message represents all of them; the conflict is an
 * anomaly of its own.
 *
 * - `messages`: by the identity of their values.
 * - `seen`: every message at every offset where it was seen, in the order of first sight.
 * - `offsets`: the offsets in ascending order.
 * - `placements`: the part of `seen` at each index.
 * - `byIndex`: one message for each index.
 * - `indexOf`: the index of a message, or its highest index if it has several. A message without an offset is absent.
 * - `lastPoll`: the last successful poll that returned the key.
 */
export interface Log {
  readonly key: string
  readonly messages: Map<unknown, Message>
  readonly seen: Array<Placement>
  offsets: ReadonlyArray<Integer.Integer>
  placements: ReadonlyArray<ReadonlyArray<Placement>>
  byIndex: ReadonlyArray<Message>
  indexOf: ReadonlyMap<Message, number>
  lastPoll?: ClientOperation
}

/**
 * A value sent to, or polled from, one log. Values are unique within a key, so a value identifies its send.
 *
 * - `attempt`: the beginning of the send; absent if no client sent the value.
 * - `writer`: the end of the send, whatever its outcome; absent if the send never ended.
 * - `acknowledged`, `aborted`: the end of the send, if it was `ok` or `fail`.
 * - `reader`: the first successful poll that returned the value.
 * - `placements`: the offsets at which the value was seen.
 */
export interface Message {
  readonly log: Log
  readonly value: unknown
  readonly placements: Array<Placement>
  attempt?: ClientOperation
  writer?: ClientOperation
  acknowledged?: ClientOperation
  aborted?: ClientOperation
  reader?: ClientOperation
}

/** A message at an offset, and the first operation that showed it there. */
export interface Placement {
  readonly message: Message
  readonly offset: Integer.Integer | undefined
  readonly witness: ClientOperation
}

/**
 * The end of an operation, with the records that it sent and polled by log, in the order of its micro-operations.
 * `assigned` are the logs that an assign names. If the history lacks the invocation, `invocation` is the operation
 * itself.
 */
export interface Completion {
  readonly operation: ClientOperation
  readonly invocation: ClientOperation
  readonly sends: Records
  readonly polls: Records
  readonly assigned: ReadonlyArray<Log>
}

type Records = ReadonlyMap<Log, ReadonlyArray<Placement>>

/**
 * - `completions`: the ends of the clients' operations in history order.
 * - `pending`: operations that began and never ended.
 * - `malformed`: parts of values that are neither sends nor polls, or have no usable offset.
 */
export interface Observations {
  readonly logs: ReadonlyMap<string, Log>
  readonly completions: ReadonlyArray<Completion>
  readonly pending: ReadonlyArray<ClientOperation>
  readonly malformed: ReadonlyArray<{ readonly operation: ClientOperation; readonly reason: string }>
}

/** Reads a history once, ignoring operations of the nemesis. */
export const observe = (history: History): Observations => {
  const logs = new Map<string, Log>()
  const completions: Array<Completion> = []
  const pending: Array<ClientOperation> = []
  const malformed: Array<Observations["malformed"][number]> = []
  const counterparts = pairs(history)
  const logOf = (key: string): Log => getOrInsert(logs, key, () => ({ key, messages: new Map(), seen: [], ...noOrder }))
  const recordsOf = (operation: ClientOperation, f: "send" | "poll"): Records => {
    let found: Map<Log, Array<Placement>> | undefined
    const visit = (key: string, records: ReadonlyArray<NamedRecord>): void => {
      const log = logOf(key)
      const placements = getOrInsert((found ??= new Map()), log, () => [])
      if (f === "poll" && operation.type === "ok") {
        log.lastPoll = operation
      }
      for (const record of records) {
        placements.push(note(log, record, operation, f))
      }
    }
    visitRecords(operation, f, visit, (reason) => malformed.push({ operation, reason }))
    return found ?? noRecords
  }
  for (const operation of clientOperations(history)) {
    const { f, type, value } = operation
    const counterpart = counterparts.get(operation)
    const sends = recordsOf(operation, "send")
    if (type !== "invoke") {
      const polls = recordsOf(operation, "poll")
      const assigned = f === "assign" && Array.isArray(value) ? value.map(String).map(logOf) : []
      completions.push({ operation, invocation: counterpart ?? operation, sends, polls, assigned })
    } else if (counterpart === undefined) {
      pending.push(operation)
    }
  }
  for (const log of logs.values()) {
    const byOffset = Map.groupBy(log.seen, ({ offset }) => offset!)
    log.offsets = [...byOffset.keys()].toSorted(Integer.order)
    log.placements = log.offsets.map((offset) => byOffset.get(offset)!)
    log.byIndex = log.placements.map((candidates) => candidates[0]!.message)
    log.indexOf = new Map(log.byIndex.map((message, index) => [message, index]))
  }
  return { logs, completions, pending, malformed }
}

/** Whether an operation may have records: `send`, `poll`, or a `txn` of both. */
export const hasRecords = (operation: ClientOperation): boolean =>
  operation.f === "poll" || operation.f === "send" || operation.f === "txn"

/** Shared by all operations without records: most operations only send or only poll, and most polls return nothing. */
const noRecords: Records = new Map()

const noOrder = { offsets: [], placements: [], byIndex: [], indexOf: new Map<Message, number>() }

/** Notes that an operation sent or polled a record. The offset of a send only counts if the send was acknowledged. */
const note = (log: Log, record: NamedRecord, operation: ClientOperation, f: "send" | "poll"): Placement => {
  const { value } = record
  const message = getOrInsert(log.messages, identityOf(value), () => ({ log, value, placements: [] }))
  if (f === "send") {
    message.attempt ??= operation
  }
  if (f === "send" && operation.type !== "invoke") {
    message.writer = operation
  }
  if (operation.type === "ok") {
    message[f === "send" ? "acknowledged" : "reader"] ??= operation
  } else if (operation.type === "fail" && f === "send") {
    message.aborted ??= operation
  }
  const offset = f === "poll" || operation.type === "ok" ? record.offset : undefined
  if (offset === undefined) {
    return { message, offset, witness: operation }
  }
  let placement = message.placements.find((other) => other.offset === offset)
  if (placement === undefined) {
    placement = { message, offset, witness: operation }
    message.placements.push(placement)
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

/** The highest offset of some records, or `least` if no offset is higher. */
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
interface NamedRecord {
  readonly offset: Integer.Integer | undefined
  readonly value: unknown
}

/**
 * Visits the records that an operation sent or polled, key by key. It also visits a key that a poll returned without
 * records, since that differs from a key that the poll did not return.
 *
 * Values are lists of micro-operations. `["send", key, value]` begins a send, and `["send", key, [offset, value]]` is
 * its result. `["poll"]` begins a poll, and `["poll", { key: [[offset, value], ...] }]` is its result. An offset of
 * `null` is unknown, and `null` for a key's records means none. Anything else is malformed: it is passed to `reject`
 * with a reason, and otherwise ignored.
 */
export const visitRecords = (
  operation: ClientOperation,
  f: "send" | "poll",
  visit: (key: string, records: ReadonlyArray<NamedRecord>) => void,
  reject: (reason: string) => void = () => {}
): void => {
  if (operation.f !== f && operation.f !== "txn") {
    return
  }
  const recordOf = (key: string, [offset, value]: ReadonlyArray<unknown>): NamedRecord => {
    if (Integer.isInteger(offset)) {
      return { offset: Integer.fromJson(offset), value }
    }
    if (!Predicate.isNullish(offset)) {
      reject(`${canonical(offset)} is not an offset of log ${canonical(key)}`)
    }
    return { offset: undefined, value }
  }
  const polled = (key: string, pairs: unknown): ReadonlyArray<NamedRecord> => {
    const returned = (what: unknown, expected: string): [] => {
      reject(`the poll of key ${canonical(key)} returned ${canonical(what)} instead of ${expected}`)
      return []
    }
    const recordIn = (pair: unknown) =>
      Array.isArray(pair) && pair.length === 2 ? recordOf(key, pair) : returned(pair, "an offset and a message")
    return Array.isArray(pairs) ? pairs.flatMap(recordIn) : pairs === null ? [] : returned(pairs, "a list")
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
