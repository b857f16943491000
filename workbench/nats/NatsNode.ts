/**
 * Runs a node of a cluster on NATS. It does not wait for an `init` as Maelstrom would send it: it derives its identity
 * from the cluster's record and its lease, and sends the `init` to itself.
 */
import { Duration, Effect, Latch, Layer, Queue } from "effect"
import { type Body, Init, type Message, MessageId } from "../../src/protocol/Message.ts"
import { NodeId } from "../../src/protocol/NodeId.ts"
import * as Handlers from "../../src/services/node/Handlers.ts"
import { Reconnections } from "../../src/services/kv/Store.ts"
import * as ConnectedNode from "../../src/services/node/ConnectedNode.ts"
import * as NodeProgram from "../../src/services/node/NodeProgram.ts"
import { makePendingCalls } from "../../src/services/node/PendingCalls.ts"
import { NodeLimits } from "../../src/services/shared/NodeLimits.ts"
import { Transport } from "../../src/services/transport/Transport.ts"
import * as Bucket from "./Bucket.ts"
import * as ClusterUse from "./ClusterUse.ts"
import * as NatsCluster from "./NatsCluster.ts"
import * as NatsFaults from "./NatsFaults.ts"
import * as Lease from "./Lease.ts"
import { acquireWhenReady, Nats } from "./Nats.ts"
import { Disconnected } from "./NatsError.ts"
import * as NatsStores from "./NatsStores.ts"
import * as NatsTransport from "./NatsTransport.ts"

/** The cluster that a process joins, and the node that it becomes. */
export interface Membership extends Lease.Names {
  readonly cluster: NatsCluster.ClusterName
  readonly candidate: NatsCluster.Candidate
  /** Defaults to the first free name. */
  readonly node?: NodeId | undefined
}

/** Hooks of a process, which run once it has taken the node's name. */
export interface Extension<E, R> {
  /** Runs before the node receives messages, for instance to lock its folder. Its result runs once the node is up. */
  readonly prepare: (lease: Lease.Lease) => Effect.Effect<Effect.Effect<void>, E, R>
  /** Wraps the transport of the node, for instance to add clients that are not on the network. */
  readonly wrap: (transport: Transport["Service"], lease: Lease.Lease) => Effect.Effect<Transport["Service"], E, R>
}

/**
 * Runs a node with the stores of its cluster, until another process takes its name, or it is told to stop. Fails if the
 * cluster rejects it. It waits with its start while the server is down or JetStream has no leader.
 */
export const run = Effect.fn("NatsNode.run")(function* <E, E2 = never, R = never>(
  behaviour: NodeProgram.NodeLayer<E>,
  membership: Membership,
  extension?: Extension<E2, R>
) {
  const { reconnections } = yield* Nats
  const start = Effect.gen(function* () {
    const { isHeld, lost, node, observer, replicas, transport } = yield* join(membership, extension)
    const stores = yield* Layer.build(NatsStores.layer(membership.cluster, observer)).pipe(
      Effect.provideService(Bucket.Replicas, replicas),
      Effect.updateService(Nats, (nats) => ({
        ...nats,
        request: (ask) =>
          Effect.suspend(() =>
            isHeld() ? nats.request(ask) : new Disconnected({ text: `this may not be ${node} now` })
          )
      }))
    )
    return { lost, stores, transport }
  })
  const { lost, stores, transport } = yield* acquireWhenReady(start)
  return yield* NodeProgram.run(behaviour, Layer.succeedContext(stores)).pipe(
    Effect.provideService(Transport, transport),
    Effect.provideService(Reconnections, reconnections),
    Effect.raceFirst(lost)
  )
}, Effect.scoped)

/** Joins a cluster, and returns the transport of the node that this process is until the scope closes. */
export const join = Effect.fn("NatsNode.join")(function* <E = never, R = never>(
  { candidate, cluster, node, ...names }: Membership,
  { prepare, wrap }: Extension<E, R> = { prepare: () => Effect.succeed(Effect.void), wrap: Effect.succeed }
) {
  const { nodes, replicas } = yield* NatsCluster.join(cluster, candidate)
  if (node !== undefined && !nodes.includes(node)) {
    return yield* new NatsCluster.OtherCluster({
      text: `the cluster ${cluster} has no node ${node}, only ${nodes.join(", ")}`
    })
  }
  const { closed, connection, remind } = yield* Nats
  if (replicas === 1 && candidate.replicas === undefined && connection.info?.cluster !== undefined) {
    yield* remind(
      `The stores of ${cluster} are on only one of the servers`,
      "for more, remove the cluster and pass --replicas 3 to every node; --replicas 1 hides this warning"
    )
  }
  yield* NatsStores.replicate(cluster, replicas)
  yield* ClusterUse.begin(cluster)
  const lease = yield* Lease.take(cluster, nodes, node, names).pipe(Effect.provideService(Bucket.Replicas, replicas))
  const onUp = yield* Effect.raceFirst(prepare(lease), lease.lost)
  const network = whileHeld(lease, yield* NatsTransport.make(cluster, lease.node))
  const { countingRequests, transport } = yield* NatsFaults.makeTransport(cluster, lease.node, network)
  const lost = Effect.raceFirst(lease.lost, closed)
  const wrapped = yield* Effect.raceFirst(wrap(yield* initialised(transport, lease.node, nodes, onUp), lease), lost)
  return { ...lease, replicas, transport: yield* ClusterUse.guardingClients(cluster, countingRequests(wrapped)), lost }
})

/** A transport that handles messages only after it is certain that no other process does, and sends none before. */
const whileHeld = ({ isHeld }: Lease.Lease, transport: Transport["Service"]): Transport["Service"] => {
  const held = Effect.repeat(Effect.sleep("10 millis"), { until: isHeld })
  return {
    run: (onMessage) =>
      transport.run((message) => (isHeld() ? onMessage(message) : Effect.flatMap(held, () => onMessage(message)))),
    send: (message) => Effect.suspend(() => (isHeld() ? transport.send(message) : Effect.void)),
    sendUnsafe: (message) => isHeld() && transport.sendUnsafe(message)
  }
}

/**
 * A transport that starts with an `init`, whose reply it drops. Other `init` messages, such as a test sends to each
 * node, are answered with `init_ok` as soon as the node is up.
 */
const initialised = Effect.fnUntraced(function* (
  transport: Transport["Service"],
  node: NodeId,
  nodes: ReadonlyArray<NodeId>,
  onUp: Effect.Effect<void>
) {
  const init: Message = {
    src: host,
    dest: node,
    body: { type: Init.type, msg_id: MessageId.make(1), node_id: node, node_ids: nodes } as Body
  }
  const up = Latch.makeUnsafe()
  const greetings = yield* Queue.dropping<Message>((yield* NodeLimits).startingRequests)
  yield* Effect.flatMap(Queue.take(greetings), transport.send).pipe(Effect.forever, up.whenOpen, Effect.forkScoped)
  const greet = ({ body, src }: Message) => {
    const reply = { type: Init.replyType, ...(body.msg_id !== undefined && { in_reply_to: body.msg_id }) }
    return Effect.asVoid(Queue.offer(greetings, { src: node, dest: src, body: reply }))
  }
  // An error is dropped: the program fails with it as well.
  const onReply = ({ body }: Message) =>
    body.type === Init.replyType ? Effect.all([onUp, Effect.logInfo(`${node} is up`), up.open]) : Effect.void
  return Transport.of({
    run: (onMessage) =>
      Effect.andThen(
        onMessage(init),
        transport.run((message) => (message.body.type === Init.type ? greet(message) : onMessage(message)))
      ),
    send: (message) => (message.dest === host ? Effect.asVoid(onReply(message)) : transport.send(message)),
    sendUnsafe: (message) => message.dest !== host && transport.sendUnsafe(message)
  })
})

/** Cannot clash with a real address: it starts like a client's id but contains a space. */
const host = NodeId.make("c init")

/** How long a client waits. That is longer than a node waits for its peers, so the node can still report its result. */
export const clientTimeout: Duration.Duration = Duration.seconds(5)

/** A client of a cluster, which calls its nodes and services until the scope closes. */
export const makeClient = Effect.fn("NatsNode.makeClient")(function* (cluster: NatsCluster.ClusterName) {
  // Not from the seeded `Random`: the id must differ between clients.
  const id = NodeId.make(`c${globalThis.crypto.randomUUID().slice(0, 8)}`)
  const transport = yield* NatsTransport.make(cluster, id)
  const calls = yield* makePendingCalls()
  const handlers = yield* Handlers.make(transport)
  yield* transport
    .run((message) =>
      message.body.in_reply_to === undefined ? Effect.void : calls.completeUnsafe(message.body.in_reply_to, message)
    )
    .pipe(Effect.forkScoped)
  return ConnectedNode.make({ node_id: id, node_ids: [id] }, { transport, handlers, calls })
})
