/** Formats variables and message bodies as short texts. */
import { Predicate } from "effect"
import type { Body } from "../../../src/protocol/Message.ts"
import { isExactNumber } from "../../data/ExactNumber.ts"

/** Texts by their name, such as `logs[9]` or `db[11].time`. */
export type Fields = ReadonlyMap<string, string>

/** A value as JavaScript would write it. Long lists show their end, and long numbers their last digits. */
export const textOf = (value: unknown): string => {
  if (Array.isArray(value) || value instanceof Set) {
    const items = lastFew(Array.from(value as Iterable<unknown>, textOf))
    return Array.isArray(value) ? `[${items}]` : `{${items}}`
  }
  if (isRecord(value)) {
    return `{${lastFew(Object.entries(value).map(([name, field]) => `${name}: ${textOf(field)}`))}}`
  }
  const text = Predicate.isString(value) || isExactNumber(value) ? JSON.stringify(value) : String(value)
  return text.replace(/^\d{5,}(?=\d{6}$)/, "…")
}

const maxItems = 8

const lastFew = (items: ReadonlyArray<string>): string =>
  [...(items.length > maxItems ? ["…"] : []), ...items.slice(-maxItems)].join(", ")

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  Predicate.isObject(value) && !(value instanceof Set) && !isExactNumber(value)

/** Splits objects into their entries, two levels deep, so that a change names the entry that changed. */
export const fieldsOf = (variables: Readonly<Record<string, unknown>>): Fields => {
  const split = (name: string, value: unknown, depth: number): ReadonlyArray<readonly [string, string]> =>
    isRecord(value) && depth < 2 && Object.keys(value).length > 0
      ? Object.entries(value).flatMap(([key, field]) =>
          split(/^[a-z_]\w*$/i.test(key) ? `${name}.${key}` : `${name}[${key}]`, field, depth + 1)
        )
      : value === undefined
        ? []
        : [[name, textOf(value)]]
  return new Map(Object.entries(variables).flatMap(([name, value]) => split(name, value, 0)))
}

/** The fields of a body, without its type and ids. */
export const payloadOf = ({ in_reply_to: _answered, msg_id: _id, type: _type, ...rest }: Body): Fields =>
  new Map(Object.entries(rest).map(([name, value]) => [name, textOf(value)]))

/** Whether a body has any number or string, and not only empty lists or objects. */
export const hasData = (body: Body): boolean => [...payloadOf(body).values()].some((text) => atomsOf(text).length > 0)

/** A request on one line. A single field needs no name. */
export const requestText = (body: Body): string => {
  const fields = payloadOf(body)
  return cut(`${body.type} ${fields.size === 1 ? [...fields.values()][0] : named(fields)}`.trim())
}

export const answerText = (body: Body): string =>
  body.type === "error"
    ? cut(`error ${textOf(body["code"])}: ${String(body["text"] ?? "")}`)
    : cut(named(payloadOf(body)).replace(`${body.type.replace(/_ok$/, "")}: `, "") || "ok")

const named = (fields: Fields): string => Array.from(fields, ([name, text]) => `${name}: ${text}`).join(", ")

export const cut = (text: string, length = 70): string => (text.length > length ? `${text.slice(0, length)}…` : text)

/** The numbers and strings in a formatted value, without the names of fields. */
export const atomsOf = (text: string): ReadonlyArray<string> =>
  text.match(/"(?:[^"\\]|\\.)*"|(?<![\w.])[-…]?[\d.]+(?![\w:.])/g) ?? []

/** The variable that a field belongs to. */
export const variableOf = (name: string): string => name.split(/[ .[]/)[0]!
