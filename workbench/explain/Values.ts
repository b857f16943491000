/** Formats variables and message bodies as short texts, and finds what has changed in a variable. */
import { Predicate } from "effect"
import type { Decoded } from "../data/Bodies.ts"
import { abridge, truncate } from "../data/DisplayText.ts"
import { isExactNumber } from "../data/ExactNumber.ts"
import { label } from "../data/JsonValue.ts"
import { unseen } from "../world/guests/Watch.ts"
import type { Change } from "./Explanation.ts"
import type { Named } from "./Proof.ts"

/** Prints a value like JavaScript. A long list or object shows only `room` items at its ends, and the `named` items. */
export const textOf = (value: unknown, room: number = Infinity, named: Named = { values: [] }): string => {
  if (isList(value)) {
    const isNamed = (item: unknown) => {
      const parts = isRecord(item) ? Object.values(item) : [item].flat()
      return parts.some((part) => named.values.includes(part))
    }
    const items = some([...value], room, isNamed, (item) => textOf(item, room, named))
    return value instanceof Set ? `{${items}}` : `[${items}]`
  }
  if (isRecord(value)) {
    const isNamed = ([name]: [string, unknown]) => named.key !== undefined && name === label(named.key)
    const print = (entry: [string, unknown]) =>
      `${entry[0]}: ${textOf(entry[1], room, isNamed(entry) || !/^\d+$/.test(entry[0]) ? named : undefined)}`
    return `{${some(Object.entries(value), room, isNamed, print)}}`
  }
  return (Predicate.isString(value) && value !== unseen) || isExactNumber(value) ? JSON.stringify(value) : String(value)
}

/** Prints a body without its ids. It omits the type of the usual reply to `asked`, and the name of a single field. */
export const bodyText = (body: Decoded, length: number, named: Named, asked?: string, hasNames = false): string => {
  const { error, type } = body
  if (error?.code !== undefined) {
    return `error ${error.code} ${abridge(textOf(body.at("text") ?? ""), 400)}`
  }
  const fields = Object.entries(body.fields)
  // The names show what an error has in place of a valid code.
  const showsNames = hasNames || fields.length > 1 || error !== undefined
  const head = type === "" || Predicate.isString(body.at("type")) ? type : `type=${type}`
  const print = (room: number) => {
    const texts = fields.map(([name, field]) => `${showsNames ? `${name}=` : ""}${textOf(field, room, named)}`)
    return type === `${asked}_ok` ? texts.join(" ") || "ok" : [head, ...texts].join(" ").trimStart()
  }
  return fitted(length, print, named.values.length > 0 ? 2 * length : length)
}

/** The entries that differ between two values of a node's variables, down to the third level. */
export const changesOf = (
  node: string,
  before: unknown,
  after: unknown,
  name = "",
  depth = 0
): ReadonlyArray<Change> => {
  if (isRecord(before) && isRecord(after) && depth < 3) {
    return [...new Set([...Object.keys(before), ...Object.keys(after)])].flatMap((key) =>
      changesOf(node, before[key], after[key], entryOf(name, key), depth + 1)
    )
  }
  return textOf(before) === textOf(after) ? [] : [changeOf(node, name, before, after)]
}

export const changeOf = (node: string, name: string, before: unknown, after: unknown): Change => ({
  node,
  name,
  ...(before !== undefined && { before: shortText(before) }),
  ...(after !== undefined && { after: shortText(after) }),
  text: fitted(Math.max(maxLength, name.length + 30), (room) => {
    if (before === undefined || after === undefined) {
      return after === undefined ? `${name} is gone (${textOf(before, room)})` : `${name} = ${textOf(after, room)}`
    }
    if (isList(before) && isList(after) && room < Infinity) {
      const parts = Object.entries({ gains: without(after, before), loses: without(before, after) })
      const said = parts.flatMap(([verb, all]) => (all.length > 0 ? `${verb} ${textOf(all, room).slice(1, -1)}` : []))
      return `${name} ${said.join(" and ") || "is reordered"}`
    }
    if (isRecord(before) && isRecord(after) && room < Infinity) {
      const changes = changesOf(node, before, after, "", 2).map(({ text }) => text)
      return `${name}: {${some(changes, room, () => false, String)}}`
    }
    return `${name}: ${textOf(before, room)} → ${textOf(after, room)}`
  })
})

export const shortText = (value: unknown): string => fitted(maxLength, (room) => textOf(value, room))

const maxLength = 70

/** The name of an entry of a variable, or of a variable if `name` is empty. A key may already have its quotes. */
export const entryOf = (name: string, key: string): string =>
  /^[a-z_$][\w$]*$/i.test(key)
    ? [name, key].filter(Boolean).join(".")
    : `${name}[${/^-?\d+$|^".*"$/.test(key) ? key : JSON.stringify(key)}]`

/** Prints with ever fewer items of lists and objects until the text fits `length`, and truncates it at `limit`. */
const fitted = (length: number, print: (room: number) => string, limit = length): string =>
  truncate(
    [8, 4, 2].reduce((text, room) => (text.length <= length ? text : print(room)), print(Infinity)),
    limit
  )

const some = <A>(all: ReadonlyArray<A>, room: number, isNamed: (item: A) => boolean, print: (item: A) => string) => {
  const places = [...all.keys()]
  const ends = all.length <= room + 1 ? places : [...places.slice(0, room / 2), ...places.slice(-room / 2)]
  const kept = [...new Set([...ends, ...places.filter((at) => isNamed(all[at]!)).slice(0, 3)])].toSorted(
    (a, b) => a - b
  )
  return kept
    .map((at, index) => {
      const gap = at - (kept[index - 1] ?? -1) - 1
      return `${gap > 0 ? `…${gap} more, ` : ""}${print(all[at]!)}`
    })
    .join(", ")
}

const without = (all: Iterable<unknown>, others: Iterable<unknown>): ReadonlyArray<unknown> => {
  const left = Map.groupBy(others, (item) => textOf(item))
  return [...all].filter((item) => !left.get(textOf(item))?.splice(0, 1).length)
}

const isList = (value: unknown): value is Iterable<unknown> => Array.isArray(value) || value instanceof Set

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  Predicate.isObject(value) && !isList(value) && !isExactNumber(value)
