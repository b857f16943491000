/**
 * Holds a cell to the rule of recovery in `docs/durability.md`. A first run measures the load of the busiest link. A
 * second run gives every link twice that speed, adds the fault, and keeps up the load until the rule's time is over.
 */
import { Array, Effect } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { isClient } from "../../record/isClient.ts"
import { succeedWithinSeconds } from "../swarm/Availability.ts"
import { arriveWithinSeconds, missedWrites } from "../swarm/Freshness.ts"
import { stores } from "../swarm/Lasting.ts"
import { dependsOn } from "../swarm/Subjects.ts"
import { isSameRead } from "../swarm/Views.ts"
import type { Sighting } from "../swarm/Witness.ts"
import type { Cell } from "./Cells.ts"
import * as Cluster from "./Cluster.ts"

/** The characters a second of the slowest link on which recovery is promised. */
const minLinkSpeed = 50_000

/** The seconds for which the load goes on after the last of the promised times. */
const secondsAfter = 4

interface Outcome {
  readonly linkSpeed: number
  /** The seconds in which the spare capacity of a link carries the missing data. */
  readonly carrySeconds: number
  readonly problems: ReadonlyArray<string>
  /** Whether a replicating node has asked a peer for its whole state. */
  readonly hasFetchedSnapshot: boolean
}

interface Options {
  /** A value above 1 makes the links slower than the rule assumes, to show that the checks can fail. */
  readonly slowdown?: number
  /** Whether the missing data are the whole state, and not only the writes during the fault. */
  readonly missesAll?: boolean
}

/** Runs a cell. */
export const run = Effect.fnUntraced(function* (cell: Cell, seed: string, options: Options = {}) {
  const { missesAll = alwaysMissesAll(cell), slowdown = 1 } = options
  const missingSeconds = cell.faultSeconds + (missesAll ? cell.secondsBefore : 0)
  const steady = yield* Cluster.run(cell, seed, Infinity, measure)
  const linkSpeed = Math.max(2 * steady.linkLoad, minLinkSpeed)
  const carrySeconds = (missingSeconds * steady.writeLoad) / (linkSpeed - steady.linkLoad)
  let hasFetchedSnapshot = false
  const problems = yield* Cluster.run(cell, seed, linkSpeed / slowdown, (cluster) => {
    // Only short messages are parsed, which includes the request for a part of a snapshot.
    cluster.network.observer = ({ message, size }) => {
      hasFetchedSnapshot ||= size < 200 && message.body.type.startsWith("snapshot of ")
    }
    return recover(cell, cluster, steady, carrySeconds)
  })
  return { linkSpeed, carrySeconds, problems, hasFetchedSnapshot } satisfies Outcome
})

interface Steady {
  /** The characters a second on the busiest link, and in the requests of all clients. */
  readonly linkLoad: number
  readonly writeLoad: number
  /** The sender on the busiest link, or its receiver if the sender is a store. */
  readonly node: NodeId
  readonly hasPeerMessages: boolean
}

const measure = Effect.fnUntraced(function* ({ load, network, seconds }: Cluster.Cluster) {
  const [from, to] = [1, 5]
  const links = new Map<string, number>()
  let written = 0
  network.observer = ({ event, message: { dest, src }, size }) => {
    if (event === "send" && from <= seconds() && seconds() < to && !isClient(dest)) {
      if (isClient(src)) {
        written += size
      } else {
        links.set(`${src} ${dest}`, (links.get(`${src} ${dest}`) ?? 0) + size)
      }
    }
  }
  yield* load(to)
  const [link, characters] = [...links].reduce((busiest, other) => (other[1] > busiest[1] ? other : busiest))
  const [src, dest] = link.split(" ") as [NodeId, NodeId]
  return {
    linkLoad: characters / (to - from),
    writeLoad: written / (to - from),
    node: stores.includes(src) ? dest : src,
    hasPeerMessages: [...links.keys()].some((ends) => !stores.some((store) => ends.includes(store)))
  } satisfies Steady
})

/** A node without a disk lacks all data. So does a node of 5b that stands in for an owner. */
const alwaysMissesAll = ({ fault, subject }: Cell): boolean =>
  fault === "restart without a disk" || (fault === "cut" && subject.strategy.needs.read.includes("the store"))

const recover = Effect.fnUntraced(function* (cell: Cell, cluster: Cluster.Cluster, steady: Steady, carry: number) {
  const { damaged, failures, load, until, witness } = cluster
  const { faultSeconds, secondsBefore } = cell
  const faultEnd = secondsBefore + faultSeconds
  const succeedFrom = faultEnd + succeedWithinSeconds + carry
  const arriveFrom = faultEnd + arriveWithinSeconds + carry
  const end = arriveFrom + secondsAfter

  // A node without a disk loses the writes that it has not yet passed on.
  const mayBeLost = ({ ended, node }: Sighting) =>
    cell.fault === "restart without a disk" && node === steady.node && Math.abs(ended - secondsBefore) < 1
  const isDue = (write: Sighting, second: number) =>
    second >= arriveFrom && write.ended + cell.subject.strategy.readAge.seconds < second && !mayBeLost(write)
  // Other reads cross the links, so reading the writes of many seconds would add to the load.
  const looks = cell.subject.strategy.needs.read.length === 0 ? [arriveFrom + 0.001, end] : []

  yield* Effect.all(
    [
      load(end),
      Effect.andThen(until(secondsBefore), strike(cell, cluster, steady, faultEnd)),
      ...looks.map((second) =>
        Effect.andThen(
          until(second),
          readLatest(cluster, (write) => isDue(write, second))
        )
      )
    ],
    { concurrency: "unbounded" }
  )
  const due = witness.requests.filter(({ seconds }) => seconds >= succeedFrom)
  const failed = due.filter(({ outcome }) => outcome !== "answered")
  return [
    ...failures,
    ...damaged,
    ...(failed.length === 0
      ? []
      : [`${failed.length} of ${due.length} requests fail from ${succeedFrom.toFixed(2)} s on`]),
    ...missedWrites(witness, (write, read) => isDue(write, read.began))
  ]
})

/** Puts the fault in force until this second. */
const strike = (cell: Cell, cluster: Cluster.Cluster, { hasPeerMessages, node }: Steady, end: number) => {
  const { network, nodes, seconds } = cluster
  const meanwhile = cluster.until(end)
  const interfering = (interference: NonNullable<typeof network.interference>) =>
    Effect.sync(() => void (network.interference = interference))
  switch (cell.fault) {
    // Three times the load for half of the time adds as much data as the other faults hold up.
    case "burst":
      return Effect.andThen(
        cluster.until(end - cell.faultSeconds / 2),
        Effect.all([cluster.load(end), cluster.load(end)], { concurrency: 2, discard: true })
      )
    case "stall":
      return dependsOn(cell.subject, "the store")
        ? interfering({
            isCut: () => false,
            fateOf: (_, dest, drawn) =>
              drawn.map((millis) => (stores.includes(dest) ? Math.max(millis, 1000 * (end - seconds())) : millis))
          })
        : cluster.paused(node, meanwhile)
    // If the nodes exchange no messages, as in the counter, the node is cut off from its store instead.
    case "cut": {
      const others = hasPeerMessages ? nodes : stores
      const isCut = (one: NodeId, other: NodeId) => one === node && others.includes(other) && seconds() < end
      return interfering({
        isCut: (src, dest) => isCut(src, dest) || isCut(dest, src),
        fateOf: (_, __, drawn) => drawn
      })
    }
    default:
      return cluster.crashed(node, meanwhile)
  }
}

/** Asks every node for the latest write of each node that is due. */
const readLatest = ({ clientOf, nodes, witness }: Cluster.Cluster, isDue: (write: Sighting) => boolean) =>
  Effect.suspend(() => {
    const writes = witness.sightings.filter((one) => one.view.writes !== undefined && isDue(one))
    const latest = nodes.flatMap((id) => writes.findLast(({ node }) => node === id) ?? [])
    const reads = Array.dedupeWith(
      latest.map(({ view }) => view.read),
      isSameRead
    )
    return Effect.forEach(Array.cartesian(nodes, reads), ([id, read]) => Effect.ignore(clientOf(id).call(...read)), {
      concurrency: "unbounded"
    })
  })
