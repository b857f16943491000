/**
 * History files: one entry a line, ours in JSON and Jepsen's in EDN. They are compressed if the name ends in `.gz` or
 * `.zst`.
 */
import { Effect, type FileSystem, Predicate, Record, Result, Schema } from "effect"
import { printable } from "../data/DisplayText.ts"
import { GrowingLists, ListText, type Prefix, prefixOf, withPrefix } from "../data/GrowingList.ts"
import * as Edn from "../data/Edn.ts"
import { isExactNumber, maxDepth, toInteger } from "../data/ExactNumber.ts"
import { nearest } from "../plan/nearest.ts"
import { type History, Operation } from "../record/History.ts"
import { EntryFileError, excerpt } from "./EntryFile.ts"
import * as EntryFile from "./EntryFile.ts"
import * as HistoryText from "./HistoryText.ts"
import type { SourceOf } from "./LineFile.ts"
import * as LineFile from "./LineFile.ts"
import * as Spelling from "./Spelling.ts"

type Options = { readonly onlyFunction?: string | undefined; readonly isExcerpt?: boolean }

/**
 * Reads a history of ours (`.jsonl`, `.jsonl.gz`, `.jsonl.zst`) or of Jepsen (`.edn`, `.txt`).
 *
 * Entries are checked against the `Operation` schema, and each index against its position, counted from 0 or 1. Entries
 * without an index or a time get their position instead, and entries without a function get `onlyFunction`. With
 * `isExcerpt`, entries may be missing, and the remaining entries are renumbered.
 */
export const load = (
  file: string,
  options: Options = {}
): Effect.Effect<History, EntryFileError, FileSystem.FileSystem> =>
  Effect.map(loadWithLines(file, options), ({ history }) => history)

/** A history, and the line of its file in which each entry begins. The entries of one list have no lines. */
export interface Loaded {
  readonly history: History
  readonly lines: Int32Array
  /** Whether the file has the lines of `history.txt`. */
  readonly isText: boolean
  /** Whether such a file ends without a line break, or its last entry has no value. */
  readonly mayBeCut: boolean
  /** The indexes of the entries whose time is before the previous time in the file. */
  readonly setbacks: ReadonlyArray<number>
  /** Whether any entry has no time in the file. */
  readonly lacksTimes: boolean
  /** Whether every entry has an index in the file. */
  readonly isIndexed: boolean
  /** The keys of the clients' entries that mean nothing to a checker. */
  readonly ignoredKeys: ReadonlySet<string>
}

/** Like {@link load}, for a caller that reports the lines of entries. */
export const loadWithLines = Effect.fn("HistoryFile.load")(function* (
  file: string,
  options: Options
): Effect.fn.Return<Loaded, EntryFileError, FileSystem.FileSystem> {
  const { convertFractions, ignoredKeys, read } = Spelling.reader()
  const { add, history, seen } = builder(options, read)
  const { finish, parseLine } = HistoryText.reader((error) => Object.assign(history.at(-1)!, { error }))
  const lines = yield* EntryFile.read(file, { kind: "a history", sourceOf: processOfValue, maxDepth, parseLine, add })
  convertFractions(history)
  return { history, lines, ignoredKeys, ...seen, ...finish() }
})

/** Writes a history to a `.jsonl`, `.jsonl.gz` or `.jsonl.zst` file, and replaces an existing file. */
export const save = Effect.fn("HistoryFile.save")(
  (file: string, history: History): Effect.Effect<void, unknown, FileSystem.FileSystem> =>
    LineFile.write(file, history, line),
  // An entry can exceed the maximum string length.
  (effect, file) => Effect.mapError(Effect.catchDefect(effect, Effect.fail), EntryFileError.because(file))
)

const line = (operation: Operation): string => {
  const prefix = prefixOf(operation)
  return prefix === undefined ? JSON.stringify(operation) : String(new ListText(operation, "value", prefix))
}

/** Collects the entries of a history, and stores the values that they repeat only once. */
const builder = ({ isExcerpt, onlyFunction }: Options, read: ReturnType<typeof Spelling.reader>["read"]) => {
  const history: Array<Operation> = []
  /** The value of each process's last invocation. */
  const asked = new Map<Operation["process"], unknown>()
  const requestedReads: LastParts = new Map()
  const answeredReads: LastParts = new Map()
  const lists = new GrowingLists<Operation["process"]>()
  /** The index of the first entry. Elle's examples count from 1. */
  let first: number | undefined
  const seen = { setbacks: [] as Array<number>, lacksTimes: false, isIndexed: true }
  let lastTime = -Infinity

  /** Adds an entry, or returns why it is invalid. The elements of `repeated` precede those in the entry's value. */
  const add = (given: unknown, repeated?: Prefix): EntryFile.Added => {
    const place = history.length
    const spelt = read(given, place)
    if (Result.isFailure(spelt)) {
      return Result.fail(spelt.failure)
    }
    const { entry, fraction } = spelt.success
    const misspelt = misspeltValue(entry)
    if (misspelt !== undefined) {
      return Result.fail(`this entry has no value, but has the key ${excerpt(misspelt)}: did you mean value?`)
    }
    first ??= Predicate.hasProperty(entry, "index") && entry.index === 1 ? 1 : 0
    const operation = completed(entry, place, first, onlyFunction)
    if (!isOperation(operation)) {
      const problem = Result.getOrThrow(Result.flip(Schema.decodeUnknownResult(Operation)(operation)))
      return Result.fail(`expected an entry of a history: ${problem.message}`)
    }
    if (operation.index !== place + first && isExcerpt !== true) {
      const cause = place === 0 ? ": the beginning of the history is missing" : ""
      return Result.fail(`index is ${operation.index}, expected ${place + first}${cause}`)
    }
    seen.isIndexed &&= Predicate.hasProperty(entry, "index")
    if (Predicate.hasProperty(entry, "time")) {
      const time = fraction ?? operation.time
      if (time < lastTime) {
        seen.setbacks.push(place)
      }
      lastTime = time
    } else {
      seen.lacksTimes = true
    }
    if (operation.type === "invoke") {
      shareParts(operation.value, requestedReads)
      asked.set(operation.process, operation.value)
    } else {
      const request = asked.get(operation.process)
      if (shareParts(operation.value, answeredReads, request)) {
        Object.assign(operation, { value: request })
      }
    }
    const next = operation.index === place ? operation : { ...operation, index: place }
    const list = Array.isArray(next.value) ? next.value : undefined
    const prefix = list && (repeated === undefined ? lists.take(next.process, list) : repeated.with(list))
    if (repeated !== undefined && prefix === undefined) {
      return Result.fail("a list that does not go on as it began")
    }
    history.push(prefix === undefined ? next : withPrefix(next, prefix))
    return prefix === undefined ? nothing : Result.succeed(prefix)
  }
  return { history, add, seen }
}

/** The key that probably stands for `value` in an entry without a value. */
const misspeltValue = (entry: unknown): string | undefined =>
  Predicate.isObject(entry) && !("value" in entry)
    ? Object.keys(entry).find((key) => nearest(key.toLowerCase(), ["value"]) !== undefined)
    : undefined

const nothing = Result.succeed(undefined)

/** The process of a line whose value is a list. */
const processOfValue: SourceOf = (before, after) =>
  /^\{[^[{]*"value":\[$/.test(before) ? /"process":(\d+)/.exec(before + after)?.[1] : undefined

/** The last read of each key, such as `["r", key, [1, 2]]`. */
type LastParts = Map<unknown, unknown>

/**
 * Makes equal micro-operations share one array, because a history has millions of them. Most of a reply repeats its
 * request, and most reads repeat the last read of their key. Returns whether the value repeats the whole request.
 */
const shareParts = (value: unknown, lastReads: LastParts, request?: unknown): boolean => {
  const parts: Array<unknown> = Array.isArray(value) ? value : []
  for (let index = 0; index < parts.length; index++) {
    const part = parts[index]
    if (!Array.isArray(part) || part.length !== 3) {
      return false
    }
    const isRead = part[0] === "r"
    const known = isRead ? lastReads.get(part[1]) : Array.isArray(request) && request[index]
    if (isSameList(known, part)) {
      parts[index] = known
    } else if (isRead) {
      lastReads.set(part[1], part)
    }
  }
  return isSameList(value, request)
}

const isSameList = (one: unknown, other: unknown): boolean =>
  Array.isArray(one) &&
  Array.isArray(other) &&
  one.length === other.length &&
  one.every((item, index) => item === other[index] || isSameList(item, other[index]))

/**
 * Adds the fields that old and handwritten histories leave out. Elle's examples have no functions, since all operations
 * are transactions. Some tools write integers as `0.0`.
 */
const completed = (entry: unknown, place: number, first: number, onlyFunction: string | undefined): unknown => {
  if (!Predicate.isObject(entry)) {
    return entry
  }
  const { index, process, time }: { readonly [key: string]: unknown } = entry
  const isComplete = "index" in entry && "time" in entry && "value" in entry && "f" in entry
  if (isComplete && !isExactNumber(index) && !isExactNumber(process) && !isExactNumber(time)) {
    return entry
  }
  const defaults = {
    index: place + first,
    time: place,
    value: null,
    ...(onlyFunction !== undefined && { f: onlyFunction })
  }
  return { ...defaults, ...entry, ...Record.map(Record.filter({ index, process, time }, isExactNumber), toInteger) }
}

const isOperation = Schema.is(Operation)

/**
 * An entry as a line for people, with the columns of Jepsen's `history.txt`: process, type, f, value and error.
 * Example: `0       :ok     :read   [1 2]`.
 *
 * With `isShort`, a list that is stored only once for the whole run is replaced by its length: `(1234 values)`.
 */
export const textLine = (operation: Operation, isShort: boolean): string => {
  const { error, f, process, type } = operation
  const prefix = prefixOf(operation)
  const value =
    prefix === undefined
      ? printable(Edn.print(operation.value))
      : isShort
        ? `(${prefix.length} values)`
        : `[${prefix.toString(" ")}]`
  const start = printable(`${Predicate.isString(process) ? `:${process}` : process}\t:${type}\t:${f}`)
  return Predicate.isNullish(error) ? `${start}\t${value}` : `${start}\t${value}\t${printable(errorText(error))}`
}

/** An error on one line, as Clojure's `print` shows it: its name is a keyword, and the text has no quotes. */
const errorText = (error: unknown): string => {
  const [name, ...rest] = Array.isArray(error) ? error : [error]
  const parts = [isKeyword(name) ? `:${name}` : Edn.text(name), ...rest.map(Edn.text)].join(" ")
  return (Array.isArray(error) ? `[${parts}]` : parts).replaceAll(/\s+/g, " ")
}

const isKeyword = (value: unknown): value is string => Predicate.isString(value) && /^[a-z][a-z0-9-]*$/.test(value)
