/** Searches all states of small clusters of replicas and of Raft servers, and prints how many there were. */
import { Console, Effect } from "effect"
import * as Topology from "../../../src/services/replication/Topology.ts"
import { type Bounds, type Searched, searchStates } from "./searchStates.ts"
import * as raftMachine from "./raftMachine.ts"
import * as replicationMachine from "./replicationMachine.ts"

interface Row {
  readonly name: string
  readonly size: number
  readonly operations: number
  readonly bounds: Omit<Bounds, "atMost">
}

/** Raft with three nodes, two operations and a timer has too many states. */
const rows: ReadonlyArray<Row> = [
  { name: "replication", size: 2, operations: 3, bounds: { drops: 1, crashes: 1, timers: 0 } },
  { name: "replication", size: 3, operations: 2, bounds: { drops: 1, crashes: 0, timers: 1 } },
  { name: "Raft", size: 2, operations: 3, bounds: { drops: 1, crashes: 1, timers: 1 } },
  { name: "Raft", size: 3, operations: 2, bounds: { drops: 1, crashes: 1, timers: 0 } }
]

const search = ({ bounds, name, operations: count, size }: Row): Searched => {
  const atMost = { ...bounds, atMost: 50_000_000 }
  if (name === "Raft") {
    const operations = Array.from({ length: count }, (_, index) => (index % 2 === 0 ? "write" : "read"))
    return searchStates(raftMachine.make({ size, operations }), atMost)
  }
  const setting = { size, operations: count, topology: Topology.direct, hasSnapshots: true }
  return searchStates(replicationMachine.make(setting), atMost)
}

const columns =
  "nodes | operations | drops | crashes | timers | states | reached again | steps | orders | CPU seconds | states/s"

/** Prints a table, and fails if a search finds a problem. */
export const smallClusters = Effect.gen(function* () {
  yield* Console.log(`\n | ${columns}\n${"--- | ".repeat(11)}---`)
  for (const row of rows) {
    const { bounds, name, operations, size } = row
    const began = process.cpuUsage()
    const searched = search(row)
    const { system, user } = process.cpuUsage(began)
    const seconds = (user + system) / 1e6
    const { found, isComplete, pruned, states, steps } = searched
    if (!isComplete) {
      return yield* Effect.fail(`${name}: ${found?.wrong ?? "too many states"}\n${found?.path.join("\n")}`)
    }
    const orders = searched.orders()
    const { crashes, drops, timers } = bounds
    const cells = [size, operations, drops, crashes, timers, states, pruned, steps].map((count) =>
      count.toLocaleString("en")
    )
    const speed = Math.round(states / seconds).toLocaleString("en")
    yield* Console.log([name, ...cells, orders.toPrecision(2), seconds.toFixed(1), speed].join(" | "))
  }
})
