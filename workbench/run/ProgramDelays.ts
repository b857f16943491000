/** The short delays of processes under Maelstrom, for simulated programs. Without them, races would stay hidden. */
import type { Message } from "../../src/protocol/Message.ts"
import { murmurMix } from "../../src/services/shared/hash.ts"
import { isClient } from "../record/isClient.ts"
import type { NetworkOptions } from "../world/network/Network.ts"
import * as Seeds from "../world/time/Seeds.ts"
import { nodesOf, type TestOptions } from "./TestOptions.ts"

export interface Setting {
  readonly random: Seeds.Sources
  readonly nowNanos: () => number
  /** Whether the order of events is explored. Such an order names every step of time, and has none for late reads. */
  readonly isExplored: boolean
}

/**
 * A message between servers takes {@link transitOf} even with `--latency 0`, so the requests of two nodes overlap.
 * And a node reads one message in four late by as much, see `LateReads`.
 *
 * After {@link maxBusy} delays without a quiet moment, further messages take no time, so `Flood.guard` finds an endless
 * exchange quickly. If the nodes only poll, it gives all further messages their delays back.
 */
export const make = (
  options: TestOptions,
  { isExplored, nowNanos, random }: Setting
): Pick<NetworkOptions, "readDelayNanos" | "transitNanos"> => {
  let busyUntilNanos = 0
  let count = 0
  const unlessBusy = (draw: () => number): number => {
    count = nowNanos() > busyUntilNanos ? 1 : count + 1
    const nanos = count > maxBusy ? 0 : draw()
    busyUntilNanos = Math.max(busyUntilNanos, nowNanos() + nanos)
    return nanos
  }
  const transits = random("transit")

  // Shrinking repeats a chosen order of the messages between servers with exact latencies, in the ideal network.
  const areArrivalsExact = options.changePoints !== undefined || options.network === "ideal"
  const chances = new Map(nodesOf(options).map((node) => [node, byTime(random(`reads/${node}`), nowNanos)]))
  const readDelayNanos = ({ dest, src }: Pick<Message, "dest" | "src">): number => {
    const chance = areArrivalsExact && !isClient(src) ? 1 : (chances.get(dest)?.() ?? 1)
    return chance < lateShare ? unlessBusy(() => transitOf(chance / lateShare)) : 0
  }
  return { transitNanos: () => unlessBusy(() => drawTransit(transits)), ...(!isExplored && { readDelayNanos }) }
}

export const drawTransit = (random: Seeds.Source): number =>
  Seeds.delay(random, (next) => transitOf(next.nextDoubleUnsafe()), 1)

/** From 0.2 to 0.7 ms, as measured on Maelstrom's recorded runs, for a fraction between 0 and 1. */
const transitOf = (fraction: number): number => 200_000 + Math.floor(fraction * 500_000)

const lateShare = 1 / 4
const maxBusy = 100

/**
 * A number between 0 and 1 that depends only on the source and on the current microsecond. So a message is read as late
 * in a smaller run as in the whole run, whichever messages are removed before it.
 */
const byTime = (source: Seeds.Source, nowNanos: () => number): (() => number) => {
  const [salt, laterSalt] = [source.nextIntUnsafe(), source.later?.random.nextIntUnsafe()]
  return () => {
    const isLater = (source.later?.inNanos() ?? 1) <= 0
    return murmurMix(Math.round(nowNanos() / 1000) ^ (isLater ? laterSalt! : salt)) / 2 ** 32
  }
}
