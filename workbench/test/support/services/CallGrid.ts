/** A grid of conditions for calls: one caller, one receiver, and the link between them, in simulated time. */
import { Array, Effect, Layer, Queue, Schedule, Schema, Stream } from "effect"
import { type Message, Node, NodeId, NodeProgram, Policy, Rpc, Transport } from "../../../../src/index.ts"
import { KeyValue } from "../../../../src/protocol.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import * as VirtualTime from "../../../world/time/VirtualTime.ts"

export interface Conditions {
  /** The characters of the value in each request. */
  readonly length: number
  /** Calls a second. */
  readonly rate: number
  /** The latency of a message, in milliseconds. */
  readonly hop: number
  /** The percentage of messages that are lost. */
  readonly loss: number
  /** The speed of the link, as a multiple of the first transmissions. */
  readonly link?: number
  /** Replies are lost for 8 s. Only the calls that begin 15 s or more after that are counted. */
  readonly silence?: true
  /** The receiver takes 2.5 s for each request. A node still answers probes at once, but a store does not. */
  readonly slowHandler?: true
  /** Only one second's calls are made, with schedules of few steps. All messages are lost for the first milliseconds. */
  readonly outage?: number
  /** These calls all begin at the same time. */
  readonly atOnce?: true
}

const steadyLoads: ReadonlyArray<Conditions> = Array.cartesian(
  [20, 1_000, 5_000, 30_000],
  Array.cartesian([5, 200, 1_000], [0, 30])
).flatMap(([length, [hop, loss]]) => {
  const near: ReadonlyArray<Partial<Conditions>> = [
    { silence: true },
    { slowHandler: true },
    ...[2, 6].flatMap((link) => [{ link }, { link, silence: true as const }])
  ]
  return [{}, { rate: 0.5 }, ...(hop < 1_000 ? near : [])].map((more) =>
    Object.assign({ length, rate: 10, hop, loss }, more)
  )
})

/** Each of these loads is past the budget for retransmissions, so most of its calls hold back. */
const bursts: ReadonlyArray<Conditions> = [
  { length: 20, rate: 200 },
  { length: 1_000, rate: 20 },
  { length: 5_000, rate: 5 },
  { length: 30_000, rate: 5 }
].flatMap((load) =>
  Array.cartesian([5, 200], [50, 1_500]).flatMap(([hop, outage]) =>
    [{}, { atOnce: true as const }, { atOnce: true as const, link: 2 }].map((more) =>
      Object.assign({ hop, loss: 0, outage }, load, more)
    )
  )
)

export const conditions: ReadonlyArray<Conditions> = [...steadyLoads, ...bursts]

export const nameOf = ({ atOnce, hop, length, link, loss, outage, rate, silence, slowHandler }: Conditions): string =>
  [`${length} chars`, atOnce ? `${rate} at once` : `${rate}/s`, `hop ${hop}`]
    .concat(outage ? `outage ${outage}` : `loss ${loss}`, link && `link x${link}`)
    .concat(silence && "silence", slowHandler && "slow handler")
    .filter(Boolean)
    .join(", ")

/** The characters that the link carries in a second. */
export const speedOf = ({ length, link = Infinity, rate }: Conditions): number => link * rate * (length + envelope)

const envelope = 80

const schedules = {
  bounded: Schedule.spaced("300 millis").pipe(Schedule.upTo({ times: 14 }), Schedule.jittered),
  endless: Policy.resendUntilAnswered,
  "two steps": Schedule.recurs(2),
  "three steps": Schedule.exponential("1 second").pipe(Schedule.upTo({ times: 3 }))
}

export interface Variant {
  readonly receiver: "node" | "store"
  readonly schedule: keyof typeof schedules
}

/** The columns of a row of the grid. */
export const variantsOf = ({ outage }: Conditions): ReadonlyArray<Variant> =>
  Array.cartesianWith(
    ["node", "store"] as const,
    outage ? (["two steps", "three steps"] as const) : (["bounded", "endless"] as const),
    (receiver, schedule) => ({ receiver, schedule })
  )

export interface Result {
  /** The percentage of the counted calls that are answered within `deadlineSeconds`. */
  readonly succeeded: number
  /** The characters that the caller has sent, probes included, as a multiple of the first transmissions. */
  readonly sent: number
}

const deadlineSeconds = 10

/** As long as the request to a store, so that both kinds of receiver get the same load. */
const Put = Rpc.make("put", { request: { key: Schema.Int, value: Schema.String } })

export const run = (cell: Conditions, { receiver, schedule }: Variant, seed: string): Effect.Effect<Result> =>
  Effect.suspend(() => {
    const time = VirtualTime.make()
    const seconds = () => time.nowNanos() / 1e9
    const chance = Seeds.random(seed, "network")
    const dest = NodeId.make(receiver === "node" ? "n1" : "lin-kv")
    const handlerMillis = cell.slowHandler ? 2_500 : 0
    const request = { key: 0, value: "x".repeat(cell.length) }
    const inputs = new Map<string, (message: Message) => void>()
    const busyUntil = new Map<string, number>()
    let [succeeded, sent] = [0, 0]

    const carry = (message: Message): true => {
      const { body, src } = message
      const length = envelope + (body["value"] === request.value ? cell.length : 20)
      const isSilenced = cell.silence && src === dest && seconds() > 2 && seconds() < 10
      const isCut = 1_000 * seconds() < (cell.outage ?? 0)
      sent += src === "n0" && message.dest === dest ? length : 0
      if (inputs.has(message.dest) && !isSilenced && !isCut && chance.nextDoubleUnsafe() >= cell.loss / 100) {
        const end = Math.max(seconds(), busyUntil.get(src) ?? 0) + length / speedOf(cell)
        busyUntil.set(src, end)
        time.after((end - seconds()) * 1e9 + cell.hop * 1e6, () => inputs.get(message.dest)!(message))
      }
      return true
    }

    const startNode = Effect.fnUntraced(function* (id: string, layer: NodeProgram.NodeLayer) {
      const input = yield* Queue.unbounded<Message>()
      const body = { type: "init", node_id: id, node_ids: ["n0", "n1"] }
      Queue.offerUnsafe(input, { src: NodeId.make("c1"), dest: NodeId.make(id), body })
      inputs.set(id, (message) => Queue.offerUnsafe(input, message))
      const transport = Transport.of({
        run: (onMessage) => Stream.runForEach(Stream.fromQueue(input), onMessage),
        send: (message) => Effect.sync(() => carry(message)),
        sendUnsafe: carry
      })
      yield* Effect.forkDetach(Effect.provideService(NodeProgram.run(layer), Transport, transport))
    })

    inputs.set("lin-kv", ({ body, src }) => {
      const reply = body.type === "write" ? { type: "write_ok" } : { type: "error", code: 20, text: "no such key" }
      time.after(handlerMillis * 1e6, () =>
        carry({ src: dest, dest: src, body: { ...reply, in_reply_to: body.msg_id! } })
      )
    })

    const countedCalls = cell.outage ? cell.rate : 200
    const uncounted = cell.silence ? 25 * cell.rate : 0
    const calls = uncounted + countedCalls
    const load = Effect.gen(function* () {
      const node = yield* Node
      const call = node.call(receiver === "node" ? Put : KeyValue.write, dest, request, {
        schedule: schedules[schedule]
      })
      for (let index = 0; index < calls; index++) {
        const due = seconds() + deadlineSeconds
        const count = Effect.sync(() => (succeeded += index >= uncounted && seconds() <= due ? 1 : 0))
        yield* Effect.forkDetach(Effect.ignore(Effect.andThen(call, count)))
        yield* cell.atOnce ? Effect.void : Effect.sleep(1_000 / cell.rate)
      }
    })

    const program = Effect.gen(function* () {
      yield* startNode(
        "n1",
        Node.serve(Put, () => Effect.as(Effect.sleep(handlerMillis), {}))
      )
      yield* startNode("n0", Layer.effectDiscard(Effect.forkDetach(load)))
      yield* Effect.sleep(1_000 * (calls / cell.rate + deadlineSeconds))
      return { succeeded: (100 * succeeded) / countedCalls, sent: sent / (calls * (cell.length + envelope)) }
    })
    return time.run(Effect.provide(program, time.layer({ random: Seeds.random(seed, "nodes") })))
  })
