/**
 * Transactions over registers that every node replicates. A transaction runs on its own node's replica in one step, and
 * its writes are sent to the other nodes. Of two writes to a key the later wins, by count and then by node.
 */
import { Effect, Layer, Schema, Semaphore } from "effect"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import * as OneWay from "../../../src/protocol/OneWay.ts"
import { type CompletedMicroOperation, type MicroOperation, Txn } from "../../../src/protocol/WorkloadCalls.ts"
import { Node } from "../../../src/services/Node.ts"
import { apply, type Registers, type Transact } from "./registers.ts"

/** A transaction's writes, and its position in the order of all transactions. */
export const WriteSet = Schema.Struct({
  count: Schema.Int,
  by: Schema.String,
  writes: Schema.Array(Schema.Tuple([Schema.Json, Schema.Json]))
})
export type WriteSet = typeof WriteSet.Type

/** A node's copy. */
export interface Replica {
  readonly values: Registers
  /** Computes a transaction's reads and writes, without making the writes visible. */
  execute(transaction: ReadonlyArray<MicroOperation>): {
    readonly done: ReadonlyArray<CompletedMicroOperation>
    readonly writes: WriteSet["writes"]
  }
  /** Assigns the next position to a set of writes. */
  order(writes: WriteSet["writes"]): WriteSet
  /** Makes writes visible here, except for keys that have later writes. */
  apply(writeSet: WriteSet): void
  tellOthers(writeSet: WriteSet): Effect.Effect<void>
}

/** Runs a transaction in one step. */
export const atOnce =
  (replica: Replica): Transact =>
  (transaction) =>
    Effect.suspend(() => {
      const { done, writes } = replica.execute(transaction)
      if (writes.length === 0) {
        return Effect.succeed(done)
      }
      const writeSet = replica.order(writes)
      replica.apply(writeSet)
      return Effect.as(replica.tellOthers(writeSet), done)
    })

/** Applies a primary's writes in the order in which it made them. */
export const inOrder = (apply: (replica: Replica, writeSet: WriteSet) => Effect.Effect<void>) => (replica: Replica) => {
  const waiting = new Map<number, WriteSet>()
  const turn = Semaphore.makeUnsafe(1)
  let next = 1
  return (writeSet: WriteSet) =>
    turn.withPermit(
      Effect.suspend(() => {
        waiting.set(writeSet.count, writeSet)
        const ready: Array<WriteSet> = []
        for (let found = waiting.get(next); found !== undefined; found = waiting.get(++next)) {
          ready.push(found)
        }
        return Effect.forEach(ready, (writeSet) => apply(replica, writeSet), { discard: true })
      })
    )
}

/**
 * A correct node, unless an option replaces how it transacts, receives or compares. With `primary`, the first node runs
 * every transaction that writes.
 */
export const make = ({
  isLater = (a, b) => a.count > b.count || (a.count === b.count && a.by >= b.by),
  primary = false,
  receive = (replica) => (writeSet) => Effect.sync(() => replica.apply(writeSet)),
  transactOn = atOnce
}: {
  /** Whether the first one wins. */
  readonly isLater?: (a: WriteSet, b: WriteSet) => boolean
  readonly primary?: boolean
  readonly receive?: (replica: Replica) => (writeSet: WriteSet) => Effect.Effect<void>
  readonly transactOn?: (replica: Replica) => Transact
} = {}): NodeLayer =>
  Layer.unwrap(
    Effect.gen(function* () {
      const node = yield* Node
      const first = node.nodeIds[0]
      const values: Registers = new Map()
      const latest = new Map<Schema.Json, WriteSet>()
      let highest = 0

      const replica: Replica = {
        values,
        execute: (transaction) => {
          const own: Registers = new Map()
          const done = transaction.map((operation) =>
            apply(operation[0] === "r" && !own.has(operation[1]) ? values : own, operation)
          )
          return { done, writes: [...own] }
        },
        order: (writes) => ({ count: highest + 1, by: node.id, writes }),
        apply: (writeSet) => {
          highest = Math.max(highest, writeSet.count)
          for (const [key, value] of writeSet.writes) {
            const known = latest.get(key)
            if (known !== undefined && !isLater(writeSet, known)) {
              continue
            }
            latest.set(key, writeSet)
            values.set(key, value)
          }
        },
        tellOthers: (writeSet) =>
          Effect.forEach(node.peers, (peer) => node.send(Written, peer, writeSet), { discard: true })
      }
      const transact = transactOn(replica)
      yield* node.receive(Written, receive(replica))

      return Layer.mergeAll(
        Node.serve(Txn.txn, (request) =>
          primary && node.id !== first && request.txn.some(([f]) => f === "w")
            ? node.call(Txn.txn, first, request)
            : Effect.map(transact(request.txn), (txn) => ({ txn }))
        )
      )
    })
  )

export const layer = make()

/** The writes of one of the sender's transactions. */
const Written = OneWay.make("written", WriteSet.fields)
