/** Every strategy answers every request before Maelstrom's clients give up, whatever has stopped answering. */
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { TestClock } from "effect/testing"
import type { WorkloadName } from "../../src/challenges/Official.ts"
import { challenges } from "../../src/challenges/registry.ts"
import * as DiskChoice from "../../src/services/storage/DiskChoice.ts"
import type { TestBody } from "../../src/services/transport/TestTransport.ts"
import * as TestCluster from "../support/services/TestCluster.ts"

const counter = () => [{ type: "add", delta: 1 }, { type: "read" }]

const transactions = (write: string) => (n: number) => [
  { type: "txn", txn: [[write, n, n]] },
  { type: "txn", txn: [["r", n, null]] }
]

/** One request of each kind, for the number `n`. */
const requestsOf: Record<WorkloadName, (n: number) => ReadonlyArray<TestBody>> = {
  echo: (n) => [{ type: "echo", echo: n }],
  "unique-ids": () => [{ type: "generate" }],
  broadcast: (n) => [{ type: "broadcast", message: n }, { type: "read" }],
  "g-counter": counter,
  "pn-counter": counter,
  "g-set": (n) => [{ type: "add", element: n }, { type: "read" }],
  kafka: (n) => [
    { type: "send", key: `k${n}`, msg: n },
    { type: "poll", offsets: { [`k${n}`]: 0 } },
    { type: "commit_offsets", offsets: { [`k${n}`]: 0 } },
    { type: "list_committed_offsets", keys: [`k${n}`] }
  ],
  "lin-kv": (n) => [
    { type: "write", key: n, value: n },
    { type: "cas", key: n, from: n, to: 0, create_if_not_exists: true },
    { type: "read", key: n }
  ],
  "txn-list-append": transactions("append"),
  "txn-rw-register": transactions("w")
}

const strategies = Array.dedupeWith(
  challenges.flatMap(({ id, strategies, workload }) =>
    Object.entries(strategies).map(([name, { layer, levels }]) => ({ id, name, layer, levels, workload }))
  ),
  (one, other) => one.layer === other.layer
)

const isStore = (name: string) => !/^n\d$/.test(name)

describe.each([
  { fault: "peers and stores are silent", durability: "replicated", isLost: () => true },
  { fault: "stores are silent and disks hang", durability: "synced", isLost: isStore }
] as const)("while $fault", ({ durability, isLost }) => {
  it.effect.each(strategies)(
    "$name of $id answers every request within five seconds",
    ({ layer, levels, name, workload }) =>
      Effect.gen(function* () {
        // As on the command line, a level that a strategy does not implement has no effect.
        const { level } = DiskChoice.make({ levels, name }, { durability })
        const cluster = yield* TestCluster.start(layer, { durability: level })
        // Raft elects its leader meanwhile.
        yield* TestClock.adjust("500 millis")
        yield* cluster.lose(({ dest }) => isLost(dest))
        cluster.nodeIds.forEach((id) => cluster.disk(id).letSyncs("hang"))

        const waiting = new Set<readonly [string, TestBody]>(
          Array.cartesian(cluster.nodeIds, [1, 2].flatMap(requestsOf[workload]))
        )
        for (const request of waiting) {
          const ask = cluster.node(request[0]).ask(request[1])
          yield* Effect.forkChild(Effect.map(ask, () => waiting.delete(request)))
        }
        yield* Effect.replicateEffect(TestClock.adjust("1 second"), 5)
        assert.deepStrictEqual([...waiting], [])
        // Otherwise each replica would wait for its last sync, in real time.
        cluster.nodeIds.forEach((id) => cluster.disk(id).letSyncs("succeed"))
      })
  )
})
