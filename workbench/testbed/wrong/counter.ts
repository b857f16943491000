/** Counters that count wrong. */
import { Effect, Layer, Option, Schedule, Schema, Semaphore } from "effect"
import * as perNode from "../../../src/challenges/4-counter/perNode.ts"
import { Counter } from "../../../src/protocol/WorkloadCalls.ts"
import { SeqKv } from "../../../src/services/kv/Kv.ts"
import { Node } from "../../../src/services/Node.ts"
import { Timers } from "../../../src/services/Timers.ts"
import * as Correct from "../reference/counter.ts"
import * as Stored from "../reference/storedCounter.ts"
import { type Trial, sometimes } from "./BrokenNode.ts"

const options = {
  nodeCount: 3,
  concurrency: 3,
  rate: 40,
  timeLimit: "5 seconds",
  latency: "10 millis",
  recovery: "5 seconds"
} as const

/** The nodes must tolerate these faults. The store would not: a late duplicate of a write undoes later writes. */
const faults = { loss: 0.1, duplicate: 0.2, reorder: 0.2 }

export const counter: Trial = {
  name: "g-counter",
  workload: "g-counter",
  options: { ...options, faults, nemesis: ["partition"], nemesisInterval: "1 second" },
  control: Correct.layer,
  broken: [
    {
      bug: "now and then adds twice",
      finds: "final-read-unacceptable",
      besides: ["impossible-read"],
      layer: Correct.make({
        alter: (replica) => ({
          ...replica,
          add: (delta) => sometimes(0.05, replica.add(2 * delta), replica.add(delta))
        })
      })
    },
    {
      bug: "mistakes a total for a delta, and adds it to its sum",
      finds: "final-read-unacceptable",
      besides: ["impossible-read"],
      layer: Correct.make({
        accept: (_owner, current, told) =>
          told.additions > current.additions ? { ...told, sum: current.sum + told.sum } : current
      })
    },
    {
      bug: "skips the additions of n2",
      finds: "final-read-unacceptable",
      layer: Correct.make({
        accept: (owner, current, told) => (owner === "n2" ? current : Correct.newer(current, told))
      })
    },
    {
      bug: "reads a total that it cached at its last addition",
      finds: "final-read-unacceptable",
      layer: Correct.make({
        alter: (replica) => {
          let cached = 0
          return {
            add: (delta) =>
              Effect.andThen(
                replica.add(delta),
                Effect.map(replica.read, (sum) => {
                  cached = sum
                })
              ),
            read: Effect.sync(() => cached)
          }
        }
      })
    },
    {
      bug: "treats the last total that it received as the newest",
      finds: "went-back",
      strict: true,
      layer: Correct.make({ accept: (owner, current, told, id) => (owner === id ? current : told) })
    }
  ]
}

export const storedCounter: Trial = {
  name: "g-counter in a store",
  workload: "g-counter",
  options,
  control: Stored.layer,
  broken: [
    {
      bug: "trusts the reads of seq-kv, which may be old for ever",
      finds: "final-read-unacceptable",
      besides: ["final-reads-disagree"],
      layer: Layer.unwrap(SeqKv.use((store) => Stored.make(store)))
    }
  ]
}

/**
 * Like our own counter on seq-kv: each node has a key for its total, and reads the other keys in rounds. But no write
 * precedes a round, so a round may see the same stale values as the last.
 */
const readingRounds = Layer.unwrap(
  Effect.gen(function* () {
    const node = yield* Node
    const timers = yield* Timers
    const totals = (yield* SeqKv).collection({ key: Schema.String, value: Schema.Int })
    const turn = yield* Semaphore.make(1)
    const others = new Map<string, number>()
    let own = 0

    const readTotal = Effect.fnUntraced(function* (peer: string) {
      others.set(
        peer,
        Option.getOrElse(yield* totals.readOption(peer), () => 0)
      )
    })
    yield* timers.recur(
      "read the others' totals",
      Schedule.jittered(Schedule.spaced("500 millis")),
      Effect.forEach(node.peers, readTotal, { discard: true })
    )
    return Layer.mergeAll(
      Node.serve(Counter.add, ({ delta }) =>
        turn.withPermit(Effect.suspend(() => totals.write(node.id, (own += delta)))).pipe(Effect.as({}))
      ),
      Node.serve(Counter.read, () =>
        Effect.sync(() => ({ value: [...others.values()].reduce((sum, total) => sum + total, own) }))
      )
    )
  })
)

/** Maelstrom's seq-kv shows newer and newer states in the end, so that this bug passes there. */
export const staleCounter: Trial = {
  name: "g-counter in a stale store",
  workload: "g-counter",
  options: { ...options, kv: "stale" },
  control: perNode.layer("grow-only"),
  broken: [
    {
      bug: "reads the other nodes' totals without writing first",
      finds: "final-read-unacceptable",
      layer: readingRounds
    }
  ]
}

export const subtractingCounter: Trial = {
  name: "pn-counter",
  workload: "pn-counter",
  options: { ...options, faults },
  control: Correct.layer,
  broken: [
    {
      bug: "drops negative additions",
      finds: "final-read-unacceptable",
      layer: Correct.make({
        alter: (replica) => ({ ...replica, add: (delta) => (delta < 0 ? Effect.void : replica.add(delta)) })
      })
    },
    {
      bug: "treats the greater total as the newer",
      finds: "final-read-unacceptable",
      layer: Correct.make({ accept: (_owner, current, told) => (told.sum > current.sum ? told : current) })
    }
  ]
}
