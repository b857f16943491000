import { assert, describe, it } from "@effect/vitest"
import { Array } from "effect"
import { linearize } from "../../../checkers/linearizability/Linearizability.ts"
import {
  type Input,
  type ObjectOperation,
  type Output,
  register,
  type SequentialObject
} from "../../../checkers/linearizability/SequentialObject.ts"
import { decisive } from "../../../checkers/linearizability/UniqueWrites.ts"
import * as Draw from "../../../world/time/Draw.ts"
import * as Seeds from "../../../world/time/Seeds.ts"

type RegisterOperation = ObjectOperation<Input, Output>

const write = (began: number, at: number | undefined, value: number): RegisterOperation => ({
  began,
  input: { f: "write", value },
  ended: at === undefined ? undefined : { at, output: "done" }
})

const read = (began: number, at: number, output: Output): RegisterOperation => ({
  began,
  input: { f: "read" },
  ended: { at, output }
})

/** Tries every order of every choice of operations, and so is right and slow. */
const isLinearizable = (operations: ReadonlyArray<RegisterOperation>, content = register.initial): boolean =>
  operations.every(({ ended }) => ended === undefined) ||
  operations.some((operation) => {
    const others = operations.filter((other) => other !== operation)
    const next = register.step(content, operation.input, operation.ended?.output)
    const isFirst = others.every(({ ended }) => ended === undefined || ended.at > operation.began)
    return isFirst && next !== undefined && isLinearizable(others, next)
  })

/** Operations of a few clients, some of which answer at random. */
const randomOperations = (seed: number): ReadonlyArray<RegisterOperation> => {
  const random = Seeds.random(String(seed), "operations")
  const instants = Draw.shuffle(random, Array.range(0, 13))
  return Array.makeBy(7, (index) => {
    const [began, at] = instants.slice(2 * index, 2 * index + 2).toSorted((left, right) => left - right) as [
      number,
      number
    ]
    const value = () => Draw.integerBelow(random, 3)
    switch (Draw.pick(random, ["write", "read", "read", "cas"])) {
      case "write":
        return write(began, Draw.chance(random, 0.3) ? undefined : at, value())
      case "read":
        return read(began, at, Draw.pick(random, [0, 1, 2, "nothing"]))
      case "cas": {
        const output = Draw.pick(random, ["done", "refused", undefined])
        const input = { f: "cas", from: value(), to: value() } as const
        return { began, input, ended: output === undefined ? undefined : { at, output } }
      }
    }
  })
}

/** Reads and writes of a few clients, in which every write has a value of its own. */
const uniqueWrites = (seed: number): ReadonlyArray<RegisterOperation> => {
  const random = Seeds.random(String(seed), "unique writes")
  const instants = Draw.shuffle(random, Array.range(0, 13))
  const ends = Array.makeBy(7, (index) =>
    instants.slice(2 * index, 2 * index + 2).toSorted((left, right) => left - right)
  )
  return ends.map(([began, at], index) =>
    index < 3
      ? write(began!, Draw.chance(random, 0.3) ? undefined : at, index)
      : read(began!, at!, Draw.pick(random, [0, 1, 2, 2, "nothing"]))
  )
}

/** A first-in-first-out queue. */
type Dequeue = { readonly enqueue: string } | "dequeue"
const queue: SequentialObject<ReadonlyArray<string>, Dequeue, string | null> = {
  initial: [],
  step: (items, input, output) => {
    if (input !== "dequeue") {
      return [...items, input.enqueue]
    }
    const [first = null, ...others] = items
    return output === undefined || output === first ? others : undefined
  }
}
const enqueue = (began: number, at: number, item: string) => ({
  began,
  input: { enqueue: item },
  ended: { at, output: null }
})
const dequeue = (began: number, at: number, output: string | null) => ({
  began,
  input: "dequeue" as const,
  ended: { at, output }
})

describe("linearize", () => {
  it("agrees with a search through all orders", () => {
    const verdicts = { linearizable: 0, "not-linearizable": 0, unknown: 0 }
    for (let seed = 0; seed < 2000; seed++) {
      const operations = randomOperations(seed)
      const { verdict } = linearize(register, operations)
      verdicts[verdict]++
      assert.strictEqual(verdict, isLinearizable(operations) ? "linearizable" : "not-linearizable", `seed ${seed}`)
    }
    assert.isAbove(verdicts.linearizable, 200)
    assert.isAbove(verdicts["not-linearizable"], 200)
  })

  it("needs only a few operations for its verdict if all written values are unique", () => {
    const verdicts = { linearizable: 0, "not-linearizable": 0, unknown: 0 }
    for (let seed = 0; seed < 3000; seed++) {
      const operations = uniqueWrites(seed)
      const few = decisive(operations)
      const { verdict } = linearize(register, few)
      verdicts[verdict]++
      assert.strictEqual(verdict, isLinearizable(operations) ? "linearizable" : "not-linearizable", `seed ${seed}`)
      assert.isAtMost(few.length, verdict === "linearizable" ? 0 : 6)
    }
    assert.isAbove(verdicts.linearizable, 200)
    assert.isAbove(verdicts["not-linearizable"], 200)
  })

  it("needs a search if a value was written twice, or by a compare-and-set", () => {
    const twice = [write(0, 1, 1), write(2, 3, 1)]
    assert.strictEqual(decisive(twice), twice)
    const cas: ReadonlyArray<RegisterOperation> = [
      { began: 0, input: { f: "cas", from: 1, to: 2 }, ended: { at: 1, output: "refused" } }
    ]
    assert.strictEqual(decisive(cas), cas)
  })

  it("returns an order that explains all results and respects real time", () => {
    for (let seed = 0; seed < 500; seed++) {
      const outcome = linearize(register, randomOperations(seed))
      for (const { order } of outcome.verdict === "linearizable" ? [outcome] : []) {
        const last = order.reduce<ReturnType<typeof register.step>>(
          (content, { ended, input }) => content && register.step(content, input, ended?.output),
          register.initial
        )
        assert.isDefined(last)
        order.forEach((operation, index) =>
          assert.isTrue(order.slice(index).every(({ ended }) => ended === undefined || ended.at > operation.began))
        )
      }
    }
  })

  it("names the first operation that cannot be linearized, and the possible states before it", () => {
    const misfit = read(8, 9, 1)
    const operations = [write(0, 1, 1), write(2, 5, 2), write(3, 6, 3), misfit, read(10, 11, 1)]
    const outcome = linearize(register, operations)
    assert(outcome.verdict === "not-linearizable")
    assert.strictEqual(outcome.misfit, misfit)
    assert.sameMembers(
      outcome.possible.map(({ state }) => state),
      [2, 3]
    )
    assert.deepStrictEqual(
      outcome.possible.map(({ order }) => order.length),
      [3, 3]
    )
  })

  it("lets an operation of unknown outcome take effect at any time after its start, or never", () => {
    const unknown = write(0, undefined, 7)
    const before = [write(1, 2, 1), read(3, 4, 1)]
    assert.strictEqual(linearize(register, [unknown, ...before]).verdict, "linearizable")
    assert.strictEqual(linearize(register, [unknown, ...before, read(5, 6, 7)]).verdict, "linearizable")
    const undone = [read(5, 6, 7), read(7, 8, 1)]
    assert.strictEqual(linearize(register, [unknown, ...before, ...undone]).verdict, "not-linearizable")
    assert.strictEqual(
      linearize(register, [write(9, undefined, 7), ...before, read(5, 6, 7)]).verdict,
      "not-linearizable"
    )
  })

  it("returns unknown if the search would exceed its memory limit", () => {
    const writes = Array.makeBy(12, (value) => write(value, 100 + value, value))
    const operations = [...writes, read(200, 201, 99)]
    assert.strictEqual(linearize(register, operations, { maxBytes: 100_000 }).verdict, "unknown")
    assert.strictEqual(linearize(register, operations).verdict, "not-linearizable")
  })

  it("accepts a model of any object", () => {
    const both = [enqueue(0, 3, "a"), enqueue(1, 2, "b")]
    assert.strictEqual(linearize(queue, [...both, dequeue(4, 5, "b"), dequeue(6, 7, "a")]).verdict, "linearizable")
    assert.strictEqual(linearize(queue, [...both, dequeue(4, 5, "b"), dequeue(6, 7, "b")]).verdict, "not-linearizable")
  })
})
