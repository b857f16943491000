/**
 * Faults that a test injects into a live cluster: lost and duplicated messages, and paused and killed processes.
 *
 * A test holds each fault by a lease, which it renews every three seconds. Ten seconds after the last renewal the fault
 * ends, even if the test was killed.
 */
import { Context, Duration, Effect, Fiber, Option, Queue, Random, Result, Schema } from "effect"
import { Init, type Message } from "../../src/protocol/Message.ts"
import { NodeId } from "../../src/protocol/NodeId.ts"
import { encodeMessage } from "../../src/protocol/Line.ts"
import { Transport } from "../../src/services/transport/Transport.ts"
import { type ClusterName, subject } from "./NatsCluster.ts"
import { Nats } from "./Nats.ts"
import type { NatsError } from "./NatsError.ts"
import * as Parts from "./Parts.ts"

/** A setting that a test can change, and the report that the test receives with each change. */
export interface LeasedSetting<A, Report> {
  readonly value: Schema.Codec<A, Schema.Json>
  readonly report: Schema.Codec<Report, Schema.Json>
  /** The value without a lease. */
  readonly usual: A
}

/** The faults of messages from a node to other nodes and services. Messages to clients are never affected. */
const LinkFaults = Schema.Struct({
  /** The nodes that receive nothing from this node. */
  cut: Schema.Array(NodeId),
  /** The probabilities that a message is lost, and that it is delivered twice. */
  loss: Schema.Finite,
  duplicate: Schema.Finite
})
export interface LinkFaults extends Schema.Schema.Type<typeof LinkFaults> {}

/** The links of a node, which the node controls. It reports how many requests clients have sent since it started. */
export const links: LeasedSetting<LinkFaults, { readonly requests: number }> = {
  value: LinkFaults,
  report: Schema.Struct({ requests: Schema.Int }),
  usual: { cut: [], loss: 0, duplicate: 0 }
}

const NodeCondition = Schema.Struct({
  is: Schema.Literals(["running", "paused", "down"]),
  /**
   * The owner of the data that the node uses, if it stores any. Absent for its usual data. A running node is restarted
   * when this changes.
   */
  dataOf: Schema.optionalKey(Schema.String)
})
export interface NodeCondition extends Schema.Schema.Type<typeof NodeCondition> {}

/** The process of a node, which its supervisor controls. It reports the data that the node has used until then. */
export const condition: LeasedSetting<NodeCondition, Pick<NodeCondition, "dataOf">> = {
  value: NodeCondition,
  report: Schema.Struct({ dataOf: Schema.optionalKey(Schema.String) }),
  usual: { is: "running" }
}

/** How long a setting lasts without renewal. Its holder renews it three times as often. */
export const LeaseTime = Context.Reference<Duration.Duration>("glomers/nats/LeasedSetting/LeaseTime", {
  defaultValue: () => Duration.seconds(10)
})

/** Another holder has the setting, and may keep it indefinitely. */
export class Held extends Schema.TaggedError<Held>()("Held", { holder: Schema.String }) {}

/**
 * Changes a setting on behalf of a holder, or releases it if there is no value. None if the subject has no follower.
 * Fails with `Held` while another holder has it.
 */
export const set = Effect.fn("Faults.set")(function* <A, Report>(
  address: string,
  setting: LeasedSetting<A, Report>,
  holder: string,
  value?: A
): Effect.fn.Return<Option.Option<Report>, NatsError | Held, Nats> {
  const { isConnected, request } = yield* Nats
  const codec = codecOf(setting)
  const payload = Schema.encodeSync(codec.request)({ holder, ...(value !== undefined && { setting: value }) })
  const answer = yield* request((connection) => connection.request(address, payload, { timeout: answerMillis })).pipe(
    Effect.catchTag("Disconnected", (error) => (isConnected() ? Effect.undefined : Effect.fail(error)))
  )
  if (answer === undefined) {
    return Option.none()
  }
  const reply = Schema.decodeUnknownSync(codec.reply)(answer.string())
  return "report" in reply ? Option.some(reply.report) : yield* new Held({ holder: reply.holder })
})

/** The maximum time for applying a setting. */
const answerMillis = 1000

const codecOf = <A, Report>({ report, value }: LeasedSetting<A, Report>) => ({
  request: Schema.fromJsonString(Schema.Struct({ holder: Schema.String, setting: Schema.optionalKey(value) })),
  reply: Schema.fromJsonString(Schema.Union([Schema.Struct({ report }), Schema.Struct({ holder: Schema.String })]))
})

/** Applies the settings that arrive on a subject until the scope closes. `apply` also runs for each renewal. */
export const follow = Effect.fn("Faults.follow")(function* <A, Report, R>(
  address: string,
  leased: LeasedSetting<A, Report>,
  apply: (value: A) => Effect.Effect<Report, never, R>
) {
  const leaseTime = yield* LeaseTime
  const { isConnected, reconnections, subscribe } = yield* Nats
  const requests = yield* subscribe(address)
  const codec = codecOf(leased)
  const encode = Schema.encodeSync(codec.reply)
  let lease: { readonly holder: string; readonly expiry: Fiber.Fiber<void> } | undefined

  /** Completes after a whole lease time on one connection: the holder cannot renew while the server is down. */
  const expire: Effect.Effect<void> = Effect.gen(function* () {
    const before = reconnections()
    yield* Effect.sleep(leaseTime)
    yield* isConnected() && reconnections() === before ? Effect.void : expire
  })

  const next = Effect.gen(function* () {
    const message = yield* Effect.raceFirst(Queue.take(requests), lease ? Fiber.join(lease.expiry) : Effect.never)
    if (message === undefined) {
      lease = undefined
      return yield* apply(leased.usual)
    }
    const request = Schema.decodeUnknownOption(codec.request)(message.string())
    if (Option.isNone(request)) {
      return
    }
    const { holder, setting } = request.value
    if (lease !== undefined && lease.holder !== holder) {
      return message.respond(encode({ holder: lease.holder }))
    }
    lease?.expiry.interruptUnsafe()
    lease = setting === undefined ? undefined : { holder, expiry: yield* Effect.forkChild(expire) }
    return message.respond(encode({ report: yield* apply(setting ?? leased.usual) }))
  })
  yield* Effect.forkScoped(Effect.forever(next))
})

/**
 * Adds the {@link links} that a test sets to the transport of a node. Lost messages are published on a subject for
 * observers, which see that they were sent.
 *
 * `countingRequests` counts the requests that the links report. It belongs around the node's outermost transport, which
 * also carries the requests of clients that are not on the network.
 */
export const makeTransport = Effect.fnUntraced(function* (
  cluster: ClusterName,
  node: NodeId,
  transport: Transport["Service"]
) {
  const { connection } = yield* Nats
  const random = yield* Random.Random
  let faults = links.usual
  let requests = 0
  yield* follow(subject(cluster, "links", node), links, (value) =>
    Effect.sync(() => {
      faults = value
      return { requests }
    })
  )

  const happens = (probability: number) => probability > 0 && random.nextDoubleUnsafe() < probability

  /** How many copies of a message are delivered. */
  const copiesOf = ({ dest }: Message): number => {
    if (isClient(dest)) {
      return 1
    }
    return faults.cut.includes(dest) || happens(faults.loss) ? 0 : happens(faults.duplicate) ? 2 : 1
  }

  const lose = (message: Message): boolean => {
    const publish = (text: string) => Parts.publish(connection, subject(cluster, "lost", message.dest), text, false)
    return Result.isSuccess(Result.flatMap(encodeMessage(message), (text) => Result.try(() => publish(text))))
  }

  const countingRequests = (outermost: Transport["Service"]): Transport["Service"] => ({
    ...outermost,
    run: (onMessage) =>
      outermost.run((message) => {
        requests += isClient(message.src) && message.body.type !== Init.type ? 1 : 0
        return onMessage(message)
      })
  })

  const faulty = Transport.of({
    run: transport.run,
    send: (message) =>
      Effect.suspend(() => {
        const copies = copiesOf(message)
        return copies === 0
          ? Effect.sync(() => void lose(message))
          : Effect.replicateEffect(transport.send(message), copies, { discard: true })
      }),
    sendUnsafe: (message) => {
      const copies = copiesOf(message)
      return copies === 0
        ? lose(message)
        : transport.sendUnsafe(message) && (copies === 1 || transport.sendUnsafe(message))
    }
  })
  return { transport: faulty, countingRequests }
})

/** As in Maelstrom, the names of clients start with `c`. */
const isClient = (id: NodeId): boolean => id.startsWith("c")
