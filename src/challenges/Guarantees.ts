/**
 * What a strategy guarantees under faults. Each `challenge.ts` declares this beside the strategy's layer, mostly with
 * one of the sets below. The tables of `docs/guarantees.md`, the command's remarks on `--durability` and the swarm test
 * read these declarations.
 */
import type { DurabilityLevel } from "../internal.ts"
import type { WorkloadName } from "./Official.ts"

/** A strategy passes all {@link checks} under all {@link faults}, alone or combined, unless it lists an exception. */
export interface Guarantees {
  /** The levels of `--durability` that the strategy implements. Without this field, it always runs at `memory`. */
  readonly levels?: ReadonlyArray<DurabilityLevel>
  /** Whether a crash loses no acknowledged write at any level, because the data is in a store or there is none. */
  readonly survivesCrash?: true
  /** A node answers a request if it reaches these needs, whatever else is out of reach. */
  readonly needs: { readonly read: Needs; readonly write: Needs }
  /** After its start, a node must reach these needs once before it answers these kinds or types of request. */
  readonly start?: { readonly needs: Needs; readonly before: ReadonlyArray<string>; readonly unlessJournal?: true }
  /** A read includes every write that is this old, if the writing and the reading node both reach `through`. */
  readonly readAge: { readonly seconds: number; readonly through: Needs }
  readonly exceptions?: ReadonlyArray<Exception>
  readonly assumes?: Assumptions
}

/** The gentler conditions that some designs need for their guarantees. */
export interface Assumptions {
  /** Nodes race for one value in a store, so the store has to be close by. */
  readonly nearbyStore?: true
  /** A message may grow with the state, so the links have to be fast. */
  readonly fastLinks?: true
  /** A peer gets only one batch in this many milliseconds, so the load has to fit into such batches. */
  readonly batchMillis?: number
}

/** A node reaches another server if that server is up, and their link works in both directions. */
export type Needs = ReadonlyArray<
  | ("the store" | "a peer" | "a third of the nodes" | "a majority" | "every node" | "every link")
  | ("the first node" | "the log's owner" | "a majority's leader" | "a direct link" | "any route")
>

/** Each of these `faults` can break the checks that the exception `waives`. All other checks still hold. */
export interface Exception {
  /** If the list is empty, the checks can fail without any fault. */
  readonly faults: ReadonlyArray<Fault>
  /** The exception applies only if this fault occurs too, and only at these levels. */
  readonly onlyWith?: Fault
  readonly onlyAt?: ReadonlyArray<DurabilityLevel>
  readonly waives: ReadonlyArray<Check>
  readonly consequence: string
}

/** The properties that the swarm test checks, in the words of the manual. */
export const checks = {
  availability: "Every request succeeds if its node reaches what the request needs.",
  progress: "At least some of those requests succeed.",
  freshness: "A read is no older than guaranteed.",
  monotonicReads: "A node never hides data that it has shown.",
  durability: "Every acknowledged write is visible in the end.",
  uniqueness: "No write is applied twice, and no id or offset is given out twice.",
  consistency: "The workload's checker finds no other anomaly, such as a poll that skips a record.",
  isolation: "Transactions obey the strategy's consistency models, where those are stronger than the challenge's.",
  convergence: "All replicas agree in the end.",
  noCrash: "Every node starts, keeps running, and logs no error.",
  boundedWork: "The work is bounded."
} as const
export type Check = keyof typeof checks

/**
 * The workloads in which a check has nothing to look at. Echoes and ids are no data, and a register does not show
 * whether a write was applied twice. In `lin-kv`, `consistency` is linearizability, which covers the other checks.
 */
export const notChecked: { readonly [Name in Check]?: ReadonlyArray<WorkloadName> } = {
  freshness: ["echo", "unique-ids", "lin-kv"],
  monotonicReads: ["echo", "unique-ids", "lin-kv"],
  durability: ["echo", "unique-ids", "lin-kv"],
  uniqueness: ["echo", "txn-rw-register", "lin-kv"],
  consistency: ["unique-ids"],
  convergence: ["echo", "unique-ids"]
}

/** All faults, in the words of the manual. The faults from `lastingPartition` on last as long as the load does. */
export const faults = {
  partition: "a partition",
  loss: "lost messages",
  duplicate: "duplicated messages",
  reorder: "delayed messages",
  pause: "a paused node",
  restart: "a restart",
  overlappingRestarts: "a restart before another node has recovered from its own restart or first start",
  clockSkew: "a wrong clock",
  diskFailure: "a disk that fails or hangs",
  diskFull: "a full disk",
  storeStall: "a stalled store",
  staleRead: "a stale read of the store",
  lastingPartition: "a lasting partition into two parts",
  multiwayPartition: "a lasting partition into many parts",
  linkFailure: "a link that stays cut",
  asymmetricPartition: "a lasting one-way cut",
  crashStop: "a node that stays down",
  storePartition: "a store that only some nodes reach"
} as const
export type Fault = keyof typeof faults

/**
 * What a level means for every strategy that runs at it. A write can be lost once this many of its `holders` have lost
 * their data. A node that `startsEmpty` answers reads while it catches up, and so can hide data that it has shown.
 */
export const ofLevels = {
  memory: { holders: 1, startsEmpty: true, needs: [], startNeeds: [] },
  synced: { holders: 1, startsEmpty: false, needs: [], startNeeds: [] },
  replicated: { holders: 2, startsEmpty: false, needs: ["a peer"], startNeeds: ["every node"] }
} as const

/** The same guarantees with further exceptions. */
export const except = (guarantees: Guarantees, ...exceptions: ReadonlyArray<Exception>): Guarantees => ({
  ...guarantees,
  exceptions: [...(guarantees.exceptions ?? []), ...exceptions]
})

/** Reads and writes have the same needs, and a read includes every acknowledged write. */
export const upToDate = (...needs: Needs): Guarantees => ({
  needs: { read: needs, write: needs },
  readAge: { seconds: 0, through: [] }
})

/** A node answers from its own replica, and writes reach the other replicas later. */
export const eventual = (seconds: number, ...through: Needs): Guarantees => ({
  needs: { read: [], write: [] },
  readAge: { seconds, through }
})

export const forgets = (...waives: ReadonlyArray<Check>): Exception => ({
  faults: ["restart"],
  waives,
  consequence: "The node loses its state, and does not get it back."
})

export const appliesTwice = (...waives: ReadonlyArray<Check>): Exception => ({
  faults: ["duplicate"],
  waives,
  consequence: "A write can be applied twice."
})

/** One node has all data, in its memory or on its disk. */
export const local: Guarantees = { ...upToDate(), levels: ["memory", "synced"] }

/** A store has all data. */
export const stored: Guarantees = { ...upToDate("the store"), survivesCrash: true }

/** All nodes change the same value of a store, by compare-and-set. */
export const racing: Guarantees = except(
  { ...stored, assumes: { nearbyStore: true } },
  {
    faults: [],
    waives: ["availability"],
    consequence: "Nodes race for one value in the store, so a request can time out."
  }
)

/**
 * The guarantees of `services/replication`. The repair goes hop by hop, and relies on random peers. So a write is
 * occasionally late on a long route, and a few nodes among many are slow to meet.
 */
export const replicated: Guarantees = except(
  { ...eventual(10, "a third of the nodes", "any route"), levels: ["memory", "synced", "replicated"] },
  {
    faults: ["overlappingRestarts"],
    onlyAt: ["replicated"],
    waives: ["monotonicReads"],
    consequence: "The nodes may have been the only holders of data that they have shown."
  }
)

/** Without a disk, a node learns from its peers which positions of a log it has used. */
export const reusesPositions: Exception = {
  faults: ["overlappingRestarts"],
  onlyAt: ["memory", "replicated"],
  waives: ["uniqueness", "consistency"],
  consequence:
    "A node may use a position that was used or read before. A reader can then skip a record that the replicas keep."
}

/** Replication in the order of Lamport clocks. A node must catch up before it answers the requests `before`. */
export const leaderless = (...before: ReadonlyArray<string>): Guarantees =>
  except(
    { ...replicated, ...eventual(10, "every node"), start: { needs: ["a majority"], before, unlessJournal: true } },
    { faults: ["crashStop"], waives: ["durability"], consequence: "Later writes are kept, but no read shows them." },
    reusesPositions,
    { ...reusesPositions, faults: ["clockSkew"], onlyWith: "restart", onlyAt: ["memory"] }
  )

/** The guarantees of `services/raft`. */
export const raft: Guarantees = except(
  { ...upToDate("a majority's leader"), levels: ["memory", "synced"] },
  {
    faults: ["restart"],
    onlyAt: ["memory"],
    waives: [
      "availability",
      "progress",
      "freshness",
      "monotonicReads",
      "durability",
      "uniqueness",
      "consistency",
      "isolation",
      "convergence",
      "noCrash"
    ],
    consequence: "The node forgets its vote and its entries, so committed writes can be lost, and a node can stop."
  }
)
