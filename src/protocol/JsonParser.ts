/**
 * `JSON.parse` without a bug of V8, which Node 26.10 and other releases have: a field name with an escape can be
 * replaced by another name that was parsed earlier (https://github.com/nodejs/node/issues/63785).
 */
import { Predicate } from "effect"
import { endOfString } from "./JsonText.ts"

/** Replaces each parsed value. `source` is the text of a primitive. */
export type Reviver = (key: string, value: unknown, context: { readonly source?: string }) => unknown

/** Parses a text as `JSON.parse` should, and throws the same errors. `revive` must not depend on its `key`. */
export const parse = (text: string, revive?: Reviver): unknown =>
  text.includes("\\") && mayHaveEscapedName.test(text) ? parseWithAliases(text, revive) : JSON.parse(text, revive)

/** Matches the last escape of a name, and the rest of that name. */
const mayHaveEscapedName = /\\.[^"\\]*"\s*:/

/** Gives each name an alias without escapes, and restores the names in each parsed object. */
const parseWithAliases = (text: string, revive: Reviver = (_key, value) => value): unknown => {
  // This throws for a text that is not JSON, with the position of the mistake in the original text.
  JSON.parse(text)
  const aliases = new Map<string, string>()
  const aliased = replaceNames(text, (name) => aliases.get(name) ?? aliases.set(name, `_${aliases.size}`).get(name)!)
  const names = new Map(Array.from(aliases, ([name, alias]) => [alias, name]))
  const restore = (object: object) =>
    Object.fromEntries(Object.entries(object).map(([alias, value]) => [names.get(alias), value]))
  return JSON.parse(aliased, (key, value, context) =>
    revive(key, Predicate.isObject(value) ? restore(value) : value, context)
  )
}

/** Replaces each field name in a valid JSON text. */
const replaceNames = (text: string, replace: (name: string) => string): string => {
  const colon = /\s*:/y
  const parts: Array<string> = []
  let copied = 0
  for (let start = text.indexOf('"'); start !== -1;) {
    const end = endOfString(text, start) + 1
    colon.lastIndex = end
    if (colon.test(text)) {
      parts.push(text.slice(copied, start), `"${replace(JSON.parse(text.slice(start, end)))}"`)
      copied = end
    }
    start = text.indexOf('"', end)
  }
  return parts.join("") + text.slice(copied)
}
