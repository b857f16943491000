/**
 * Right nodes of unusual design, which no test may call wrong: they go through stores, a leader or a token, answer late
 * or out of order, refuse requests because of others, or spread values slowly.
 */
import type { Settings } from "../../../run/TestOptions.ts"
import type { WorkloadName } from "../../../workloads/Workloads.ts"

/** The options of a test with each fault. */
export const faults = {
  none: {},
  partition: { nemesis: ["partition"], nemesisInterval: "1 second" },
  pause: { nemesis: ["pause"], nemesisInterval: "1 second" },
  loss: { nemesis: ["loss"], nemesisInterval: "1 second" },
  crash: { nemesis: ["crash"], nemesisInterval: "2 seconds" }
} as const satisfies Readonly<Record<string, Settings>>
export type Fault = keyof typeof faults

export interface Design {
  /** The file in the folder `nodes`, and its arguments: first the name of the design. */
  readonly program: readonly [file: string, design: string, ...ReadonlyArray<string>]
  readonly workload: WorkloadName
  /** Operations per second. */
  readonly rate: number
  /** The faults that the design survives. Under each of them, requests may fail. */
  readonly survives: ReadonlyArray<Fault>
  /** Additional settings that the design needs. */
  readonly settings?: Settings
}

const network: ReadonlyArray<Fault> = ["partition", "pause"]
const lossy: ReadonlyArray<Fault> = [...network, "loss"]
const all: ReadonlyArray<Fault> = [...lossy, "crash"]

const ids = (design: string, survives: ReadonlyArray<Fault>): Design => ({
  program: ["ids.mjs", design],
  workload: "unique-ids",
  rate: 30,
  survives
})

const sets = (design: string, survives: ReadonlyArray<Fault>): ReadonlyArray<Design> => [
  { program: ["sets.mjs", design], workload: "broadcast", rate: 10, survives },
  { program: ["sets.mjs", design, "sum"], workload: "pn-counter", rate: 10, survives },
  { program: ["sets.mjs", design, "set"], workload: "g-set", rate: 10, survives }
]

const log = (design: string, survives: ReadonlyArray<Fault>): Design => ({
  program: ["logs.mjs", design],
  workload: "kafka",
  rate: 30,
  survives
})

const transactions = (design: string, survives: ReadonlyArray<Fault>): ReadonlyArray<Design> =>
  (["txn-rw-register", "txn-list-append", "lin-kv"] as const).map((workload) => ({
    program: ["transactions.mjs", design],
    workload,
    rate: 30,
    survives
  }))

export const designs: ReadonlyArray<Design> = [
  ids("a timestamp oracle", network),
  ids("blocks of ids from a store", all),
  ids("ranges from a leader", lossy),
  ids("late answers out of order", all),
  ids("lists as ids", all),
  ids("a token", ["pause"]),
  ids("a lease", all),
  ids("stamps of two clocks", all),
  ids("a withdrawn request for a lock", all),
  ids("ids through the stream of a blob", all),
  ...sets("slow gossip", lossy),
  ...sets("pulls what it lacks", lossy),
  ...sets("a ring", lossy),
  ...sets("one value in a store", all),
  ...sets("a key for each node", lossy),
  ...sets("waits for all nodes", lossy),
  ...sets("asks a majority", lossy),
  ...sets("a journal and a second node", all),
  ...sets("hinted handoff", lossy),
  ...sets("batches for a store", lossy),
  log("one value in a store for each log", all),
  log("a store and one mutex", all),
  log("a breaker for a late store", all),
  log("an owner for each log", lossy),
  log("a leader whose offsets have gaps", lossy),
  log("a leader that answers in batches", lossy),
  ...transactions("one value in a store", all),
  ...transactions("a lock that does not wait", lossy),
  ...transactions("a lock for each key that does not wait", lossy),
  ...transactions("optimistic transactions", lossy),
  ...transactions("refusals under load", lossy),
  ...transactions("conflicts by chance", lossy),
  ...transactions("a leader with copies", lossy),
  ...transactions("a chain", lossy),
  ...transactions("two phases", lossy),
  ...transactions("an owner for each key", lossy).filter(({ workload }) => workload === "lin-kv"),
  ...(["broadcast", "pn-counter", "kafka"] as const).map((workload): Design => ({
    program: ["../programs/keeps-files.mjs", workload],
    workload,
    rate: 30,
    survives: ["pause", "crash"],
    settings: { nodeCount: 1, concurrency: 4 }
  })),
  {
    program: ["transactions.mjs", "reads that repair copies"],
    workload: "txn-rw-register",
    rate: 60,
    survives: lossy,
    settings: { nodeCount: 5, maxTxnLength: 1 }
  }
]
