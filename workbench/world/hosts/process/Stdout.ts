/** Decodes what a node prints on its stdout: one message per line, and nothing else. */
import { Cause, Exit, Predicate, Result, Schema } from "effect"
import { excerpt, explain } from "../../../../src/protocol/Text.ts"
import type { Message } from "../../../../src/protocol/Message.ts"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { AnyBody } from "../../../data/Bodies.ts"
import { maxDepth, isDeep, parse } from "../../../data/ExactNumber.ts"
import * as Integer from "../../../data/Integer.ts"
import { isClient } from "../../../record/isClient.ts"
import { withoutColours } from "../ProgramLog.ts"

/**
 * Returns {@link decodeLine} for the lines of one process. It also explains a request that lacks the node's name
 * because it was sent before `init`.
 */
export const makeDecoder = (id: NodeId, exists?: (name: NodeId) => boolean) => {
  let hasAnsweredInit = false
  return (line: string): Result.Result<Message, string> => {
    const decoded = decodeLine(id, line, exists)
    if (Result.isSuccess(decoded)) {
      hasAnsweredInit ||= decoded.success.body["type"] === "init_ok"
      return decoded
    }
    return !hasAnsweredInit && isNamelessRequest(id, line) ? Result.fail(`${decoded.failure}. ${beforeInit}`) : decoded
  }
}

const beforeInit = "It had not answered init yet, so it may not know its name. Start timers in the handler of init."

/** Whether a line is a message that answers no request, and whose `src` is not the name of its node. */
const isNamelessRequest = (id: NodeId, line: string): boolean => {
  const json = Result.getOrUndefined(Result.try((): unknown => JSON.parse(line)))
  if (!Predicate.isObject(json) || !Predicate.isObject(json["body"]) || upperCaseKeys(json) !== undefined) {
    return false
  }
  const { in_reply_to: request, type } = json["body"]
  return json["src"] !== id && "dest" in json && !request && type !== "init_ok" && type !== "init"
}

/**
 * Decodes a line as a message. Fails with the problem, as the end of a sentence about the node.
 *
 * Like Maelstrom, it accepts only `src`, `dest`, `body` and an optional integer `id` in the envelope, and any object as
 * the body: nodes may use any format between themselves, and clients and services check what they receive. It is
 * stricter than Maelstrom in two ways: `body` must not be missing or null, and nothing may follow the message on its
 * line, where Maelstrom reads only the first message.
 *
 * `src` may be any name that `exists`, so a node can pass on the message of a client. Only a reply of a client to the
 * node itself is refused: its author forgot to swap `src` and `dest`.
 */
export const decodeLine = (
  id: NodeId,
  line: string,
  exists?: (name: NodeId) => boolean
): Result.Result<Message, string> => {
  if (isDeep(line)) {
    return Result.fail(`printed a line on stdout that is nested more than ${maxDepth} levels deep: ${excerpt(line)}`)
  }
  if (line.startsWith(byteOrderMark)) {
    return Result.fail("printed a byte order mark on stdout, expected UTF-8 without that mark")
  }
  const json = Result.try(() => parse(line))
  if (Result.isFailure(json)) {
    return Result.fail(
      line.trim() === ""
        ? "printed an empty line on stdout, where each line has to be a message"
        : `printed ${problemWith(line)}: ${excerpt(withoutColours(line))}`
    )
  }
  const message = decodeEnvelope(json.success)
  if (Exit.isFailure(message)) {
    const problem = upperCaseKeys(json.success) ?? missingKeys(json.success) ?? explain(Cause.squash(message.cause))
    return Result.fail(`printed JSON on stdout that is not a message: ${problem}: ${excerpt(line)}`)
  }
  // The network numbers messages itself.
  const { body, dest, src } = message.value
  const isUnswapped = isClient(src) && dest === id && body.in_reply_to !== undefined
  return src === id || (exists?.(src) === true && !isUnswapped)
    ? Result.succeed({ src, dest, body })
    : Result.fail(`sent a message in another's name: expected "src":"${id}", got "src":"${src}": ${excerpt(line)}`)
}

const byteOrderMark = "\uFEFF"

/** Returns a function that decodes the successive bytes of stdout. It keeps a byte order mark, as Maelstrom does. */
export const makeTextDecoder = (): ((bytes: Uint8Array) => string) => {
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true })
  return (bytes) => decoder.decode(bytes, { stream: true })
}

/** Describes the end of a node, with the problem of its last output on stdout: that is often its reason to give up. */
export const endedWith = (how: string, problem: string | undefined): string =>
  problem === undefined ? how : `${how}; before that, it ${problem}`

/** Names keys such as `Src`, which Go and C# write by default. */
const upperCaseKeys = (json: unknown): string | undefined => {
  const found = Object.keys(Object(json)).filter((key) => !(key in fields) && key.toLowerCase() in fields)
  return found.length === 0 ? undefined : `expected ${found.join(", ").toLowerCase()}, got ${found.join(", ")}`
}

/** Names the missing parts of an envelope. Other keys are then often those of a body without an envelope. */
const missingKeys = (json: unknown): string | undefined => {
  const missing = ["src", "dest", "body"].filter((key) => !Object.hasOwn(Object(json) as object, key))
  return missing.length === 0 || !Predicate.isObject(json)
    ? undefined
    : `${new Intl.ListFormat("en-GB").format(missing)} ${missing.length === 1 ? "is" : "are"} missing`
}

/** Describes a line that is not JSON. */
const problemWith = (line: string): string => {
  if (/^.?\0.\0/.test(line)) {
    return "text in UTF-16 on stdout, expected UTF-8"
  }
  if (line.includes("\0") && isJson(line.replaceAll("\0", ""))) {
    return "a NUL character on stdout, where only messages and newlines may be"
  }
  if (isJson(withoutColours(line))) {
    return "a message with colour codes on stdout"
  }
  if (holdsSeveral(line)) {
    return `several messages in one line on stdout, where a newline has to end each (${ofThreads})`
  }
  if (/^\s*\{(?:.*[,{[])?\s*$/.test(line)) {
    return "only the beginning of a message in a line on stdout, where each message has to be on one line"
  }
  return /^\s*\{+"/.test(line)
    ? `a line on stdout that begins like a message but is not JSON (${ofThreads})`
    : "a line on stdout that is not JSON (what is meant for people belongs on stderr)"
}

const ofThreads = "do two threads write at once? Then use a lock, or a single write for a message and its newline"

const holdsSeveral = (line: string): boolean => {
  const end = line.search(/\}\s*\{/) + 1
  return end > 0 && isJson(line.slice(0, end))
}

const isJson = (text: string): boolean => Result.isSuccess(Result.try(() => parse(text)))

/** Tracks the output of a node, and the part of it that is not a complete line yet. */
export class Unfinished {
  /** The first complete line that was not a message. */
  refused: string | undefined
  #printed = false
  #begin = ""
  #length = 0
  /** The running time at which the incomplete line began. */
  #beganNanos = 0
  #pausedAtNanos: number | undefined
  /** The total duration of the pauses that have ended. */
  #pausedNanos = 0
  readonly #nowNanos: () => number
  readonly #isRestart: boolean

  /** A node that is restarted has answered `init` before, so it is known to flush its output. */
  constructor(nowNanos: () => number, isRestart = false) {
    this.#nowNanos = nowNanos
    this.#isRestart = isRestart
  }

  /** Adds the next piece of text, and returns it. Fails like {@link decodeLine} if the line is too long. */
  note(text: string): Result.Result<string, string> {
    const end = text.lastIndexOf("\n") + 1
    if (end < text.length && (end > 0 || this.#length === 0)) {
      this.#beganNanos = this.#runningNanos()
    }
    this.#printed ||= text.length > 0
    this.#begin = end > 0 ? text.slice(end, end + shownBeginning) : (this.#begin + text).slice(0, shownBeginning)
    this.#length = (end > 0 ? 0 : this.#length) + text.length - end
    return this.#length > longest
      ? Result.fail(`printed more than ${longest} characters on stdout without a newline: ${excerpt(this.#begin)}…`)
      : Result.succeed(text)
  }

  /** A paused node cannot finish its line, so the time until {@link resume} does not count against it. */
  pause(): void {
    this.#pausedAtNanos ??= this.#nowNanos()
  }

  resume(): void {
    this.#pausedNanos = this.#nowNanos() - this.#runningNanos()
    this.#pausedAtNanos = undefined
  }

  /** A problem with the output so far, as the end of a sentence about the node. */
  complaint(): string | undefined {
    if (!this.#printed) {
      return this.#isRestart
        ? "has printed nothing on stdout since its restart"
        : "has printed nothing on stdout: it starts too slowly, its code that replies is not reached, " +
            "or its output is buffered and has to be flushed after each message"
    }
    const begin = `${this.#begin}${this.#length > this.#begin.length ? "…" : ""}`
    return this.#length === 0 || this.#runningNanos() - this.#beganNanos < inProgressNanos
      ? undefined
      : `has printed ${this.#length} characters on stdout without a newline, which must end each message: ${begin}`
  }

  /** Reads a clock that stops while the node is paused. */
  #runningNanos(): number {
    return (this.#pausedAtNanos ?? this.#nowNanos()) - this.#pausedNanos
  }
}

/**
 * A line counts as in progress for this long, because some libraries write a message and its newline separately. Every
 * client waits longer, so a reply that lacks its newline is reported by the time that its request times out.
 */
const inProgressNanos = 500e6

/** The maximum length of a line, 64 Mi characters, well below the maximum length of a string. */
const longest = 64 * 2 ** 20

/** The number of characters that are shown of an unfinished line. */
const shownBeginning = 200

const fields = {
  id: Schema.optionalKey(Integer.Json),
  src: NodeId,
  dest: NodeId,
  body: AnyBody
}

const decodeEnvelope = Schema.decodeUnknownExit(Schema.Struct(fields), { onExcessProperty: "error" })
