/** Transactions over lists that wrongly see, lose or reorder elements. */
import { Effect } from "effect"
import { Abort } from "../../../src/protocol/RpcError.ts"
import type { ListOperation } from "../../../src/protocol/WorkloadCalls.ts"
import { apply, layer, type Lists, make } from "../reference/lists.ts"
import { think } from "../reference/registers.ts"
import { type Trial, sometimes } from "./BrokenNode.ts"

const options = {
  nodeCount: 2,
  concurrency: 6,
  rate: 200,
  timeLimit: "3 seconds",
  keyCount: 4,
  finalReads: true
} as const

const isRead = (transaction: ReadonlyArray<ListOperation>) => transaction.every(([f]) => f === "r")

/** Carries out a transaction at one instant. */
const atOnce = (lists: Lists, transaction: ReadonlyArray<ListOperation>) =>
  Effect.sync(() => transaction.map((operation) => apply(lists, operation)))

export const listsAtReadCommitted: Trial = {
  name: "txn-list-append under read-committed",
  workload: "txn-list-append",
  options: { ...options, consistencyModels: ["read-committed"] },
  control: layer,
  broken: [
    {
      bug: "does not undo the appends of an aborted transaction",
      finds: "G1a",
      besides: ["dirty-update"],
      layer: make(
        (lists) => (transaction) =>
          Effect.flatMap(atOnce(lists, transaction), (done) =>
            sometimes(
              isRead(transaction) ? 0 : 0.05,
              Effect.fail(new Abort({ text: "changed its mind" })),
              Effect.succeed(done)
            )
          )
      )
    },
    {
      bug: "interleaves the appends of transactions",
      finds: "G0",
      besides: ["G1b", "G1c"],
      layer: make(
        (lists) => (transaction) =>
          Effect.forEach(transaction, (operation) =>
            Effect.tap(
              Effect.sync(() => apply(lists, operation)),
              think
            )
          )
      )
    },
    {
      bug: "now and then puts an element before the last one",
      finds: "incompatible-order",
      besides: ["G0", "G1b", "G1c", "torn-transaction"],
      layer: make(
        (lists) => (transaction) =>
          Effect.tap(atOnce(lists, transaction), () =>
            sometimes(
              0.02,
              Effect.sync(() => {
                for (const [key, list] of lists) {
                  lists.set(key, [...list.slice(0, -2), ...list.slice(-2).toReversed()])
                }
              }),
              Effect.void
            )
          )
      )
    }
  ]
}

export const lists: Trial = {
  name: "txn-list-append under strict-serializable",
  workload: "txn-list-append",
  options,
  control: layer,
  broken: [
    {
      bug: "now and then acknowledges appends and drops them",
      // The transaction itself still saw its own appends.
      finds: "incompatible-order",
      besides: ["G0-realtime", "G1c-realtime", "G-single-item", "G-single-item-realtime", "lost-update", "lost-write"],
      layer: make(
        (lists) => (transaction) =>
          sometimes(
            0.05,
            Effect.suspend(() => atOnce(new Map(lists), transaction)),
            atOnce(lists, transaction)
          )
      )
    },
    {
      bug: "lets a transaction write lists back that others have appended to since",
      finds: "lost-update",
      besides: ["incompatible-order", "G0", "G1c", "G-single-item", "G-nonadjacent-item", "G2-item", "lost-write"],
      layer: make((lists) => (transaction) => {
        const copy: Lists = new Map(lists)
        return Effect.tap(atOnce(copy, transaction), () =>
          Effect.andThen(
            think,
            Effect.sync(() => {
              for (const [f, key] of transaction) {
                if (f === "append") {
                  lists.set(key, copy.get(key)!)
                }
              }
            })
          )
        )
      })
    },
    {
      bug: "reads from a copy that it renews for every twentieth transaction",
      finds: "G-single-item-realtime",
      besides: ["G-nonadjacent-item-realtime", "G2-item-realtime", "final-reads-disagree"],
      layer: make((lists) => {
        let copy: Lists = new Map()
        let transactions = 0
        return (transaction) =>
          Effect.suspend(() => {
            if (transactions++ % 20 === 0) {
              copy = new Map(lists)
            }
            return atOnce(isRead(transaction) ? copy : lists, transaction)
          })
      })
    },
    {
      bug: "now and then appends an element twice",
      finds: "duplicate-elements",
      besides: ["G-single-item", "G1b", "internal"],
      layer: make(
        (lists) => (transaction) =>
          Effect.tap(atOnce(lists, transaction), () =>
            sometimes(
              0.05,
              atOnce(
                lists,
                transaction.filter(([f]) => f === "append")
              ),
              Effect.void
            )
          )
      )
    }
  ]
}
