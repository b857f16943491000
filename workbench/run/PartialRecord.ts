/** Keeps the messages and logs of a test up to the failure of a node, which leaves the test without a verdict. */
import { Effect } from "effect"
import { found } from "../checkers/findings/Finding.ts"
import { lastLines, type NodeFailed } from "../world/hosts/NodeFailed.ts"
import type { NodeHost, RunningNode } from "../world/hosts/NodeHost.ts"
import type { Network } from "../world/network/Network.ts"

/** Returns a host that watches the nodes of another, and the parts of the record that `at` finds for a failure. */
export const watch = (watched: NodeHost, { journal }: Network) => {
  const nodes: Array<RunningNode> = []
  /** The length of the journal when each node failed. Other nodes keep sending to it for a moment. */
  const ends = new Map<string, number>()
  const host: NodeHost = {
    start: (id) =>
      Effect.map(watched.start(id), (node) => {
        nodes.push(node)
        const noteEnd = Effect.sync(() => ends.set(id, ends.get(id) ?? journal.length))
        return { ...node, failure: Effect.tapError(node.failure, () => noteEnd) }
      })
  }
  /** The races that all nodes have reported so far. */
  const races = Effect.suspend(() =>
    Effect.forEach(nodes, ({ id, races = Effect.succeed([]) }) =>
      Effect.map(races, (all) => all.map((accesses) => ({ node: id, accesses })))
    )
  ).pipe(Effect.map((ofNodes) => ofNodes.flat()))
  const at = Effect.fnUntraced(function* ({ log, node, text }: NodeFailed) {
    return {
      journal: journal.slice(0, ends.get(node)),
      logs: yield* Effect.all(Object.fromEntries(nodes.map((each) => [each.id, each.log]))),
      races: yield* races,
      stopped: found({ kind: "node-failed", node, problem: text, log: lastLines(log) })
    }
  })
  return { host, races, at }
}
