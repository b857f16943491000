/** Gives `Temporal.Now` the clock of a guest's machine. */
import { type Machine, ticking } from "./Guest.ts"

/** The global `Temporal` for a guest. The result is empty if the realm lacks that global, as some browsers do. */
export const temporalOf = (
  realm: object,
  { wallNanos }: Pick<Machine, "wallNanos">
): { readonly Temporal?: typeof Temporal } => {
  const real = (realm as { readonly Temporal?: typeof Temporal }).Temporal
  if (real === undefined) {
    return {}
  }
  const nanos = ticking(wallNanos)
  const instant = (): Temporal.Instant => new real.Instant(nanos())
  const zoned = (zone: Temporal.TimeZoneLike = real.Now.timeZoneId()): Temporal.ZonedDateTime =>
    instant().toZonedDateTimeISO(zone)
  const Now = replacing(real.Now, {
    instant,
    zonedDateTimeISO: zoned,
    plainDateISO: (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainDate(),
    plainDateTimeISO: (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainDateTime(),
    plainTimeISO: (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainTime()
  })
  return { Temporal: replacing(real, { Now }) }
}

/** Copies a namespace, and replaces some members. A spread would copy nothing, since the members are not enumerable. */
const replacing = <A extends object>(namespace: A, members: object): A =>
  Object.assign(Object.defineProperties({} as A, Object.getOwnPropertyDescriptors(namespace)), members)
