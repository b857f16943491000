/**
 * Random ids: version 4 UUIDs (RFC 9562), such as `9b1deb4d-3b7d-4bad-9bdd-2b0d7b3dcb6d`. This is the most common
 * published solution.
 *
 * A node needs no state, no clock and no messages, so partitions, restarts and wrong clocks do not affect it. With 122
 * random bits, the chance of any duplicate among a billion ids is about one in 10^19.
 *
 * Not guaranteed: uniqueness, which is only probable, and only as good as `Random`. Two nodes whose generators have the
 * same seed return the same ids. The default generator is not cryptographic, so these ids are not secret.
 */
import { Effect, type Layer, Random } from "effect"
import type { RpcServer } from "../../../index.ts"
import { UniqueIds } from "../../../protocol.ts"

export const layer: Layer.Layer<never, never, RpcServer> = UniqueIds.toLayer({
  generate: () => Effect.map(uuid, (id) => ({ id }))
})

/** Draws a random number from `min` to `max`, as hexadecimal text with as many digits as `max` has. */
const hex = (min: number, max: number): Effect.Effect<string> =>
  Effect.map(Random.nextIntBetween(min, max), (bits) => bits.toString(16).padStart(max.toString(16).length, "0"))

/** Draws a UUID. Its third group begins with the version, 4, and its fourth group with the variant's bits, 10. */
const uuid: Effect.Effect<string> = Effect.map(
  Effect.all([hex(0, 0xffff_ffff), hex(0, 0xffff), hex(0x4000, 0x4fff), hex(0x8000, 0xbfff), hex(0, 0xffff_ffff_ffff)]),
  (groups) => groups.join("-")
)
