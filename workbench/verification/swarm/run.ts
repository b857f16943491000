/**
 * One run of the swarm test. The load goes on through the trouble, and afterwards until the cluster has recovered and its
 * writes have arrived. Only then do the lasting faults end. After a quiet time, all nodes are asked for their data.
 */
import { Array, Duration, Effect, Fiber, Logger, Option, Predicate, type Random, References, Schedule } from "effect"
import { Init } from "../../../src/protocol/Message.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { Broadcast } from "../../../src/protocol/WorkloadCalls.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as Client from "../../world/clients/Client.ts"
import * as Recorder from "../../world/clients/Recorder.ts"
import * as Faults from "../../world/faults/Faults.ts"
import { reliable } from "../../world/network/Network.ts"
import { topologies } from "../../world/network/Topologies.ts"
import * as Services from "../../world/stores/Services.ts"
import * as FiberOrder from "../../world/time/FiberOrder.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import * as VirtualTime from "../../world/time/VirtualTime.ts"
import * as Availability from "./Availability.ts"
import * as Clients from "./Clients.ts"
import * as Conditions from "./Conditions.ts"
import * as Freshness from "./Freshness.ts"
import * as Hands from "./Hands.ts"
import type { Lasting } from "./Lasting.ts"
import * as Links from "./Links.ts"
import * as Machine from "./Machine.ts"
import { Meter } from "./Meter.ts"
import type { Outcome } from "./Outcome.ts"
import { hasLeader, type Subject } from "./Subjects.ts"
import * as Trouble from "./Trouble.ts"
import * as Witness from "./Witness.ts"

export const run = Effect.fnUntraced(function* (subject: Subject, seed: string, hand = Hands.of(subject, seed)) {
  const random: Seeds.Sources = (name) => Seeds.random(`${subject.name}/${seed}`, name)
  const conditions = Conditions.draw(subject, hand, random("conditions"))
  const time = VirtualTime.make(undefined, yield* FiberOrder.make(conditions.fibers, random))
  const meter = new Meter(conditions.limits)
  const links = Links.make(time, random("links"), conditions, meter)
  // Maelstrom's `seq-kv` also shows old states. A strategy with an exception for that meets them only as a fault.
  const isStale = hand.faults.includes("staleRead")
  const needsNewest = !isStale && subject.strategy.exceptions?.some(({ faults }) => faults.includes("staleRead"))
  Services.attach(links.network, needsNewest ? () => newest : random, { kv: isStale ? "stale" : "maelstrom" })
  return yield* time.run(
    phases(subject, { time, random, conditions, links, meter }).pipe(
      Effect.scoped,
      // Only nodes are preempted at random.
      Effect.provideService(References.PreventSchedulerYield, true),
      Effect.provideService(Logger.CurrentLoggers, new Set()),
      Effect.provide(time.layer({ random: random("test") }))
    )
  )
})

/** With these numbers, `seq-kv` always picks the newest of the states that it may show. */
const newest: Random.Random = { nextIntUnsafe: () => 0, nextDoubleUnsafe: () => 0.999 }

const phases = Effect.fnUntraced(function* (subject: Subject, world: Machine.World) {
  const { conditions, links, meter, random, time } = world
  const { load, nodes, trouble } = conditions
  const workload = workloads[subject.challenge.workload]
  const connect = Client.make(links.network, time)
  const crashes: Array<Outcome["crashes"][number]> = []
  const onCrash = (node: NodeId) => {
    crashes.push({ node, seconds: seconds() })
    connect.disconnect(node)
  }
  const machines = new Map(nodes.map((id) => [id, Machine.make(id, subject.strategy.layer, world, onCrash)]))
  const isUp = (id: NodeId) => machines.get(id)!.isUp()

  const start = Effect.fnUntraced(
    function* (id: NodeId) {
      yield* machines.get(id)!.restart
      // A node may wait for the store before it starts, and a lasting fault ends only after the load.
      const { call } = connect(id, Duration.seconds(trouble.kinds.includes("storePartition") ? 300 : 30))
      yield* call(Init, { node_id: id, node_ids: nodes as [NodeId] })
      machines.get(id)!.setReady()
      const suggest = call(Broadcast.topology, { topology: topologies.grid(nodes) })
      yield* workload.setup === undefined ? Effect.void : Effect.retry(suggest, whileBusy)
    },
    (starting, id) =>
      Effect.catch(starting, ({ text }) =>
        Effect.sync(() => void (isUp(id) && meter.problems.push(`${id} did not start: ${text}`)))
      )
  )
  const neverStarted = trouble.beginning === "troubled" ? strikeBeforeStart(world) : []
  const firstStarts = yield* Effect.forkScoped(
    Effect.forEach(Array.difference(nodes, neverStarted), start, { concurrency: "unbounded" })
  )
  const warmUp = Effect.sleep(Duration.seconds(trouble.beginning === "warm" ? Trouble.warmUpSeconds : 0))
  yield* Effect.all([Effect.timeoutOption(Fiber.await(firstStarts), "5 seconds"), warmUp], { concurrency: 2 })

  const recorder = Recorder.make(time)
  const seconds = (): number => (time.nowNanos() - recorder.originNanos) / 1e9
  const witness = Witness.make(subject.challenge.workload, seconds)
  const clients = Clients.make({ workload, conditions, random, recorder, seconds, isUp, connect, watch: witness.watch })

  /** Just before a node crashes, and again as soon as it is back, it is asked for its latest things. */
  const scope = yield* Effect.scope
  const askForLatest = (id: NodeId) =>
    Effect.forEach(witness.readsOf(id).slice(0, 3), (read) => Effect.ignore(clients.connect(id).call(...read)), {
      concurrency: "unbounded"
    })
  const beforeCrashes = trouble.interventions.flatMap((one) =>
    one.what === "crash" && conditions.durability !== "memory"
      ? [
          at(
            one.seconds - 0.05,
            Effect.suspend(() => askForLatest(one.nodes[0]!))
          )
        ]
      : []
  )
  const restartNode = (id: NodeId) =>
    Effect.asVoid(
      Effect.andThen(
        start(id),
        Effect.forkIn(
          Effect.suspend(() => askForLatest(id)),
          scope
        )
      )
    )
  const struck = [...machines.values()]
  const faults = Faults.make({ nodes: struck, network: links.network, restartNode }, recorder.record)
  const interventions = Faults.makeInterventions(trouble.interventions, struck, faults)

  const stalls = trouble.stalls.map(({ from, to }) =>
    at(
      from,
      Effect.sync(() => {
        links.stalledUntilNanos = Math.max(links.stalledUntilNanos, recorder.originNanos + to * 1e9)
      })
    )
  )
  const fullDisks = trouble.fullDisks.flatMap(({ from, node, room }) => {
    const setRoom = (share: number) => Effect.sync(() => machines.get(node)!.setRoom(share))
    return [at(from, setRoom(room)), at(load.seconds, setRoom(Infinity))]
  })
  links.faults = trouble.messages
  const troubled = yield* Effect.forkScoped(
    Effect.all(
      [
        interventions.run,
        ...stalls,
        ...beforeCrashes,
        ...fullDisks,
        ...trouble.lasting.map((fault) => at(fault.from, strike(fault, faults))),
        at(
          load.seconds,
          Effect.sync(() => (links.faults = reliable))
        )
      ],
      { concurrency: "unbounded" }
    )
  )

  const soFar = { subject, conditions, crashes, requests: witness.requests, sightings: witness.sightings }
  const arrival = yield* Effect.forkScoped(
    at(load.seconds + 1, Freshness.awaitArrival(soFar, clients.connect, seconds))
  )
  const hasArrived = () => trouble.kinds.length === 0 || arrival.pollUnsafe() !== undefined
  if (load.fill !== undefined) {
    const until = (second: number) => Effect.sleep(Duration.seconds(Math.max(0, second - seconds())))
    for (const { seconds: from, writes } of load.fill) {
      yield* until(from)
      yield* clients.runWrites(writes)
    }
    yield* until(load.fillSeconds)
  }
  yield* clients.runLoad(
    () => hasArrived() && !isTrickling(world, seconds()) && Availability.isDecided(soFar, seconds())
  )
  const requests = witness.requests.map((request) => ({ ...request }))
  yield* Fiber.join(arrival)
  yield* Effect.forEach(trouble.lasting, ({ kind }) => faults.heal(`lasting-${kind}`))
  yield* Effect.all([Fiber.join(firstStarts), Fiber.join(troubled), interventions.heal])
  yield* Effect.sleep(Duration.seconds(secondsToAgree(subject, trouble)))
  yield* clients.runFinal
  const remaining = nodes.filter(isUp)
  const replicas = yield* Effect.forEach(
    Array.dedupeWith(
      nodes.flatMap((id) => witness.readsOf(id).slice(0, 2)),
      (one, other) => JSON.stringify([one[0].type, one[1]]) === JSON.stringify([other[0].type, other[1]])
    ),
    (read) =>
      Effect.map(
        Effect.forEach(remaining, (id) => answerOf(clients.connect(id), read), { concurrency: "unbounded" }),
        (answers) => ({ read, answers })
      )
  )
  const { history } = recorder
  return {
    subject,
    conditions,
    history,
    meter,
    crashes,
    requests,
    sightings: witness.sightings,
    setbacks: witness.setbacks,
    remaining,
    replicas,
    seconds: seconds()
  } satisfies Outcome
})

/** A node refuses any request while a burst fills its queue. */
const whileBusy = {
  schedule: Schedule.spaced("1 second"),
  times: 10,
  while: Predicate.isTagged("TemporarilyUnavailable")
}

const at = (second: number, effect: Effect.Effect<unknown>) => Effect.delay(effect, Duration.seconds(second))

const strike = ({ down, kind, links }: Lasting, faults: Faults.Faults<never>): Effect.Effect<unknown> => {
  const sourcesOf = (node: string) => links.flatMap(([src, dest]) => (dest === node ? [src as NodeId] : []))
  return kind === "crashStop"
    ? faults.strike(`crash-${down[0]}`, down[0], () => ({ what: "crash-for-good", nodes: down }))
    : faults.cut(`lasting-${kind}`, kind, () => Object.fromEntries(links.map(([, dest]) => [dest, sourcesOf(dest)])))
}

/** Puts the faults of second 0 in force before the nodes start. Returns the nodes that never start. */
const strikeBeforeStart = ({ conditions: { nodes, trouble }, links }: Machine.World): ReadonlyArray<NodeId> => {
  const lasting = trouble.lasting.filter(({ from }) => from === 0)
  const passing = trouble.interventions
    .filter(({ seconds, what }) => seconds === 0 && what === "cut")
    .flatMap(({ nodes: [one, other] }) => Array.cartesian([one!], other === undefined ? nodes : [other]))
    .flatMap(([one, other]) => (one === other ? [] : [[one, other] as const, [other, one] as const]))
  for (const [src, dest] of [...lasting.flatMap((fault) => fault.links), ...passing]) {
    links.network.drop(src as NodeId, dest as NodeId)
  }
  links.faults = trouble.messages
  return lasting.flatMap(({ down }) => down)
}

/** A trickle needs many requests to show a rare failure. It ends early if idle nodes send many messages. */
const isTrickling = ({ conditions: { load }, meter }: Machine.World, seconds: number): boolean =>
  load.shape === "trickle" && (seconds < 20 || (seconds < 150 && meter.messages < 600))

/** The heartbeats of Raft cost a run much time, so it gets less, unless a node has only just returned. */
const secondsToAgree = (subject: Subject, { lasting }: Trouble.Trouble): number =>
  hasLeader(subject) && lasting.every(({ links }) => links.length === 0) ? 3 : Freshness.arriveWithinSeconds

/** The reply as a text, if there is one. A set may list its values in any order. */
const answerOf = (client: Client.Connection, read: ReturnType<Witness.Witness["readsOf"]>[number]) =>
  Effect.map(Effect.option(client.call(...read)), (reply) =>
    JSON.stringify(Option.getOrUndefined(reply), (field, value) =>
      Array.isArray(value) && (field === "messages" || field === "value") ? value.toSorted() : value
    )
  )
