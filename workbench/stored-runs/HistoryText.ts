/**
 * Reads the lines of Jepsen's `history.txt`, which `HistoryFile.textLine` writes too. Jepsen prints an error without
 * quotes, so an error continues up to the next entry. Every entry has a value, and ends with a line break.
 */
import { Result } from "effect"
import * as Edn from "../data/Edn.ts"
import { isDeep, maxDepth } from "../data/ExactNumber.ts"
import { excerpt } from "./EntryFile.ts"

/** Process, type and function. Editors and chats replace the tabs between them with spaces. */
const columns = /(\d+|:nemesis)\s+:(invoke|ok|fail|info)\s+:(\S+)\s*/
const start = new RegExp(String.raw`^\s*${columns.source}`)

/** The start of a comment, of an entry in JSON or EDN, or of a list of such entries. */
const otherFormat = /^[\s,[(]*(;|(#\S*\s*)?\{)/

/** Makes the parser of a file's lines, see `EntryFile.Consumer`. `amend` replaces the error of the last entry. */
export const reader = (amend: (error: unknown) => void) => {
  /** The last entry: its value, the lines of its error, and whether the next line may belong to it. */
  let last: { readonly value: string; readonly error: Array<string>; readonly isOpen: boolean } | undefined
  let lastLine = ""

  const closeEntry = (): void => {
    if (last !== undefined && last.error.length > 1 && last.error[0] !== "") {
      amend(errorOf(last.error.join("\n").trimEnd()))
    }
  }

  const parseLine = (line: string): Result.Result<object | undefined, string> | undefined => {
    lastLine = line
    const [begin, process, type, f] = start.exec(line) ?? []
    if (begin === undefined) {
      const problem = otherFormat.test(line) || Edn.isBlank(line) ? undefined : problemOf(line, last?.isOpen === true)
      if (problem !== undefined || last?.isOpen !== true) {
        return problem === undefined ? undefined : Result.fail(problem)
      }
      last.error.push(line)
      return Result.succeed(undefined)
    }
    closeEntry()
    const [rest, isFault] = [line.slice(begin.length).trimEnd(), process === ":nemesis"]
    const end = rest.includes("\t") ? rest.indexOf("\t") : isFault ? rest.length : endOfValue(rest)
    const [value, error] = [rest.slice(0, end), rest.slice(end).trim()]
    // A keyword is a whole error. The value of a fault may be an exception, which has several lines too.
    last = { value, error: [error], isOpen: isFault || !/^(:\S+)?$/.test(error) }
    return entryOf(process!, type!, f!, value, error)
  }

  /** Completes the last entry. The last line of a file is empty if the file ends with a line break. */
  const finish = () => {
    closeEntry()
    return { isText: last !== undefined, mayBeCut: last !== undefined && (last.value === "" || lastLine.trim() !== "") }
  }
  return { parseLine, finish }
}

/** Names what a line has instead of an entry. A damaged entry is never taken for a part of an error. */
const problemOf = (line: string, isInError: boolean): string | undefined => {
  const head = line.slice(0, maxPrefix)
  const [inText, inBraces] = [head.search(columns), isInError ? -1 : head.search(/(?<=^[^;]*)\{\s*[":]/)]
  if (inText > 0 || inBraces > 0) {
    const prefix = line.slice(0, inText > 0 ? inText : inBraces).trim()
    return `this entry has a prefix, as in a log: remove "${excerpt(prefix)}" and the prefixes of the other lines`
  }
  if (/^\s*\d+\s+:\S*(\s+:|\s*$)|^[\d\s",;]*:(invoke|ok|fail|info)[\s",;]+:/.test(head)) {
    return `expected a process, a type, a function and a value, separated by tabs and without quotes, got ${excerpt(line)}`
  }
  return isInError || /^\s*[[(]/.test(head)
    ? undefined
    : `expected an entry of a history, got ${excerpt(line)}: delete this line if it is a title or a note`
}

/** The number of characters in which the start of an entry is looked for. */
const maxPrefix = 300

/** The entry of a line, or why it has none. A line has neither index nor time, nor the mark of a final operation. */
const entryOf = (
  process: string,
  type: string,
  f: string,
  text: string,
  error: string
): Result.Result<object, string> => {
  if (/^\(\d+ values\)$/.test(text)) {
    return Result.fail("this line has only the length of its list: check the history.jsonl of the run")
  }
  if (isDeep(text, maxDepth)) {
    return Result.fail(`this value is nested more than ${maxDepth} levels deep`)
  }
  const value = Result.try({ try: () => (text === "" ? null : Edn.parseExact(text)), catch: () => text })
  const entry = { type, f, ...(error !== "" && { error: errorOf(error) }) }
  // No checker reads the value of a fault, which may be any object of Clojure.
  return process === ":nemesis"
    ? Result.succeed({ ...entry, process: "nemesis", value: Result.merge(value) })
    : Result.mapBoth(value, {
        onSuccess: (parsed) => ({ ...entry, process: Number(process), value: parsed }),
        onFailure: () => "expected a value in EDN in the fourth column"
      })
}

/** The position of the first space outside of brackets and strings. */
const endOfValue = (text: string): number => {
  let depth = 0
  for (const { 0: word, index } of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[()[\]{}\s]/g)) {
    depth += Number("([{".includes(word)) - Number(")]}".includes(word))
    if (depth === 0 && word.trim() === "") {
      return index
    }
  }
  return text.length
}

/** An error is a keyword, a keyword and a text in brackets, or a text. Its texts have no quotes. */
const errorOf = (text: string): unknown => {
  const [, name, rest] = /^\[:([^\s\]]+) ?(.*?)\]?$/s.exec(text) ?? []
  return name === undefined ? text.replace(/^:(?=\S+$)/, "") : [name, rest]
}
