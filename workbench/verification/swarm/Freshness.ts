/** A write arrives at the other nodes in the guaranteed time, while the load and the lasting faults go on. */
import { Array, Effect } from "effect"
import { ofLevels } from "../../../src/challenges/Guarantees.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Connection } from "../../world/clients/Client.ts"
import { mayLose } from "./Losses.ts"
import type { Outcome } from "./Outcome.ts"
import { disturbedUntil, nodeInCharge } from "./Reach.ts"
import type { Sighting } from "./Witness.ts"

/** A write that the trouble has held up arrives this long after it. */
export const arriveWithinSeconds = 10

type Run = Pick<Outcome, "subject" | "conditions" | "sightings" | "crashes">

export const problems = (run: Run): ReadonlyArray<string> =>
  missedWrites(run, (write, read) => dueAt(run, write, read.node, read.ended) < read.began)

/** Describes each read that lacks an earlier write, although that write `isDue`. */
export const missedWrites = (
  run: Pick<Run, "sightings">,
  isDue: (write: Sighting, read: Sighting) => boolean
): ReadonlyArray<string> =>
  [...Map.groupBy(run.sightings, ({ view }) => view.of).values()].flatMap((same) => {
    const writes = same.filter(isWrite)
    return same.filter(isRead).flatMap((read) => {
      const earlier = writes.filter((write) => write.ended < read.began)
      const lacking = firstLacking(read, earlier, (write) => isDue(write, read))
      return lacking === undefined
        ? []
        : [
            `${read.view.of} at ${read.node} at ${read.began.toFixed(2)} s lacks ${lacking.view.writes}, ` +
              `which ${lacking.node} acknowledged at ${lacking.ended.toFixed(2)} s`
          ]
    })
  })

/**
 * Asks every node for the last write of each node, until it shows that write or the write is overdue. The workload
 * alone may never read it again.
 */
export const awaitArrival = (
  run: Run,
  connect: (node: NodeId) => Connection,
  seconds: () => number
): Effect.Effect<void> =>
  Effect.suspend(() => {
    const { nodes } = run.conditions
    const writes = run.sightings.filter(isWrite)
    const awaitAt = Effect.fnUntraced(function* (node: NodeId) {
      const due = (write: Sighting) => dueAt(run, write, node, Infinity)
      const isAwaited = (write: Sighting) => due(write) < Infinity
      const latest = nodes.flatMap(
        (writer) => writes.findLast((write) => write.node === writer && isAwaited(write)) ?? []
      )
      const deadline = Math.max(...latest.map(due))
      for (const { view } of Array.dedupeWith(latest, (one, other) => one.view.of === other.view.of)) {
        const same = writes.filter((write) => write.view.of === view.of)
        for (let pause = 0.5; ; pause *= 2) {
          const began = seconds()
          yield* Effect.ignore(connect(node).call(...view.read))
          const read = run.sightings.findLast(
            (one) => one.node === node && one.began === began && one.view.of === view.of
          )
          if (began > deadline || (read !== undefined && firstLacking(read, same, isAwaited) === undefined)) {
            break
          }
          yield* Effect.sleep(1000 * Math.min(pause, deadline + 0.01 - seconds()))
        }
      }
    })
    return Effect.forEach(nodes, awaitAt, { concurrency: "unbounded", discard: true })
  })

const isWrite = ({ view }: Sighting): boolean => view.writes !== undefined
const isRead = ({ view }: Sighting): boolean => view.lacks !== undefined

/** A write that is due, and that a read of the same thing does not include. */
const firstLacking = (
  { view }: Sighting,
  writes: ReadonlyArray<Sighting>,
  isDue: (write: Sighting) => boolean
): Sighting | undefined => {
  if (view.isSum) {
    let sum = 0
    return writes.find((write) => isDue(write) && view.lacks!((sum += write.view.writes!), () => false))
  }
  const precedes = (later: Sighting) => (value: number) =>
    writes.some((write) => write.view.writes === value && write.node === later.node && write.ended < later.began)
  return writes.find((write) => view.lacks!(write.view.writes!, precedes(write)) && isDue(write))
}

/** The time from which the reads of a node have to include a write, by the faults that have begun by `now`. */
const dueAt = (run: Run, write: Sighting, reader: NodeId, now: number): number => {
  const { conditions, subject } = run
  const { seconds, through } = subject.strategy.readAge
  if (mayLose(run, { ...write, log: write.view.log })) {
    return Infinity
  }
  // A writer that has restarted first has to get its write back from the node that holds it.
  const hasRestarted = run.crashes.some((crash) => crash.node === write.node && crash.seconds >= write.began)
  const needs = [...through, ...(hasRestarted ? ofLevels[conditions.durability].startNeeds : [])]
  const inCharge = nodeInCharge(conditions, needs, write.node, write.view.log)
  const until = (node: NodeId, partner: NodeId) => disturbedUntil(conditions, { node, needs, inCharge, partner }, now)
  const disturbed = Math.max(until(write.node, reader), until(reader, write.node))
  return seconds === 0 ? write.ended : Math.max(write.ended + seconds, disturbed + arriveWithinSeconds)
}
