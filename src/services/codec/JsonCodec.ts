/**
 * The JSON form of an application's commands, items and snapshots, as messages and disks hold them.
 *
 * Types that JSON lacks, such as `Duration`, are encoded as in a request. An optional field that is `undefined` is left
 * out, so it cannot be mistaken for `null`. A value is written only if it can be read back as the same member of each
 * union.
 */
import { Cause, Exit, Function, Result, Schema, SchemaAST } from "effect"
import * as Changes from "./Changes.ts"
import { isContainer, keysOf, type Path } from "./Changes.ts"
import { faultOf, isExactJson, isRawNumber } from "../../protocol/Json.ts"
import { isLongerThan, isPlain } from "../../protocol/JsonText.ts"
import { maxJsonDepth } from "../../protocol/Limits.ts"
import { toJson } from "../../protocol/Payload.ts"
import * as StoredSchema from "./StoredSchema.ts"
import { explain, renderPath } from "../../protocol/Text.ts"
import * as Unions from "./Unions.ts"

/** Converts the values of a schema. A failure is a text that names the path and the fault. */
export interface JsonCodec<A> {
  /** Returns a value's JSON, and the value that is read from that JSON. The writer must go on with that value. */
  write(value: A): Result.Result<Written<A> & Encoded, string>
  /** Returns the JSON of a value that the writer keeps as it is. It is faster than `write` for plain JSON. */
  encode(value: A, options?: EncodeOptions): Result.Result<Encoded, string>
  /** Reads a value, and drops the fields that the schema does not know. A decoder that throws gives a failure. */
  read(json: unknown): Result.Result<A, string>
  /** The paths of the fields that `read` has dropped from `json` when it returned `value`. It never throws. */
  unknownFields(json: unknown, value: A): ReadonlyArray<Path>
}

export interface Written<A> {
  readonly json: Schema.Json
  readonly value: A
}

export interface EncodeOptions {
  /** The parts that a union may read back as another of its members. By default, no part may. */
  readonly mayChange?: MayChange
}

type MayChange = "nothing" | "undefined" | "anything"

export interface Encoded {
  readonly json: Schema.Json
  /** Whether the value is read back as it is. If not, the schema has normalised it, or dropped one of its fields. */
  readonly isUnchanged: boolean
}

/** The codec of any schema. It is memoised, so it is compiled once for all nodes of a process. */
export const of = Function.memoize(<A>(schema: Schema.Codec<A, unknown>): JsonCodec<A> => {
  const writing = StoredSchema.forWriting(schema)
  const encode = Schema.encodeUnknownResult(writing)
  const decode = decoderOf(StoredSchema.forReading(schema))
  const decodeRequest = decoderOf(toJson(schema))
  /** Whether the values are their own JSON, so that reading takes the same steps as writing. */
  const isPlainJson = SchemaAST.toEncoded(toJson(schema).ast) === schema.ast

  // The schema of a request refuses the same values, and its error does not list each member of a union twice.
  const read: JsonCodec<A>["read"] = (json) =>
    Result.orElse(decode(json), () => Result.mapError(decodeRequest(json), explain))

  const checksOfUnions = {
    nothing: checkOfUnions(writing, { mayReadNull: false }),
    undefined: checkOfUnions(writing, { mayReadNull: true }),
    anything: () => undefined
  }

  const readBack = (original: A, encoded: unknown, mayChange: MayChange): Result.Result<Written<A> & Encoded, string> =>
    Result.flatMap(asJson(encoded), (json) =>
      Result.flatMap(read(json), (value) => {
        // The check of unions is slow, and a value that comes back unchanged does not need it.
        const isUnchanged = Changes.between(original, value).length === 0
        const misreading = isUnchanged ? undefined : checksOfUnions[mayChange](original)
        return misreading === undefined ? Result.succeed({ isUnchanged, json, value }) : Result.fail(misreading)
      })
    )

  const droppedFields: JsonCodec<A>["unknownFields"] = (json, value) => {
    // Most values contain their JSON unchanged, and that is much cheaper to check than to decode them again.
    if (contains(value, json) || Result.isSuccess(decode(json, { onExcessProperty: "error" }))) {
      return []
    }
    // The decoder's errors also name the fields of a union's other members, and fields that a transformation leaves
    // over. So a comparison with the value's own JSON decides.
    const known = Result.getOrUndefined(encode(value))
    const paths = missingParts(known, json)
    return paths.length > 0 || contains(known, json) ? paths : unnamedField
  }

  return {
    read,
    // After `write`, all nodes go on with the value that was read, so they agree even if `undefined` becomes `null`.
    write: (value) =>
      Result.flatMap(Result.mapError(encode(value), explain), (encoded) => readBack(value, encoded, "undefined")),
    encode: (value, { mayChange = "nothing" } = {}) =>
      Result.flatMap(Result.mapError(encode(value), explain), (encoded): Result.Result<Encoded, string> =>
        isPlainJson && isExactJson(encoded) && Changes.between(value, encoded).length === 0
          ? Result.succeed({ json: encoded, isUnchanged: true })
          : readBack(value, encoded, mayChange)
      ),
    unknownFields: (json, value) =>
      Result.getOrElse(
        Result.try(() => droppedFields(json, value)),
        () => unnamedField
      )
  }
})

const unnamedField: ReadonlyArray<Path> = [[]]

/** Makes the function that says where a union would misread a value. Its schema is derived only if it is needed. */
const checkOfUnions = <A>(
  schema: Schema.Codec<A, unknown>,
  options: Unions.Options
): ((value: A) => string | undefined) => {
  const encoderOf = Function.memoize((all: typeof schema) => Schema.encodeUnknownExit(Unions.checked(all, options)))
  return (value) => {
    const exit = encoderOf(schema)(value)
    // The check needs more stack than the codec itself. A value that is too deep for it is accepted.
    return Exit.isSuccess(exit) || Cause.hasDies(exit.cause) ? undefined : explain(Cause.squash(exit.cause))
  }
}

type Decoder<A> = (json: unknown, options?: SchemaAST.ParseOptions) => Result.Result<A, unknown>

/** Makes a decoder that fails instead of throwing, even if a transformation throws or the stack overflows. */
const decoderOf = <A>(schema: Schema.Codec<A, unknown>): Decoder<A> => {
  const decode = Schema.decodeUnknownExit(schema)
  return (json, options) => {
    const exit = decode(json, options)
    return Exit.isSuccess(exit) ? Result.succeed(exit.value) : Result.fail(Cause.squash(exit.cause))
  }
}

/** Returns the JSON that a peer would parse. A value that contains itself counts as too deep. */
export const asJson = (encoded: unknown): Result.Result<Schema.Json, string> => {
  if (isExactJson(encoded)) {
    return Result.succeed(encoded)
  }
  const json = isLongerThan(encoded, Number.MAX_SAFE_INTEGER) ? encoded : asParsed(encoded)
  const fault = faultOf(json, maxJsonDepth)
  if (fault === undefined) {
    return Result.succeed(json as Schema.Json)
  }
  return Result.fail(fault ? at(fault.path, fault.issue) : `Expected JSON value of at most ${maxJsonDepth} levels`)
}

/** Leaves out the fields that are `undefined`, and turns -0 into 0. With `map`, the stack would overflow. */
const asParsed = (value: unknown): unknown => {
  if (Array.isArray(value)) {
    const items: Array<unknown> = []
    for (const item of value) {
      items.push(asParsed(item))
    }
    return items
  }
  if (!isContainer(value) || !isPlain(value) || isRawNumber(value)) {
    return typeof value === "number" ? value + 0 : value
  }
  const fields: Array<[string, unknown]> = []
  for (const key of Object.keys(value)) {
    if (value[key] !== undefined) {
      fields.push([key, asParsed(value[key])])
    }
  }
  return Object.fromEntries(fields)
}

/** Whether `value` has every part of `json`, unchanged and at the same path. */
const contains = (value: unknown, json: unknown): boolean => {
  if (value === json || !isContainer(value) || !isContainer(json)) {
    return value === json
  }
  for (const key of keysOf(json)) {
    if (!contains(value[key], json[key])) {
      return false
    }
  }
  return true
}

/** The paths of the fields that `json` has, and `known` lacks. */
const missingParts = (known: unknown, json: unknown, path: Path = []): ReadonlyArray<Path> =>
  known !== json && isContainer(known) && isContainer(json)
    ? [...keysOf(json)].flatMap((key) =>
        Object.hasOwn(known, key) ? missingParts(known[key], json[key], [...path, key]) : [[...path, key]]
      )
    : []

const at = (path: Path, issue: string): string => (path.length === 0 ? issue : `${renderPath(path)}: ${issue}`)
