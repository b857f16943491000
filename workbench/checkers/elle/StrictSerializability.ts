/**
 * Strict serializability, proved by a certificate: a serial order of the transactions that agrees with real time and
 * explains every read.
 *
 * No model forbids such a history, so the search for anomalies can be skipped. If no order is found, nothing follows.
 * The search is not trusted: the transactions are replayed in the order that it found.
 */
import { Groups, IntList } from "../../data/IntList.ts"
import { append } from "../../data/MultiMap.ts"
import { firstIndex } from "../../data/Sorted.ts"
import {
  endOf,
  externalAccesses,
  type MicroOperation,
  ownWriteBefore,
  type Transaction,
  type TransactionHistory
} from "./Transaction.ts"
import { lastWriters, listOrder, requestedWriters, writersOf } from "./Versions.ts"
import { changedTransactions } from "./Warnings.ts"

/**
 * Whether the transactions are proved to be strictly serializable and leave nothing else to report: a transaction read
 * another transaction's write, no value was written twice to a key, no reply differs from its request, and no client
 * continued after an unknown outcome.
 */
export const isProvedStrictlySerializable = (history: TransactionHistory): boolean => {
  const order = serialOrder(history)
  return (
    order !== undefined &&
    explainsHistory(history, order) &&
    isConnected(history) &&
    hasUniqueWrites(history) &&
    endsWithUnknown(history) &&
    changedTransactions(history).length === 0
  )
}

/** Whether the order agrees with real time, and a replay on a single copy of each key reproduces every read. */
const explainsHistory = ({ initial, keys }: TransactionHistory, order: ReadonlyArray<Transaction>): boolean => {
  const written = keys.values.map((): Array<number> => [])
  const replay = ({ elements, key, kind, transaction, value, version }: MicroOperation): boolean => {
    const versions = written[key]!
    if (kind === "w") {
      versions.push(version)
    }
    const isLatest = versions.length === 0 ? value === initial : version === versions.at(-1)
    const isWhole = elements?.every((element, index) => element === versions[index]) ?? true
    return transaction.status !== "ok" || (isLatest && isWhole)
  }
  let lastBegun = -1
  return order.every(({ completion, invocation, microOperations, status }) => {
    lastBegun = Math.max(lastBegun, invocation.index)
    return (status !== "ok" || completion!.index > lastBegun) && microOperations.every(replay)
  })
}

/** Whether a transaction read a write of a committed transaction. */
const isConnected = (history: TransactionHistory): boolean =>
  history.reads.some(({ isExternal, version }) => isExternal && writersOf(history).writers[version] !== undefined)

/** Whether every value was written once and on request, and no value equals the initial value. */
const hasUniqueWrites = (history: TransactionHistory): boolean => {
  const { ambiguous, writers } = requestedWriters(history)
  const isUnique = ({ kind, transaction, value, version }: MicroOperation): boolean =>
    kind === "r" || (writers[version] === transaction && value !== history.initial)
  return (
    ambiguous.length === 0 &&
    history.transactions.every((each) => each.requested.every(isUnique) && each.microOperations.every(isUnique))
  )
}

/** Whether no process continued after a transaction of unknown outcome, which may have taken place later. */
const endsWithUnknown = ({ transactions }: TransactionHistory): boolean => {
  const unknown = transactions.filter(({ status }) => status === "info")
  const stops = new Map(unknown.map(({ invocation }) => [invocation.process, invocation.index]))
  return transactions.every(({ invocation }) => invocation.index <= (stops.get(invocation.process) ?? Infinity))
}

/**
 * Finds a serial order of the transactions that took place. If the result is undefined, such an order may still exist.
 *
 * Finding an order is NP-complete (Papadimitriou, "The Serializability of Concurrent Database Updates", 1979), since
 * either of two writes of a key may have come first. But real histories rarely leave this open for long. So each
 * transaction is scheduled as late as possible, when it is due. Right before it come the transactions that must precede
 * it: the writers of the versions that it read, the readers of the versions that it overwrites, and the writers of the
 * same keys that ended too early to come later.
 *
 * If transactions would have to precede each other, a write was scheduled too early. The schedule is rolled back to
 * that write, and the transaction that was about to overwrite it goes first from then on. Solvers learn from conflicts
 * in the same way (Marques-Silva, Sakallah, "GRASP: A Search Algorithm for Propositional Satisfiability", 1999), also
 * for histories (Tan et al., "Cobra: Making Transactional Key-Value Stores Verifiably Serializable", 2020).
 */
const serialOrder = (history: TransactionHistory): ReadonlyArray<Transaction> | undefined => {
  const { initial, keys, versions } = history
  const jobs = jobsOf(history)
  const readsOf = versionsRead(history)
  const writerOf = Array<Job | undefined>(versions.size).fill(undefined)
  /** When the last reader of each version began. */
  const lastRead = new Int32Array(versions.size).fill(-1)
  for (const job of jobs) {
    readsOf(job).forEach((version) => (lastRead[version] = Math.max(lastRead[version]!, began(job))))
    writesOf(job).forEach((version) => (writerOf[version] = job))
  }
  const readers = ranksBy(jobs, versions.size, readsOf)
  const writersOfKey = ranksBy(jobs, keys.values.length, (job) => writesOf(job).map((each) => versions.first(each)))

  const order: Array<Job> = []
  /** The versions of each key in the schedule so far. The last version is current. */
  const written = keys.values.map((_, key) => [versions.add(key, initial)])
  const writtenTo = (version: number): Array<number> => written[versions.first(version)]!
  /** All jobs before this index are scheduled. */
  let next = 0
  /** The jobs that conflicts have put before a job. */
  const predecessors = new Map<Job, Array<Job>>()
  /** The conflicts so far. The last remaining choice of each conflict is in force. */
  const lessons: Array<{ readonly choices: Array<Choice>; readonly length: number }> = []

  /** The first unscheduled job in a group, other than `job`, that is due before `until`. */
  const waiting = ({ members, offsets }: Groups, group: number, job: Job, until: number): Job | undefined => {
    const end = offsets[group + 1]!
    for (let index = firstIndex(offsets[group]!, end, (at) => members[at]! >= next); index < end; index++) {
      const other = jobs[members[index]!]!
      if (other.due >= until || (other !== job && other.place < 0)) {
        return other.due < until ? other : undefined
      }
    }
    return undefined
  }

  const obstacleTo = (job: Job): Obstacle | undefined => {
    const first = predecessors.get(job)?.find(({ place }) => place < 0)
    const missing = readsOf(job).find((version) => writtenTo(version).at(-1) !== version)
    if (first !== undefined || missing !== undefined) {
      return { job: first ?? writerOf[missing!] }
    }
    for (const version of writesOf(job)) {
      // A job that writes the key, and is due before the last reader of this version began, must come first.
      const writer = waiting(writersOfKey, versions.first(version), job, lastRead[version]!)
      const hidden = writtenTo(version).at(-1)!
      const reader = waiting(readers, hidden, job, Infinity)
      if (writer !== undefined || reader !== undefined) {
        return writer === undefined ? { job: reader, hidden } : { job: writer }
      }
    }
    return undefined
  }

  /**
   * Resolves a conflict among jobs that each wait for the next job: applies a choice and rolls the schedule back. If no
   * choice remains, an earlier conflict gets its next choice. Returns false if all choices are exhausted.
   */
  const resolve = (conflict: ReadonlyArray<Obstacle>): boolean => {
    const choices = conflict.flatMap(({ hidden = -1 }, index): Choice | [] => {
      const [first, hasty] = [conflict[index - 1]?.job, writerOf[hidden]]
      // If a value was written twice, its writer can be an unscheduled job.
      const isOpen = first && hasty && hasty.place >= 0 && hasty.due >= began(first) && !readsOf(first).includes(hidden)
      return isOpen ? { first, hasty } : []
    })
    const byPlace = choices.toSorted((left, right) => left.hasty.place - right.hasty.place)
    lessons.push({ choices: byPlace, length: byPlace[0]?.hasty.place ?? 0 })
    while (lessons.at(-1)?.choices.length === 0) {
      lessons.pop()
      const wrong = lessons.at(-1)?.choices.pop()
      if (wrong !== undefined) {
        predecessors.get(wrong.hasty)?.pop()
      }
    }
    const lesson = lessons.at(-1)
    if (lesson !== undefined) {
      const { first, hasty } = lesson.choices.at(-1)!
      append(predecessors, hasty, first)
      for (const job of order.splice(lesson.length)) {
        job.place = -1
        writesOf(job).forEach((version) => writtenTo(version).pop())
        next = Math.min(next, job.rank)
      }
    }
    return lesson !== undefined
  }

  /** The job that is due, followed by the jobs that it waits for in turn. */
  let path: Array<Obstacle> = []
  for (let furthest = 0, fruitless = 0; order.length < jobs.length; fruitless++) {
    while (jobs[next]!.place >= 0) {
      next++
    }
    path[0] ??= { job: jobs[next] }
    const job = path.at(-1)!.job!
    const obstacle = obstacleTo(job)
    if (obstacle === undefined) {
      job.place = order.push(job) - 1
      writesOf(job).forEach((version) => writtenTo(version).push(version))
      path.pop()
      fruitless = order.length > furthest ? 0 : fruitless
      furthest = Math.max(furthest, order.length)
      continue
    }
    // A read cannot be explained if its version has no writer, or was already overwritten.
    if (obstacle.job === undefined || obstacle.job.place >= 0 || fruitless > maxFruitlessSteps) {
      return undefined
    }
    const known = path.findIndex((step) => step.job === obstacle.job)
    path.push(obstacle)
    if (known !== -1 || began(obstacle.job) > jobs[next]!.due) {
      if (!resolve(path.slice(Math.max(0, known)))) {
        return undefined
      }
      path = []
    }
  }
  return order.map(({ transaction }) => transaction)
}

/** The ranks of the jobs in each of `count` groups, in order. */
const ranksBy = (jobs: ReadonlyArray<Job>, count: number, groupsOf: (job: Job) => ReadonlyArray<number>): Groups => {
  const size = jobs.reduce((sum, job) => sum + groupsOf(job).length, 0)
  const [groups, ranks] = [new IntList(size), new IntList(size)]
  for (const job of jobs) {
    for (const group of groupsOf(job)) {
      groups.push(group)
      ranks.push(job.rank)
    }
  }
  return new Groups(count, groups, ranks)
}

/** The search gives up after this many steps without a longer schedule than ever before. */
const maxFruitlessSteps = 10_000

/** A job that must be scheduled first. If `hidden` is set, the job must read this version before it is replaced. */
interface Obstacle {
  readonly job: Job | undefined
  readonly hidden?: number
}

/** A way to resolve a conflict: schedule `first` before `hasty`, which was scheduled too early. */
interface Choice {
  readonly first: Job
  readonly hasty: Job
}

/**
 * A transaction to schedule. Times are indexes of history entries.
 *
 * - `due`: when the transaction or its first reader ended. It had taken place by then.
 * - `rank`, `place`: its index among all jobs, and its index in the schedule or -1.
 */
interface Job {
  readonly transaction: Transaction
  readonly due: number
  readonly rank: number
  place: number
}

/** The committed transactions, and the transactions of unknown outcome whose writes were read, sorted by `due`. */
const jobsOf = (history: TransactionHistory): ReadonlyArray<Job> => {
  const writers = lastWriters(history, ["ok", "info"], externalAccesses)
  const hasJob = new Uint8Array(history.transactions.length)
  const jobs: Array<Job> = []
  const observe = (transaction: Transaction | undefined, reader: Transaction): void => {
    if (transaction !== undefined && hasJob[transaction.index] === 0) {
      hasJob[transaction.index] = 1
      jobs.push({ transaction, due: endOf(reader), rank: jobs.length, place: -1 })
    }
  }
  for (const reader of history.committed) {
    observe(reader, reader)
    for (const { elements, version } of reader.microOperations) {
      for (const seen of elements ?? [version]) {
        observe(writers[seen], reader)
      }
    }
  }
  return jobs
}

const began = ({ transaction }: Job): number => transaction.invocation.index

/**
 * The external versions that a job read. An append also reads the element before it, if a list reveals that. Like
 * {@link writesOf}, they are not stored: two lists for each of a million jobs would take 100 MB.
 */
const versionsRead = (history: TransactionHistory): ((job: Job) => ReadonlyArray<number>) => {
  const { initial, versions } = history
  const elementBefore = new Int32Array(versions.size).fill(-1)
  for (const [key, list] of listOrder(history).versions) {
    list.forEach((version, index) => (elementBefore[version] = list[index - 1] ?? versions.add(key, initial)))
  }
  return ({ transaction: { microOperations, status } }) => {
    const read: Array<number> = []
    for (const operation of microOperations) {
      const { isExternal, kind, version } = operation
      if (kind === "r" && isExternal && status === "ok") {
        read.push(version)
      } else if (kind === "w" && elementBefore[version] !== -1 && ownWriteBefore(operation) === undefined) {
        read.push(elementBefore[version]!)
      }
    }
    return read
  }
}

/** The external versions that a job wrote. */
const writesOf = ({ transaction }: Job): ReadonlyArray<number> => {
  const written: Array<number> = []
  for (const { isExternal, kind, version } of transaction.microOperations) {
    if (kind === "w" && isExternal) {
      written.push(version)
    }
  }
  return written
}
