/**
 * Every pattern of cut links in a small cluster, in which one idle node has a write that the other nodes lack: first
 * because its push was lost, and then because a node has restarted.
 */
import { Array } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { nodeIds as idsOf } from "../../run/TestOptions.ts"
import * as Draw from "../../world/time/Draw.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import type { Problem } from "../swarm/Outcome.ts"
import type { Design } from "./Designs.ts"
import * as Trial from "./Trial.ts"

export interface Pattern {
  readonly nodeIds: ReadonlyArray<NodeId>
  readonly down: ReadonlyArray<NodeId>
  /** The links that stay cut, each in one direction. */
  readonly links: ReadonlyArray<Trial.Link>
  readonly writer: NodeId
}

/** All patterns, with one node down or none, in which the design declares that the write arrives at some other node. */
export const patterns = (design: Design, size: number): ReadonlyArray<Pattern> => {
  const nodeIds = idsOf(size)
  return [[], ...nodeIds.map(Array.of)].flatMap((down) => {
    const up = Array.difference(nodeIds, down)
    return subsetsOf(Trial.linksOf(up)).flatMap((links) => {
      const isJoined = Trial.joins(design, nodeIds, { down, links })
      return up
        .filter((writer) => up.some((reader) => reader !== writer && isJoined(writer, reader)))
        .map((writer) => ({ nodeIds, down, links, writer }))
    })
  })
}

/**
 * Loses the push of a write, and expects the write in time. The seed draws the cuts, restarts and writes before it, so
 * each node's record of its peers' progress may be old or new. Then a node that has got the write restarts, although
 * the links stay cut, and must get the write again.
 */
export const run = (
  design: Design,
  { down, links, nodeIds, writer }: Pattern,
  seed: string
): ReadonlyArray<Problem> => {
  const random = Seeds.random(seed, `cuts ${down} ${links} ${writer}`)
  const trial = Trial.make(design, "memory", nodeIds, random)
  const sometimes = (act: () => void) => {
    if (Draw.chance(random, 0.5)) {
      act()
      trial.pass(Draw.integerBelow(random, Draw.pick(random, [500, 12_000])))
    }
  }
  const anyNode = () => Draw.pick(random, nodeIds)
  const beginPattern = () => (down.forEach(trial.crash), trial.setNetwork({ cut: links }))
  const isDeaf = Draw.chance(random, 0.5)
  const ofWriter = Trial.linksOf(nodeIds).filter(([src, dest]) => src === writer || (isDeaf && dest === writer))

  sometimes(beginPattern)
  sometimes(() => trial.start(Draw.pick(random, Array.difference(nodeIds, down))))
  sometimes(() => trial.write(anyNode()))
  trial.setNetwork({ cut: [...(Draw.chance(random, 0.5) ? links : []), ...ofWriter] })
  sometimes(() => trial.write(anyNode()))
  trial.write(writer)
  trial.pass(200 + Draw.integerBelow(random, Draw.pick(random, [500, 12_000])))
  beginPattern()
  trial.expectArrival()
  trial.pass(Draw.integerBelow(random, 12_000))
  const isJoined = Trial.joins(design, nodeIds, { down, links })
  const readers = nodeIds.filter((id) => id !== writer && isJoined(writer, id))
  trial.start(Draw.pick(random, readers))
  trial.expectArrival()
  return trial.problems([
    "partition",
    "restart",
    "linkFailure",
    "asymmetricPartition",
    ...down.map(() => "crashStop" as const)
  ])
}

const subsetsOf = <A>(items: ReadonlyArray<A>): ReadonlyArray<ReadonlyArray<A>> =>
  Array.makeBy(2 ** items.length, (bits) => items.filter((_, index) => (bits >> index) % 2 === 1))
