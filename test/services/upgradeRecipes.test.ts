/** Follows each recipe of `docs/schema-changes.md` in a cluster of strict nodes that take snapshots early. */
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Layer, Option, Schema } from "effect"
import { TestClock } from "effect/testing"
import { Rpc, Rpcs } from "../../src/index.ts"
import { Raft } from "../../src/raft.ts"
import { Flush, Replicated, Topology } from "../../src/replication.ts"
import { earlySnapshots, NodeLimits } from "../../src/services/shared/NodeLimits.ts"
import * as TestCluster from "../support/services/TestCluster.ts"

/** A version of a service that lists lots. */
interface Version {
  readonly command: Schema.Codec<any, any>
  readonly element: Schema.Codec<any, any>
  /** The lot that `apply` adds for a command. */
  lotOf(command: any): any
}

const [id, hall, reserve] = [Schema.Int, Schema.String, Schema.optionalKey(Schema.Int)]

const storing = (cases: Record<string, Schema.Struct.Fields>): Version => {
  const command = Schema.TaggedUnion(cases) as Schema.Codec<any, any>
  return { command, element: command, lotOf: (lot) => lot }
}

const first = storing({ Open: { id, hall } })
const oldCommand = { _tag: "Open", hall: "A" }

/** The second version of each recipe, and the command that clients use once all nodes have that version. */
const recipes: ReadonlyArray<readonly [string, Version, object]> = [
  ["add a field", storing({ Open: { id, hall, reserve } }), { ...oldCommand, reserve: 5 }],
  ["remove a field", storing({ Open: { id, hall: Schema.optionalKey(hall) } }), { _tag: "Open" }],
  ["add a command", storing({ Open: { id, hall }, Close: { id } }), { _tag: "Close" }],
  [
    "compute something new",
    {
      command: Schema.TaggedUnion({ Open: { id, hall }, OpenWithReserve: { id, hall } }),
      element: Schema.TaggedUnion({ Open: { id, hall, reserve } }),
      lotOf: (command) => (command._tag === "Open" ? command : { ...command, _tag: "Open", reserve: 10 * command.id })
    },
    { _tag: "OpenWithReserve", hall: "A" }
  ]
]

const Lots = Rpcs.make(
  Rpc.make("run", { request: { command: Schema.Json } }),
  Rpc.make("read", { reply: { lots: Schema.Array(Schema.Json) } })
)

type State = ReadonlyArray<any>

const merge = (state: State, lots: State): State =>
  Array.unionWith(state, lots, (one, other) => one.id === other.id).toSorted((one, other) => one.id - other.id)

const common = { strict: true, initial: [] as State, snapshot: (state: State) => state }

const libraries = {
  Raft: ({ command, element, lotOf }: Version) =>
    Raft.replicate({
      ...common,
      name: "lots",
      command,
      element,
      apply: (state, next) => [{}, merge(state, [lotOf(next)])],
      restore: (lots) => lots
    }),
  replication: ({ command: item, element, lotOf }: Version) =>
    Effect.map(
      Replicated.gossip("lots", {
        ...common,
        item,
        element,
        apply: (state, next) => merge(state, [lotOf(next)]),
        merge
      }),
      ({ get, modify }) => ({ get, submit: (next: unknown) => modify(() => [{}, Option.some(next)]) })
    )
}

describe.each(Object.entries(libraries))("an upgrade under %s", (_, replicate) => {
  const layerOf = (version: Version) =>
    Lots.toLayer(
      Effect.map(replicate(version), ({ get, submit }) => ({
        run: ({ command }) => submit(command),
        read: () => Effect.map(get, (lots) => ({ lots }))
      }))
    ).pipe(Layer.provide([Topology.layer(Topology.direct), Flush.layer(Flush.immediately)]))

  it.effect.each(recipes)("can %s, while the old nodes serve and restart", ([, second, newCommand]) =>
    Effect.gen(function* () {
      const versions = new Map<string, Version>()
      const options = { nodes: 3, durability: "synced", settings: Layer.succeed(NodeLimits, earlySnapshots) } as const
      const cluster = yield* TestCluster.start((node) => layerOf(versions.get(node) ?? first), options)
      const restartWith = (node: string, version: Version) => (versions.set(node, version), cluster.restart(node))
      const lots: Array<Schema.Json> = []

      /** Every node writes, and every node shows all writes. */
      const allServe = Effect.fnUntraced(function* (fields: object) {
        yield* TestClock.adjust("3 seconds")
        for (const node of cluster.nodeIds) {
          const command = { ...fields, id: lots.length }
          yield* cluster.call(node, Lots.run, { command })
          lots.push(second.lotOf(command))
        }
        for (const node of cluster.nodeIds) {
          assert.deepStrictEqual(yield* cluster.call(node, Lots.read, {}), { lots })
        }
      })

      // n0 is upgraded and goes back, and n2 restarts with the old version after n1 has written enough for a snapshot.
      const steps = [
        ["n0", second],
        ["n1", second],
        ["n0", first],
        ["n2", first],
        ["n0", second],
        ["n2", second]
      ] as const
      yield* allServe(oldCommand)
      for (const [node, version] of steps) {
        assert.strictEqual((yield* restartWith(node, version)).type, "init_ok")
        yield* allServe(oldCommand)
      }

      // A node cannot go back once it has stored new data, but the attempt loses nothing.
      yield* allServe(newCommand)
      assert.include((yield* restartWith("n2", first))["text"], "does not match this node's schema")
      yield* restartWith("n2", second)
      yield* allServe(newCommand)
    })
  )
})
