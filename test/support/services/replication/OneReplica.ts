/** The node `n1` of three, alone with messages that a test sends it in the names of the others. */
import { Context, Effect, Layer, Random, Schema } from "effect"
import { TestClock } from "effect/testing"
import { maxJsonDepth } from "../../../../src/protocol/Limits.ts"
import { Node } from "../../../../src/services/Node.ts"
import { Storage } from "../../../../src/services/storage/Storage.ts"
import { Timers } from "../../../../src/services/Timers.ts"
import * as Flush from "../../../../src/services/replication/Flush.ts"
import * as Replication from "../../../../src/services/replication/Replication.ts"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import * as LogRecorder from "../LogRecorder.ts"
import * as TestNode from "../TestNode.ts"
import type { TestBody } from "../../../../src/services/transport/TestTransport.ts"
import { settle } from "../settle.ts"

/** The counts of a node that has no items of the three logs. */
export const none = [0, 0, 0]

/** JSON that no node accepts as an item. */
export const tooDeep: unknown = JSON.parse("[".repeat(maxJsonDepth + 1) + "]".repeat(maxJsonDepth + 1))

/** A node that replicates integers. */
export const start = Effect.fnUntraced(function* (topology: Topology.Topology = Topology.direct, strict?: boolean) {
  const recorder = LogRecorder.make()
  const { context, node } = yield* TestNode.services({
    id: "n1",
    nodeIds: ["n0", "n1", "n2"],
    settings: recorder.layer
  })
  const delivered: Array<readonly [string, number]> = []
  const merged: Array<number> = []
  const replication = yield* Replication.make({
    name: "numbers",
    item: Schema.Int,
    strict,
    topology,
    flush: Flush.immediately,
    deliver: (item, origin) => void delivered.push([origin.node, item]),
    snapshots: { element: Schema.Int, take: () => [7], merge: (elements) => void merged.push(...elements) }
  }).pipe(
    Effect.provide([Layer.succeed(Node, Context.get(context, Node)), Storage.layerNone, Timers.layer, recorder.layer]),
    // A replica asks a random peer when it starts, and does not ask the same peer again at once.
    Random.withSeed("one replica")
  )
  // Skips the requests that the node sends when it starts.
  const before = node.sent.length
  /** The current log of each node, so a report counts items of n0, n1 and n2. */
  const logs = [
    [0, 1],
    [1, replication.origin.incarnation],
    [2, 1]
  ] as const
  /** Delivers gossip. Fields that `body` omits describe a peer without items or questions. */
  const send = (src: string, body: { readonly [key: string]: unknown }, type = "replicate numbers") =>
    Effect.andThen(node.deliver(src, "n1", { logs, have: none, runs: [], ...body, type } as TestBody), settle)
  const sentTo = (dest: string) =>
    node.sent
      .slice(before)
      .filter(({ body, dest: to }) => to === dest && body.type.startsWith("replicate"))
      .map(({ body }) => body)
  const warnings = () => recorder.entries.filter(({ level }) => level === "Warn").map(({ text }) => text)
  /** Advances time until the node drops the items that all nodes have. It drops them when messages arrive. */
  const truncate = Effect.repeat(
    Effect.andThen(TestClock.adjust("5 seconds"), () => send("n0", {})),
    { times: 1 }
  )
  return Object.assign(replication, { delivered, logs, merged, node, send, sentTo, truncate, warnings })
})

/** How many items of the logs of n0, n1 and n2 a message of `n1` reports. */
export const countsIn = (body: { readonly [key: string]: unknown } | undefined): ReadonlyArray<number> => {
  const have = body!["have"] as ReadonlyArray<number>
  const logs = body!["logs"] as number | ReadonlyArray<readonly [number, number]>
  return typeof logs === "number" ? have : [0, 1, 2].map((node) => have[logs.findLastIndex(([of]) => of === node)] ?? 0)
}

/** The items in a message, by the index of their node. */
export const itemsIn = (body: { readonly [key: string]: unknown } | undefined) => {
  const logs = body!["logs"] as number | ReadonlyArray<readonly [number, number]>
  const runs = body!["runs"] as ReadonlyArray<readonly [number, number, ReadonlyArray<unknown>]>
  return runs.map(([log, first, items]) => [typeof logs === "number" ? log : logs[log]![0], first, items])
}
