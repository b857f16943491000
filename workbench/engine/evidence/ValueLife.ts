/**
 * The life of a value: which messages carried it, which of these were lost and why, and which nodes ever had it.
 *
 * This works for all kinds of nodes, without knowledge of their messages. A message carries a value if it contains the
 * value anywhere and its sender had it by then.
 */
import { Predicate, Schema } from "effect"
import type { Body } from "../../../src/protocol/Message.ts"
import { append, getOrInsert } from "../collections/MultiMap.ts"
import { isExactNumber } from "../json/ExactNumber.ts"
import { untyped } from "../json/JsonValue.ts"
import { isClient } from "../network/Network.ts"
import type { Written } from "../workloads/Workload.ts"
import type { RawTransfer } from "./Transfers.ts"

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

/** A life with the messages that show it, in order of sending. */
export interface Told extends ValueLife {
  readonly carriers: ReadonlyArray<RawTransfer>
}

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

/** Follows each value through the messages. */
export const tell = (values: ReadonlyArray<Born>, setting: Setting): ReadonlyArray<Told> => {
  const carriers = holding(values, setting.transfers)
  return values.map((value, index) => lifeOf(value, carriers.get(index) ?? [], setting))
}

const lifeOf = (
  { key, request, value }: Born,
  candidates: ReadonlyArray<RawTransfer>,
  { crashes, nodes }: Setting
): Told => {
  const since = new Map<string, number>()
  const learn = ({ message: { dest }, received }: RawTransfer) => {
    if (received !== undefined && received < (since.get(dest) ?? Number.POSITIVE_INFINITY)) {
      since.set(dest, received)
    }
  }
  learn(request)
  const carriers = candidates.filter((transfer) => {
    const isCarrier = (since.get(transfer.message.src) ?? Number.POSITIVE_INFINITY) <= transfer.sent
    if (isCarrier) {
      learn(transfer)
    }
    return isCarrier
  })
  // A node that it reached only before a crash may have lost it.
  const lastReached = new Map<string, number>()
  for (const { message, received } of [request, ...carriers]) {
    lastReached.set(message.dest, Math.max(received ?? 0, lastReached.get(message.dest) ?? 0))
  }
  const forgot = nodes.filter((node) => since.has(node) && crashes.get(node)?.some((at) => at > lastReached.get(node)!))
  const had = nodes.filter((node) => since.has(node))
  const lacked = nodes.filter((node) => !since.has(node) || forgot.includes(node))
  return {
    ...(key !== undefined && { key }),
    value,
    had: had.map((node) => [node, since.get(node)!] as const),
    lacked,
    fate: fateOf(carriers, { forgot, had, lacked }),
    carriers: [request, ...carriers]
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

/** The messages between servers that contain each value, by its index. */
const holding = (values: ReadonlyArray<Born>, transfers: ReadonlyArray<RawTransfer>) => {
  const numbers = new Map<unknown, Array<number>>()
  for (const [number, { value }] of values.entries()) {
    append(numbers, value, number)
  }
  const from = Math.min(...values.map(({ request }) => request.sent))
  const hasKeys = values.every(({ key }) => key !== undefined)
  const withoutValues = hasKeys ? new Set<string>() : fieldsWithoutValues(transfers)
  const found = new Map<number, Set<RawTransfer>>()
  for (const transfer of transfers) {
    const { body, dest, src } = transfer.message
    if (transfer.sent < from || isClient(src) || isClient(dest)) {
      continue
    }
    visit(body, (value, path) => {
      for (const number of numbers.get(value) ?? []) {
        const { hasOffset = false, key } = values[number]!
        const isOfKey = key === undefined ? !withoutValues.has(fieldOf(body, path)) : isNear(path, untyped(key))
        if (isOfKey && !(hasOffset && isOffset(path.at(-1)!))) {
          getOrInsert(found, number, () => new Set()).add(transfer)
        }
      }
    })
  }
  return new Map([...found].map(([number, held]) => [number, [...held]]))
}

/**
 * The fields with numbers that are no values, such as the number of a round or the length of a list. Nodes sent them
 * without having received them.
 */
const fieldsWithoutValues = (transfers: ReadonlyArray<RawTransfer>): ReadonlySet<string> => {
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
}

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

/** Whether a value is the first element of a pair. */
const isOffset = ({ name, within }: Step): boolean => Array.isArray(within) && within.length === 2 && name === 0

/**
 * Whether a key appears next to a value: as the name of an object that contains it, or as a value beside it. In a list,
 * the key must come first. If the closest object that has a field for keys names another one, the value is of that key.
 */
const isNear = (path: ReadonlyArray<Step>, key: string): boolean => {
  const named = path.findLast(({ within }) => !Array.isArray(within) && Object.keys(within).some(isKeyField))
  if (named !== undefined) {
    return Object.entries(named.within).some(([name, other]) => isKeyField(name) && untyped(other) === key)
  }
  return path.some(({ name, within }) => {
    const beside: ReadonlyArray<unknown> = Array.isArray(within) ? within.slice(0, Number(name)) : Object.values(within)
    return (
      (name === key && !Array.isArray(within)) ||
      beside.some((other) => !Predicate.isObjectOrArray(other) && untyped(other) === key)
    )
  })
}

const isKeyField = (name: string): boolean => /^(key|k)$/i.test(name)
