/**
 * The bodies of messages, as an observer of any program sees them.
 *
 * A program may print any object as a body, whatever the type `Body` says: its `type` may be a list, and an error may
 * lack its `code`. So the workbench reads the body of a node only through {@link decode}, which accepts every object.
 */
import { Predicate, Schema } from "effect"
import type { Body } from "../../src/protocol/Message.ts"
import type { Payload } from "../../src/protocol/Payload.ts"
import { label } from "./JsonValue.ts"

/** A body that has not been decoded. Its type has no keys, so the compiler refuses every other way to read it. */
export type Raw = object

export const decode = (body: Raw): Decoded => new Decoded(body as Fields)

type Fields = { readonly [key: string]: unknown }

/** A body whose reserved keys have known types. Each part is computed on demand, since a run has millions of bodies. */
class Decoded {
  readonly #json: Fields

  constructor(json: Fields) {
    this.#json = json
  }

  /** The type, or its JSON if it is not a string. Empty if the body has none. */
  get type(): string {
    const { type = "" } = this.#json
    return label(type)
  }

  /** The type as a noun for a sentence. */
  get name(): string {
    return this.type || "message without a type"
  }

  /** The JSON of `msg_id`, if the body has that key. */
  get id(): string | undefined {
    return JSON.stringify(this.#json["msg_id"])
  }

  /** The JSON of `in_reply_to`, if the body has that key. */
  get inReplyTo(): string | undefined {
    return JSON.stringify(this.#json["in_reply_to"])
  }

  /** Whether `in_reply_to` can name a request. Some libraries write null or 0 there in their own requests. */
  get namesRequest(): boolean {
    return Boolean(this.#json["in_reply_to"])
  }

  /** The error that the body reports, if its type is `error`. */
  get error(): ReportedError | undefined {
    const { code, text, type } = this.#json
    if (type !== "error") {
      return undefined
    }
    const problem = `code is ${JSON.stringify(code) ?? "missing"}, expected an integer`
    return { text: label(text ?? ""), ...(isSafeInteger(code) ? { code } : { problem }) }
  }

  /** The fields besides the type and the ids. Their values are any JSON, see `JsonValue`. */
  get fields(): Fields {
    return payloadOf(this.#json as Payload)
  }

  /** The JSON at a path of keys and indexes, if the body has that path. A negative index counts from the end. */
  at(...path: ReadonlyArray<string | number>): unknown {
    return path.reduce(step, this.#json)
  }

  /** The integer at a path. Undefined for any other value, and for an integer that a double cannot hold. */
  integerAt(...path: ReadonlyArray<string | number>): number | undefined {
    const value = this.at(...path)
    return isSafeInteger(value) ? value : undefined
  }

  /** The body as JSON, without the ids that differ between repetitions. */
  get content(): string {
    const { in_reply_to: _answered, msg_id: _id, ...rest } = this.#json
    return JSON.stringify(rest)
  }
}

export type { Decoded }

/** An error has either a `code`, or a `problem` with its code. Its `text` is JSON if it was not a string. */
export interface ReportedError {
  readonly code?: number
  readonly problem?: string
  readonly text: string
}

const isSafeInteger = (value: unknown): value is number => Number.isSafeInteger(value)

const step = (within: unknown, name: string | number): unknown => {
  if (Array.isArray(within)) {
    return Predicate.isNumber(name) ? within.at(name) : undefined
  }
  return Predicate.isObject(within) && Object.hasOwn(within, name) ? within[name] : undefined
}

/** A body for the results, which keep it as the node printed it. Readers of the results have to decode it. */
export const quoted = (body: Raw): Body => body as Body

/** A body without the reserved keys: the payload of its type. */
export const payloadOf = ({ in_reply_to: _inReplyTo, msg_id: _msgId, type: _type, ...payload }: Payload): Payload =>
  payload

/**
 * A body of any form. Programs other than ours may use any format between themselves; the receiver of a message checks
 * it. An `AnyBody` can stand in for a {@link Body} where the reserved keys are not used.
 */
export const AnyBody = Schema.declare<Body>((u): u is Body => Predicate.isObject(u), { expected: "object" })
