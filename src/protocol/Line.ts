/** Messages as lines of JSON text, within the {@link Limits}. */
import { Exit, Predicate, Record, Result, Schema } from "effect"
import { parseJson } from "./Json.ts"
import * as JsonText from "./JsonText.ts"
import * as Limits from "./Limits.ts"
import { type Body, Message } from "./Message.ts"
import { Crash, toBody } from "./RpcError.ts"

/** The text of an input line. Past `Limits.maxLineLength`, only its outline is kept: its first two levels of JSON. */
export type Line = string | JsonText.Outline

/** Adds the next piece of input to a line, and switches to an outline once the line gets too long. */
export const append = (line: Line, piece: string): Line => {
  if (typeof line !== "string") {
    return JsonText.outline(line, piece)
  }
  return line.length + piece.length > Limits.maxLineLength ? JsonText.outline(outlineOf(line), piece) : line + piece
}

/**
 * Decodes a line that a node receives. A client's request that is past a limit is not parsed, because that could fill
 * the heap. It is decoded from its outline, with a symbol in place of each large field. No schema accepts a symbol, so
 * the client gets an error, which {@link excessOf} explains.
 */
export const decode = (line: Line): Exit.Exit<Message, unknown> => {
  const excess = typeof line === "string" ? excessOfText(line) : tooLongForClient
  if (typeof line === "string" && excess === undefined) {
    return decodeMessage(line)
  }
  const outline = decodeMessage((typeof line === "string" ? outlineOf(line) : line).text)
  if (Exit.isFailure(outline) || !isClient(outline.value.src)) {
    if (typeof line !== "string") {
      return Exit.fail(tooLong)
    }
    return Exit.isSuccess(outline) ? decodeMessage(line) : Exit.fail(excess)
  }
  const body = Record.map(outline.value.body, (field) => (Array.isArray(field) ? Symbol(excess) : field))
  return Exit.succeed({ ...outline.value, body: body as Body })
}

/** If {@link decode} has left out fields of a body, the description of the limit that the request exceeded. */
export const excessOf = (body: Body): string | undefined =>
  Object.values<unknown>(body).find(Predicate.isSymbol)?.description

/** Parses a message's text and then decodes it. That is faster than `Schema.fromJsonString` on this hot path. */
export const decodeMessage = (text: string): Exit.Exit<Message, unknown> => {
  if (text.length > Limits.maxLineLength) {
    return Exit.fail(tooLong)
  }
  // This check is cheaper than the parser's exception, which matters if the input is a flood of garbage.
  if (!text.startsWith("{") && !beginsObject.test(text)) {
    return Exit.fail("not a JSON object")
  }
  try {
    return decodeJson(parseJson(text))
  } catch {
    return Exit.fail("not JSON")
  }
}

/** Encodes a message as JSON text. Fails if the text is too long for the receiver, or if the body is not JSON. */
export const encodeMessage = (message: Message): Result.Result<string, unknown> => {
  try {
    const text = JSON.stringify(message)
    return text.length > Limits.maxLineLength ? Result.fail(tooLong) : Result.succeed(text)
  } catch (error) {
    return Result.fail(error)
  }
}

/** The error that replaces a reply that cannot be sent. It is indefinite, because the request has been executed. */
export const unwritable = (reason: unknown): Crash =>
  new Crash({ text: `the answer cannot be written${Predicate.isString(reason) ? `: it is ${reason}` : ""}` })

/** Replaces the body of a reply by the error {@link unwritable}, and keeps the reply's addresses and `in_reply_to`. */
export const asUnwritable = ({ body: { in_reply_to }, ...envelope }: Message, reason: unknown): Message => ({
  ...envelope,
  body: { ...toBody(unwritable(reason)), ...(in_reply_to !== undefined && { in_reply_to }) }
})

/** The reason that is given when a line exceeds `Limits.maxLineLength`. */
export const tooLong: string = `longer than ${Limits.maxLineLength >> 20} Mi characters`

const tooLongForClient = `longer than ${Limits.maxRequestLength >> 20} Mi characters`

/** If a line is too large to parse as a client's request, the description of the limit that a client must keep. */
const excessOfText = (text: string): string | undefined => {
  // Nearly all lines are too short to exceed any limit, so they need not be measured.
  if (text.length <= 2 * Limits.maxJsonDepth) {
    return undefined
  }
  if (text.length > Limits.maxRequestLength) {
    return tooLongForClient
  }
  const { depth, values } = JsonText.sizeOf(text)
  // The message's envelope and its body add two levels to the depth of the values.
  if (depth > Limits.maxJsonDepth + 2) {
    return `nested deeper than ${Limits.maxValueDepth} levels`
  }
  return values > Limits.maxRequestValues ? `larger than ${Limits.maxRequestValues} values` : undefined
}

/** Maelstrom names its clients `c1`, `c2`, and so on. Only their requests have the stricter limits. */
const isClient = (id: string): boolean => id.startsWith("c")

const outlineOf = (text: string): JsonText.Outline => JsonText.outline(JsonText.emptyOutline, text)

const decodeJson = Schema.decodeUnknownExit(Message)

const beginsObject = /^\s*\{/
