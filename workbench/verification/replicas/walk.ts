/**
 * A long random walk through writes, restarts and changes of the network, which ends with a quiet time. Each walk has
 * only some kinds of fault, as in the swarm test, but many more of them than whole nodes have time for.
 *
 * No node may show an effect before a surviving cause, even though a restart waives `isolation`. At `synced` and
 * `replicated`, a restarted node must not hide a value that it has shown. In the end, replicas that reach each other
 * must have the same state, even if two records have one offset. They may differ in the logs that they have retired.
 */
import { Array, type Random } from "effect"
import type { Fault } from "../../../src/challenges/Guarantees.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { DurabilityLevel } from "../../../src/services/storage/Durability.ts"
import { nodeIds as idsOf } from "../../run/TestOptions.ts"
import * as Draw from "../../world/time/Draw.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import type { Problem } from "../swarm/Outcome.ts"
import type { Design } from "./Designs.ts"
import * as Trial from "./Trial.ts"

export const walk = (design: Design, level: DurabilityLevel, seed: string): ReadonlyArray<Problem> => {
  const random = Seeds.random(seed, "walk")
  const nodeIds = idsOf(Draw.pick(random, [3, 3, 3, 4, 5]))
  const trial = Trial.make(design, level, nodeIds, random)
  const possible = level === "synced" ? [...optional, "diskFailure" as const] : optional
  const faults: ReadonlyArray<Fault> = ["restart", "partition", ...possible.filter(() => Draw.chance(random, 0.5))]
  const has = (fault: Fault) => faults.includes(fault)
  const anyNode = () => Draw.pick(random, nodeIds)
  const victim = anyNode()
  const restarting = () => (has("overlappingRestarts") ? anyNode() : victim)
  const start = (id: NodeId) => trial.start(id, has("clockSkew") ? Draw.pick(random, clocksAt(trial.now())) : 0)
  const pauses = Draw.pick(random, paces)
  const pause = () => trial.pass(Draw.integerBelow(random, Draw.pick(random, pauses)))
  const down = new Set<NodeId>()

  const write = () => trial.write(anyNode())
  const changeNetwork = () =>
    trial.setNetwork({
      cut: drawCut(nodeIds, random),
      loss: has("loss") ? Draw.pick(random, [0, 0.3]) : 0,
      late: has("reorder") ? Draw.pick(random, [0, 0.3]) : 0
    })
  /** The first write of a node comes before the node has heard from any peer, or soon after. */
  const restart = (id = restarting()) => (start(id), down.delete(id), trial.write(id), pause(), trial.write(id))
  const crash = (id = restarting()) => (trial.crash(id), down.add(id))
  const dieWhileStarting = (id = restarting()) => (start(id), trial.pass(Draw.integerBelow(random, 400)), crash(id))
  const restartElsewhere = () => (changeNetwork(), restart())
  const moves = [write, write, write, changeNetwork, changeNetwork, restart, restartElsewhere, crash, dieWhileStarting]
  if (has("diskFailure")) {
    moves.push(() => trial.hangDisk(restarting(), Draw.integerBelow(random, Trial.lateMillis)))
  }

  for (let left = Draw.pick(random, [8, 16, 40]); left > 0; left--) {
    Draw.pick(random, moves)()
    pause()
  }

  // From now on, only the lasting faults remain.
  const stayingDown = has("crashStop") ? [...down].slice(-1) : []
  Array.difference(down, stayingDown).forEach(start)
  const cut = has("linkFailure") ? drawCut(nodeIds, random) : []
  trial.setNetwork({ cut })
  trial.pass(has("reorder") || has("diskFailure") ? Trial.lateMillis : 0)
  trial.expectArrival()
  nodeIds.forEach(trial.write)
  trial.expectArrival()
  trial.pass(quietMillis)
  trial.expectAgreement()
  return trial.problems(faults)
}

const optional = ["overlappingRestarts", "clockSkew", "loss", "reorder", "crashStop", "linkFailure"] as const

/** How far a node's clock is ahead. Each start draws again. A machine without a battery always starts at one time. */
const clocksAt = (now: number) => [0, 10_000, 10_000, -2_000, -now, -now, -3_600_000]

/** The upper bounds of the pauses between the moves of a hurried walk, and of a walk in which nodes often recover. */
const paces = [
  [1, 60, 200, 200, 1_000],
  [60, 200, 1_000, 4_000, 8_000]
]

const quietMillis = 30_000

/** No link, the links of one node, or any links, in one direction or in both. */
const drawCut = (nodeIds: ReadonlyArray<NodeId>, random: Random.Random): ReadonlyArray<Trial.Link> => {
  const links = Trial.linksOf(nodeIds)
  const node = Draw.pick(random, nodeIds)
  const some = Draw.pick(random, [
    [],
    links.filter(([src]) => src === node),
    links.filter(([, dest]) => dest === node),
    Draw.shuffle(random, links).slice(0, Draw.pick(random, [1, 1, 2, 3]))
  ])
  return Draw.chance(random, 0.5)
    ? some
    : some.flatMap(([src, dest]): Array<Trial.Link> => [
        [src, dest],
        [dest, src]
      ])
}
