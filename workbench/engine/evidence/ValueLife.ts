/**
 * The life of a value: which messages carried it, which of these were lost and why, and which nodes ever had it.
 *
 * This works for all kinds of nodes, without knowledge of their messages. A message carries a value if it contains the
 * value anywhere and its sender had it by then.
 */
import { Function, Predicate, Schema } from "effect"
import type { Body } from "../../../src/protocol/Message.ts"
import { append, getOrInsert } from "../collections/MultiMap.ts"
import { isExactNumber } from "../json/ExactNumber.ts"
import { untyped } from "../json/JsonValue.ts"
import { isClient } from "../network/Network.ts"
import type { Written } from "../workloads/Workload.ts"
import { isBetweenServers, type RawTransfer } from "./Transfers.ts"

/**
 * Why nodes lacked a value in the end:
 *
 * - `kept`: no message to another node carried it.
 * - `lost`: a message that carried it was lost, and no later one made up for it.
 * - `forgotten`: all nodes that had it crashed.
 * - `partial`: it was never sent to some nodes.
 * - `everywhere`: it was sent to every node.
 */
const Fate = Schema.Literals(["kept", "lost", "forgotten", "partial", "everywhere"])
type Fate = typeof Fate.Type

/**
 * - `key`, `value`: the value, and the key that it was written to, if there are keys.
 * - `had`: the nodes that had it, each with the time since when, in nanoseconds of the history's time.
 * - `lacked`: the nodes that it never reached, or that lost it in a crash.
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
 * has the nodes that crashed between the last time that they showed the value and the end of the life.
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

/** What values went through. */
export interface Setting {
  readonly transfers: ReadonlyArray<RawTransfer>
  readonly nodes: ReadonlyArray<string>
  /** The times at which each node crashed, in order. */
  readonly crashes: ReadonlyMap<string, ReadonlyArray<number>>
}

/** Follows each value through the messages between servers. */
export const tell = (values: ReadonlyArray<Born>, setting: Setting): ReadonlyArray<Told> => {
  const carriers = holding(values, setting.transfers, isBetweenServers)
  return values.map((value, index) => lifeOf(value, carriers.get(index) ?? [], setting, Number.POSITIVE_INFINITY))
}

/**
 * Like {@link tell}, but also reads the replies to clients, and ignores crashes after `until`. If a node returned a
 * value that no message seems to have brought it, the value travels in an unknown form, and its life is left out.
 */
export const verified = (values: ReadonlyArray<Born>, setting: Setting, until: number): ReadonlyArray<Told> => {
  const carriers = holding(values, setting.transfers, ({ message }) => !isClient(message.src))
  return values
    .map((value, index) => lifeOf(value, carriers.get(index) ?? [], setting, until))
    .filter(({ had, replies }) => replies.every(({ message }) => had.some(([node]) => node === message.src)))
}

const lifeOf = (
  { key, request, value }: Born,
  candidates: ReadonlyArray<RawTransfer>,
  { crashes, nodes }: Setting,
  until: number
): Told => {
  const since = new Map<string, number>()
  const learn = ({ message: { dest }, received }: RawTransfer) => {
    if (received !== undefined && received < (since.get(dest) ?? Number.POSITIVE_INFINITY)) {
      since.set(dest, received)
    }
  }
  learn(request)
  const carriers = candidates.filter(isBetweenServers).filter((transfer) => {
    const isCarrier = (since.get(transfer.message.src) ?? Number.POSITIVE_INFINITY) <= transfer.sent
    if (isCarrier) {
      learn(transfer)
    }
    return isCarrier
  })
  const replies = candidates.filter((transfer) => !isBetweenServers(transfer))
  // A node that sent or received the value only before a crash may have lost it.
  const last = new Map<string, number>()
  for (const { message, received = 0, sent } of [
    request,
    ...carriers,
    ...replies.filter(({ sent }) => sent <= until)
  ]) {
    last.set(message.dest, Math.max(received, last.get(message.dest) ?? 0))
    last.set(message.src, Math.max(sent, last.get(message.src) ?? 0))
  }
  const had = nodes.filter((node) => since.has(node))
  const forgot = had.filter((node) => crashes.get(node)?.some((at) => last.get(node)! < at && at <= until))
  const lacked = nodes.filter((node) => !since.has(node) || forgot.includes(node))
  return {
    ...(key !== undefined && { key }),
    value,
    had: had.map((node) => [node, since.get(node)!] as const),
    lacked,
    fate: fateOf(carriers, { forgot, had, lacked }),
    carriers: [request, ...carriers],
    replies,
    forgot: forgot.map((node) => ({ node, since: last.get(node)!, until }))
  }
}

const fateOf = (
  carriers: ReadonlyArray<RawTransfer>,
  { forgot, had, lacked }: { readonly [group in "forgot" | "had" | "lacked"]: ReadonlyArray<string> }
): Fate => {
  if (lacked.length === 0) {
    return "everywhere"
  }
  if (forgot.length === had.length) {
    return "forgotten"
  }
  if (carriers.length === 0) {
    return "kept"
  }
  return carriers.some(({ message, received }) => received === undefined && lacked.includes(message.dest))
    ? "lost"
    : "partial"
}

/** The messages that contain each value, by its index. */
const holding = (
  values: ReadonlyArray<Born>,
  transfers: ReadonlyArray<RawTransfer>,
  isExamined: (transfer: RawTransfer) => boolean
): ReadonlyMap<number, ReadonlyArray<RawTransfer>> => {
  const from = values.reduce((first, { request }) => Math.min(first, request.sent), Number.POSITIVE_INFINITY)
  const valuesIn = valueFinder(values, transfers)
  const found = new Map<number, Array<RawTransfer>>()
  /** The key of each request, which is also that of its reply. */
  const asked = new Map<string, unknown>()
  for (const transfer of values.length === 0 ? [] : transfers.filter(isExamined)) {
    const { body, dest, src } = transfer.message
    const key = body["key"] ?? asked.get(`${dest} ${src} ${JSON.stringify(body.in_reply_to)}`)
    if (key !== undefined && body.msg_id !== undefined) {
      asked.set(`${src} ${dest} ${JSON.stringify(body.msg_id)}`, key)
    }
    for (const index of transfer.sent < from || body.type === "error" ? [] : valuesIn(body, key)) {
      if (transfer.sent >= values[index]!.request.sent) {
        append(found, index, transfer)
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
        if (isOfKey && !(hasOffset && isOffset(path))) {
          found.add(index)
        }
      }
    })
    return [...found]
  }
}

/**
 * The fields with numbers that are no values, such as the number of a round or the length of a list. Nodes sent them
 * without having received them.
 */
const fieldsWithoutValues = Function.memoize((transfers: ReadonlyArray<RawTransfer>): ReadonlySet<string> => {
  const invented = new Map<string, Set<number>>()
  const since = new Map<string, Map<number, number>>()
  for (const { message, received = Number.POSITIVE_INFINITY, sent } of transfers) {
    const { body, dest, src } = message
    if (isClient(dest)) {
      continue
    }
    const known = since.get(src)
    const told = getOrInsert(since, dest, () => new Map<number, number>())
    let list: object | undefined
    let own = new Set<number>()
    visit(body, (value, path) => {
      if (!Predicate.isNumber(value)) {
        return
      }
      // All elements of a list are of the same field, and there may be thousands.
      const { within } = path.at(-1)!
      if (within !== list) {
        own = getOrInsert(invented, fieldOf(body, path), () => new Set())
        list = Array.isArray(within) ? within : undefined
      }
      if (!isClient(src) && (known?.get(value) ?? Number.POSITIVE_INFINITY) > sent) {
        own.add(value)
      }
      // A node that received a number in such a field need not have the value.
      if (own.size <= fewInvented && received < (told.get(value) ?? Number.POSITIVE_INFINITY)) {
        told.set(value, received)
      }
    })
  }
  return new Set([...invented].flatMap(([field, { size }]) => (size > fewInvented ? [field] : [])))
})

/** A field with more such numbers does not hold values. */
const fewInvented = 2

/** The place of a value in messages of its type. All elements of a list have the same place. */
const fieldOf = ({ type }: Body, path: ReadonlyArray<Step>): string =>
  [type, ...path.map(({ name, within }) => (Array.isArray(within) ? "" : name))].join(".")

/** A list or object on the path to a value, and the key or index at which the path continues. */
interface Step {
  readonly within: object
  readonly name: string | number
}

/**
 * Visits all primitive values in a body, except for the fields that every message has. Messages have thousands of them,
 * so the path changes in place.
 */
const visit = (
  { in_reply_to: _answered, msg_id: _id, type: _type, ...rest }: Body,
  see: (value: unknown, path: ReadonlyArray<Step>) => void
) => {
  const path: Array<Step> = []
  const enter = (json: unknown) => {
    if (!Predicate.isObjectOrArray(json) || isExactNumber(json)) {
      see(json, path)
      return
    }
    const step: { within: object; name: string | number } = { within: json, name: 0 }
    path.push(step)
    if (Array.isArray(json)) {
      for (let index = 0; index < json.length; index++) {
        step.name = index
        enter(json[index])
      }
    } else {
      for (const [name, field] of Object.entries(json)) {
        step.name = name
        enter(field)
      }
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
