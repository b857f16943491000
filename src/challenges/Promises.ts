/**
 * What a strategy promises under faults. Each `challenge.ts` declares this beside the strategy's layer, mostly with one
 * of the sets below. The tables of `docs/durability.md`, the command's remarks on `--durability` and the sweep of all
 * strategies read these declarations.
 */
import type { DurabilityLevel } from "../services/storage/Durability.ts"

/** A strategy survives all {@link faults}, alone or combined, at each of its levels, unless it lists an exception. */
export interface Promises {
  /** The levels of `--durability` that it implements. Without them, one of the next two fields applies. */
  readonly levels?: ReadonlyArray<DurabilityLevel>
  /** Whether all acknowledged writes survive a crash that clears the memory of the nodes. */
  readonly survivesCrash?: true
  /** Whether the nodes acknowledge from memory, whatever `--durability` says. */
  readonly ignoresDurability?: true

  /** A node answers a request if it reaches these, whatever else is out of reach. */
  readonly needs: { readonly read: Needs; readonly write: Needs }
  /** A read includes every write that is this old, if the nodes of both reach what the write travels `through`. */
  readonly readAge: { readonly seconds: number; readonly through: Needs }
  readonly exceptions?: ReadonlyArray<Exception>

  /** Whether nodes race for one value in a store, so only some of their requests are sure to succeed. */
  readonly races?: true
  /** Whether a message may grow with the state, so the strategy needs fast links. */
  readonly hasUnboundedMessages?: true
  /** If a node sends a peer only one batch in this many milliseconds, which limits the load that it can carry. */
  readonly batchMillis?: number
}

export type Need = "the store" | "a peer" | "a majority" | "the first node" | "every node"
export type Needs = ReadonlyArray<Need>

/** Each of these `faults` breaks the promises. A further field narrows the exception. */
export interface Exception {
  readonly faults: ReadonlyArray<Fault>
  readonly onlyWith?: Fault
  readonly onlyAt?: DurabilityLevel
  readonly consequence: string
}

/** All faults, in the words of the manual. The last four go on for as long as the load does. */
export const faults = {
  partition: "a partition",
  loss: "lost messages",
  duplicate: "duplicated messages",
  reorder: "delayed messages",
  pause: "a paused node",
  restart: "a restart",
  clock: "a wrong clock",
  disk: "a disk that fails or hangs",
  stall: "a stalled store",
  stale: "a stale read of the store",
  cut: "a node that stays cut off",
  oneWay: "a lasting one-way cut",
  gone: "a node that stays down",
  storeCut: "a store that only some nodes reach"
} as const
export type Fault = keyof typeof faults

/** The same promises with further exceptions. */
export const except = (promises: Promises, ...exceptions: ReadonlyArray<Exception>): Promises => ({
  ...promises,
  exceptions: [...(promises.exceptions ?? []), ...exceptions]
})

/** Every request needs the same, and a read includes every acknowledged write. */
export const upToDate = (...needs: Needs): Promises => ({
  needs: { read: needs, write: needs },
  readAge: { seconds: 0, through: [] }
})

/** A node answers from its own copy, and writes reach the other copies later. */
export const eventual = (seconds: number, ...through: Needs): Promises => ({
  needs: { read: [], write: [] },
  readAge: { seconds, through }
})

export const forgets: Exception = {
  faults: ["restart"],
  consequence: "The node loses its state, and does not get it back."
}

export const appliesTwice: Exception = { faults: ["duplicate"], consequence: "A write can be applied twice." }

/** One node has all data, in its memory or on its disk. */
export const local: Promises = { ...upToDate(), levels: ["memory", "synced"] }

/** A store has all data. */
export const stored: Promises = { ...upToDate("the store"), survivesCrash: true }

/** All nodes change the same value of a store, by compare-and-set. */
export const racing: Promises = { ...stored, races: true }

/** The promises of `services/replication`. */
export const replicated: Promises = except(
  { ...eventual(10, "a peer"), levels: ["memory", "synced", "replicated"] },
  {
    faults: ["cut", "oneWay", "gone"],
    onlyWith: "restart",
    onlyAt: "replicated",
    consequence: "The restarted node answers no request until it has reached every peer."
  }
)

/** Replication in the order of Lamport clocks, in which a write has its place once every node has passed it. */
export const leaderless: Promises = except(
  { ...replicated, ...eventual(10, "every node") },
  { faults: ["gone"], consequence: "Reads return no new data." },
  {
    faults: ["cut", "oneWay"],
    onlyWith: "restart",
    onlyAt: "memory",
    consequence: "The restarted node accepts no write until it has reached a majority."
  },
  {
    faults: ["clock"],
    onlyWith: "restart",
    onlyAt: "memory",
    consequence: "The node may use a position again, so its copy can differ from the others for good."
  }
)

/** The promises of `services/raft`. */
export const raft: Promises = except(
  { ...upToDate("a majority"), levels: ["memory", "synced"] },
  {
    faults: ["restart"],
    onlyAt: "memory",
    consequence: "The node forgets its vote and its entries, so committed writes can be lost."
  }
)
