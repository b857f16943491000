/** The data of a report page, and its stored form. Browsers load this module, so it imports little but types. */
import * as JsonParser from "../../../src/protocol/JsonParser.ts"
import type { Evidence } from "../../explain/Evidence.ts"
import type { Figure } from "../../plan/ReportTable.ts"
import type { TurningPoint } from "../../search/TurningPoint.ts"
import type { FaultInForce } from "../../record/FaultsInForce.ts"
import type { FinalRead } from "./Ending.ts"
import type { Said } from "./Moment.ts"
import type { Strip } from "./Strip.ts"

/** The name of the page in a run's folder. */
export const fileName = "report.html"

/** Everything that the page shows. Times are in microseconds, except those of faults and of the summary. */
export interface PageData {
  readonly summary: Summary
  /** All senders and receivers of messages: nodes first, then services, then clients. */
  readonly parties: ReadonlyArray<string>
  readonly nodeCount: number
  /**
   * In the order of sending. `src` and `dest` are indexes of `parties`, and `took` is {@link lost} or
   * {@link inFlight} for a message that did not arrive.
   *
   * `body` is JSON. In a very large run it may be cut or empty, see `PageBodies`.
   */
  readonly messages: Columns<{ id: number; src: number; dest: number; sent: number; took: number; body: string }>
  /** The number of bodies that were cut or left out. */
  readonly shortened: number
  /** In the order of invocation. `took` is -1 for an operation that never ended. */
  readonly operations: Columns<{
    node: number
    client: number
    began: number
    took: number
    outcome: string
    f: string
  }>
  /** The number of values in each read of a whole set, and the values in each node's final read. */
  readonly reads: ReadonlyArray<{ readonly at: number; readonly size: number }>
  readonly finalReads: ReadonlyArray<FinalRead>
  readonly logs: ReadonlyArray<{ readonly node: string; readonly at: number; readonly text: string }>
  readonly faults: ReadonlyArray<FaultInForce>
  readonly cuts: ReadonlyArray<Cut>
  /** The steps that show the first problem, or else the example. */
  readonly strip?: Strip
  /** The smallest run, which the page shows first. */
  readonly shrunk?: { readonly headline: ReadonlyArray<Said>; readonly lead: string; readonly strip: Strip }
}

export const lost = -1

/** A message that was still on its way when the test ended is not lost. */
export const inFlight = -2

/** A run may have some hundred thousand messages. As compressed columns, they take a few bytes each. */
type Columns<Row> = { readonly [Key in keyof Row]: ReadonlyArray<Row[Key]> }

/** Links that the nemesis or an intervention cut. `to` is absent if they stayed cut. */
export interface Cut {
  readonly from: number
  readonly to?: number
  readonly links: ReadonlyArray<readonly [dest: string, src: string]>
}

/** The run in words and figures. */
export interface Summary {
  readonly title: string
  /** What was run and how, such as the challenge, the program and the faults. */
  readonly settings: ReadonlyArray<{ readonly name: string; readonly text: string }>
  readonly verdict: string
  readonly isValid: boolean
  /** The error of a test that failed without a verdict from a checker. */
  readonly error?: string
  /** The command that repeats the run; absent for runs whose flags are not stored, such as those of Maelstrom. */
  readonly again?: string
  readonly figures: ReadonlyArray<Figure>
  /** Explains whose clock the times are from, if there is more than one. */
  readonly clocks?: string
  readonly anomalies: ReadonlyArray<Evidence>
  readonly warnings: ReadonlyArray<Evidence>
  /** The values of a set that the checker found to be lost; absent if there are none. */
  readonly lostValues?: FinalRead["values"]
  /** Sentences about the run that do not change its verdict. */
  readonly remarks?: ReadonlyArray<string>
  /** A summary of the nodes' messages, if the run exceeded its limit. */
  readonly traffic?: Evidence
  /** Messages that show what happened, if there is no problem. */
  readonly example?: Evidence
  /** The files beside the page. */
  readonly files: ReadonlyArray<string>
  readonly plane?: Plane
  readonly smallest?: Smallest
  /** The page of the run that this one was shrunk from. */
  readonly whole?: string
  /** The result of `glomers pinpoint`. */
  readonly pinpoint?: TurningPoint
}

/** The smallest run that fails in the same way: its size, its steps, its page, and the command that repeats it. */
export interface Smallest {
  readonly inWords: string
  readonly steps: ReadonlyArray<string>
  readonly page: string
  readonly again: string
  /** Its proof, as the terminal prints it. */
  readonly evidence?: Evidence
}

/** This run, and the published results that keep its limits under the same flags. */
export interface Plane {
  readonly own: Point
  readonly published: ReadonlyArray<Point>
}

/** Messages between servers per operation, and the median latency in milliseconds. */
type Point = { readonly name: string; readonly messages: number; readonly latency: number }

/** Writes the data as JSON, then one line for each message body. Bodies are most of the data, and already JSON. */
export const writePage = (data: PageData): string =>
  [JSON.stringify({ ...data, messages: { ...data.messages, body: [] } }), ...data.messages.body].join("\n")

export const readPage = (text: string): PageData => {
  const [first, ...body] = text.split("\n")
  const data = JsonParser.parse(first!) as PageData
  return { ...data, messages: { ...data.messages, body } }
}

/** The compressed data in the HTML of a page. */
export const packedIn = (html: string): string => /<script id="run"[^>]*>([^<]*)/.exec(html)?.[1] ?? ""

/** The number of characters in the preview of a message's body or of a log line. No shorter body is cut. */
export const bodyLength = 400

/** A body shortened to fit beside an arrow: its type and its fields, without ids. */
export const shortText = (body: string): string => {
  const type = /"type":"([^"]*)"/.exec(body)?.[1] ?? ""
  const rest = body
    .slice(0, bodyLength)
    .replaceAll(/,?"(type|msg_id|in_reply_to)":("[^"]*"|\d+)/g, "")
    .replace("{,", "{")
  return `${type} ${rest === "{}" ? "" : rest.length > 40 ? `${rest.slice(0, 39)}…` : rest}`
}

/** Steps print a body as `cas key="n0" to={total: 3}`. These patterns let each sign match its form in JSON too. */
const inJson: Readonly<Record<string, string>> = { ":": '"?: ?', "=": '(?:= ?|":)', ",": ', ?"?', "\\{": '\\{"?' }

/** A space, or the text between two fields in JSON. Steps leave out the ids, and the name of a single field. */
const betweenFields = String.raw`(?: |"?,(?:"(?:msg_id|in_reply_to)":\d+,)*"(?:\w+":)?)`

/**
 * The indexes of the messages that match a search; undefined if it is empty. `=7` finds a value. Anything else finds a
 * text, or a sender or receiver of that name.
 */
export const matching = (
  { messages: { body, dest, src }, parties }: PageData,
  search: string
): ReadonlySet<number> | undefined => {
  const text = search.trim()
  const escaped = text
    .replace(/^=/, "")
    .replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`)
    .replaceAll(/[:=,] ?|\\\{| /g, (sign) => inJson[sign.trim()] ?? betweenFields)
  if (escaped === "") {
    return undefined
  }
  const pattern = text.startsWith("=")
    ? // Message ids are not values.
      new RegExp(String.raw`(?<!"(?:msg_id|in_reply_to)")[:,[]"?${escaped}"?[\],}]`)
    : new RegExp(escaped, "i")
  const party = parties.indexOf(text)
  return new Set(
    [...body.keys()].filter((index) => src[index] === party || dest[index] === party || pattern.test(body[index]!))
  )
}
