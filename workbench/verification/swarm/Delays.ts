/** Delays messages between servers by seconds: late messages, and requests to stores that stall. */
import type { Interference } from "../../world/network/Network.ts"
import * as Draw from "../../world/time/Draw.ts"
import type * as Seeds from "../../world/time/Seeds.ts"
import type { Conditions } from "./Conditions.ts"
import { stores } from "./Lasting.ts"

export const make = ({ load, trouble }: Conditions, seconds: () => number, random: Seeds.Source): Interference => {
  /** A late message arrives at any time until the passing faults end. */
  const late = (millis: number) =>
    Draw.chance(random, trouble.late)
      ? Math.max(millis, 1000 * (load.seconds - seconds()) * random.nextDoubleUnsafe())
      : millis
  const stalled = (millis: number) =>
    trouble.stalls.reduce((delay, { from, to }) => {
      const arrival = seconds() + delay / 1000
      return from <= arrival && arrival < to ? 1000 * (to - seconds()) : delay
    }, millis)
  return {
    isCut: () => false,
    fateOf: (_, dest, drawn) => drawn.map((millis) => (stores.includes(dest) ? stalled(late(millis)) : late(millis)))
  }
}
