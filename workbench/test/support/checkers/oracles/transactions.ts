/** Tiny random histories of transactions, and each model's verdict by its definition, found by trying all orders. */
import type { ClientOperation, History } from "../../../../record/History.ts"
import * as Draw from "../../../../world/time/Draw.ts"
import * as Seeds from "../../../../world/time/Seeds.ts"
import { type TinyEntry, tinyHistory } from "../../record/tinyHistory.ts"

type Content = ReadonlyArray<number>
type MicroOperation = readonly [f: "r" | "w" | "append", key: number, value: number | Content | null]

/** A transaction that may have taken place. If its outcome is unknown, so are its reads. */
interface Transaction {
  readonly began: number
  readonly ended: number | undefined
  readonly process: number
  readonly operations: ReadonlyArray<MicroOperation>
}

/** Registers or lists. Both are kept as a list of values, of which a register shows the last one. */
export type Objects = "registers" | "lists"

/**
 * A few transactions over two keys. Most reads return a value that some order of the writes could produce, since other
 * values would be trivially wrong.
 */
export const tinyTransactions = (seed: number, over: Objects): History => {
  const random = Seeds.random(String(seed), over)
  const count = 2 + Draw.integerBelow(random, 4)
  const written = new Map<number, Array<number>>([0, 1].map((key) => [key, []]))
  const requests = Array.from({ length: count }, () =>
    Array.from({ length: 1 + Draw.integerBelow(random, 3) }, (): MicroOperation => {
      const key = Draw.integerBelow(random, 2)
      if (Draw.chance(random, 0.5)) {
        return ["r", key, null]
      }
      const values = written.get(key)!
      return [over === "lists" ? "append" : "w", key, values.push(values.length + 1)]
    })
  )
  // The order of the lists. Registers need not agree on one.
  const orders = new Map([...written].map(([key, values]) => [key, Draw.shuffle(random, values)]))
  const isShuffled = over === "registers" && Draw.chance(random, 0.7)
  const orderOf = (key: number) => (isShuffled ? Draw.shuffle(random, written.get(key)!) : orders.get(key)!)
  const replies = requests.map((operations) => {
    const own = new Map<number, Array<number>>()
    return operations.map(([f, key, value]): MicroOperation => {
      const order = orderOf(key)
      const before = own.get(key)
      if (f !== "r") {
        own.set(key, [
          ...(before ?? order.slice(0, Draw.integerBelow(random, order.length + 1)).filter((v) => v !== value)),
          value as number
        ])
        return [f, key, value]
      }
      const content = before ?? order.slice(0, Draw.integerBelow(random, order.length + 1))
      own.set(key, content)
      return ["r", key, over === "lists" ? content : (content.at(-1) ?? null)]
    })
  })
  const pending = new Set(requests.keys())
  const running = new Set<number>()
  const entries: Array<TinyEntry> = []
  while (pending.size + running.size > 0) {
    const [next] = pending
    if (next !== undefined && Draw.chance(random, 0.5)) {
      pending.delete(next)
      running.add(next)
      entries.push([next, "invoke", "txn", requests[next]])
    } else if (running.size > 0) {
      const ending = Draw.pick(random, [...running])
      running.delete(ending)
      entries.push(
        Draw.chance(random, 0.15)
          ? [ending, "info", "txn", requests[ending], { error: "net-timeout" }]
          : [ending, "ok", "txn", replies[ending]]
      )
    }
  }
  return tinyHistory(...entries)
}

const transactionsOf = (history: History): ReadonlyArray<Transaction> =>
  history
    .filter((entry): entry is ClientOperation => entry.type === "invoke")
    .map(({ index, process }) => {
      const end = history.find((entry) => entry.process === process && entry.index > index)!
      return {
        began: index,
        ended: end.type === "ok" ? end.index : undefined,
        process,
        operations: end.value as ReadonlyArray<MicroOperation>
      }
    })

/** Whether one order of transactions, and of some of unknown outcome, explains all reads. */
export const isSerializable = (
  history: History,
  { over, realtime }: { readonly over: Objects; readonly realtime: boolean }
): boolean => {
  const search = (left: ReadonlyArray<Transaction>, state: State): boolean =>
    left.every(({ ended }) => ended === undefined) ||
    left.some((transaction) => {
      const others = left.filter((other) => other !== transaction)
      const isNext = !realtime || others.every(({ ended = Infinity }) => ended > transaction.began)
      const after = isNext ? run(transaction, state, over) : undefined
      return after !== undefined && search(others, after)
    })
  return !readsTheFuture(history) && search(transactionsOf(history), new Map())
}

/**
 * Whether a transaction read a value before the write of it had begun. Models without real time allow that, but no
 * store can do it, so it is always reported.
 */
const readsTheFuture = (history: History): boolean => {
  const all = transactionsOf(history)
  const beginOf = (key: number, value: number) =>
    all.find(({ operations }) =>
      operations.some((other) => other[0] !== "r" && other[1] === key && other[2] === value)
    )!.began
  return all.some(
    ({ ended, operations }) =>
      ended !== undefined &&
      operations.some(
        ([f, key, value]) => f === "r" && [value ?? []].flat().some((element) => beginOf(key, element) > ended)
      )
  )
}

type State = ReadonlyMap<number, Content>

/** The state after a transaction, or undefined if it would have read something else. */
const run = ({ ended, operations }: Transaction, before: State, over: Objects): State | undefined => {
  const state = new Map(before)
  for (const [f, key, value] of operations) {
    const content = state.get(key) ?? []
    if (f !== "r") {
      state.set(key, [...content, value as number])
    } else if (ended !== undefined) {
      const shown = over === "lists" ? content : (content.at(-1) ?? null)
      if (JSON.stringify(shown) !== JSON.stringify(value)) {
        return undefined
      }
    }
  }
  return state
}

const keysWritten = ({ operations }: Transaction) => operations.flatMap(([f, key]) => (f === "r" ? [] : [key]))

/**
 * Whether each transaction can have read from a snapshot taken at some time, and written at a later time, so that no
 * two that wrote the same key overlapped. This tries every order of snapshots and commits.
 */
export const isSnapshotIsolated = (history: History, over: Objects): boolean => {
  const search = (
    left: ReadonlyArray<Transaction>,
    running: ReadonlyMap<Transaction, State>,
    state: State
  ): boolean => {
    if (running.size === 0 && left.every(({ ended }) => ended === undefined)) {
      return true
    }
    const begins = left.some((transaction) => {
      const isFree = [...running.keys()].every((other) =>
        keysWritten(other).every((key) => !keysWritten(transaction).includes(key))
      )
      const after = isFree ? run(transaction, state, over) : undefined
      const others = left.filter((other) => other !== transaction)
      return after !== undefined && search(others, new Map([...running, [transaction, after]]), state)
    })
    return (
      begins ||
      [...running].some(([transaction, after]) => {
        const others = new Map([...running].filter(([other]) => other !== transaction))
        const keys = keysWritten(transaction)
        return search(left, others, new Map([...state, ...[...after].filter(([key]) => keys.includes(key))]))
      })
    )
  }
  return !readsTheFuture(history) && search(transactionsOf(history), new Map(), new Map())
}
