/**
 * The data of a report page, and its text. Browsers load this module, and so it imports only types.
 *
 * A run has up to some hundred thousand messages. As columns, compressed, they take a few bytes each.
 */
import type { Evidence } from "../../engine/evidence/Evidence.ts"
import type { Figure } from "../../runner/ReportTable.ts"
import type { TurningPoint } from "../../runner/TurningPoint.ts"
import type { FaultInForce } from "../../engine/nemesis/FaultsInForce.ts"
import type { Strip } from "../strip/Strip.ts"

/** The name of the page in a run's folder. */
export const fileName = "report.html"

/** The run in words and figures. */
export interface Summary {
  readonly title: string
  /** What was run and how, such as the challenge, the program and the faults. */
  readonly settings: ReadonlyArray<{ readonly name: string; readonly text: string }>
  readonly verdict: string
  readonly isValid: boolean
  /** With what a test failed that no checker judged. */
  readonly error?: string
  /** The command that repeats the run; absent for runs whose flags are not stored, such as those of Maelstrom. */
  readonly again?: string
  readonly figures: ReadonlyArray<Figure>
  /** Explains whose clock the times are from, if there is more than one. */
  readonly clocks?: string
  readonly anomalies: ReadonlyArray<Evidence>
  readonly warnings: ReadonlyArray<Evidence>
  /** Which messages the nodes sent, if they exceeded the limit. */
  readonly traffic?: Evidence
  /** Messages that show what happened, if there is no problem. */
  readonly example?: Evidence
  /** The files beside the page. */
  readonly files: ReadonlyArray<string>
  /** Published results to compare the run with. */
  readonly plane?: Plane
  readonly smallest?: Smallest
  /** The page of the run that this one was shrunk from. */
  readonly whole?: string
  /** When the run went wrong, if that was searched for. */
  readonly pinpoint?: TurningPoint
}

/** The smallest run that fails in the same way: its size, its steps, its page, and the command that repeats it. */
export interface Smallest {
  readonly inWords: string
  readonly steps: ReadonlyArray<string>
  readonly page: string
  readonly again: string
  /** Whether its page is about the same problem as the page of the whole run. */
  readonly isAlike: boolean
}

/** Messages between servers per operation, and the median latency in milliseconds. */
export interface Point {
  readonly name: string
  readonly messages: number
  readonly latency: number
}

/** This run, its limits if it has any, and published results under the same flags. */
export interface Plane {
  readonly own: Point
  readonly limits?: Omit<Point, "name">
  readonly published: ReadonlyArray<Point>
}

/**
 * Messages in the order in which they were sent. `src` and `dest` are indexes of `parties`; times are in microseconds.
 */
export interface Messages {
  readonly id: ReadonlyArray<number>
  readonly src: ReadonlyArray<number>
  readonly dest: ReadonlyArray<number>
  readonly sent: ReadonlyArray<number>
  /** The latency of each message; -1 if it was lost. */
  readonly took: ReadonlyArray<number>
  /**
   * The bodies as JSON, as far as there is room. A long body is cut after {@link bodyLength} characters and one more,
   * which tells that it was cut. An ellipsis would be the only character beyond Latin-1, and double the memory of all.
   */
  readonly body: ReadonlyArray<string>
}

/** Operations in the order in which they began; times are in microseconds. */
export interface Operations {
  readonly node: ReadonlyArray<number>
  /** The number of the client, from 0. */
  readonly client: ReadonlyArray<number>
  readonly began: ReadonlyArray<number>
  /** The duration of each operation; -1 if it never ended. */
  readonly took: ReadonlyArray<number>
  readonly outcome: ReadonlyArray<"ok" | "fail" | "info">
  readonly f: ReadonlyArray<string>
}

/** The log lines of all nodes, in the order of their clocks; times are in microseconds of the run. */
export interface Logs {
  readonly node: ReadonlyArray<number>
  readonly at: ReadonlyArray<number>
  readonly text: ReadonlyArray<string>
}

/** The number of values in each read that returned a list; times are in microseconds. */
export interface Reads {
  readonly at: ReadonlyArray<number>
  readonly size: ReadonlyArray<number>
}

/** The values in the final read of a node, if it is a list of plain values. */
export interface FinalRead {
  readonly node: string
  readonly values: ReadonlyArray<string | number>
}

/** Links that were cut, by the nemesis or by hand; times are in microseconds. */
export interface Cut {
  readonly from: number
  /** Absent if they stayed cut. */
  readonly to?: number
  readonly links: ReadonlyArray<readonly [dest: string, src: string]>
}

/** Everything that the page shows. */
export interface PageData {
  readonly summary: Summary
  /** All senders and receivers of messages: nodes first, then services, then clients. */
  readonly parties: ReadonlyArray<string>
  readonly nodeCount: number
  readonly messages: Messages
  readonly operations: Operations
  readonly reads: Reads
  readonly logs: Logs
  readonly faults: ReadonlyArray<FaultInForce>
  readonly cuts: ReadonlyArray<Cut>
  readonly finalReads: ReadonlyArray<FinalRead>
  /** The steps that show the first problem, or else the example. */
  readonly strip?: Strip
  /** The proof of the smallest run, which the page shows first. */
  readonly shrunk?: { readonly lead: string; readonly strip: Strip }
  /** The number of bodies that were cut or left out. */
  readonly shortened: number
}

/**
 * Writes the data as JSON, followed by the bodies of messages, one on each line: they are most of it, and JSON already.
 */
export const writePage = (data: PageData): string =>
  [JSON.stringify({ ...data, messages: { ...data.messages, body: [] } }), ...data.messages.body].join("\n")

/** Reads the data that {@link writePage} has written. */
export const readPage = (text: string): PageData => {
  const [first, ...body] = text.split("\n")
  const data = JSON.parse(first!) as PageData
  return { ...data, messages: { ...data.messages, body } }
}

/** The compressed data in the HTML of a page. */
export const packedIn = (html: string): string => /<script id="run"[^>]*>([^<]*)/.exec(html)?.[1] ?? ""

/** The maximum number of characters that a page shows of a message's body or of a line that a node logged. */
export const bodyLength = 400

/** The text of an error, from a body that may be cut off. */
export const errorText = (body: string): string | undefined => {
  const [, text] = /"text":("(?:[^"\\]|\\.)*")/.exec(body) ?? []
  return text === undefined ? undefined : (JSON.parse(text) as string)
}

/** A body shortened to fit beside an arrow: its type and its fields, without ids. */
export const shortText = (body: string): string => {
  const type = /"type":"([^"]*)"/.exec(body)?.[1] ?? ""
  const rest = body.replaceAll(/,?"(type|msg_id|in_reply_to)":("[^"]*"|\d+)/g, "").replace("{,", "{")
  return `${type} ${rest === "{}" ? "" : rest.length > 40 ? `${rest.slice(0, 39)}…` : rest}`
}

/** A search for messages as a regular expression: `=7` finds a value, anything else a text. */
export const patternOf = (search: string): RegExp | undefined => {
  const text = search.trim()
  const escaped = text.replace(/^=/, "").replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`)
  return escaped === ""
    ? undefined
    : text.startsWith("=")
      ? // Message ids are not values.
        new RegExp(String.raw`(?<!"(?:msg_id|in_reply_to)")[:,[]"?${escaped}"?[\],}]`)
      : new RegExp(escaped, "i")
}
