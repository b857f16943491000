/**
 * Replies of nodes to clients: the schemas that they must fit, errors for malformed replies, and replies that match no
 * request.
 *
 * Clients accept exactly the replies that Maelstrom's clients accept, after the schemas of `maelstrom.workload.*` and
 * `maelstrom.client/defrpc`. Our own nodes promise more, in `src/protocol`. For each call:
 *
 * - The type is the request's with `_ok`. There may be a `msg_id`, which must be an integer. No other key may be
 *   missing or added.
 * - Integers may have any size and sign, but must not be written as floats: `3.0` is refused.
 * - A list may be null, which means empty: a Go program sends that for a slice without elements. An object may not.
 * - A field that accepts any JSON also accepts null.
 */
import { Exit, Predicate, Result, Schema, SchemaIssue } from "effect"
import { type Body, Init as InitCall } from "../../../src/protocol/Message.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { toJson } from "../../../src/protocol/Payload.ts"
import type { AnyRpc, Reply, Rpc } from "../../../src/protocol/Rpc.ts"
import { renderPath } from "../../../src/protocol/Text.ts"
import { truncate } from "../../data/DisplayText.ts"
import * as Integer from "../../data/Integer.ts"
import { type Journal, type NumberedMessage, SentMessage } from "../../record/Journal.ts"
import { isClient } from "../../record/isClient.ts"

/** A call of the protocol with the reply that Maelstrom's client accepts. */
export const accepting = <
  Type extends string,
  Request extends Schema.Struct.Fields,
  Fields extends Schema.Struct.Fields
>(
  rpc: Rpc<Type, Request>,
  fields: Fields
) => ({ ...rpc, reply: Schema.Struct({ ...fields, msg_id: Schema.optionalKey(integer) }) })

/** Names the expected type of a field, for errors about a field that is wrong or missing. */
export const must = <S extends Schema.Top>(schema: S, expected: string) =>
  schema.annotate({ expected }).annotateKey({ messageMissingKey: expected })

export const anything = must(Schema.Any, "any JSON")

/**
 * A value that a guard accepts. `Schema.declare` would do, but a schema that contains a declaration is not compiled.
 */
export const guarded = <A>(guard: (json: unknown) => json is A, expected: string) =>
  must(Schema.Any.pipe(Schema.refine(guard)), expected)

export const integer = guarded(Integer.isInteger, "an integer")

export const listOf = <A, I>(item: Schema.Codec<A, I>) => must(Schema.NullOr(Schema.Array(item)), "a list")

/** A list whose elements are not checked, as every reply may have thousands of them. */
export const list = guarded(
  (json): json is ReadonlyArray<unknown> | null => json === null || Array.isArray(json),
  "a list"
)

export const byKey = <A, I>(value: Schema.Codec<A, I>) => must(Schema.Record(Schema.String, value), "an object")

/** The reply to `init` may have any keys: Maelstrom only checks its type. */
export const Init = { ...InitCall, reply: Schema.Record(Schema.String, anything) }

/**
 * The payload of a node's reply to a call, or one line with the expected and the actual value of each wrong field. Keys
 * that the call does not name are wrong.
 */
export const decode = <R extends AnyRpc>(rpc: R, node: NodeId, body: Body): Result.Result<Reply<R>, string> => {
  const { in_reply_to: _inReplyTo, type, ...payload } = body
  if (type !== rpc.replyType) {
    return Result.fail(`reply of ${node} to ${rpc.type}: ${wrong("type", type, JSON.stringify(rpc.replyType))}`)
  }
  const decoded = Schema.decodeUnknownExit(toJson(rpc.reply), { onExcessProperty: "error" })(payload)
  return Exit.isSuccess(decoded)
    ? Result.succeed(decoded.value as Reply<R>)
    : Result.fail(`${type} of ${node}: ${explain(rpc, payload)}`)
}

/** How many wrong fields an explanation names. */
const shown = 3

/** Decodes again, since collecting every wrong field takes longer than finding the first. */
const explain = ({ reply }: AnyRpc, payload: unknown): string => {
  const decoded = Schema.decodeUnknownResult(toJson(reply), { onExcessProperty: "error", errors: "all" })(payload)
  const issues = Result.isFailure(decoded) ? format(decoded.failure.issue).issues : []
  // Unknown keys come last: usually one of them is the missing key under another name.
  const problems = issues
    .toSorted((one, other) => Number(one.message === unknown) - Number(other.message === unknown))
    .map(({ message, path = [] }) =>
      message === unknown
        ? `${renderPath(path)} is unknown, got ${jsonText(at(payload, path))}`
        : wrong(renderPath(path), at(payload, path), message.replace(/^Expected /, ""))
    )
  const more = problems.length - shown
  return [...problems.slice(0, shown), ...(more > 0 ? [`and ${more} more`] : [])].join("; ")
}

/** The message for a key that the call does not name. */
const unknown = "unknown"

const format = SchemaIssue.makeFormatterStandardSchemaV1({
  leafHook: (issue) => {
    if (issue._tag === "UnexpectedKey") {
      return unknown
    }
    // Effect's default message omits the annotation for objects and tuples.
    const expected = issue._tag === "InvalidType" ? issue.ast.annotations?.["expected"] : undefined
    return Predicate.isString(expected) ? expected : SchemaIssue.defaultLeafHook(issue)
  }
})

const wrong = (field: string, value: unknown, expected: string): string =>
  `${field} is ${value === undefined ? "missing" : jsonText(value)}, expected ${expected}`

const jsonText = (value: unknown): string => truncate(JSON.stringify(value), 80)

type Path = ReadonlyArray<PropertyKey | { readonly key: PropertyKey }>

const at = (value: unknown, path: Path): unknown =>
  path.reduce<unknown>((inner, step) => {
    const key = typeof step === "object" ? step.key : step
    return Predicate.hasProperty(inner, key) ? inner[key] : undefined
  }, value)

/** A message to a client that answers none of its requests. `text` is the reason, and the time is the journal's. */
type UnmatchedReply = { readonly timeNanos: number; readonly node: NodeId; readonly text: string }

/**
 * Finds all unmatched replies, in the order in which they were sent. They are the usual reason for a client that times
 * out, though Maelstrom's clients ignore them silently. A reply after the client's timeout, or a second reply to the
 * same request, does match.
 */
export const unmatchedReplies = (journal: Journal): ReadonlyArray<UnmatchedReply> => {
  const found: Array<UnmatchedReply> = []
  const lastIds = new Map<NodeId, number>()
  for (const { event, message, timeNanos } of journal) {
    const { dest, src } = message
    if (event !== "send" || !(isClient(src) || isClient(dest))) {
      continue
    }
    const requestId = isClient(src) ? (lastField(message, "msg_id") ?? message.body.msg_id) : undefined
    if (requestId !== undefined) {
      // A node may pass on an earlier request in the client's name.
      lastIds.set(src, Math.max(Number.isInteger(requestId) ? requestId : 0, lastIds.get(src) ?? 0))
    } else if (isClient(dest) && !isAnswer(lastField(message, "in_reply_to"), lastIds.get(dest))) {
      const { body } = message
      const reason = mismatch(dest, body, lastIds.get(dest))
      if (reason !== undefined) {
        found.push({ timeNanos, node: src, text: `${src} sent ${dest} ${named(body.type)} ${reason}` })
      }
    }
  }
  return found
}

/**
 * The id at the end of a body, where clients and most nodes put it. It is read from the text because every access to
 * the body parses it again. A JSON string cannot end like this, since its last quote would be escaped.
 */
const lastField = (message: NumberedMessage, field: "msg_id" | "in_reply_to"): number | undefined => {
  const found = message instanceof SentMessage ? /[{,]"(\w+)":(\d{1,15})\}$/.exec(message.end(32)) : null
  return found?.[1] === field ? Number(found[2]) : undefined
}

/** Whether a client, whose requests have the ids from 1 to `lastId`, has sent a request with this id. */
const isAnswer = (id: Integer.Integer | undefined, lastId: number | undefined): boolean =>
  id !== undefined && lastId !== undefined && id >= 1 && id <= lastId

/** Why a message answers no request of its client. */
const mismatch = (dest: NodeId, body: Body, lastId: number | undefined): string | undefined => {
  const inReplyTo: unknown = body.in_reply_to
  const expected = lastId === undefined ? "" : `, expected "in_reply_to":${lastId}, the msg_id of its request`
  if (inReplyTo === undefined) {
    return `without in_reply_to${expected}`
  }
  if (!Integer.isInteger(inReplyTo)) {
    const kind = typeof inReplyTo === "string" ? "a string" : "which is not an integer"
    return `with in_reply_to ${JSON.stringify(inReplyTo)}, ${kind}${expected}`
  }
  const id = Integer.fromJson(inReplyTo)
  return isAnswer(id, lastId) ? undefined : `to a request that ${dest} did not make, "in_reply_to":${id}${expected}`
}

const named = (type: unknown): string =>
  typeof type === "string" ? `${/^[aeio]/.test(type) ? "an" : "a"} ${type}` : "a message without a type"
