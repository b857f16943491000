/**
 * Strict serializability, proved by a certificate: a serial order of the transactions that agrees with real time and in
 * which every read returns what it did.
 *
 * No model forbids such a history, so the search for anomalies can be skipped. If no order is found, nothing follows.
 * The search is not trusted: the transactions are run again in the order that it found.
 */
import { firstWhere } from "../collections/Sorted.ts"
import { Groups, IntList } from "../collections/IntList.ts"
import { append } from "../collections/MultiMap.ts"
import type { Transaction, TransactionHistory } from "./Transaction.ts"
import { changedTransactions } from "./Warnings.ts"

/**
 * Whether the transactions are proved to be strictly serializable and leave nothing else to report: a transaction read
 * what another one wrote, no value was written twice to a key, no reply differs from its request, and no client
 * continued after an unknown outcome.
 */
export const isProvedStrictlySerializable = (history: TransactionHistory): boolean => {
  const order = serialOrder(history)
  return (
    order !== undefined &&
    explainsReads(history, order) &&
    isAsInRealTime(order) &&
    isConnected(order) &&
    hasUniqueWrites(history) &&
    endsWithUnknown(history) &&
    changedTransactions(history).length === 0
  )
}

/** Runs the transactions in this order with one copy of each register or list. */
const explainsReads = ({ initial, keys, versions }: TransactionHistory, order: ReadonlyArray<Transaction>): boolean => {
  const current = Int32Array.from(keys.values, (_, key) => versions.add(key, initial))
  /** The version that each one replaced, which is the element before it in a list. */
  const previous = new Int32Array(versions.size)
  const isContent = (elements: Int32Array, last: number): boolean => {
    let version = last
    for (let index = elements.length - 1; index >= 0; index--) {
      if (elements[index] !== version) {
        return false
      }
      version = previous[version]!
    }
    return versions.second(version) === initial
  }
  let isRight = true
  for (const transaction of order) {
    transaction.visit((version, isWrite, _, elements) => {
      const key = versions.first(version)
      if (isWrite) {
        previous[version] = current[key]!
        current[key] = version
      } else if (transaction.status === "ok") {
        isRight &&= current[key] === version && (elements === undefined || isContent(elements, version))
      }
    })
  }
  return isRight
}

/** Whether no transaction had ended before an earlier one in the order began. */
const isAsInRealTime = (order: ReadonlyArray<Transaction>): boolean => {
  let latest = -1
  return order.every(({ completion, invocation, status }) => {
    latest = Math.max(latest, invocation.index)
    return status !== "ok" || completion!.index > latest
  })
}

/** Whether a committed transaction read a write of another one. */
const isConnected = (order: ReadonlyArray<Transaction>): boolean => {
  const written = new Set<number>()
  return order.some(({ externalReads, externalWrites, status }) => {
    for (const { version } of status === "ok" ? externalWrites : []) {
      written.add(version)
    }
    return externalReads.some(({ version }) => written.has(version))
  })
}

/** Whether every value was written once, and none equals the initial value. */
const hasUniqueWrites = ({ initial, transactions, versions }: TransactionHistory): boolean => {
  const writers = new Int32Array(versions.size).fill(-1)
  let isUnique = true
  for (const transaction of transactions) {
    transaction.visitRequested((version, isWrite) => {
      if (isWrite) {
        isUnique &&= writers[version] === -1 && versions.second(version) !== initial
        writers[version] = transaction.index
      }
    })
  }
  for (const transaction of transactions) {
    transaction.visit((version, isWrite) => {
      isUnique &&= !isWrite || writers[version] === transaction.index
    })
  }
  return isUnique
}

/** Whether no process continued after a transaction of unknown outcome, which may have taken place later. */
const endsWithUnknown = ({ transactions }: TransactionHistory): boolean => {
  const unknown = new Map(
    transactions
      .filter(({ status }) => status === "info")
      .map(({ invocation }) => [invocation.process, invocation.index])
  )
  return transactions.every(({ invocation }) => invocation.index <= (unknown.get(invocation.process) ?? Infinity))
}

/**
 * Finds a serial order of the committed transactions, with those of unknown outcome that they read from. If the result
 * is undefined, there can still be such an order. In most histories without one, this shows early.
 *
 * Finding an order is NP-complete (Papadimitriou, "The Serializability of Concurrent Database Updates", 1979), since
 * either of two writes of a key may have come first. But systems that keep one rarely leave this open for long. So each
 * transaction is scheduled as late as possible, in the order in which they ended. Right before it come the transactions
 * that have to precede it: those it read from, those that still have to read what it overwrites, and those that wrote
 * the same key and ended too early to come later.
 *
 * If transactions would have to precede each other, one of their writes was scheduled too early. The schedule is taken
 * back to that write, and the transaction that was about to overwrite it goes first from then on. Solvers learn from
 * conflicts in the same way (Marques-Silva, Sakallah, "GRASP: A Search Algorithm for Propositional Satisfiability",
 * 1999), also for histories (Tan et al., "Cobra: Making Transactional Key-Value Stores Verifiably Serializable", 2020).
 */
const serialOrder = (history: TransactionHistory): ReadonlyArray<Transaction> | undefined => {
  const { initial, keys, transactions, versions } = history
  if (
    transactions.length > sampleSize &&
    serialOrder({ ...history, transactions: transactions.slice(0, sampleSize) }) === undefined
  ) {
    return undefined
  }
  const { began, byDue, due, lastRead, readers, reads, writerOf, writers, writes } = accessIndex(history)

  const order: Array<number> = []
  /** The place of each transaction in the order, or -1. */
  const places = new Int32Array(transactions.length).fill(-1)
  /** The current version of each key. */
  const current = Int32Array.from(keys.values, (_, key) => versions.add(key, initial))
  /** The number of transactions that still have to read each version. */
  const awaited = Int32Array.from(
    { length: versions.size },
    (_, version) => readers.offsets[version + 1]! - readers.offsets[version]!
  )
  /** The overwritten versions, the last one at the end. */
  const overwritten: Array<number> = []
  /** The first transaction in `byDue` that may not be scheduled. */
  let next = 0

  const schedule = (transaction: number): void => {
    places[transaction] = order.length
    order.push(transaction)
    for (let index = reads.offsets[transaction]!; index < reads.offsets[transaction + 1]!; index++) {
      awaited[reads.members[index]!]!--
    }
    for (let index = writes.offsets[transaction]!; index < writes.offsets[transaction + 1]!; index++) {
      const version = writes.members[index]!
      const key = versions.first(version)
      overwritten.push(current[key]!)
      current[key] = version
    }
  }

  /** Removes all but the first `length` transactions. */
  const shorten = (length: number): void => {
    while (order.length > length) {
      const transaction = order.pop()!
      places[transaction] = -1
      for (const version of reads.of(transaction)) {
        awaited[version]!++
      }
      for (const version of writes.of(transaction).toReversed()) {
        current[versions.first(version)] = overwritten.pop()!
      }
      while (next > 0 && due[byDue[next - 1]!]! >= due[transaction]!) {
        next--
      }
    }
  }

  /** The first other unscheduled transaction in the list that is due from `now` on and before `until`. */
  const left = (sorted: Int32Array, transaction: number, now: number, until: number): number | undefined => {
    let low = firstWhere(sorted, (other) => due[other]! >= now)
    for (; low < sorted.length && due[sorted[low]!]! < until; low++) {
      if (sorted[low] !== transaction && places[sorted[low]!] === -1) {
        return sorted[low]
      }
    }
    return undefined
  }

  /** For each transaction, those that were found to precede it. */
  const learned = new Map<number, Array<number>>()

  /** Finds what prevents a transaction from being next. All transactions due before `now` are scheduled. */
  const obstacleTo = (transaction: number, now: number): Obstacle | undefined => {
    const first = learned.get(transaction)?.find((other) => places[other] === -1)
    if (first !== undefined) {
      return { transaction: first }
    }
    for (let index = reads.offsets[transaction]!; index < reads.offsets[transaction + 1]!; index++) {
      const version = reads.members[index]!
      if (current[versions.first(version)] !== version) {
        return { transaction: writerOf[version]! }
      }
    }
    for (let index = writes.offsets[transaction]!; index < writes.offsets[transaction + 1]!; index++) {
      const version = writes.members[index]!
      const key = versions.first(version)
      // A transaction that writes the key, and ended before the last reader of this version began, must come first.
      const until = lastRead[version]!
      const earlier = until <= now ? undefined : left(writers.of(key), transaction, now, until)
      if (earlier !== undefined) {
        return { transaction: earlier }
      }
      const hidden = current[key]!
      const reader = awaited[hidden] === 0 ? undefined : left(readers.of(hidden), transaction, now, Infinity)
      if (reader !== undefined) {
        return { transaction: reader, hidden }
      }
    }
    return undefined
  }

  /**
   * The conflicts so far, each with the choices that remain (the last one is in force) and the length of the schedule
   * before it.
   */
  const lessons: Array<{ readonly left: Array<Choice>; readonly length: number }> = []

  /**
   * Resolves a cycle of transactions each of which would have to come after the next: takes the schedule back and
   * applies one of the possible choices. If none remains, it tries another choice for an earlier conflict. Returns
   * false if there is none either.
   */
  const resolve = (cycle: ReadonlyArray<Obstacle>): boolean => {
    const choices = cycle.flatMap(({ hidden = -1 }, index): ReadonlyArray<Choice> => {
      const hasty = writerOf[hidden] ?? -1
      const first = cycle[index - 1]?.transaction
      const place = places[hasty] ?? -1
      // If a value was written twice, the writer can be another transaction, which is not scheduled.
      return first === undefined || place === -1 || due[hasty]! < began[first]! || reads.of(first).includes(hidden)
        ? []
        : [{ first, hasty, place }]
    })
    lessons.push({
      left: choices.toSorted((one, other) => one.place - other.place),
      length: Math.min(...choices.map(({ place }) => place))
    })
    for (let lesson = lessons.at(-1); lesson !== undefined; lesson = lessons.at(-1)) {
      const choice = lesson.left.at(-1)
      if (choice !== undefined) {
        append(learned, choice.hasty, choice.first)
        shorten(lesson.length)
        return true
      }
      lessons.pop()
      const wrong = lessons.at(-1)?.left.pop()
      if (wrong !== undefined) {
        learned.get(wrong.hasty)!.pop()
      }
    }
    return false
  }

  let furthest = 0
  let fruitless = 0
  while (next < byDue.length) {
    const earliest = byDue[next]!
    if (places[earliest] !== -1) {
      next++
      continue
    }
    const now = due[earliest]!
    const path: Array<Obstacle> = [{ transaction: earliest }]
    while (path.length > 0) {
      fruitless++
      const { transaction } = path.at(-1)!
      const obstacle = obstacleTo(transaction, now)
      if (obstacle === undefined) {
        schedule(transaction)
        path.pop()
        if (order.length > furthest) {
          furthest = order.length
          fruitless = 0
        }
        continue
      }
      // A version that is needed again after it was overwritten must have been written twice.
      if (fruitless > maxFruitlessSteps || places[obstacle.transaction] !== -1) {
        return undefined
      }
      const known = path.findIndex((step) => step.transaction === obstacle.transaction)
      path.push(obstacle)
      if (known !== -1 || began[obstacle.transaction]! > now) {
        if (!resolve(path.slice(Math.max(0, known)))) {
          return undefined
        }
        break
      }
    }
  }
  return order.map((index) => transactions[index]!)
}

/** The number of transactions to try first. Most histories without a serial order already show it there. */
const sampleSize = 300

/** The maximum number of steps after which the schedule must be longer than ever before. */
const maxFruitlessSteps = 10_000

/**
 * A transaction that must be scheduled before another one. If `hidden` is set, it still has to read this version, which
 * the other transaction would overwrite.
 */
interface Obstacle {
  readonly transaction: number
  readonly hidden?: number
}

/** A way to resolve a conflict: schedule `first` before `hasty`, which was scheduled too early, at `place`. */
interface Choice {
  readonly first: number
  readonly hasty: number
  readonly place: number
}

/**
 * An index of the external reads and writes of all transactions that took place: the committed ones, and those of
 * unknown outcome from which a committed one read. Reads of values that were never written are left out. An append
 * reads the element before it, if a list shows that. Transactions are identified by their indexes in the history, and
 * times are indexes of its entries.
 */
const accessIndex = (history: TransactionHistory) => {
  const { initial, keys, transactions, versions } = history
  const writerOf = externalWriters(history)
  const began = Int32Array.from(transactions, ({ invocation }) => invocation.index)
  const due = dueTimes(history, writerOf)
  const byDue = Int32Array.from(
    Array.from(due.keys())
      .filter((index) => due[index] !== -1)
      .toSorted((left, right) => due[left]! - due[right]!)
  )
  const lastRead = new Int32Array(versions.size).fill(-1)
  const elementBefore = elementsBefore(history)
  const [read, readBy, written, writtenBy, writtenKeys] = Array.from({ length: 5 }, () => new IntList())
  const addRead = (version: number, index: number) => {
    if (writerOf[version] !== -1 || versions.second(version) === initial) {
      read!.push(version)
      readBy!.push(index)
      lastRead[version] = Math.max(lastRead[version]!, began[index]!)
    }
  }
  for (const index of byDue) {
    const transaction = transactions[index]!
    transaction.visit((version, isWrite, isExternal) => {
      if (isWrite && elementBefore !== undefined && elementBefore[version] !== -1) {
        addRead(elementBefore[version]!, index)
      }
      if (isExternal && isWrite) {
        written!.push(version)
        writtenBy!.push(index)
        writtenKeys!.push(versions.first(version))
      } else if (isExternal && transaction.status === "ok") {
        addRead(version, index)
      }
    })
  }
  return {
    /** When each transaction began. */
    began,
    /** When each transaction, or the first one that read from it, ended. It had taken place by then. */
    due,
    /** All these transactions in the order in which they are due, as in the following groups. */
    byDue,
    /** The versions that each transaction read and wrote. */
    reads: new Groups(transactions.length, readBy!, read),
    writes: new Groups(transactions.length, writtenBy!, written),
    /** The transactions that read each version, and those that wrote each key. */
    readers: new Groups(versions.size, read!, readBy),
    writers: new Groups(keys.values.length, writtenKeys!, writtenBy),
    /** The transaction that wrote each version, or -1. */
    writerOf,
    /** When the last reader of each version began, or -1. */
    lastRead
  }
}

/** The version before each one in the longest list of its key that was read, or -1. Registers have none. */
const elementsBefore = (history: TransactionHistory): Int32Array | undefined => {
  const { initial, keys, over, transactions, versions } = history
  if (over === "registers") {
    return undefined
  }
  const longest: Array<Int32Array | undefined> = keys.values.map(() => undefined)
  for (const transaction of transactions) {
    if (transaction.status === "ok") {
      transaction.visit((version, _, __, elements) => {
        const key = versions.first(version)
        if (elements !== undefined && elements.length > (longest[key]?.length ?? 0)) {
          longest[key] = elements
        }
      })
    }
  }
  const before = new Int32Array(versions.size).fill(-1)
  for (const [key, elements] of longest.entries()) {
    elements?.forEach((version, index) => {
      before[version] = elements[index - 1] ?? versions.add(key, initial)
    })
  }
  return before
}

// This creates no objects, since every history is searched for a serial order first.
const externalWriters = ({ transactions, versions }: TransactionHistory): Int32Array => {
  const writerOf = new Int32Array(versions.size).fill(-1)
  for (const transaction of transactions) {
    if (transaction.status !== "fail") {
      transaction.visit((version, isWrite, isExternal) => {
        if (isWrite && isExternal) {
          writerOf[version] = transaction.index
        }
      })
    }
  }
  return writerOf
}

/** Transactions that did not have to take place are never due (-1). */
const dueTimes = ({ transactions }: TransactionHistory, writerOf: Int32Array): Int32Array => {
  const due = Int32Array.from(transactions, ({ completion, status }) => (status === "ok" ? completion!.index : -1))
  for (const reader of transactions) {
    if (reader.status === "ok") {
      const ended = reader.completion!.index
      const see = (version: number) => {
        const writer = writerOf[version]!
        if (writer !== -1 && (due[writer] === -1 || due[writer]! > ended)) {
          due[writer] = ended
        }
      }
      reader.visit((version, isWrite, isExternal, elements) => {
        if (elements !== undefined) {
          elements.forEach(see)
        } else if (!isWrite && isExternal) {
          see(version)
        }
      })
    }
  }
  return due
}
