/** Assigns each log to the node that owns it. */
import { Context, Effect, Layer } from "effect"
import { Node, type NodeId } from "../../index.ts"
import { fnv1a, murmurMix } from "../../internal.ts"

/** Returns the owner of a log. All nodes compute the same owner, without messages. */
export type OwnerOf = (key: string) => NodeId

export class Ownership extends Context.Service<Ownership, OwnerOf>()("glomers/challenges/log/Ownership") {
  /** Applies a rule, such as {@link rendezvous}, to the nodes of the cluster. */
  static readonly layer = (rule: (nodeIds: ReadonlyArray<NodeId>) => OwnerOf): Layer.Layer<Ownership, never, Node> =>
    Layer.effect(
      Ownership,
      Effect.map(Node, ({ nodeIds }) => rule(nodeIds))
    )
}

/**
 * Rendezvous hashing (Thaler and Ravishankar, 1996): the owner is the node with the highest hash of node and key. It
 * spreads logs evenly over the nodes without a table.
 */
export const rendezvous =
  (nodeIds: ReadonlyArray<NodeId>): OwnerOf =>
  (key) =>
    nodeIds.reduce((owner, id) => (hash(`${id}/${key}`) > hash(`${owner}/${key}`) ? id : owner))

/** The rule by which the first node owns all logs. */
export const firstNode =
  (nodeIds: ReadonlyArray<NodeId>): OwnerOf =>
  () =>
    nodeIds[0]!

/** Hashes a text by FNV-1a and a final mix, without which the last characters would hardly affect the high bits. */
const hash = (text: string): number => murmurMix(fnv1a(text))
