import { assert, describe, it } from "@effect/vitest"
import { dependencyGraph, Relation } from "../../../checkers/elle/DependencyGraph.ts"
import { versionOrder, writersOf } from "../../../checkers/elle/Versions.ts"
import * as Digraph from "../../../checkers/elle/Digraph.ts"
import { externalAccesses, type Transaction, transactionHistory } from "../../../checkers/elle/Transaction.ts"
import { clientRuns, Steps } from "../../support/checkers/elle/clientRuns.ts"

type Register = readonly [f: "r" | "w", key: string, value: number | null]

const registers = ({ completion }: Transaction) => completion!.value as ReadonlyArray<Register>

/** The value that a transaction read from a key as its first operation on that key. */
const read = (transaction: Transaction, key: string): number | null | undefined => {
  const [f, , value] = registers(transaction).find((register) => register[1] === key) ?? []
  return f === "r" ? value : undefined
}

/** The last value that a transaction wrote to a key. */
const written = (transaction: Transaction, key: string): number | null | undefined =>
  registers(transaction).findLast((register) => register[0] === "w" && register[1] === key)?.[2]

describe("dependencyGraph", () => {
  it.prop("has the write, read and anti-dependencies that the versions of each key imply", [Steps], ([steps]) => {
    const history = transactionHistory(clientRuns(steps))
    const versions = versionOrder(history, { accesses: externalAccesses }).graph
    const { writers } = writersOf(history)
    const { graph } = dependencyGraph({ accesses: externalAccesses, history, versions, writers, order: "none" })
    const committed = history.transactions.filter(({ status }) => status === "ok")
    const comesBefore = (key: string, version: number | null | undefined, next: number | null | undefined) =>
      version !== undefined &&
      next !== undefined &&
      (version === null || committed.some((other) => read(other, key) === version && written(other, key) === next))
    for (const from of committed) {
      for (const to of committed.filter((other) => other !== from)) {
        let expected = 0
        for (const key of ["a", "b", "c"]) {
          const left = written(from, key)
          expected |= left !== undefined && left === read(to, key) ? Relation.wr : 0
          expected |= comesBefore(key, left, written(to, key)) ? Relation.ww : 0
          expected |= comesBefore(key, read(from, key), written(to, key)) ? Relation.rw : 0
        }
        assert.strictEqual(Digraph.relationsBetween(graph, from.index, to.index), expected)
      }
    }
  })
})
