/**
 * Ids in order of time, from the clock alone. They have 63 bits: 41 for milliseconds, 10 for the node, and 12 to number
 * the ids of one millisecond. They are decimal strings, because JSON numbers are exact only up to 53 bits.
 *
 * If the clock is set back, or a node needs more than 4,096 ids in one millisecond, it continues from the latest
 * millisecond it has used. So ids are unique and increasing on each node, whatever its clock does. After a restart that
 * is true only if the clock is past the last id: if it was set back, ids can repeat. `counter` does not have this
 * limit.
 *
 * From Twitter's Snowflake (2010).
 */
import { Clock, Effect, type Layer, Ref } from "effect"
import { Node, RpcError, type RpcServer } from "../../../index.ts"
import { UniqueIds } from "../../../protocol.ts"

/** The instant from which these ids count milliseconds: 2020-01-01T00:00:00Z. Their 41 bits last until 2089. */
export const epochMillis: number = 1_577_836_800_000

const nodeBits = 10n
const sequenceBits = 12n
const sequenceLimit = 1 << Number(sequenceBits)

export const layer: Layer.Layer<never, RpcError.Abort, RpcServer | Node> = UniqueIds.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const index = node.nodeIds.indexOf(node.id)
    if (index >= 1 << Number(nodeBits)) {
      return yield* new RpcError.Abort({
        text: `snowflake has room for ${1 << Number(nodeBits)} nodes, this is node ${index}`
      })
    }

    const last = yield* Ref.make<Stamp>({ millis: 0, sequence: 0 })
    return {
      generate: Effect.fnUntraced(function* () {
        const now = yield* Clock.currentTimeMillis
        const stamp = yield* Ref.updateAndGet(last, (previous) => next(previous, Math.trunc(now) - epochMillis))
        return { id: compose(stamp, index).toString() }
      })
    }
  })
)

/** The milliseconds since the epoch, and the number of an id within that millisecond. */
interface Stamp {
  readonly millis: number
  readonly sequence: number
}

/** A stamp that is later than the previous stamp, and not earlier than the clock. */
const next = ({ millis, sequence }: Stamp, clockMillis: number): Stamp =>
  clockMillis <= millis && sequence + 1 < sequenceLimit
    ? { millis, sequence: sequence + 1 }
    : { millis: Math.max(clockMillis, millis + 1), sequence: 0 }

const compose = ({ millis, sequence }: Stamp, node: number): bigint =>
  (BigInt(millis) << (nodeBits + sequenceBits)) | (BigInt(node) << sequenceBits) | BigInt(sequence)
