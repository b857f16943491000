import { assert, describe, it } from "@effect/vitest"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { makeSearch } from "../../search/explore.ts"
import { nameOf, type Transition } from "../../world/network/DeliveryOrder.ts"

/** Runs in which all of these messages are delivered, in any order; those that were given up are empty. */
const runs = (messages: ReadonlyArray<Transition>) => {
  const search = makeSearch()
  const found: Array<ReadonlyArray<string>> = []
  do {
    let left = messages
    while (left.length > 0) {
      const chosen = search.choose(left)
      if (chosen === undefined) {
        break
      }
      left = left.filter((other) => nameOf(other) !== nameOf(chosen))
    }
    found.push(left.length === 0 ? search.path.map(nameOf) : [])
  } while (search.next())
  return found.filter((run) => run.length > 0)
}

const message = (dest: string, nth: number): Transition => ({
  what: "deliver",
  src: NodeId.make("n0"),
  dest: NodeId.make(dest),
  nth
})

describe("sleep sets", () => {
  it("try every order of messages to one node once", () => {
    const found = runs([message("n1", 1), message("n1", 2), message("n1", 3), message("n1", 4)])
    assert.lengthOf(new Set(found.map((run) => run.join())), 24)
    assert.lengthOf(found, 24)
  })

  it("try one order of messages to different nodes", () => {
    assert.lengthOf(runs([message("n1", 1), message("n2", 1), message("n3", 1), message("n4", 1)]), 1)
  })

  it("try every combination of the orders at each node once", () => {
    const found = runs([1, 2, 3].flatMap((nth) => [message("n1", nth), message("n2", nth)]))
    const atEach = found.map((run) =>
      ["n1", "n2"].map((node) => run.filter((name) => name.includes(` ${node} `)).join())
    )
    assert.lengthOf(found, 36)
    assert.lengthOf(new Set(atEach.map((orders) => orders.join(" | "))), 36)
  })
})
