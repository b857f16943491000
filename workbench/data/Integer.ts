/**
 * Arithmetic with integers of any size: numbers where a double is exact, and bigints beyond.
 *
 * Each integer has exactly one form. So `<`, `>` and `===` work for all of them.
 */
import { Order, Schema } from "effect"
import { type ExactNumber, isExactNumber } from "./ExactNumber.ts"

export type Integer = number | bigint

/** An integer as it appears in JSON: `3`, but not `3.0`. */
export const Json = Schema.declare<number | ExactNumber>((json): json is number | ExactNumber => isInteger(json), {
  expected: "an integer"
})
export type Json = typeof Json.Type

export const isInteger = (json: unknown): json is Json =>
  isExactNumber(json) ? /^-?\d+$/.test(json.rawJSON) : Number.isSafeInteger(json)

export const fromJson = (json: Json): Integer => (isExactNumber(json) ? fromBigInt(BigInt(json.rawJSON)) : json)

/** Converts a bigint to a number if that is exact. */
const fromBigInt = (integer: bigint): Integer => (Number.isSafeInteger(Number(integer)) ? Number(integer) : integer)

export const toJson = (integer: Integer): Json =>
  typeof integer === "bigint" ? JSON.rawJSON(String(integer)) : integer

/** Adds a small number. Infinity remains infinite. */
export const plus = (integer: Integer, difference: number): Integer => {
  const sum = typeof integer === "number" ? integer + difference : Number.NaN
  return Number.isSafeInteger(sum) || Math.abs(sum) === Number.POSITIVE_INFINITY
    ? sum
    : fromBigInt(BigInt(integer) + BigInt(difference))
}

export const max = (left: Integer, right: Integer): Integer => (left < right ? right : left)

export const order: Order.Order<Integer> = Order.make((left, right) => (left < right ? -1 : left > right ? 1 : 0))
