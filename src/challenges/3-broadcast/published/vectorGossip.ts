/**
 * Vector-clock gossip: every 400 ms, a node sends its vector clock to a random half of the other nodes, as a heartbeat.
 * A node that has more values replies with those that the sender lacks.
 *
 * After a published solution of 3e, of which only the description is known: anti-entropy and nothing else. Heartbeats
 * cost n(n − 1)/2 messages each time, with or without load, and the replies up to as many again. The values of a node
 * travel in order, each to each node once or a few times. A node never learns when it may forget a value. A restarted
 * node numbers its values from 0 again, so the others ignore them.
 *
 * Its author suggested a better choice than random: the half that has been silent longest. An unreachable node then
 * occupies a slot in every round.
 */
import { Effect, Random, Schedule, Schema } from "effect"
import { Json } from "../../../protocol/Json.ts"
import * as OneWay from "../../../protocol/OneWay.ts"
import type { NodeId } from "../../../protocol/NodeId.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import { Node } from "../../../services/Node.ts"
import { VersionVector } from "../../../services/replication/VersionVector.ts"
import { Timers } from "../../../services/Timers.ts"
import * as Dissemination from "./Dissemination.ts"

/** Sends heartbeats with version vectors to half of the nodes, and replies to them with missing values. */
export const layer = (choice: "random" | "silent"): NodeLayer =>
  Dissemination.layer(
    Effect.fnUntraced(function* ({ learn }) {
      const node = yield* Node
      const timers = yield* Timers
      const size = node.nodeIds.length
      const self = node.nodeIds.indexOf(node.id)
      /** The other nodes, ordered by how long they have been silent, longest first. */
      const bySilence = new Set(yield* Random.shuffle(node.peers))
      const noteSign = (peer: NodeId) => void (bySilence.delete(peer) && bySilence.add(peer))
      /** The values of each node that have arrived here, in that node's order. */
      const logs = node.nodeIds.map((): Array<Schema.Json> => [])

      /** The values beyond these counts, as many as fit into a message. */
      const beyond = (have: VersionVector) => {
        const runs: Array<readonly [origin: number, first: number, values: ReadonlyArray<Schema.Json>]> = []
        let room = maxValues
        for (const [origin, values] of logs.entries()) {
          const first = have[origin]!
          const run = values.slice(first, first + room)
          room -= run.length
          if (run.length > 0) {
            runs.push([origin, first, run])
          }
        }
        return runs
      }

      yield* node.receive(
        Heartbeat,
        Effect.fnUntraced(function* ({ have }, { src }) {
          noteSign(src)
          const peer = node.peers.find((id) => id === src)
          const runs = peer === undefined || have.length !== size ? [] : beyond(have)
          if (peer !== undefined && runs.length > 0) {
            yield* node.send(Delta, peer, { runs })
          }
        })
      )
      yield* node.receive(Delta, ({ runs }, { src }) =>
        Effect.sync(() => {
          noteSign(src)
          for (const [origin, first, values] of runs) {
            const known = logs[origin]
            // A run starts where this node's values ended when it sent the heartbeat, so there is no gap.
            if (known !== undefined && origin !== self && first <= known.length) {
              const fresh = values.slice(known.length - first)
              known.push(...fresh)
              learn(fresh)
            }
          }
        })
      )
      yield* timers.recur(
        "broadcast: heartbeat",
        Schedule.jittered(Schedule.spaced("400 millis")),
        Effect.gen(function* () {
          const peers = choice === "silent" ? [...bySilence] : yield* Random.shuffle(node.peers)
          for (const id of peers.slice(0, Math.ceil(peers.length / 2))) {
            yield* node.send(Heartbeat, id, { have: logs.map(({ length }) => length) })
          }
        })
      )
      return (value) => Effect.sync(() => void logs[self]!.push(value))
    })
  )

const maxValues = 1_000

const Heartbeat = OneWay.make("heartbeat", { have: VersionVector })

const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))

/** Runs of values: the index of their node, the sequence number of the first, and the values. */
const Delta = OneWay.make("delta", {
  runs: Schema.Array(Schema.Tuple([Count, Count, Schema.Array(Json)]))
})
