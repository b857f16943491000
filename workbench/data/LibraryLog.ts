/**
 * Reads the log entries in which a node on our own library reports a defect, a handler's mistaken result, or a message
 * without a handler. Every runner has a node's log, so all runners find these entries in the same way.
 */
import { Order } from "effect"
import { truncate } from "./DisplayText.ts"
import { ownPlace } from "./StackFrames.ts"
import { phrases } from "./Troubles.ts"

/** Remarks on the logs of a run: the earliest defect by the nodes' own clocks, and each mistaken result once. */
export const remarks = (logs: Readonly<Record<string, ReadonlyArray<string>>>): ReadonlyArray<string> => {
  const defects = Object.entries(logs).flatMap(([node, log]) => {
    const entry = log.find((line) => defectEntry.test(line))
    return entry === undefined
      ? []
      : { time: entry.split(" ", 1)[0]!, text: `${node}${phrases.defect}${readable(entry)}` }
  })
  const earliest = defects.toSorted((left, right) => Order.String(left.time, right.time)).slice(0, 1)
  const mistakes = Object.values(logs).flatMap((log) => log.flatMap((line) => mistakeEntry.exec(line)?.[1] ?? []))
  return [...earliest.map(({ text }) => text), ...new Set(mistakes)]
}

/** The types of the messages that a node has refused for lack of a handler, on our library or one of `glomers init`. */
export const unhandledTypes = (log: ReadonlyArray<string>): ReadonlyArray<string> =>
  log.flatMap((line) => (unhandledEntry.exec(line) ?? unhandledInTemplate.exec(line))?.[1] ?? [])

/** Whether a program has logged that its layer is slow to build. */
export const hasSlowLayer = (log: ReadonlyArray<string>): boolean => log.some((line) => slowLayerEntry.test(line))

/**
 * Shortens an entry about a defect to its place, its exception, and its handler or timer, as in
 * `node.ts:9: TypeError: … (in the timer gossip)`. The error that ends a process loses its prefix, and any other line
 * stays as it is.
 */
export const readable = (line: string): string => {
  const entry = defectEntry.exec(line)
  if (entry === null) {
    return line.replace(finalErrorPrefix, "")
  }
  const { background, cause = "", part } = entry.groups!
  const errors = [...new Set(unescaped(cause).split(afterLastFrame).map(inOneLine).filter(Boolean))]
  const owner = ownerIn(line.slice(entry[0].length)) ?? background ?? `a ${part ?? "timer"}`
  const shown = errors.length > maxErrors ? [errors[0], "…", errors.at(-1)] : errors
  return `${shown.join("; ")} (in ${unescaped(owner).replaceAll('"', "")})`
}

/** A cause has several errors if an error wraps another error, or if a clean-up has failed too. */
const afterLastFrame = /\n(?! {4,}at )(?<=^ {4,}at .*\n)/m

/** An error and its place, without the braces around a wrapped error. */
const inOneLine = (error: string): string => {
  const [heading = "", ...frames] = error
    .replaceAll(/^ *}$/gm, "")
    .trim()
    .split(/\n(?= {4,}at )/)
  const text = truncate(heading.replaceAll(/\s+/g, " "), maxLength)
  const place = ownPlace(frames)
  return place === undefined ? text : `${place}: ${text}`
}

/** The handler or timer that the annotations at the end of an entry name. They are missing if the line was cut. */
const ownerIn = (end: string): string | undefined => {
  const [, key, name] = /.* (type|timer)=(".*?"|\S+)/.exec(end.slice(-maxLength)) ?? []
  return key && `${key === "type" ? "the handler of" : "the timer"} ${name}`
}

const unescaped = (text: string): string =>
  text.replaceAll(/\\([nrt"\\])/g, (_, escaped: string) => JSON.parse(`"\\${escaped}"`))

const maxErrors = 4
const maxLength = 300

/** The pattern of an entry in Effect's `logfmt`. It is anchored and bounded, because a node may log any long text. */
const entryOf = (rest: string): RegExp =>
  new RegExp(String.raw`^timestamp=\S+ level=\w+ (?:fiber=\S+ )?message=${rest}`)

const defectMessages = [
  '"A (?<part>handler|finalizer|state machine) died"',
  // Without the second message, the timer has failed with an expected error.
  '"A timer failed, it will run again" message=defect',
  '"Died in the background: (?<background>.{1,200}?)"'
]

const defectEntry = entryOf(String.raw`(?:${defectMessages.join("|")}) cause="(?<cause>(?:[^"\\]|\\.){0,16000})`)

/** Effect's `runMain` logs the error that ends a process in another format, with each frame in a line of its own. */
const finalErrorPrefix = /^\[[\d:.]{12}\] ERROR \(#\d+\): /

const mistakeEntry = entryOf(`"(The handler of [^"]{1,200}${phrases.mistakenResult}[^"]{1,200})"`)

const slowLayerEntry = entryOf('"The layer is still being built')

const unhandledEntry = entryOf('"Refused a message" message="no handler for ([^"]{1,200})"')

/** Go begins a line of its log with the date and the time. */
const unhandledInTemplate = /^(?:[\d/: ]{20})?(\S{1,200}): error 10: \1 is not supported$/
