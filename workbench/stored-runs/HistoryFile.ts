/**
 * History files: one entry a line, ours in JSON and Jepsen's in EDN. They are compressed if the name ends in `.gz` or
 * `.zst`.
 */
import { Effect, FileSystem, PlatformError, Predicate, Record, Result, Schema, Stream } from "effect"
import * as Files from "../../src/services/storage/Files.ts"
import { printable, truncate } from "../data/DisplayText.ts"
import { GrowingLists, ListText, type Prefix, prefixOf, withPrefix } from "../data/GrowingList.ts"
import * as Edn from "../data/Edn.ts"
import { isDeep, isExactNumber, maxDepth, parse } from "../data/ExactNumber.ts"
import { IntList } from "../data/IntList.ts"
import { isInteger } from "../data/Integer.ts"
import { nearest } from "../plan/nearest.ts"
import { type History, Operation } from "../record/History.ts"
import { LongLines, type SourceOf, type Take } from "./LineFile.ts"
import * as LineFile from "./LineFile.ts"

/**
 * A history that cannot be loaded or saved.
 *
 * - `file`: the path as it was given.
 * - `line`: the wrong line, from 1. Absent if the problem concerns the whole file.
 * - `problem`: a description of the problem.
 */
export class HistoryError extends Schema.TaggedError<HistoryError>()("HistoryError", {
  file: Schema.String,
  line: Schema.optionalKey(Schema.Int),
  problem: Schema.String
}) {
  override get message(): string {
    return `${this.file}${this.line === undefined ? "" : `:${this.line}`}: ${this.problem}`
  }
}

type Options = { readonly onlyFunction?: string | undefined; readonly isExcerpt?: boolean }

/**
 * Reads a history of ours (`.jsonl`, `.jsonl.gz`, `.jsonl.zst`) or of Jepsen (`.edn`).
 *
 * Each entry begins a line, or else the whole text is one list of entries, as tools around Elle accept it. Entries are
 * checked against the `Operation` schema, and each index against its position, counted from 0 or 1. Entries without an
 * index or a time get their position instead, and entries without a function get `onlyFunction`. Numbers that
 * JavaScript would confuse are kept exact, see `ExactNumber.ts`. With `isExcerpt`, entries may be missing, and the
 * remaining entries are renumbered.
 */
export const load = (
  file: string,
  options: Options = {}
): Effect.Effect<History, HistoryError, FileSystem.FileSystem> =>
  Effect.map(loadWithLines(file, options), ({ history }) => history)

/** A history, and the line of its file in which each entry begins. The entries of one list have no lines. */
export interface Loaded {
  readonly history: History
  readonly lines: Int32Array
}

/** Like {@link load}, for a caller that reports the lines of entries. */
export const loadWithLines = Effect.fn("HistoryFile.load")(
  function* (file: string, options: Options): Effect.fn.Return<Loaded, HistoryError, FileSystem.FileSystem> {
    const { add, history } = builder(options)
    const longLines = new LongLines(processOfValue)
    const lines = new IntList()
    let line = 0
    /** The text so far, if the file is one list. */
    let list: { readonly from: number; text: string } | undefined
    /** The text so far of an entry that continues in the next line, and the problem if it does not. */
    let open: { readonly from: number; readonly problem: string; text: string; depth: number } | undefined

    const takeEntry = (text: string, from: number, repeated?: Prefix): ReturnType<Take<Misfit>> => {
      const entry = parseText(text, "an entry of a history, as", "EDN of Jepsen", "a JSON object on one line")
      if (Result.isSuccess(entry)) {
        lines.push(from)
        return Result.mapError(add(entry.success, repeated), (problem) => ({ line: from, problem }))
      }
      const { problem } = entry.failure
      const depth = repeated === undefined ? openBrackets(text) : 0
      open = depth > 0 ? { from, problem, text, depth } : undefined
      return open === undefined ? Result.fail({ line: from, problem }) : nothing
    }

    const take: Take<Misfit> = (text, repeated) => {
      if (list !== undefined) {
        list.text += `\n${text}`
      } else if (open !== undefined) {
        const begun = open
        if (/^[{#]/.test(text)) {
          return Result.fail({ line: begun.from, problem: begun.problem })
        }
        begun.text += `\n${text}`
        begun.depth += openBrackets(text)
        open = begun.depth > 0 ? begun : undefined
        return open === undefined ? Result.map(takeEntry(begun.text, begun.from), () => undefined) : nothing
      } else if (history.length === 0 && /^\s*[[(]/.test(text)) {
        list = { from: line, text }
      } else if (!Edn.isBlank(text)) {
        return takeEntry(text, line, repeated)
      }
      return nothing
    }

    const pieces = Stream.mapError(LineFile.read(file), problemOf(file))
    yield* Stream.runForEach(LineFile.lines(pieces.pipe(Stream.map(toUtf8()), Stream.map(toLineFeeds()))), (texts) => {
      for (const text of texts) {
        line++
        const taken = LineFile.isText(text)
          ? longLines.read(text, take)
          : Result.fail({ line, problem: "this line is not valid UTF-8: save the file as UTF-8" })
        if (Result.isFailure(taken)) {
          return Effect.fail(new HistoryError({ file, ...taken.failure }))
        }
      }
      return Effect.yieldNow
    })
    if (open !== undefined) {
      return yield* new HistoryError({ file, line: open.from, problem: open.problem })
    }
    const entries =
      list === undefined ? Result.succeed([]) : parseText(list.text, "a list of entries in", "EDN", "JSON")
    if (Result.isFailure(entries)) {
      const { line, problem } = entries.failure
      return yield* new HistoryError({ file, problem, ...(line !== undefined && { line: list!.from + line - 1 }) })
    }
    for (const entry of entries.success as ReadonlyArray<unknown>) {
      const added = add(entry)
      if (Result.isFailure(added)) {
        return yield* new HistoryError({ file, problem: `entry ${history.length + 1}: ${added.failure}` })
      }
    }
    return { history, lines: lines.items }
  },
  // A line or list can exceed the maximum string length, or be nested too deeply.
  (effect, file, _options: Options) => Effect.catchDefect(effect, (defect) => Effect.fail(problemOf(file)(defect)))
)

/** The number of brackets that a text opens, less those that it closes. Strings and comments do not count. */
const openBrackets = (text: string): number =>
  (text.match(/"[^"\\]*(?:\\.[^"\\]*)*"|;.*|[()[\]{}]/g) ?? []).reduce(
    (depth, word) => depth + Number("([{".includes(word)) - Number(")]}".includes(word)),
    0
  )

type Converter = (piece: Uint8Array) => Uint8Array

/** Converts the pieces of a file to UTF-8 if the file is in UTF-16, as PowerShell writes it. */
const toUtf8 = (): Converter => {
  let decoder: InstanceType<typeof TextDecoder> | undefined
  return (piece) => {
    decoder ??= new TextDecoder(encodingOf(piece), { fatal: true })
    return decoder.encoding === "utf-8" ? piece : new TextEncoder().encode(decoder.decode(piece, { stream: true }))
  }
}

/** Converts every line end to a line feed. A file may mix them, and a comment must not hide the lines after it. */
const toLineFeeds = (): Converter => {
  const [carriageReturn, lineFeed] = [0x0d, 0x0a]
  let previous = 0
  return (piece) => {
    if (
      previous !== carriageReturn &&
      !Buffer.from(piece.buffer, piece.byteOffset, piece.length).includes(carriageReturn)
    ) {
      return piece
    }
    const converted = new Uint8Array(piece.length)
    let length = 0
    for (const byte of piece) {
      if (byte !== lineFeed || previous !== carriageReturn) {
        converted[length++] = byte === carriageReturn ? lineFeed : byte
      }
      previous = byte
    }
    return converted.subarray(0, length)
  }
}

/** The encoding of a text that begins with a byte-order mark or an ASCII character, as every history does. */
export const encodingOf = ([first, second]: Uint8Array): string => {
  if ((first === 0xff && second === 0xfe) || second === 0) {
    return "utf-16le"
  }
  return (first === 0xfe && second === 0xff) || first === 0 ? "utf-16be" : "utf-8"
}

/** Writes a history to a `.jsonl`, `.jsonl.gz` or `.jsonl.zst` file, and replaces an existing file. */
export const save = Effect.fn("HistoryFile.save")(
  (file: string, history: History): Effect.Effect<void, unknown, FileSystem.FileSystem> =>
    LineFile.write(file, history, line),
  // An entry can exceed the maximum string length.
  (effect, file) => Effect.mapError(Effect.catchDefect(effect, Effect.fail), problemOf(file))
)

const line = (operation: Operation): string => {
  const prefix = prefixOf(operation)
  return prefix === undefined ? JSON.stringify(operation) : String(new ListText(operation, "value", prefix))
}

const problemOf =
  (file: string) =>
  (cause: unknown): HistoryError =>
    new HistoryError({ file, problem: messageOf(cause) })

const messageOf = (cause: unknown): string =>
  Files.describeErrno(cause instanceof PlatformError.PlatformError ? cause.reason.cause : cause) ??
  (cause instanceof Error ? cause.message : String(cause))

/** The problem of a text that cannot be parsed, and its line within that text, if known. */
type Misfit = Pick<HistoryError, "line" | "problem">

/** Collects the entries of a history, and stores the values that they repeat only once. */
const builder = ({ isExcerpt, onlyFunction }: Options) => {
  const history: Array<Operation> = []
  /** The value of each process's last invocation. */
  const asked = new Map<Operation["process"], unknown>()
  const requestedReads: LastParts = new Map()
  const answeredReads: LastParts = new Map()
  const lists = new GrowingLists<Operation["process"]>()
  /** The index of the first entry. Elle's examples count from 1. */
  let first: number | undefined
  let origin: bigint | undefined

  /** Unix nanoseconds have more than 53 bits, so they are counted from the first entry. */
  const withRelativeTime = (entry: unknown): unknown =>
    Predicate.hasProperty(entry, "time") && isExactNumber(entry.time) && isInteger(entry.time)
      ? { ...entry, time: Number(BigInt(entry.time.rawJSON) - (origin ??= BigInt(entry.time.rawJSON))) }
      : entry

  /** Adds an entry, or returns why it is invalid. The elements of `repeated` precede those in the entry's value. */
  const add = (entry: unknown, repeated?: Prefix): ReturnType<Take<string>> => {
    const place = history.length
    const misspelt = misspeltValue(entry)
    if (misspelt !== undefined) {
      return Result.fail(`this entry has no value, but has the key ${excerpt(misspelt)}: did you mean value?`)
    }
    first ??= Predicate.hasProperty(entry, "index") && entry.index === 1 ? 1 : 0
    const operation = completed(withRelativeTime(entry), place, first, onlyFunction)
    if (!isOperation(operation)) {
      const problem = Result.getOrThrow(Result.flip(Schema.decodeUnknownResult(Operation)(operation)))
      return Result.fail(`expected an entry of a history: ${problem.message}`)
    }
    if (operation.index !== place + first && isExcerpt !== true) {
      const cause = place === 0 ? ": the beginning of the history is missing" : ""
      return Result.fail(`index is ${operation.index}, expected ${place + first}${cause}`)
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
  return { history, add }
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

const parseText = (text: string, what: string, inEdn: string, inJson: string): Result.Result<unknown, Misfit> => {
  const edn = Edn.isRecognised(text)
  const expected = `expected ${what} ${edn ? inEdn : inJson}`
  if (isDeep(text)) {
    return Result.fail({ problem: `${expected}, got one that is nested more than ${maxDepth} levels deep` })
  }
  return Result.try({
    try: () => (edn ? parseEdn(text) : parse(text)),
    catch: (error) => {
      if (error instanceof Edn.Mistake) {
        return { problem: excerpt(error.message) }
      }
      return edn ? { problem: `${expected}, got ${excerpt(text)}` } : flawIn(text, expected)
    }
  })
}

const excerpt = (text: string): string => truncate(text.replaceAll(/\p{C}/gu, "?"), shown)

/** Finds the first word that is not JSON, or a surplus or missing comma. The line is counted from 1. */
const flawIn = (text: string, expected: string): Misfit => {
  let at = 0
  for (const [word] of text.matchAll(jsonWords)) {
    at += word.length
  }
  if (at === text.length) {
    const isEntry = /^\s*\{.*\}\s*,\s*$/.test(text)
    return { problem: isEntry ? "expected no comma after the entry" : `${expected}, got ${excerpt(text)}` }
  }
  const before = text.slice(0, at).split("\n")
  const [, mark, next] = /^([,\]}])\s*(.)/.exec(text.slice(at)) ?? []
  const [rest = ""] = text.slice(at - Math.min(before.at(-1)!.length, shownBefore)).split("\n")
  const comma = mark === "," ? `expected no comma before ${next}` : `expected a comma between ${mark} and ${next}`
  return { line: before.length, problem: mark === undefined ? `${expected}, got ${excerpt(rest)}` : comma }
}

const jsonWords = /\s+|"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[-+.\deE]*|true|false|null|[[{:]|[\]}](?!\s*[[{"])|,(?!\s*[\]}])/gy

/** The number of characters to show of an invalid entry, and of the text before a wrong word. */
const [shown, shownBefore] = [80, 20]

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
  return { ...defaults, ...entry, ...Record.map(Record.filter({ index, process, time }, isExactNumber), integer) }
}

/** Converts a number like `3.0` to an integer. */
const integer = (value: unknown): unknown =>
  isExactNumber(value) && Number.isSafeInteger(Number(value.rawJSON)) ? Number(value.rawJSON) : value

const isOperation = Schema.is(Operation)

/**
 * Parses an entry or a list of entries in EDN into our form. Keys lose their question mark, and of an exception only
 * its existence is kept. Throws if the text is not a single EDN value.
 */
const parseEdn = (text: string): unknown => {
  const value = Edn.parseExact(text)
  return Array.isArray(value) ? value.map(inOurForm) : inOurForm(value)
}

const inOurForm = (entry: unknown): unknown =>
  Predicate.isObject(entry)
    ? Object.fromEntries(
        Object.entries(entry).map(([key, value]) => [keyInOurForm(key), key === "exception" ? true : value])
      )
    : entry

const keyInOurForm = (key: string): string => {
  // Commas are spaces in EDN, so `:time 12,750,100` has the key 750.
  if (/^\d+$/.test(key)) {
    throw new Edn.Mistake(`an entry has the key ${key}: write numbers without commas or spaces`)
  }
  return key.replace(/\?$/, "")
}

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
