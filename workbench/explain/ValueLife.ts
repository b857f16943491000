/**
 * The life of a value: which messages carried it, which of these were lost and why, and which nodes ever had it.
 *
 * This works for all kinds of nodes, without knowledge of their messages. A message carries a value if it contains the
 * value anywhere and its sender had the value by then.
 */
import { Function, Predicate, Schema } from "effect"
import type { Body } from "../../src/protocol/Message.ts"
import { getOrInsert } from "../data/MultiMap.ts"
import { isExactNumber } from "../data/ExactNumber.ts"
import { untyped } from "../data/JsonValue.ts"
import { isClient } from "../record/isClient.ts"
import type { Written } from "../workloads/Workload.ts"
import type { Run } from "./IndexedRun.ts"
import { arrival, isBetweenServers, isLost, type RawTransfer } from "../record/Transfers.ts"

/**
 * Why nodes lacked a value in the end:
 *
 * - `kept`: no message to another node carried the value.
 * - `lost`: a message with the value was lost, and no later message made up for the loss.
 * - `forgotten`: all nodes that had the value crashed.
 * - `partial`: the value was never sent to some nodes.
 * - `everywhere`: the value reached every node.
 */
const Fate = Schema.Literals(["kept", "lost", "forgotten", "partial", "everywhere"])

/**
 * - `key`, `value`: the value, and the key that it was written to, if there are keys.
 * - `had`: the nodes that had the value, each with the time of arrival in nanoseconds of the history's time.
 * - `lacked`: the nodes that the value never reached, or that lost it in a crash.
 */
export const ValueLife = Schema.Struct({
  key: Schema.optionalKey(Schema.Unknown),
  value: Schema.Unknown,
  had: Schema.Array(Schema.Tuple([Schema.String, Schema.Number])),
  lacked: Schema.Array(Schema.String),
  fate: Fate
})
export interface ValueLife extends Schema.Schema.Type<typeof ValueLife> {}

/**
 * A life with the messages that show it, in order of sending: `carriers` to servers, and `replies` to clients. `forgot`
 * lists the nodes that crashed after they last showed the value.
 */
export interface Told extends ValueLife {
  readonly carriers: ReadonlyArray<RawTransfer>
  readonly replies: ReadonlyArray<RawTransfer>
  readonly forgot: ReadonlyArray<{ readonly node: string; readonly since: number; readonly until: number }>
}

export const stored = ({ carriers: _carriers, forgot: _forgot, replies: _replies, ...life }: Told): ValueLife => life

/** A value, with the request that brought it to a node. */
export interface Born extends Written {
  readonly request: RawTransfer
}

/** Follows each value through the messages between servers. */
export const tell = (values: ReadonlyArray<Born>, run: Run): ReadonlyArray<Told> =>
  holding(values, run, isBetweenServers).map((found, index) => lifeOf(values[index]!, found, run, Infinity))

/**
 * Like {@link tell}, but also reads the replies to clients, and ignores crashes after `until`. If a node returned a
 * value that no message seems to have brought it, the value travels in an unknown form, and its life is left out.
 */
export const verified = (values: ReadonlyArray<Born>, run: Run, until: number): ReadonlyArray<Told> =>
  holding(values, run, ({ message }) => !isClient(message.src))
    .map((found, index) => lifeOf(values[index]!, found, run, until))
    .filter(({ had, replies }) => replies.every(({ message }) => had.some(([node]) => node === message.src)))

const lifeOf = (born: Born, found: ReadonlyArray<RawTransfer>, { crashes, nodes }: Run, until: number): Told => {
  const { key, request, value } = born
  const since = new Map<string, number>([[request.message.dest, arrival(request)]])
  const sinceOf = (node: string) => since.get(node) ?? Infinity
  const carriers = [request]
  for (const transfer of found.filter(isBetweenServers)) {
    const { dest, src } = transfer.message
    if (sinceOf(src) <= transfer.sent) {
      carriers.push(transfer)
      since.set(dest, Math.min(sinceOf(dest), arrival(transfer)))
    }
  }
  const replies = found.filter((transfer) => !isBetweenServers(transfer))
  // A node that sent or received the value only before a crash may have lost it.
  const last = new Map<string, number>()
  for (const { message, received = 0, sent } of [...carriers, ...replies.filter(({ sent }) => sent <= until)]) {
    last.set(message.dest, Math.max(received, last.get(message.dest) ?? 0))
    last.set(message.src, Math.max(sent, last.get(message.src) ?? 0))
  }
  const had = nodes.filter((node) => sinceOf(node) < Infinity)
  const forgot = had.filter((node) => crashes.get(node)?.some((at) => last.get(node)! < at && at <= until))
  const lacked = nodes.filter((node) => !had.includes(node) || forgot.includes(node))
  const wasLost = carriers.some((each) => isLost(each) && lacked.includes(each.message.dest))
  const spread = carriers.length === 1 ? "kept" : wasLost ? "lost" : "partial"
  return {
    ...(key !== undefined && { key }),
    value,
    had: had.map((node) => [node, sinceOf(node)] as const),
    lacked,
    fate: lacked.length === 0 ? "everywhere" : forgot.length === had.length ? "forgotten" : spread,
    carriers,
    replies,
    forgot: forgot.map((node) => ({ node, since: last.get(node)!, until }))
  }
}

/** For each value, the examined messages that contain it and were not sent before its request. */
const holding = (values: ReadonlyArray<Born>, run: Run, isExamined: (transfer: RawTransfer) => boolean) => {
  const from = values.reduce((first, { request }) => Math.min(first, request.sent), Infinity)
  const valuesIn = valueFinder(values, run.transfers)
  const hasKeys = values.some(({ key }) => key !== undefined)
  const found = values.map((): Array<RawTransfer> => [])
  for (const transfer of run.transfers.filter((each) => each.sent >= from && isExamined(each))) {
    const { body } = transfer.message
    // A reply is about the key of its request.
    const isReply = hasKeys && body.in_reply_to !== undefined && isBetweenServers(transfer)
    const key = body["key"] ?? (isReply ? run.counterpart(transfer)?.message.body["key"] : undefined)
    for (const index of body.type === "error" ? [] : valuesIn(body, key)) {
      if (transfer.sent >= values[index]!.request.sent) {
        found[index]!.push(transfer)
      }
    }
  }
  return found
}

/** Returns a function that finds the indexes of the values that a body contains, given the key that it is about. */
export const valueFinder = (values: ReadonlyArray<Written>, transfers: ReadonlyArray<RawTransfer>) => {
  const indexes = Map.groupBy(values.keys(), (index) => values[index]!.value)
  const withoutValues = values.every(({ key }) => key !== undefined) ? undefined : fieldsWithoutValues(transfers)
  return (body: Body, about?: unknown): ReadonlyArray<number> => {
    const found = new Set<number>()
    visit(body, (value, path) => {
      for (const index of indexes.get(value) ?? []) {
        const { hasOffset = false, key } = values[index]!
        const isOfKey = key === undefined ? !withoutValues?.has(fieldOf(body, path)) : isNear(path, untyped(key), about)
        if (isOfKey && !(hasOffset && (isOffset(path) || isInOtherLog(path, untyped(key))))) {
          found.add(index)
        }
      }
    })
    return [...found]
  }
}

/**
 * The fields with numbers that are not values, such as the number of a round or the length of a list. Nodes sent these
 * numbers without having received them.
 */
const fieldsWithoutValues = Function.memoize((transfers: ReadonlyArray<RawTransfer>): ReadonlySet<string> => {
  const invented = new Map<string, Set<number>>()
  const since = new Map<string, Map<number, number>>()
  for (const { message, received = Infinity, sent } of transfers.filter((each) => !isClient(each.message.dest))) {
    const { body, dest, src } = message
    const known = since.get(src)
    const told = getOrInsert(since, dest, () => new Map<number, number>())
    let list: object | undefined
    let own = new Set<number>()
    visit(body, (value, path) => {
      if (!Predicate.isNumber(value)) {
        return
      }
      // All elements of a list belong to the same field, and there may be thousands.
      const { within } = path.at(-1)!
      if (within !== list) {
        own = getOrInsert(invented, fieldOf(body, path), () => new Set())
        list = Array.isArray(within) ? within : undefined
      }
      if (!isClient(src) && (known?.get(value) ?? Infinity) > sent) {
        own.add(value)
      }
      // A node that received a number in such a field need not have the value.
      if (own.size <= fewInvented && received < (told.get(value) ?? Infinity)) {
        told.set(value, received)
      }
    })
  }
  return new Set([...invented].flatMap(([field, { size }]) => (size > fewInvented ? [field] : [])))
})

/** A field with more invented numbers than this does not hold values. */
const fewInvented = 2

/** The place of a value in messages of its type. All elements of a list have the same place. */
const fieldOf = ({ type }: Body, path: ReadonlyArray<Step>): string =>
  [type, ...path.map(({ name, within }) => (Array.isArray(within) ? "" : name))].join(".")

/** A list or object on the path to a value, and the key or index at which the path continues. */
type Step = { readonly within: object; name: string | number }

/**
 * Visits all primitive values in a body, except for the fields that every message has. A message can have thousands of
 * values, so the path changes in place.
 */
const visit = (body: Body, see: (value: unknown, path: ReadonlyArray<Step>) => void) => {
  const { in_reply_to: _answered, msg_id: _id, type: _type, ...rest } = body
  const path: Array<Step> = []
  const enter = (json: unknown): void => {
    if (!Predicate.isObjectOrArray(json) || isExactNumber(json)) {
      return see(json, path)
    }
    const step: Step = { within: json, name: 0 }
    path.push(step)
    for (step.name of Array.isArray(json) ? json.keys() : Object.keys(json)) {
      enter((json as Record<string, unknown>)[step.name])
    }
    path.pop()
  }
  enter(rest)
}

/** Whether a number is the first element of a pair, or is in a field for offsets. */
const isOffset = (path: ReadonlyArray<Step>): boolean => {
  const { name, within } = path.at(-1)!
  return Array.isArray(within)
    ? within.length === 2 && name === 0 && Array.isArray(path.at(-2)?.within)
    : path.some((step) => /offset/i.test(String(step.name)))
}

/** Whether a value is in a list of pairs under the name of another log, where its offset may look like the key. */
const isInOtherLog = (path: ReadonlyArray<Step>, key: string): boolean => {
  const [log, records, pair] = path.slice(-3)
  const isPair = Array.isArray(records?.within) && Array.isArray(pair?.within) && pair.within.length === 2
  return isPair && Predicate.isString(log!.name) && /^\d+$/.test(log!.name) && log!.name !== key
}

/**
 * Whether a value belongs to a key. The closest object that has a field for keys decides, or else the key that the
 * message is `about`. Otherwise the key must be the name of an object that contains the value, or a value beside it. In
 * a list, the key must come first, and a list of numbers in a field holds values only.
 */
const isNear = (path: ReadonlyArray<Step>, key: string, about: unknown): boolean => {
  const { name: field, within: parent } = path.at(-1)!
  const fields = Array.isArray(parent) ? [] : Object.keys(parent)
  if (isKeyField(String(field)) || (fields.some(isValueField) && !isValueField(String(field)))) {
    return false
  }
  const named = path.findLast(({ within }) => !Array.isArray(within) && Object.keys(within).some(isKeyField))
  if (named !== undefined) {
    return Object.entries(named.within).some(([name, other]) => isKeyField(name) && untyped(other) === key)
  }
  if (about !== undefined) {
    return untyped(about) === key
  }
  const isKey = (other: unknown) => !Predicate.isObjectOrArray(other) && untyped(other) === key
  return path.some(({ name, within }, depth) =>
    Array.isArray(within)
      ? (Array.isArray(path[depth - 1]?.within) || !within.every(Predicate.isNumber)) &&
        within.slice(0, Number(name)).some(isKey)
      : name === key ||
        Object.entries(within).some(([other, beside]) => other !== name && !/^\d+$/.test(other) && isKey(beside))
  )
}

const isKeyField = (name: string): boolean => /^(key|k)$/i.test(name)

const isValueField = (name: string): boolean => /^(value|val|v|msg|message|to)$/i.test(name)
