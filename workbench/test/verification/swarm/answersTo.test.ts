import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { Kafka } from "../../../../src/protocol/WorkloadCalls.ts"
import { answersTo } from "../../../verification/swarm/answersTo.ts"

const log = [0, 1, 3, 4, 7, 8].map((offset) => [offset, offset])

/** A node that returns at most `size` records in a poll. */
const node = (records, size) => ({
  call: (_, { offsets }) =>
    Effect.succeed({ msgs: { k: records.filter(([offset]) => offset >= offsets.k).slice(0, size) } })
})

const agree = (...nodes) =>
  Effect.map(answersTo([Kafka.poll, { offsets: { k: 0 } }], nodes), (texts) => new Set(texts).size === 1)

it.effect.each([1, 2, 4, 6])("a node whose polls have %i records agrees only with the same log", (size) =>
  Effect.gen(function* () {
    assert.isTrue(yield* agree(node(log, 5), node(log, size)))
    const lacking = log.flatMap((_, index) => [log.slice(0, index), log.toSpliced(index, 1)])
    const changed = log.map(([offset], index) => log.with(index, [offset, -1]))
    for (const wrong of [...lacking, ...changed]) {
      assert.isFalse(yield* agree(node(log, 6), node(wrong, size)), JSON.stringify(wrong))
    }
  })
)

it.effect("the whole first reply of a node counts although its next poll fails", () =>
  Effect.gen(function* () {
    const first = { msgs: { k: [[0, -1]], stray: [] } }
    const failing = { call: (_, { offsets }) => (offsets.k === 0 ? Effect.succeed(first) : Effect.fail("timeout")) }
    const [, text] = yield* answersTo([Kafka.poll, { offsets: { k: 0 } }], [node(log, 6), failing])
    assert.strictEqual(text, JSON.stringify(first))
  })
)
