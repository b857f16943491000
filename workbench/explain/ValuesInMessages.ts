/** Finds the values of clients in the messages of nodes, whose format is unknown. */
import { Function, Predicate } from "effect"
import { decode, type Decoded } from "../data/Bodies.ts"
import { isExactNumber } from "../data/ExactNumber.ts"
import { fingerprint } from "../data/fingerprint.ts"
import { untyped } from "../data/JsonValue.ts"
import { append, getOrInsert } from "../data/MultiMap.ts"
import { isClient } from "../record/isClient.ts"
import { bodyOf, type Trace, type Traced } from "../record/Trace.ts"
import type { Written } from "../workloads/Workload.ts"

/** Returns a function that finds which of `values` a message contains, or `only` one. `all` are all writes. */
export const finder = <A extends Written>(
  values: ReadonlyArray<A>,
  { messages, requestOf }: Trace,
  all: ReadonlyArray<Written>
): ((traced: Traced, only?: A) => ReadonlySet<A>) => {
  const byValue = indexOf(values)
  const hasKeys = values.some(({ key }) => key !== undefined)
  const withoutValues = values.every(({ key }) => key !== undefined) ? undefined : fieldsWithoutValues(messages)
  const fitsColumns = columnFinder(messages, all)
  return (traced, only) => {
    const body = bodyOf(traced)
    // A reply is about the key of its request.
    const about = body.at("key") ?? (hasKeys ? decode(requestOf(traced)?.message.body ?? {}).at("key") : undefined)
    const isAt = (path: ReadonlyArray<Step>, key: string | undefined, { hasOffset }: Written): boolean =>
      (key === undefined ? !withoutValues?.has(fieldOf(body, path)) : fitsColumns(body, path, key)) &&
      !(hasOffset && (isOffset(path) || isInOtherLog(path, untyped(key))))
    const found = new Set<A>()
    const sought = only === undefined ? byValue : indexOf([only])
    const see = (value: unknown, path: ReadonlyArray<Step>): void => {
      const byKey = sought.get(value)
      for (const key of byKey === undefined ? [] : [undefined, ...(hasKeys ? keysNear(path, about) : [])]) {
        byKey!.get(key)?.forEach((each) => !found.has(each) && isAt(path, key, each) && found.add(each))
      }
    }
    if (body.type !== "error") {
      visit(body, see)
    }
    return found
  }
}

/** Indexes writes by value and then by key, because a test writes the same numbers to all its keys. */
const indexOf = <A extends Written>(writes: ReadonlyArray<A>) =>
  new Map(
    Array.from(
      Map.groupBy(writes, ({ value }) => value),
      ([value, alike]) => [value, Map.groupBy(alike, ({ key }) => (key === undefined ? key : untyped(key)))]
    )
  )

/**
 * Finds the texts of a message that may stand for a value: the keys of objects, as in a set that Go prints as a map,
 * and strings. Each result identifies a text and its field. The keys in a log are offsets, so they do not count.
 */
export const textsWith = (
  { hasOffset, key, value }: Written,
  traced: Traced,
  { requestOf }: Trace
): ReadonlyArray<string> => {
  const [body, sought] = [bodyOf(traced), untyped(value)]
  const about = key === undefined ? undefined : (body.at("key") ?? bodyOf(requestOf(traced) ?? traced).at("key"))
  const found: Array<string> = []
  const add = (text: string, path: ReadonlyArray<Step>): void => {
    if (key === undefined || (path.length > 0 && keysNear(path, about).includes(untyped(key)))) {
      found.push(`${fieldOf(body, path)} ${fingerprint(text)}`)
    }
  }
  if (body.type !== "error") {
    visit(
      body,
      (text, path) => Predicate.isString(text) && numbersIn(text).includes(sought) && add(text, path),
      (object, path) => !hasOffset && Object.hasOwn(object, sought) && add(sought, path)
    )
  }
  return found
}

/** The numbers in a text that are not part of a name, such as `n1-7` or `n1:7`. */
const numbersIn = (text: string): ReadonlyArray<string> =>
  text.match(/(?<![\w.-]|\b[nc]\d+[:/#@|])-?\d+(?:\.\d+)?\b/g) ?? []

/**
 * Returns a check that a value and its key are in the right columns. In a row such as `[key, value, version]`, the
 * value and the version may look like the key and value of another write. So the right columns are the two that match
 * the most writes in the first rows of that field.
 */
const columnFinder = (messages: ReadonlyArray<Traced>, all: ReadonlyArray<Written>) => {
  const writes = new Set(all.map(({ key, value }) => pairOf(key, value)))
  const known = new Map<string, ReadonlyArray<{ readonly key: number; readonly value: number }>>()
  const firstRows = rowSampler(messages)

  const columnsOf = (shape: string, places: ReadonlyArray<number>) => {
    const rows = firstRows(shape)
    const countOf = (key: number, value: number) =>
      rows.filter((row) => writes.has(pairOf(row[key], row[value]))).length
    const columns = places.flatMap((value) =>
      places.slice(0, value).map((key) => ({ key, value, count: countOf(key, value) }))
    )
    const highest = Math.max(...columns.map(({ count }) => count))
    return columns.filter(({ count }) => count === highest)
  }

  return (body: Decoded, path: ReadonlyArray<Step>, key: string): boolean => {
    const [row, shape, place] = [rowOf(path), shapeOf(body, path), Number(path.at(-1)?.name)]
    if (shape === undefined || !row.slice(0, place).some((cell) => untyped(cell) === key)) {
      return true
    }
    const columns = getOrInsert(known, shape, () => columnsOf(shape, [...row.keys()]))
    return columns.some((each) => each.value === place && untyped(row[each.key]) === key)
  }
}

/**
 * Returns a function that finds the first rows of a shape. All shapes share one pass, which goes only as far as needed.
 */
const rowSampler = (messages: ReadonlyArray<Traced>): ((shape: string) => ReadonlyArray<ReadonlyArray<unknown>>) => {
  const byShape = new Map<string, Array<ReadonlyArray<unknown>>>()
  const rowsOf = (shape: string) => getOrInsert(byShape, shape, () => [])
  let next = 0
  return (sought) => {
    while (next < messages.length && rowsOf(sought).length < sampledRows) {
      const body = bodyOf(messages[next++]!)
      let last: ReadonlyArray<unknown> | undefined
      visit(body, (_, path) => {
        const row = rowOf(path)
        const shape = row === last ? undefined : shapeOf(body, path)
        if (shape !== undefined && rowsOf(shape).length < sampledRows) {
          rowsOf(shape).push(row)
        }
        last = row
      })
    }
    return rowsOf(sought)
  }
}

const sampledRows = 200

const pairOf = (key: unknown, value: unknown): string => `${untyped(key)} ${untyped(value)}`

/** The list that holds a value, if that list is an element of another list; otherwise empty. */
const rowOf = (path: ReadonlyArray<Step>): ReadonlyArray<unknown> => {
  const row = path.at(-1)?.within
  return Array.isArray(row) && Array.isArray(path.at(-2)?.within) ? row : []
}

/**
 * Identifies a kind of row by field and length. Numbers in a field's name are ids, such as those of a backlog's
 * entries. Undefined for a pair, which is unambiguous, and for a long list.
 */
const shapeOf = (body: Decoded, path: ReadonlyArray<Step>): string | undefined => {
  const { length } = rowOf(path)
  return length > 2 && length <= 8 ? `${fieldOf(body, path).replaceAll(/\d+/g, "")} ${length}` : undefined
}

/**
 * Finds the fields whose numbers are not clients' values, such as the number of a round or the length of a list. They
 * are recognised by numbers that a node sent without having received them.
 */
const fieldsWithoutValues = Function.memoize((messages: ReadonlyArray<Traced>): ReadonlySet<string> => {
  const invented = new Map<string, Set<number>>()
  const since = new Map<string, Map<number, number>>()
  for (const { message, received = Infinity, sent } of messages.filter((each) => !isClient(each.message.dest))) {
    const [{ dest, src }, body] = [message, decode(message.body)]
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
      // A node that received a number in a field without values has not thereby learnt the value with that number.
      if (own.size <= fewInvented && received < (told.get(value) ?? Infinity)) {
        told.set(value, received)
      }
    })
  }
  return new Set([...invented].flatMap(([field, { size }]) => (size > fewInvented ? [field] : [])))
})

/** If nodes sent more numbers than this in a field without having received them, the field does not hold values. */
const fewInvented = 2

/** The path of a value within messages of its type. All elements of a list have the same path. */
const fieldOf = ({ type }: Decoded, path: ReadonlyArray<Step>): string =>
  [type, ...path.map(({ name, within }) => (Array.isArray(within) ? "" : name))].join(".")

/** A list or object on the path to a value, and the key or index at which the path continues. */
interface Step {
  readonly within: object
  name: string | number
  /** The result of {@link keyIndexesOf} for a list, once it was needed. */
  keyIndexes?: ReadonlyMap<string, number>
}

/**
 * Visits all primitive values in a body, except for the fields that every message has. A message can have thousands of
 * values, so the path changes in place. `seeObject` is called for each object that is not a list.
 */
const visit = (
  body: Decoded,
  see: (value: unknown, path: ReadonlyArray<Step>) => void,
  seeObject?: (object: object, path: ReadonlyArray<Step>) => void
) => {
  const path: Array<Step> = []
  const enter = (json: unknown): void => {
    if (!Predicate.isObjectOrArray(json) || isExactNumber(json)) {
      return see(json, path)
    }
    if (!Array.isArray(json)) {
      seeObject?.(json, path)
    }
    const step: Step = { within: json, name: 0 }
    path.push(step)
    for (step.name of Array.isArray(json) ? json.keys() : Object.keys(json)) {
      enter((json as Record<string, unknown>)[step.name])
    }
    path.pop()
  }
  enter(body.fields)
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
 * The keys to which a value may belong. The closest object that has a field for keys decides, or else the key that the
 * message is `about`. Otherwise the key must be the name of an object that contains the value, or a value beside it. In
 * a list, the key must come first, and a field that is a plain list of numbers is taken to hold no key.
 */
const keysNear = (path: ReadonlyArray<Step>, about: unknown): ReadonlyArray<string> => {
  const { name: field, within: parent } = path.at(-1)!
  const isInOtherField = () => outlineOf(parent).hasValueField && !isValueField(String(field))
  if (!Array.isArray(parent) && (isKeyField(String(field)) || isInOtherField())) {
    return []
  }
  const named = path.findLast(({ within }) => !Array.isArray(within) && outlineOf(within).keys.length > 0)
  if (named !== undefined) {
    return outlineOf(named.within).keys
  }
  if (about !== undefined) {
    return [untyped(about)]
  }
  const keys: Array<string> = []
  path.forEach((step, depth) => {
    const { name, within } = step
    if (!Array.isArray(within)) {
      keys.push(String(name))
      outlineOf(within).names.forEach((names, key) => names.some((other) => other !== name) && keys.push(key))
    } else if (name !== 0) {
      step.keyIndexes ??= keyIndexesOf(within, path[depth - 1])
      step.keyIndexes.forEach((at, key) => at < Number(name) && keys.push(key))
    }
  })
  return keys
}

/**
 * What {@link keysNear} needs of an object. The object may be a whole database, so it is read once for all its values.
 *
 * - `keys`: the values of its fields for keys.
 * - `names`: for each primitive value, the names of its fields, except for fields that are named by a number.
 */
const outlineOf = Function.memoize((within: object) => {
  const outline = { keys: [] as Array<string>, names: new Map<string, Array<string>>(), hasValueField: false }
  for (const [name, value] of Object.entries(within)) {
    outline.hasValueField ||= isValueField(name)
    if (isKeyField(name)) {
      outline.keys.push(untyped(value))
    } else if (!Predicate.isObjectOrArray(value) && !/^\d+$/.test(name)) {
      append(outline.names, untyped(value), name)
    }
  }
  return outline
})

/** The first index of each primitive value in a list. Empty for a field that is a plain list of numbers. */
const keyIndexesOf = (list: ReadonlyArray<unknown>, outer: Step | undefined): ReadonlyMap<string, number> => {
  const indexes = new Map<string, number>()
  if (Array.isArray(outer?.within) || !list.every(Predicate.isNumber)) {
    list.forEach((value, at) => Predicate.isObjectOrArray(value) || getOrInsert(indexes, untyped(value), () => at))
  }
  return indexes
}

const isKeyField = (name: string): boolean => /^(key|k)$/i.test(name)

const isValueField = (name: string): boolean => /^(value|val|v|msg|message|to)$/i.test(name)
