import { Array, Cause, Effect, Exit, Result, Schema } from "effect"
import { Node, Rpc, Rpcs } from "glomers"
import { Raft } from "glomers/raft"
import { assert, describe, it } from "glomers/vitest"
import { vi } from "vitest"
import * as Agreement from "../../../exports/vitest/Agreement.ts"
import * as Cluster from "../../../exports/vitest/cluster.ts"

const Names = Rpcs.make(Rpc.make("add", { request: { name: Schema.String } }))

type State = ReadonlySet<string>

/** A set of names. `changes` receives the id of the node. */
const layerOf = (changes: (id: string) => object = () => ({})) =>
  Names.toLayer(
    Effect.gen(function* () {
      const { submit } = yield* Raft.replicate({
        name: "names",
        initial: new Set() as State,
        command: Schema.String,
        apply: (state, name) => [{}, new Set([...state, name])],
        element: Schema.Array(Schema.String),
        snapshot: (state) => [[...state]],
        restore: (lists) => new Set(lists.flat()),
        ...changes((yield* Node).id)
      })
      return { add: ({ name }) => submit(name) }
    })
  )

/** Adds names before and after a restart of the last node. Returns the error of the test, if it fails. */
const failureOf = Effect.fnUntraced(function* (
  context: any,
  first: any,
  second = first,
  { count = 10, length = 1 } = {}
) {
  const options = { size: 3, durability: "synced", seed: "0" } as const
  const story = Effect.fnUntraced(function* ({ nodes: [one, , three], restartWith }: any) {
    const add = (index: number) => one.call(Names.add, { name: `${index}`.padEnd(length, "x") })
    yield* Effect.forEach(Array.range(1, count), add)
    yield* restartWith(three, second)
    yield* Effect.forEach(Array.range(count + 1, 2 * count), add)
    yield* Effect.sleep("1 second")
  })
  const exit = yield* Effect.exit(Cluster.run(first, options, story, context))
  return Exit.isFailure(exit) ? String(Cause.squash(exit.cause)) : undefined
})

describe("a test of Raft", () => {
  it.effect("fails if apply depends on the node, and shows both states", (context) =>
    Effect.gen(function* () {
      const layer = layerOf((id) => ({ apply: (state: State, name: string) => [{}, new Set([...state, name + id])] }))
      assert.match(
        (yield* failureOf(context, layer))!,
        /replicas of "names" differ .* n0 has \[\["1n0"\]\], .* n1 has \[\["1n1"\]\]/
      )
    })
  )

  it.effect("fails if the large state of a strict fold loses a part in a restart", (context) =>
    Effect.gen(function* () {
      const layer = layerOf(() => ({
        strict: true,
        restore: ([names]: Array<Array<string>>) => new Set(names!.slice(1))
      }))
      assert.include(yield* failureOf(context, layer, layer, { length: 500 }), "differ after the same commands")
    })
  )

  it.effect("fails if the replicas differ in a field that their snapshots lack, even before any snapshot", (context) =>
    Effect.gen(function* () {
      const layer = layerOf((node) => ({
        initial: [],
        apply: (state: Array<object>, name: string) => [{}, [...state, { name, node }]],
        element: Schema.Struct({ name: Schema.String }),
        snapshot: (state: Array<object>) => state,
        restore: (all: Array<object>) => all
      }))
      assert.include(yield* failureOf(context, layer, layer, { count: 1 }), "would lose the field [0].node")
    })
  )

  /** A correct fold whose state is a list of batches, which `restore` joins. */
  const batches = {
    initial: [],
    apply: (state: Array<Array<string>>, name: string) => [{}, [...state, [name]]],
    snapshot: (state: Array<Array<string>>) => state,
    restore: (lists: Array<Array<string>>) => [lists.flat()]
  }

  it.effect(
    "only warns, once in all its runs, if a restored state gives other snapshots and is not strict",
    (context) =>
      Effect.gen(function* () {
        const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
        context.onTestFinished(() => warn.mockRestore())
        assert.isUndefined(
          yield* failureOf(
            context,
            layerOf(() => ({ ...batches, strict: false }))
          )
        )
        assert.isUndefined(
          yield* failureOf(
            context,
            layerOf(() => ({ ...batches, strict: false }))
          )
        )
        assert.lengthOf(warn.mock.calls, 1)
        assert.match(
          warn.mock.calls[0]![0],
          /replicas of "names" differ .* restored state must give the same snapshots/
        )
      })
  )

  it.effect("fails for the same fold by default, and names the option", (context) =>
    Effect.gen(function* () {
      const failure = yield* failureOf(
        context,
        layerOf(() => batches)
      )
      assert.match(failure!, /restored state must give the same snapshots.*With `strict: false`/)
    })
  )

  it("fails if two states without a snapshot differ, even if a restored state came first", () => {
    const observe = Agreement.make({})
    const common = { log: "names", index: 1, entry: "1", isStrict: false, rewrite: (elements: any) => elements }
    const report = (node: string, state: number, isRestored: boolean) =>
      observe({ ...common, node, state, isRestored, snapshot: () => Result.succeed([state]) })
    report("n0", 1, true)
    report("n1", 1, false)
    assert.throws(() => report("n2", 2, false), /n1 has \[1\], and that of n2 has \[2\]/)
  })

  const Named = Schema.Struct({ name: Schema.String })
  const named = { snapshot: (state: State) => Array.fromIterable(state).map((name) => ({ name, size: 1 })) }
  const correct: ReadonlyArray<readonly [string, object, object?]> = [
    [
      "restores a list in another order",
      { restore: (lists: Array<Array<string>>) => new Set(lists.flat().toReversed()) }
    ],
    [
      "splits its contents at other places",
      {
        snapshot: (state: State) => Array.chunksOf(state, 3),
        restore: (lists: Array<Array<string>>) => new Set(lists.flat().toReversed())
      }
    ],
    [
      "gains a field and another kind of state in an upgrade",
      { ...named, element: Named, restore: (all: Array<typeof Named.Type>) => new Set(all.map(({ name }) => name)) },
      {
        ...named,
        element: Schema.Struct({ ...Named.fields, size: Schema.optionalKey(Schema.Int) }),
        apply: (state: State, name: string) => [{}, [...state, name]],
        restore: (all: Array<typeof Named.Type>) => all.map(({ name }) => name)
      }
    ]
  ]

  it.effect.each(correct)("passes with a fold that %s", ([, first, second = first], context) =>
    Effect.gen(function* () {
      assert.isUndefined(
        yield* failureOf(
          context,
          layerOf(() => ({ ...first, strict: first === second })),
          layerOf(() => ({ ...second, strict: true }))
        )
      )
    })
  )
})
