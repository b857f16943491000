/** Gives `Temporal.Now` the clock of a guest's machine. */
import { type Machine, ticking } from "./Guest.ts"

/** The global `Temporal` for a guest. The result is empty if the realm lacks that global, as it does before Node 26. */
export const temporalOf = (
  realm: object,
  { wallNanos }: Pick<Machine, "wallNanos">
): { readonly Temporal?: Temporal } => {
  const real = (realm as { readonly Temporal?: Temporal }).Temporal
  if (real === undefined) {
    return {}
  }
  const nanos = ticking(wallNanos)
  const instant = (): Instant => new real.Instant(nanos())
  const zoned = (zone: unknown = real.Now.timeZoneId()): ZonedDateTime => instant().toZonedDateTimeISO(zone)
  const Now = replacing(real.Now, {
    instant,
    zonedDateTimeISO: zoned,
    plainDateISO: (zone?: unknown) => zoned(zone).toPlainDate(),
    plainDateTimeISO: (zone?: unknown) => zoned(zone).toPlainDateTime(),
    plainTimeISO: (zone?: unknown) => zoned(zone).toPlainTime()
  })
  return { Temporal: replacing(real, { Now }) }
}

/** Copies a namespace, and replaces some members. A spread would copy nothing, since the members are not enumerable. */
const replacing = <A extends object>(namespace: A, members: object): A =>
  Object.assign(Object.defineProperties({} as A, Object.getOwnPropertyDescriptors(namespace)), members)

/** The part of `Temporal` that this file uses. TypeScript's library for ES2024 has no types for `Temporal`. */
interface Temporal {
  readonly Now: { timeZoneId(): string }
  readonly Instant: new (nanos: bigint) => Instant
}

interface Instant {
  toZonedDateTimeISO(zone: unknown): ZonedDateTime
}

type ZonedDateTime = Record<"toPlainDate" | "toPlainDateTime" | "toPlainTime", () => unknown>
