import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as Network from "../../../world/network/Network.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import * as VirtualTime from "../../../world/time/VirtualTime.ts"
import { simulate } from "../../support/world/time/simulate.ts"

interface Sent {
  readonly src: NodeId
  readonly at: number
  readonly latency: number
}

/** A link that is cut or healed. */
interface Change {
  readonly src: NodeId
  readonly at: number
  readonly cut: boolean
}

interface Delivered {
  /** Which message, by the order of sending. */
  readonly order: number
  readonly at: number
}

/** Sends messages and cuts links at these milliseconds. Returns the deliveries. */
const receive = Effect.fnUntraced(function* (messages: ReadonlyArray<Sent>, changes: ReadonlyArray<Change>) {
  const time = VirtualTime.make()
  const cut = new Set<NodeId>()
  const delivered: Array<Delivered> = []
  const network = Network.make(time, Seeds.random("0", "network"), { latency: 0, latencyDistribution: "constant" })
  let latency = 0
  network.interference = { isCut: (src) => cut.has(src), fateOf: () => [latency] }
  network.attach(n0, ({ body }) => {
    delivered.push({ order: Number(body["order"]), at: time.nowNanos() / nanosPerMilli })
  })
  for (const change of changes) {
    time.after(change.at * nanosPerMilli, () => (change.cut ? cut.add(change.src) : cut.delete(change.src)))
  }
  for (const [order, message] of messages.entries()) {
    time.after(message.at * nanosPerMilli, () => {
      latency = message.latency
      network.send({ src: message.src, dest: n0, body: { type: "message", order } })
    })
  }
  yield* simulate(time, Effect.sleep("1 minute"))
  return delivered
})

const n0 = NodeId.make("n0")

const nanosPerMilli = 1_000_000

/** The deliveries that Maelstrom's rule demands, as a loop over the remaining messages. */
const expected = (messages: ReadonlyArray<Sent>, changes: ReadonlyArray<Change>): ReadonlyArray<Delivered> => {
  const isCut = (src: NodeId, now: number) =>
    changes.findLast((change) => change.src === src && change.at <= now)?.cut ?? false
  const delivered: Array<Delivered> = []
  const left = messages.map((message, order) => ({ ...message, order, due: message.at + message.latency }))
  let now = 0
  while (left.length > 0) {
    now = Math.max(now, Math.min(...left.map(({ at }) => at)))
    const sent = left.filter(({ at }) => at <= now)
    const first = sent.toSorted((one, other) => one.due - other.due || one.order - other.order)[0]!
    left.splice(left.indexOf(first), 1)
    if (!isCut(first.src, now)) {
      now = Math.max(now, first.due)
      delivered.push({ order: first.order, at: now })
    }
  }
  return delivered
}

const Instant = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 60 }))
const Latency = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 20 }))
const Source = Schema.Literals(["n1", "n2", "n3"].map((id) => NodeId.make(id)))
const Messages = Schema.Array(Schema.Struct({ src: Source, at: Instant, latency: Latency }))
const Changes = Schema.Array(Schema.Struct({ src: Source, at: Instant, cut: Schema.Boolean }))

const byInstant = <A extends { readonly at: number }>(items: ReadonlyArray<A>) =>
  items.toSorted((one, other) => one.at - other.at)

describe("a node's receiver", () => {
  it.effect.prop(
    "dequeues the message that is due first, checks its link then, and delivers it when it is due",
    [Messages, Changes],
    ([messages, changes]) =>
      Effect.gen(function* () {
        const sent = byInstant(messages)
        const cuts = byInstant(changes)
        assert.deepStrictEqual(yield* receive(sent, cuts), expected(sent, cuts))
      })
  )
})
