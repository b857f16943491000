/**
 * Transactions over registers or lists, as a history shows them, and the order of those that did not run concurrently.
 *
 * Histories have millions of reads and writes. They are stored in a few arrays of integers, and objects are created on
 * demand.
 */
import { IntList, PairIndex } from "../collections/IntList.ts"
import { calls, type History, type Operation } from "../history/History.ts"
import { ValueIndex } from "../json/JsonValue.ts"

/**
 * The transactions of a history, in the order of their completions.
 *
 * - `over`: whether they access registers or lists.
 * - `keys`, `values`, `versions`: what the numbers in micro-operations refer to.
 * - `initial`: the value of a register that was never written (null), or of an empty list.
 */
export interface TransactionHistory extends Pick<MicroOperationLists, "keys" | "values" | "versions" | "initial"> {
  readonly over: Objects
  readonly transactions: ReadonlyArray<Transaction>
}

/** Reads the transactions of a history. Micro-operations that do not have the form `[f, key, value]` are skipped. */
export const transactionHistory = (history: History, over: Objects = "registers"): TransactionHistory => {
  const lists = new MicroOperationLists(over)
  const transactions = calls(history)
    .toSorted((left, right) => endOf(left) - endOf(right))
    .map(({ invocation, completion }, index) => {
      lists.add(invocation.value)
      lists.add((completion ?? invocation).value)
      return new Transaction(index, invocation, completion, lists)
    })
  const { initial, keys, values, versions } = lists
  return { over, transactions, keys, values, versions, initial }
}

/**
 * One transaction.
 *
 * - `index`: its index in `TransactionHistory.transactions`.
 * - `status`: committed (`ok`), aborted (`fail`), or unknown (`info`).
 * - `completion`: the entry that ended it. A transaction that never ended has none, and its status is `info`.
 * - `isExternal`: whether all its reads and writes are external, as requested and as done. It then accessed each key
 *   once, or read it once and wrote it once.
 */
export class Transaction {
  readonly index: number
  readonly status: "ok" | "fail" | "info"
  readonly invocation: Operation
  readonly completion: Operation | undefined
  readonly isExternal: boolean
  readonly #lists: MicroOperationLists

  constructor(index: number, invocation: Operation, completion: Operation | undefined, lists: MicroOperationLists) {
    this.index = index
    this.status = completion === undefined || completion.type === "invoke" ? "info" : completion.type
    this.invocation = invocation
    this.completion = completion
    this.isExternal = lists.isExternal(2 * index) && lists.isExternal(2 * index + 1)
    this.#lists = lists
  }

  /** The micro-operations as the client requested them. */
  get requested(): ReadonlyArray<MicroOperation> {
    return this.#lists.all(2 * this.index)
  }

  /** The micro-operations as in the completion. Reads have values only if the status is `ok`. */
  get microOperations(): ReadonlyArray<MicroOperation> {
    return this.#lists.all(this.#done)
  }

  /** The first access to each key, if it is a read and the transaction committed. */
  get externalReads(): ReadonlyArray<MicroOperation> {
    return this.status === "ok" ? this.#lists.externalReads(this.#done) : []
  }

  /** The last write to each key: the only one that other transactions see if they are isolated. */
  get externalWrites(): ReadonlyArray<MicroOperation> {
    return this.#lists.externalWrites(this.#done)
  }

  /** Visits the requested micro-operations without creating objects. */
  visitRequested(visit: Visitor): void {
    this.#lists.visit(2 * this.index, visit)
  }

  /** Visits the micro-operations of the completion without creating objects. */
  visit(visit: Visitor): void {
    this.#lists.visit(this.#done, visit)
  }

  get #done(): number {
    return 2 * this.index + 1
  }
}

/**
 * A read or write of a register or a list. An append is a write, and the last element is the value of a list.
 *
 * Keys, values and versions are numbers, see {@link TransactionHistory}. A version is a key together with a value.
 */
export interface MicroOperation {
  readonly kind: "r" | "w"
  readonly key: number
  readonly value: number
  readonly version: number
  /** The versions of a list that was read, one for each element. */
  readonly elements?: ReadonlyArray<number>
}

/** What transactions read and write. */
export type Objects = "registers" | "lists"

/** The entry that tells the most about a transaction: its completion, or its invocation if it never ended. */
export const entryOf = (transaction: Transaction): Operation => transaction.completion ?? transaction.invocation

const endOf = ({ completion }: { readonly completion: Operation | undefined }): number => completion?.index ?? Infinity

/** The reads and writes of a transaction that are taken into account. */
export interface Accesses {
  readonly reads: (transaction: Transaction) => ReadonlyArray<MicroOperation>
  readonly writes: (transaction: Transaction) => ReadonlyArray<MicroOperation>
}

/** The accesses that other transactions can observe if they are isolated. Elle considers no others. */
export const externalAccesses: Accesses = {
  reads: ({ externalReads }) => externalReads,
  writes: ({ externalWrites }) => externalWrites
}

/** All writes, including intermediate ones, and all reads of values that other transactions wrote. */
export const allAccesses: Accesses = {
  reads: (transaction) => {
    if (transaction.status !== "ok" || transaction.isExternal) {
      return transaction.externalReads
    }
    const own = new Set<number>()
    return transaction.microOperations.filter(({ kind, version }) => {
      if (kind === "w") {
        own.add(version)
      }
      return kind === "r" && !own.has(version)
    })
  },
  writes: ({ microOperations }) => microOperations.filter(({ kind }) => kind === "w")
}

/** Anything that spans a part of the history, as a transaction does. A `completion` may precede the `invocation`. */
export type Spanning = Pick<Transaction, "status" | "invocation" | "completion">

/**
 * Yields pairs of which the first precedes the second; further pairs follow by transitivity. The transactions must be
 * in the order of their completions.
 */
export type Order = <A extends Spanning>(transactions: ReadonlyArray<A>) => Iterable<readonly [A, A]>

/** The order of each client: pairs of successive committed transactions of the same process. */
const processOrder: Order = function* <A extends Spanning>(transactions: ReadonlyArray<A>) {
  const latest = new Map<Spanning["invocation"]["process"], A>()
  for (const transaction of transactions) {
    if (transaction.status !== "ok") {
      continue
    }
    const { process } = transaction.invocation
    const previous = latest.get(process)
    if (previous !== undefined) {
      yield [previous, transaction] as const
    }
    latest.set(process, transaction)
  }
}

/**
 * The order in real time: pairs of transactions of which the first had committed before the second began.
 *
 * This yields only the transitive reduction, as Elle does. One pass over the history keeps the committed transactions
 * that no other committed transaction has followed yet, and links only these to the next one that begins. There are
 * never more of them than clients, so time and space are linear in the number of transactions.
 */
export const realtimeOrder: Order = function* <A extends Spanning>(transactions: ReadonlyArray<A>) {
  const latest = new Set<A>()
  const predecessors = new Map<A, ReadonlyArray<A>>()
  let ended = 0
  for (const next of transactions.toSorted((left, right) => left.invocation.index - right.invocation.index)) {
    for (; ended < transactions.length && endOf(transactions[ended]!) < next.invocation.index; ended++) {
      const transaction = transactions[ended]!
      if (transaction.status === "ok") {
        for (const predecessor of predecessors.get(transaction) ?? []) {
          latest.delete(predecessor)
        }
        latest.add(transaction)
      }
      predecessors.delete(transaction)
    }
    const before = [...latest].filter((predecessor) => predecessor !== next)
    predecessors.set(next, before)
    for (const predecessor of before) {
      if (latest.has(next)) {
        latest.delete(predecessor)
      }
      yield [predecessor, next] as const
    }
  }
}

/** The orders that consistency models can require in addition to data dependencies. */
export const precedence = { process: processOrder, realtime: realtimeOrder }

/** Lists of micro-operations in compact form, numbered from 0 in the order in which they are added. */
export class MicroOperationLists {
  readonly keys = new ValueIndex()
  readonly values = new ValueIndex()
  readonly versions = new PairIndex()
  /** The value of a register that was never written (null), or of an empty list. */
  readonly initial = this.values.add(null)
  readonly #over: Objects
  /** The versions in the lists that were read, one list after the other, and where that of each entry starts. */
  readonly #elements = new IntList()
  readonly #elementStarts = new IntList()
  readonly #entries = new IntList()
  readonly #operations: Array<MicroOperation | undefined> = []
  readonly #starts = new IntList()
  /** The initial version of each key. */
  readonly #empty: Array<number> = []
  /** The last list that accessed each key, and the last one that wrote it. */
  readonly #accessedBy: Array<number> = []
  readonly #writtenBy: Array<number> = []

  constructor(over: Objects) {
    this.#over = over
    this.#starts.push(0)
    this.#elementStarts.push(0)
  }

  /** Adds the value of an operation. Elements that do not have the form `[f, key, value]` are skipped. */
  add(value: unknown): void {
    const write = this.#over === "lists" ? "append" : "w"
    const list = this.#starts.length - 1
    const start = this.#entries.length
    for (const element of Array.isArray(value) ? value : []) {
      if (!Array.isArray(element) || (element[0] !== "r" && element[0] !== write)) {
        continue
      }
      const key = this.keys.add(element[1])
      const empty = (this.#empty[key] ??= this.versions.add(key, this.initial))
      let version = empty
      if (this.#over === "lists" && element[0] === "r") {
        for (const item of Array.isArray(element[2]) ? element[2] : []) {
          version = this.versions.add(key, this.values.add(item))
          this.#elements.push(version)
        }
      } else {
        version = this.versions.add(key, this.values.add(element[2] ?? null))
      }
      const isFirst = this.#accessedBy[key] !== list
      this.#accessedBy[key] = list
      this.#entries.push((version << bits) | (element[0] === write ? Bit.write : isFirst ? Bit.external : 0))
      this.#elementStarts.push(this.#elements.length)
    }
    this.#starts.push(this.#entries.length)
    for (let index = this.#entries.length - 1; index >= start; index--) {
      const entry = this.#entries.at(index)
      const key = this.versions.first(entry >> bits)
      if ((entry & Bit.write) !== 0 && this.#writtenBy[key] !== list) {
        this.#writtenBy[key] = list
        this.#entries.set(index, entry | Bit.external)
      }
    }
  }

  /** All of a list. */
  all(list: number): ReadonlyArray<MicroOperation> {
    return this.#select(list, 0, 0)
  }

  /** The first access to each key, if it is a read. */
  externalReads(list: number): ReadonlyArray<MicroOperation> {
    return this.#select(list, Bit.write | Bit.external, Bit.external)
  }

  /** The last write to each key. */
  externalWrites(list: number): ReadonlyArray<MicroOperation> {
    return this.#select(list, Bit.write | Bit.external, Bit.write | Bit.external)
  }

  /** Whether every entry of a list is external. */
  isExternal(list: number): boolean {
    let external: number = Bit.external
    for (let index = this.#starts.at(list); index < this.#starts.at(list + 1); index++) {
      external &= this.#entries.at(index)
    }
    return external !== 0
  }

  /** Visits a list without creating objects. */
  visit(list: number, visit: Visitor): void {
    const end = this.#starts.at(list + 1)
    for (let index = this.#starts.at(list); index < end; index++) {
      const entry = this.#entries.at(index)
      visit(entry >> bits, (entry & Bit.write) !== 0, (entry & Bit.external) !== 0, this.#elementsAt(index))
    }
  }

  #select(list: number, mask: number, expected: number): ReadonlyArray<MicroOperation> {
    const selected: Array<MicroOperation> = []
    const end = this.#starts.at(list + 1)
    for (let index = this.#starts.at(list); index < end; index++) {
      const entry = this.#entries.at(index)
      if ((entry & mask) === expected) {
        const operation = this.#operation(entry >> bits, (entry & Bit.write) === 0 ? 0 : 1)
        const elements = this.#elementsAt(index)
        selected.push(elements === undefined ? operation : { ...operation, elements: Array.from(elements) })
      }
    }
    return selected
  }

  /** The versions in the list that an entry read. */
  #elementsAt(entry: number): Int32Array | undefined {
    if (this.#over === "registers" || (this.#entries.at(entry) & Bit.write) !== 0) {
      return undefined
    }
    return this.#elements.items.subarray(this.#elementStarts.at(entry), this.#elementStarts.at(entry + 1))
  }

  #operation(version: number, isWrite: 0 | 1): MicroOperation {
    const known = this.#operations[2 * version + isWrite]
    if (known !== undefined) {
      return known
    }
    const operation: MicroOperation = {
      kind: isWrite === 0 ? "r" : "w",
      key: this.versions.first(version),
      value: this.versions.second(version),
      version
    }
    this.#operations[2 * version + isWrite] = operation
    return operation
  }
}

/**
 * Receives the version of a micro-operation, whether it is a write, and whether it is external. For a read of a list it
 * also gets the versions in the list.
 */
export type Visitor = (version: number, isWrite: boolean, isExternal: boolean, elements: Int32Array | undefined) => void

/** The low bits of an entry. The version is stored above them. */
const Bit = { write: 1, external: 2 } as const
const bits = 2
