import { assert, describe, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { official } from "../../../src/challenges/Official.ts"
import { ids } from "../../../src/challenges/registry.ts"
import * as ChallengeLookup from "../../plan/ChallengeLookup.ts"

const broadcast = ChallengeLookup.challenge("3d")

/** The ids of the challenges that a word stands for. */
const named = (word: string) => ChallengeLookup.several(word)?.map(({ id }) => id)

describe("the lookup of challenges and strategies by name", () => {
  it.effect("finds every challenge, and each of its strategies", () =>
    Effect.forEach(
      ids,
      Effect.fnUntraced(function* (id) {
        const challenge = yield* ChallengeLookup.challenge(id)
        assert.strictEqual(challenge.id, id)
        for (const [name, { layer }] of Object.entries(challenge.strategies)) {
          const found = yield* ChallengeLookup.strategy(challenge, name)
          assert.deepStrictEqual([found.name, found.layer], [name, layer])
        }
      })
    )
  )

  it('expands "all" to the fourteen challenges, and "everything" to Maelstrom\'s other workloads as well', () => {
    assert.sameMembers([...named("all")!], Object.keys(official))
    assert.deepStrictEqual(named("everything"), [...ids])
    assert.isUndefined(named("toString"))
  })

  it.effect("uses a challenge's first strategy by default", () =>
    Effect.gen(function* () {
      const { name } = yield* ChallengeLookup.strategy(yield* broadcast, undefined)
      assert.strictEqual(name, Object.keys((yield* broadcast).strategies)[0])
    })
  )

  it.effect.each(["9z", "", "toString"])("lists the challenges if it is given %j", (id) =>
    Effect.gen(function* () {
      const { text } = yield* Effect.flip(ChallengeLookup.challenge(id))
      assert.strictEqual(text, `there is no challenge ${id}, expected one of: all, everything, ${ids.join(", ")}`)
    })
  )

  it.effect.each(["magic", "toString"])("lists the strategies if it is given %s", (name) =>
    Effect.gen(function* () {
      const { text } = yield* Effect.flip(ChallengeLookup.strategy(yield* ChallengeLookup.challenge("2"), name))
      assert.strictEqual(
        text,
        `challenge 2 has no strategy ${name}, expected one of: counter, simple, snowflake, sequential, uuid`
      )
    })
  )
})

describe("the remarks on --durability", () => {
  it.effect.each([
    ["append", "single", "replicated", "--durability replicated (it implements memory and synced)"],
    ["6c", "no-replication", "replicated", "--durability replicated (it implements memory and synced)"],
    ["lin-kv", "raft", "replicated", "--durability replicated (it implements memory and synced)"],
    ["4", "per-node", "synced", "--durability"],
    ["4", "per-node", "memory", undefined],
    ["append", "single", "synced", undefined],
    ["6c", "replicated", "replicated", undefined]
  ] as const)("name a level only if the strategy does not implement it: %s %s, %s", ([id, name, level, ignored]) =>
    Effect.gen(function* () {
      const challenge = yield* ChallengeLookup.challenge(id)
      assert.deepStrictEqual(
        ChallengeLookup.remarks(challenge, yield* ChallengeLookup.strategy(challenge, name), Option.some(level)),
        ignored === undefined ? [] : [`without effect on ${id} ${name}: ${ignored}`]
      )
    })
  )
})
