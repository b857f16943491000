/** A fold keeps its log instead of a snapshot or a checkpoint from which its state would not be rebuilt. */
import { assert, describe, it } from "@effect/vitest"
import { Array, Cause, Chunk, DateTime, Effect, Exit, Fiber, HashMap, Layer, Option, Redacted, Schema } from "effect"
import { TestClock } from "effect/testing"
import { Folded, Rpc, Rpcs, TestNode } from "../../src/index.ts"
import { Raft } from "../../src/raft.ts"
import { Flush, Replicated, Topology } from "../../src/replication.ts"
import { earlySnapshots, NodeLimits } from "../../src/services/shared/NodeLimits.ts"
import { IsInTest } from "../../src/services/TestHooks.ts"
import * as LogRecorder from "../support/services/LogRecorder.ts"
import * as TestCluster from "../support/services/TestCluster.ts"

type AnySchema = Schema.Codec<any, any>

/** A counter whose snapshot is one element. */
interface Design {
  readonly element: AnySchema
  readonly toElement: (count: number) => unknown
  readonly toCount: (element: any) => number
  readonly strict?: boolean
}

const Calls = Rpcs.make(Rpc.make("add"), Rpc.make("count", { reply: { count: Schema.Int } }))

const ofFolded = ({ get, modify }: Folded.Folded<number, any>) => ({ get, add: modify(() => [{}, Option.some(null)]) })

const kinds = {
  local: ({ element, strict, toCount, toElement }: Design) =>
    Folded.local("counter", {
      strict,
      initial: 0,
      item: Schema.Union([Schema.Null, element]),
      apply: (count, item) => (item === null ? count + 1 : toCount(item)),
      compact: (count) => [toElement(count)]
    }).pipe(Effect.map(ofFolded)),
  gossip: ({ element, strict, toCount, toElement }: Design) =>
    Replicated.gossip("counter", {
      strict,
      element,
      initial: 0,
      item: Schema.Null,
      apply: (count) => count + 1,
      snapshot: (count) => [toElement(count)],
      merge: (count, elements) => Math.max(count, ...elements.map(toCount))
    }).pipe(Effect.map(ofFolded)),
  raft: ({ element, strict, toCount, toElement }: Design) =>
    Raft.replicate({
      strict,
      element,
      name: "counter",
      initial: 0,
      command: Schema.Null,
      apply: (count) => [{}, count + 1],
      snapshot: (count) => [toElement(count)],
      restore: ([first]) => toCount(first)
    }).pipe(Effect.map(({ get, submit }) => ({ get, add: submit(null) })))
}

const layerOf = (open: ReturnType<(typeof kinds)["gossip"]>) =>
  Effect.map(open, ({ add, get }) => ({ add: () => add, count: () => Effect.map(get, (count) => ({ count })) })).pipe(
    Calls.toLayer,
    Layer.provide([Topology.layer(Topology.direct), Flush.layer(Flush.immediately)])
  )

/** The settings of a real node, except that it takes snapshots early. */
const outsideOfTests = (logger: Layer.Layer<never>) =>
  Layer.mergeAll(logger, Layer.succeed(IsInTest, false), Layer.succeed(NodeLimits, earlySnapshots))

const Tens = Schema.Struct({ tens: Schema.Int })
const split = (count: number) => ({ tens: Math.floor(count / 10), ones: count % 10 })
const join = ({ ones = 0, tens }: { ones?: number; tens: number }) => 10 * tens + ones

class Coarse extends Schema.Class<Coarse>("Coarse")(Tens.fields) {}
class Exact extends Schema.Class<Exact>("Exact")({ ...Tens.fields, ones: Schema.Int }) {}

const lossy: ReadonlyArray<Design & { name: string; warning: RegExp }> = [
  { name: "a field", warning: /would lose the field \[0\]\.ones\./, element: Tens, toElement: split, toCount: join },
  {
    name: "a field that comes back with another value",
    warning: /would lose the field \[0\]\.rest\./,
    element: Tens,
    toElement: (count) => ({ tens: Math.floor(count / 10), rest: { ones: count % 10 } }),
    toCount: ({ rest, tens }) => join({ ...rest, tens })
  },
  {
    name: "a long list that comes back with other items",
    warning: /would lose the field \[0\]\.marks\./,
    element: Tens,
    toElement: (count) => ({ tens: Math.floor(count / 10), marks: Array.makeBy(1_000, (at) => at < count % 10) }),
    toCount: ({ tens }) => 10 * tens
  },
  {
    name: "a field that comes back with another value far inside",
    warning: /would lose the field \[0\]\.rest\./,
    element: Tens,
    toElement: (count) => ({ tens: Math.floor(count / 10), rest: { a: [{ b: new Set([{ ones: count % 10 }]) }] } }),
    toCount: ({ tens }) => 10 * tens
  },
  {
    name: "a field inside a map",
    warning: /would lose the field .*\.ones\./,
    element: Schema.HashMap(Schema.String, Tens),
    toElement: (count) => HashMap.make(["all", split(count)]),
    toCount: (all) => join(HashMap.getUnsafe(all, "all"))
  },
  ...[Schema.Redacted, Schema.RedactedFromValue].flatMap((redacted) =>
    [undefined, "login"].map((label) => ({
      name: `a field inside ${redacted.name} with the label ${label}`,
      warning: /^(?!.*secret).*would lose the field \[0\]\.ones\./s,
      element: redacted(Schema.Record(Schema.String, Tens), { label }),
      toElement: (count: number) => Redacted.make({ secret: split(count) }, { label }),
      toCount: (all: any) => join(Redacted.value<any>(all).secret)
    }))
  ),
  {
    name: "a redacted field that comes back with another value",
    warning: /would lose the field \[0\]\.ones\./,
    element: Tens,
    toElement: (count) => ({ tens: Math.floor(count / 10), ones: Redacted.make(count % 10) }),
    toCount: ({ tens }) => 10 * tens
  }
]

const misread = {
  name: "the member of a union",
  warning: /Give each member of that union a tag/,
  element: Schema.Union([Coarse, Exact]),
  toElement: (count: number) => new Exact(split(count)),
  toCount: join
}

const Count = Schema.Struct({ count: Schema.Int })

let turn = 0

const harmless: ReadonlyArray<Design & { name: string }> = [
  { name: "a field that it computes again", toElement: (count: number) => ({ count, half: new Set([count / 2]) }) },
  {
    name: "a long chain",
    toElement: (count: number) => ({ count, last: Array.range(1, 20_000).reduce((next: unknown) => ({ next }), count) })
  },
  {
    name: "an object with a closure and a symbol",
    toElement: (count: number) => ({ count, tools: { get: () => count, id: Symbol("id") } })
  },
  {
    name: "a chunk that is built in another way",
    toElement: (count: number) => ({ count, all: turn++ % 2 ? Chunk.make(count, 1) : Chunk.append(Chunk.of(count), 1) })
  },
  {
    name: "a time that has cached its parts",
    toElement: (count: number) => {
      const at = DateTime.makeUnsafe(count)
      return { count, times: [{ at, year: turn++ % 2 ? DateTime.toPartsUtc(at).year : 1970 }] }
    }
  },
  {
    name: "rows that link to each other",
    toElement: (count: number) => {
      const rows: Array<unknown> = []
      rows.push(...Array.makeBy(100, (at) => ({ at, count, rows })))
      return { count, rows }
    }
  },
  {
    name: "an index whose items lose a field that is undefined",
    toElement: (count: number) => ({
      count,
      byId: new Map([[1, turn++ % 2 ? { count } : { count, owner: undefined }]])
    })
  },
  { name: "a secret that it computes again", toElement: (count: number) => ({ count, key: Redacted.make([count]) }) },
  { name: "a function", toElement: (count: number) => ({ count, get: () => count }) },
  { name: "a field that is undefined", toElement: (count: number) => ({ count, note: undefined }) }
].map((design) => Object.assign(design, { element: Count, toCount: ({ count }: { count: number }) => count }))

describe.each(Object.entries(kinds))("a %s fold", (_, open) => {
  /** Adds 29 times outside of a test's checks. Returns the warnings, and the count after a restart. */
  const run = Effect.fnUntraced(function* (design: Design) {
    const log = LogRecorder.make()
    const settings = outsideOfTests(log.layer)
    const cluster = yield* TestCluster.start(layerOf(open(design)), { nodes: 1, durability: "synced", settings })
    yield* Effect.replicateEffect(cluster.call("n0", Calls.add, {}), 29)
    yield* cluster.restart("n0")
    const { count } = yield* cluster.call("n0", Calls.count, {})
    return { count, warnings: log.entries.filter(({ level }) => level === "Warn").map(({ text }) => text) }
  })

  it.effect.each([...lossy, misread])("keeps its log instead of losing $name, and says why", (design) =>
    Effect.gen(function* () {
      const { count, warnings } = yield* run(design)
      assert.strictEqual(count, 29)
      assert.match(warnings[0]!, design.warning)
    })
  )

  it.effect.each(harmless)("takes snapshots that drop $name", (design) =>
    Effect.map(run(design), (result) => assert.deepStrictEqual(result, { count: 29, warnings: [] }))
  )

  it.effect("loses the field if it is not strict", () =>
    Effect.map(run({ ...lossy[0]!, strict: false }), ({ count }) => assert.isBelow(count, 29))
  )

  it.effect.each(lossy)("fails its test if it would lose $name", (design) =>
    Effect.gen(function* () {
      const test = yield* Effect.gen(function* () {
        const node = yield* TestNode.start(layerOf(open(design)), {
          durability: "synced",
          settings: LogRecorder.make().layer
        })
        yield* Effect.forEach(Array.range(1, 29), () => node.call(Calls.add, {}))
      }).pipe(
        Effect.scoped,
        Effect.forkChild,
        Effect.flatMap((fiber) => Effect.exit(Fiber.join(fiber)))
      )
      assert.match(Exit.isFailure(test) ? Cause.pretty(test.cause) : "passed", design.warning)
    })
  )
})

const merge = (all: any, entries: any) => ({
  ...Object.fromEntries(entries.map((it: any) => [it.id, it])),
  ...all
})

describe("a replica whose snapshot would lose data", () => {
  const corrected = { ...lossy[0]!, element: Schema.Struct(Exact.fields) }

  /** Starts two nodes that run `program.design`, which a test may change before a restart. n0 adds 29 times. */
  const start = Effect.fnUntraced(function* (design: Design, durability: "memory" | "synced" = "synced") {
    const [log, program] = [LogRecorder.make(), { design }]
    const options = { nodes: 2, durability, settings: outsideOfTests(log.layer) }
    const cluster = yield* TestCluster.start(() => layerOf(kinds.gossip(program.design)), options)
    yield* Effect.andThen(Effect.replicateEffect(cluster.call("n0", Calls.add, {}), 29), TestClock.adjust("1 minute"))
    const countAt = (id: string) =>
      TestClock.adjust("1 minute").pipe(
        Effect.andThen(cluster.call(id, Calls.count, {})),
        Effect.match({ onSuccess: ({ count }) => count, onFailure: () => 0 })
      )
    const warnings = () => log.entries.filter(({ text }) => text.includes("needs a snapshot")).map(({ text }) => text)
    return { cluster, countAt, program, warnings }
  })

  it.effect.each([...lossy, misread])("serves none without $name, and both nodes say why once", (design) =>
    Effect.gen(function* () {
      const { cluster, countAt, warnings } = yield* start(design, "memory")
      yield* cluster.restart("n1")
      assert.deepStrictEqual([yield* countAt("n1"), yield* countAt("n0")], [0, 29])
      const [ofServer, ofPeer, ...others] = warnings()
      assert.match(ofServer!, design.warning)
      assert.match(ofPeer!, /Could not use a snapshot of n0/)
      assert.match(ofPeer!, design.warning)
      assert.isEmpty(others)
    })
  )

  it.effect("serves none without a field that a misread union would hide from the check", () =>
    Effect.gen(function* () {
      const element = Schema.Struct({ ...Tens.fields, id: Schema.Union([Schema.BigInt, Schema.String]) })
      const design: Design = { element, toElement: (count) => ({ ...split(count), id: "7" }), toCount: join }
      const { cluster, countAt } = yield* start(design, "memory")
      assert.strictEqual(yield* Effect.andThen(cluster.restart("n1"), countAt("n1")), 0)
    })
  )

  it.effect("helps its peer once the program is corrected", () =>
    Effect.gen(function* () {
      const { cluster, countAt, program } = yield* start(lossy[0]!)
      yield* Effect.andThen(cluster.replaceDisk("n1"), cluster.restart("n1"))
      assert.strictEqual(yield* countAt("n1"), 0)
      program.design = corrected
      yield* Effect.andThen(cluster.restart("n1"), cluster.restart("n0"))
      assert.strictEqual(yield* countAt("n1"), 29)
    })
  )

  it.effect("merges no snapshot whose checkpoint would lose a field of its own items", () =>
    Effect.gen(function* () {
      // The element of n0 is right, and the older program of n1 lacks the field of its own writes.
      const Entry = Schema.Struct({ id: Schema.Int, note: Schema.optionalKey(Schema.String) })
      const Notes = Rpcs.make(
        Rpc.make("put", { request: Entry.fields }),
        Rpc.make("all", { reply: { all: Schema.Any } })
      )
      const elements: Record<string, AnySchema> = { n0: Entry, n1: Schema.Struct({ id: Schema.Int }) }
      const notes = (id: string) =>
        Replicated.gossip("notes", {
          initial: {},
          item: Entry,
          apply: (all, entry) => merge(all, [entry]),
          element: elements[id]!,
          snapshot: Object.values,
          merge
        }).pipe(
          Effect.map(({ modify, peek }) => ({
            put: (entry: any) => modify(() => [{}, Option.some(entry)]),
            all: () => Effect.map(peek, (all) => ({ all }))
          })),
          Notes.toLayer,
          Layer.provide([Topology.layer(Topology.direct), Flush.layer(Flush.immediately)])
        )
      const log = LogRecorder.make()
      const cluster = yield* TestCluster.start(notes, {
        nodes: 2,
        durability: "synced",
        settings: outsideOfTests(log.layer)
      })
      yield* Effect.andThen(cluster.call("n0", Notes.put, { id: 1 }), TestClock.adjust("1 minute"))
      // n1 loses its disk, and takes a write while its requests for a snapshot are lost. Its items never arrive.
      let mayFetch = false
      yield* cluster.lose(({ body, src }) =>
        body.type.startsWith("snapshot")
          ? !mayFetch && src === "n1"
          : JSON.stringify(body).includes("veg") && src === "n1"
      )
      yield* Effect.andThen(cluster.replaceDisk("n1"), cluster.restart("n1"))
      yield* cluster.call("n1", Notes.put, { id: 2, note: "veg" })
      mayFetch = true
      yield* TestClock.adjust("1 minute")
      elements["n1"] = Entry
      yield* Effect.andThen(cluster.restart("n1"), TestClock.adjust("1 minute"))
      const { all } = yield* cluster.call("n1", Notes.all, {})
      assert.deepStrictEqual(all, { 1: { id: 1 }, 2: { id: 2, note: "veg" } })
      assert.isTrue(log.entries.some(({ text }) => /Could not use a snapshot of n0.* lose the field/.test(text)))
    })
  )

  it.effect.each([lossy[0]!, misread])(
    "serves one without $name if it is not strict, and its peer stores it",
    (design) =>
      Effect.gen(function* () {
        const { cluster, countAt } = yield* start({ ...design, strict: false })
        yield* Effect.andThen(cluster.replaceDisk("n1"), cluster.restart("n1"))
        assert.strictEqual(yield* countAt("n1"), 20)
        yield* Effect.andThen(cluster.crash("n0"), cluster.restart("n1"))
        assert.strictEqual(yield* countAt("n1"), 20)
      })
  )
})
