/**
 * The memory of a node of challenge 5: append-only logs, and how far consumers have processed them. Also assigns each
 * log to the node that owns it.
 */
import { Effect, Schema } from "effect"
import { Json } from "../../protocol/Json.ts"
import type { NodeId } from "../../protocol/NodeId.ts"
import type { HandlersOf } from "../../protocol/Rpcs.ts"
import { type Kafka, Offsets } from "../../protocol/WorkloadCalls.ts"
import { fnv1a, murmurMix } from "../../services/replication/hash.ts"
import type { Journal } from "../../services/storage/Journal.ts"

/** Records of several logs as `[offset, record]`, in order of their offsets. */
export type Records = { readonly [key: string]: ReadonlyArray<readonly [offset: number, record: Schema.Json]> }

/** Append-only logs by key, and the committed offset of each: the highest that any consumer has committed. */
export interface Logs extends ReturnType<typeof make> {}

/** Starts without records. */
export const make = () => {
  const logs = new Map<string, Array<Records[string][number]>>()
  const committed = new Map<string, number>()
  const logOf = (key: string) => {
    const log = logs.get(key) ?? []
    logs.set(key, log)
    return log
  }

  /** Keeps the offsets that are higher than the committed offsets. */
  const advancing = (offsets: Offsets) =>
    Object.entries(offsets).filter(([key, offset]) => offset > (committed.get(key) ?? -1))

  return {
    /**
     * Appends a record and returns its offset. Offsets are 0, 1, 2, …, except that `leftOut` numbers are skipped first.
     */
    append: (key: string, record: Schema.Json, leftOut = 0): number => {
      const log = logOf(key)
      const offset = (log.at(-1)?.[0] ?? -1) + 1 + leftOut
      log.push([offset, record])
      return offset
    },

    /** Adds a record that already has an offset, unless there is a record at that offset. */
    put: (key: string, offset: number, record: Schema.Json): void => {
      const log = logOf(key)
      const index = firstFrom(log, offset)
      if (log[index]?.[0] !== offset) {
        log.splice(index, 0, [offset, record])
      }
    },

    /** All records. */
    records: () => [...logs].flatMap(([key, log]) => log.map(([offset, record]) => [key, offset, record] as const)),

    /**
     * The records of each log from an offset on, within the limits. Logs without such records are left out. The time it
     * takes depends only on the number of returned records.
     */
    poll: (offsets: Iterable<readonly [key: string, offset: number]>, limits: PollLimits = defaultLimits): Records =>
      share([...offsets], limits, (from, most, key) => {
        const log = logs.get(key) ?? []
        const first = firstFrom(log, from)
        return log.slice(first, first + most)
      }),

    advancing,

    /** Commits offsets and returns those that have changed. Offsets only grow: a lower one is ignored. */
    commit: (offsets: Offsets): Offsets => {
      const advanced = advancing(offsets)
      for (const [key, offset] of advanced) {
        committed.set(key, offset)
      }
      return Object.fromEntries(advanced)
    },

    /** The committed offsets of these logs. Logs without one are left out. */
    committed: (keys: Iterable<string>): Offsets =>
      Object.fromEntries(Array.from(keys).flatMap((key) => (committed.has(key) ? [[key, committed.get(key)!]] : []))),

    /** All committed offsets, one per element. */
    commits: (): ReadonlyArray<Offsets> => Array.from(committed, ([key, offset]) => ({ [key]: offset }))
  }
}

/** The handlers for committed offsets. */
export type CommitHandlers = HandlersOf<typeof Kafka.commit_offsets | typeof Kafka.list_committed_offsets>

/** Answers every request except sends from the node's own copy, once the reply is as safe as `Durability` requires. */
export const handlers = (
  logs: Logs,
  { append, durable }: Journal<Offsets>
): CommitHandlers & HandlersOf<typeof Kafka.poll> => ({
  poll: Effect.fnUntracedEager(function* ({ offsets }) {
    const msgs = logs.poll(Object.entries(offsets))
    yield* durable
    return { msgs }
  }),
  commit_offsets: Effect.fnUntracedEager(function* ({ offsets }) {
    const advanced = logs.commit(offsets)
    if (Object.keys(advanced).length > 0) {
      yield* append(advanced)
    }
    yield* durable
    return {}
  }),
  list_committed_offsets: Effect.fnUntracedEager(function* ({ keys }) {
    const offsets = logs.committed(keys)
    yield* durable
    return { offsets }
  })
})

/** The maximum number of records in the reply to a poll: of one log, and of all logs together. */
export interface PollLimits {
  readonly perKey: number
  readonly total: number
}

/** A reply within these limits takes some tens of kilobytes. */
export const defaultLimits: PollLimits = { perKey: 512, total: 4_096 }

/** The first records of each log, as many as the limits allow. */
export const withinLimits = (
  polled: ReadonlyArray<readonly [key: string, records: Records[string]]>,
  limits: PollLimits = defaultLimits
): Records => share(polled, limits, (all, most) => all.slice(0, most))

/**
 * Divides the limit for all logs evenly among the remaining logs, so a log is not starved by others that always have
 * more records.
 */
const share = <A>(
  logs: ReadonlyArray<readonly [key: string, log: A]>,
  { perKey, total }: PollLimits,
  take: (log: A, most: number, key: string) => Records[string]
): Records => {
  let room = total
  const shared = logs.map(([key, log], index) => {
    const records = take(log, Math.min(perKey, Math.ceil(room / (logs.length - index))), key)
    room -= records.length
    return [key, records] as const
  })
  return Object.fromEntries(shared.filter(([, records]) => records.length > 0))
}

/**
 * The index of the first entry that is not before `place`, by binary search in entries that are sorted by place.
 * Returns the number of entries if there is no such entry.
 */
export const firstFrom = (
  entries: ReadonlyArray<readonly [place: number, ...rest: ReadonlyArray<unknown>]>,
  place: number
): number => {
  let low = 0
  let high = entries.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (entries[middle]![0] < place) {
      low = middle + 1
    } else {
      high = middle
    }
  }
  return low
}

/** Merges offsets: the highest of each key. */
export const highest = (all: Iterable<Offsets>): Offsets => {
  const merged = new Map<string, number>()
  for (const offsets of all) {
    for (const [key, offset] of Object.entries(offsets)) {
      merged.set(key, Math.max(offset, merged.get(key) ?? offset))
    }
  }
  return Object.fromEntries(merged)
}

/**
 * Records a value under a send's name, if the send has a name. Keeps only the latest 10,000 sends, which cover several
 * seconds: longer than a message can be in flight.
 */
export const remember = <A>(latest: Map<string, A>, name: string | undefined, value: A): void => {
  if (name !== undefined) {
    latest.set(name, value)
    const [oldest] = latest.keys()
    if (latest.size > 10_000) {
      latest.delete(oldest!)
    }
  }
}

/** An entry of a log on disk or in Raft: a record with its key, or committed offsets. */
export const Change = Schema.Union([Schema.Tuple([Schema.String, Json]), Offsets])
export type Change = typeof Change.Type

/** Returns the owner of a log, the same at every node. */
export type Ownership = (key: string) => NodeId

/**
 * Rendezvous hashing (Thaler and Ravishankar, 1996): the owner is the node with the highest hash of node and key. It
 * spreads logs evenly over the nodes without a table.
 */
export const rendezvous =
  (nodeIds: ReadonlyArray<NodeId>): Ownership =>
  (key) =>
    nodeIds.reduce((owner, id) => (hash(`${id}/${key}`) > hash(`${owner}/${key}`) ? id : owner))

/** The first node owns all logs. */
export const leader =
  (nodeIds: ReadonlyArray<NodeId>): Ownership =>
  () =>
    nodeIds[0]!

/** FNV-1a with a final mix, because the last characters of a text hardly affect its high bits otherwise. */
const hash = (text: string): number => murmurMix(fnv1a(text))
