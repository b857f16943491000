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
import { Clock, Effect } from "effect"
import { Abort } from "../../../protocol/RpcError.ts"
import { UniqueIds } from "../../../protocol/WorkloadCalls.ts"
import { Node } from "../../../services/Node.ts"

/** The time 0 of these ids: 2020-01-01T00:00:00Z. 41 bits last until 2089. */
export const epochMillis = 1_577_836_800_000

const nodeBits = 10n
const sequenceBits = 12n
const sequenceLimit = 1 << Number(sequenceBits)

/** Ids stay unique over a restart if the clock is past the last id by then. */
export const layer = UniqueIds.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const index = node.nodeIds.indexOf(node.id)
    if (index >= 1 << Number(nodeBits)) {
      return yield* new Abort({ text: `snowflake has room for ${1 << Number(nodeBits)} nodes, this is node ${index}` })
    }

    let millis = 0
    let sequence = 0
    const next = Effect.map(Clock.currentTimeMillis, (now) => {
      const elapsed = Math.max(0, Math.trunc(now) - epochMillis)
      if (elapsed > millis) {
        millis = elapsed
        sequence = 0
      } else if (++sequence === sequenceLimit) {
        millis += 1
        sequence = 0
      }
      return compose(millis, index, sequence)
    })
    return { generate: () => Effect.map(next, (id) => ({ id: id.toString() })) }
  })
)

const compose = (millis: number, node: number, sequence: number): bigint =>
  (BigInt(millis) << (nodeBits + sequenceBits)) | (BigInt(node) << sequenceBits) | BigInt(sequence)
