/**
 * The JSON form of an application's commands, items and snapshots, as messages and disks hold them.
 *
 * Types that JSON lacks, such as `Duration`, are encoded as in a request. An optional field that is `undefined` is left
 * out, so it cannot be mistaken for `null`. A value is written only if it can be read back.
 */
import { Function, Predicate, Result, Schema } from "effect"
import { faultOf, isExactJson, isRawNumber } from "./Json.ts"
import { isLongerThan, isPlain } from "./JsonText.ts"
import { maxJsonDepth } from "./Limits.ts"
import { toJson } from "./Payload.ts"
import * as StoredSchema from "./StoredSchema.ts"
import { explain, renderPath } from "./Text.ts"

/** Converts the values of a schema. A failure is a text that names the path and the fault. */
export interface JsonCodec<A> {
  /** Returns a value's JSON, and the value that is read from that JSON. The writer must go on with that value. */
  write(value: A): Result.Result<Written<A>, string>
  /** Like `write`, for a value that the writer does not use again. It is faster if the schema is plain JSON. */
  encode(value: A): Result.Result<Schema.Json, string>
  /** Reads a value, and drops the fields that the schema does not know. */
  read(json: unknown): Result.Result<A, string>
  /** The paths of the fields that `read` has dropped from `json` when it returned `value`. */
  unknownFields(json: unknown, value: A): ReadonlyArray<Path>
}

export interface Written<A> {
  readonly json: Schema.Json
  readonly value: A
}

export type Path = ReadonlyArray<string | number>

/** The codec of any schema. It is memoised, so it is compiled once for all nodes of a process. */
export const of = Function.memoize(<A>(schema: Schema.Codec<A, unknown>): JsonCodec<A> => {
  const encode = Schema.encodeUnknownResult(StoredSchema.forWriting(schema))
  const decode = Schema.decodeUnknownResult(StoredSchema.forReading(schema))
  const decodeRequest = Schema.decodeUnknownResult(toJson(schema))
  const isPlainJson = toJson(schema).ast === schema.ast

  // The schema of a request refuses the same values, and its error does not list each member of a union twice.
  const read: JsonCodec<A>["read"] = (json) =>
    Result.orElse(decode(json), () => Result.mapError(decodeRequest(json), explain))

  const readBack = (original: A, encoded: unknown): Result.Result<Written<A>, string> =>
    Result.flatMap(asJson(encoded), (json) =>
      Result.flatMap(read(json), (value) => {
        const path = isPlainJson ? undefined : changedPart(original, value)
        return path === undefined
          ? Result.succeed({ json, value })
          : Result.fail(at(path, "Its JSON would be read back as another type"))
      })
    )

  return {
    read,
    write: (value) => Result.flatMap(Result.mapError(encode(value), explain), (encoded) => readBack(value, encoded)),
    encode: (value) =>
      Result.flatMap(Result.mapError(encode(value), explain), (encoded) =>
        isPlainJson && isExactJson(encoded)
          ? Result.succeed(encoded)
          : Result.map(readBack(value, encoded), ({ json }) => json)
      ),
    unknownFields: (json, value) => {
      // Most values contain their JSON unchanged, and that is much cheaper to check than to decode them again.
      if (contains(value, json) || Result.isSuccess(decode(json, { onExcessProperty: "error" }))) {
        return []
      }
      // The errors of a union also name the fields of its other members, so the paths come from a comparison instead.
      const paths = missingParts(Result.getOrUndefined(encode(value)), json)
      return paths.length > 0 ? paths : [[]]
    }
  }
})

/** Returns the JSON that a peer would parse. A value that contains itself counts as too deep. */
const asJson = (encoded: unknown): Result.Result<Schema.Json, string> => {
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

/**
 * The path to a part of a value that was read back as another type, such as the string "1" in a union of bigints and
 * strings. Other differences are intended by the schema, such as a trimmed string or a field that it does not declare.
 */
const changedPart = (written: unknown, read: unknown, seen = new Set<unknown>()): Path | undefined => {
  if (written === read || !isContainer(written) || !isContainer(read)) {
    const isAbsent = written === undefined || read === undefined
    const isChanged = isAbsent ? written === null || read === null : kindOf(written) !== kindOf(read)
    return isChanged ? [] : undefined
  }
  if (seen.has(read)) {
    return undefined
  }
  seen.add(read)
  const [before, after] = [contentsOf(written), contentsOf(read)]
  for (const key of keysOf(before)) {
    const path = Object.hasOwn(after, key) ? changedPart(before[key], after[key], seen) : undefined
    if (path !== undefined) {
      return [key, ...path]
    }
  }
  return undefined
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

type Container = Readonly<Record<string | number, unknown>>

const isContainer = (value: unknown): value is Container => typeof value === "object" && value !== null

const keysOf = (value: Container): Iterable<string | number> =>
  Array.isArray(value) ? value.keys() : Object.keys(value)

/** The entries of a collection, such as a `HashMap`, or else the object itself. An `Option` yields only itself. */
const contentsOf = (value: Container): Container => {
  const entries = Predicate.isIterable(value) && !Array.isArray(value) ? Array.from(value) : [value]
  return entries[0] === value ? value : (entries as unknown as Container)
}

const kindOf = (value: unknown): string => (value === null ? "null" : typeof value)

const at = (path: Path, issue: string): string => (path.length === 0 ? issue : `${renderPath(path)}: ${issue}`)
