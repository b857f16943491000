/** A strict fold refuses a command or an item that has a field which its schema lacks. */
import { assert, describe, it } from "@effect/vitest"
import {
  BigDecimal,
  Effect,
  HashMap,
  Layer,
  Option,
  Redacted,
  Schema,
  SchemaIssue,
  SchemaParser,
  SchemaTransformation
} from "effect"
import { Folded, Rpc, Rpcs, TestNode } from "../../src/index.ts"
import { Raft } from "../../src/raft.ts"
import { Flush, Replicated, Topology } from "../../src/replication.ts"
import { IsInTest } from "../../src/services/TestHooks.ts"
import * as LogRecorder from "../support/services/LogRecorder.ts"
import { withTime } from "../support/services/settle.ts"

const counting = { initial: 0, apply: (count) => count + 1, element: Schema.Int, snapshot: (count) => [count] }

const ofFolded = ({ get, modify }) => ({ get, submit: (item) => modify(() => [{}, Option.some(item)]) })

const kinds = {
  local: (item, strict) => Effect.map(Folded.local("seats", { ...counting, item, strict }), ofFolded),
  gossip: (item, strict) =>
    Effect.map(Replicated.gossip("seats", { ...counting, item, strict, merge: (_, [count]) => count }), ofFolded),
  raft: (command, strict) =>
    Raft.replicate({
      ...counting,
      name: "seats",
      command,
      strict,
      apply: (count) => [{}, count + 1],
      restore: ([count]) => count
    })
}

const Calls = Rpcs.make(Rpc.make("put"), Rpc.make("count", { reply: { count: Schema.Int } }))

/** Submits one value. Returns the text of the refusal, the number of applied values, and all that the node has said. */
const submitOne = Effect.fnUntraced(function* (open, value, durability, settings = Layer.empty) {
  const layer = Effect.map(open, ({ get, submit }) => ({
    put: () => submit(value),
    count: () => Effect.map(get, (count) => ({ count }))
  })).pipe(Calls.toLayer, Layer.provide([Topology.layer(Topology.direct), Flush.layer(Flush.immediately)]))
  const log = LogRecorder.make()
  const node = yield* TestNode.start(layer, { durability, settings: Layer.merge(log.layer, settings) })
  const { text } = yield* withTime(node.ask({ type: "put" }))
  const { count } = yield* withTime(node.call(Calls.count, {}))
  return { text, count, said: [text, ...log.entries.map((entry) => entry.text)].join() }
})

const Seat = Schema.Struct({ seat: Schema.String })
const Wide = Schema.Struct({ seat: Schema.String, row: Schema.Int })
const booking = { seat: "a", meal: "secret" }

/** Accepts a seat, and hides why it refuses any other value. */
const Opaque = Schema.declareConstructor()(
  [Seat],
  ([seat]) =>
    (input, ast, options) =>
      Effect.mapError(SchemaParser.decodeUnknownEffect(seat)(input, options), () => new SchemaIssue.InvalidType(ast)),
  { toCodecJson: ([seat]) => Schema.link()(seat, SchemaTransformation.passthrough()) }
)

class Task extends Schema.Class<Task>("Task")({ title: Schema.String }) {
  readonly initial = this.title.at(0)
  done = false
}

class Ticket extends Schema.Class<Ticket>("Ticket")({ seat: Schema.String }) {
  readonly id = crypto.randomUUID()
}

class Price extends Schema.Class<Price>("Price")({ net: Schema.BigDecimal }) {
  readonly twice = BigDecimal.sum(this.net, this.net)
}

class User extends Schema.Class<User>("User")({
  email: Schema.String.pipe(Schema.decodeTo(Schema.String, SchemaTransformation.toLowerCase()))
}) {
  readonly domain = this.email.split("@")[1]
}

const finished = Object.assign(new Task({ title: "a" }), { done: true })

const lossy = [
  { name: "a class with a changed field", path: "done", schema: Task, value: finished },
  { name: "a class with a random field", path: "id", schema: Ticket, value: new Ticket({ seat: "a" }) },
  {
    name: "a list of instances",
    path: "[1].done",
    schema: Schema.Array(Task),
    value: [new Task({ title: "a" }), finished]
  },
  {
    name: "a struct with an opaque part",
    path: "meal",
    schema: Schema.Struct({ next: Opaque }),
    value: { next: { seat: "b", note: undefined }, meal: "secret" }
  },
  { name: "a struct", path: "meal", schema: Seat, value: booking },
  { name: "a list", path: "[1].meal", schema: Schema.Array(Seat), value: [{ seat: "b" }, booking] },
  { name: "an option", path: "value.meal", schema: Schema.Option(Seat), value: Option.some(booking) },
  { name: "a map", path: "meal", schema: Schema.HashMap(Schema.Int, Seat), value: HashMap.make([1, booking]) },
  { name: "a union", path: "meal", schema: Schema.Union([Wide, Seat]), value: { row: 1, ...booking } },
  {
    name: "a tagged union",
    path: "meal",
    schema: Schema.TaggedUnion({ Cancel: {}, Book: Seat.fields }),
    value: { _tag: "Book", ...booking }
  },
  ...[Schema.Redacted, Schema.RedactedFromValue].flatMap((redacted) =>
    [undefined, "card"].map((label) => ({
      name: `${redacted.name} with the label ${label}`,
      path: "card.meal",
      schema: Schema.Struct({ card: redacted(Schema.Record(Schema.String, Seat), { label }) }),
      value: { card: Redacted.make({ secret: booking }, { label }) }
    }))
  )
]

class Cached extends Schema.Class<Cached>("Cached")({ seat: Schema.Trim }) {
  readonly cache = new Map()
}

const Lower = Schema.String.pipe(Schema.decodeTo(Schema.String, SchemaTransformation.toLowerCase()))

const Renamed = Schema.Struct({ by: Schema.String }).pipe(
  Schema.decodeTo(
    Schema.Struct({ name: Schema.String }),
    SchemaTransformation.transform({
      decode: ({ by }) => ({ name: by.toLowerCase() }),
      encode: (value) => ({ ...value, by: value.name })
    })
  )
)

const whole = [
  { name: "a field that its class derives", schema: Task, value: new Task({ title: "a" }) },
  {
    name: "a field that is derived from a decimal",
    schema: Price,
    value: new Price({ net: BigDecimal.make(150n, 2) })
  },
  {
    name: "a field that is derived from a normalised one",
    schema: User,
    value: new User({ email: "ann@Example.org" })
  },
  { name: "a field that is undefined", schema: Seat, value: { seat: "a", meal: undefined } },
  { name: "a function", schema: Seat, value: { seat: "a", describe: () => "a" } },
  {
    name: "an undefined field beside the fields of a union's wider member",
    schema: Schema.Union([Schema.Struct({ ...Wide.fields, seat: Lower }), Seat]),
    value: { seat: "A", row: 1, meal: undefined }
  },
  {
    name: "an undefined field inside Redacted",
    schema: Schema.Redacted(Schema.Struct({ seat: Lower })),
    value: Redacted.make({ seat: "A", meal: undefined })
  },
  {
    name: "a field that every instance of its class has",
    schema: Schema.Tuple([Cached, Lower]),
    value: [new Cached({ seat: "a" }), "A"]
  },
  { name: "a field that a transformation stores under another name", schema: Renamed, value: { name: "Ann" } },
  { name: "keys that the schema normalises", schema: Schema.Record(Lower, Schema.Int), value: { Age: 1 } }
]

describe.each(Object.entries(kinds))("a %s fold", (kind, open) => {
  describe.each(["memory", "synced"])("at %s", (durability) => {
    it.effect.each(lossy)("refuses a field that the schema of $name lacks, and names only that field", (sample) =>
      Effect.gen(function* () {
        const { count, said, text } = yield* submitOne(open(sample.schema), sample.value, durability)
        assert.include(text, `${sample.path} is not in the schema`)
        assert.notInclude(said, "secret")
        assert.strictEqual(count, 0)
      })
    )

    it.effect.each(whole)("takes a value with $name", ({ schema, value }) =>
      Effect.map(submitOne(open(schema), value, durability), (result) =>
        assert.deepInclude(result, { text: undefined, count: 1 })
      )
    )
  })

  it.effect("drops the field if it is not strict", () =>
    Effect.map(submitOne(open(Seat, false), booking, "synced"), ({ count }) => assert.strictEqual(count, 1))
  )

  it.effect(`${kind === "local" ? "checks nothing" : "refuses the field"} without a disk outside of tests`, () =>
    Effect.map(submitOne(open(Seat), booking, "memory", Layer.succeed(IsInTest, false)), ({ count }) =>
      assert.strictEqual(count, kind === "local" ? 1 : 0)
    )
  )
})

it.effect("a local fold without a disk takes a value that JSON cannot hold, also in a test", () =>
  Effect.map(submitOne(kinds.local(Schema.Any), new Date(0), "memory"), ({ count }) => assert.strictEqual(count, 1))
)
