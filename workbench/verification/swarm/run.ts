/**
 * One run of the swarm test. The load goes on through the trouble, and afterwards until the cluster has recovered and its
 * writes have arrived. Only then do the lasting faults end. After a quiet time, all nodes are asked for their data.
 */
import { Array, Duration, Effect, Fiber, Logger, Option, type Random, References } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import * as World from "../../run/World.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as Client from "../../world/clients/Client.ts"
import * as Recorder from "../../world/clients/Recorder.ts"
import * as Faults from "../../world/faults/Faults.ts"
import { type Network, reliable } from "../../world/network/Network.ts"
import * as Services from "../../world/stores/Services.ts"
import * as FiberOrder from "../../world/time/FiberOrder.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import * as Availability from "./Availability.ts"
import * as Clients from "./Clients.ts"
import * as Conditions from "./Conditions.ts"
import * as Freshness from "./Freshness.ts"
import * as Hands from "./Hands.ts"
import { type Lasting, stores } from "./Lasting.ts"
import * as Machines from "./Machines.ts"
import { Meter } from "./Meter.ts"
import type { Outcome } from "./Outcome.ts"
import { hasLeader, type Subject } from "./Subjects.ts"
import * as Trouble from "./Trouble.ts"
import * as Witness from "./Witness.ts"

export const run = Effect.fnUntraced(function* (subject: Subject, seed: string, hand = Hands.of(subject, seed)) {
  const random: Seeds.Sources = (name) => Seeds.random(`${subject.name}/${seed}`, name)
  const conditions = Conditions.draw(subject, hand, random("conditions"))
  const meter = new Meter(conditions.limits)
  const machines = Machines.make(subject, conditions, meter)
  const { distribution, latencyMillis, speeds } = conditions
  const world = World.make(machines, {
    seed,
    random,
    fibers: yield* FiberOrder.make(conditions.fibers, random),
    model: "ideal",
    latency: latencyMillis,
    latencyDistribution: distribution,
    linkSpeed: speeds.link,
    diskLimits: {
      bytesPerSecond: speeds.disk,
      syncMillis: speeds.syncMillis,
      onWrite: (bytes) => meter.countWrite(bytes)
    }
  })
  world.network.observer = (entry) => meter.countMessage(entry)
  // Maelstrom's `seq-kv` also shows old states. A strategy with an exception for that meets them only as a fault.
  const isStale = hand.faults.includes("staleRead")
  const needsNewest = !isStale && subject.strategy.exceptions?.some(({ faults }) => faults.includes("staleRead"))
  Services.attach(world.network, needsNewest ? () => newest : random, { kv: isStale ? "stale" : "maelstrom" })
  return yield* phases(subject, conditions, world, machines, meter).pipe(
    Effect.scoped,
    // Only nodes are preempted at random.
    Effect.provideService(References.PreventSchedulerYield, true),
    Effect.provideService(Logger.CurrentLoggers, new Set()),
    world.run
  )
})

/** With these numbers, `seq-kv` always picks the newest of the states that it may show. */
const newest: Random.Random = { nextIntUnsafe: () => 0, nextDoubleUnsafe: () => 0.999 }

const phases = Effect.fnUntraced(function* (
  subject: Subject,
  conditions: Conditions.Conditions,
  world: World.World,
  { initialise, isUp, problems, start }: Machines.Machines,
  meter: Meter
) {
  const { network, random, time } = world
  const { load, nodes, trouble } = conditions
  const workload = workloads[subject.challenge.workload]
  const connect = Client.make(network, time)
  const crashes: Array<Outcome["crashes"][number]> = []
  const onCrash = (node: NodeId) => () => {
    crashes.push({ node, seconds: seconds() })
    connect.disconnect(node)
  }
  const neverStarted = trouble.beginning === "troubled" ? strikeBeforeStart(conditions, network) : []
  const machines = yield* Effect.forEach(nodes, (id) => start(world, id, onCrash(id)))
  const machineOf = (id: NodeId) => machines[nodes.indexOf(id)]!
  yield* Effect.forEach(neverStarted, (id) => machineOf(id).pause)
  const firstStarts = yield* Effect.forkScoped(
    Effect.forEach(Array.difference(nodes, neverStarted), (id) => initialise(id, connect), { concurrency: "unbounded" })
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
        Effect.andThen(Effect.orDie(machineOf(id).restart), initialise(id, connect)),
        Effect.forkIn(
          Effect.suspend(() => askForLatest(id)),
          scope
        )
      )
    )
  const faults = Faults.make({ nodes: machines, network: network, restartNode }, recorder.record)
  const interventions = Faults.makeInterventions(trouble.interventions, machines, faults)

  /** A request that reaches a stalled store waits until the stall ends. */
  const afterStalls = (millis: number) =>
    trouble.stalls.reduce((delay, { from, to }) => {
      const arrival = seconds() + delay / 1000
      return from <= arrival && arrival < to ? 1000 * (to - seconds()) : delay
    }, millis)
  network.interference = {
    isCut: () => false,
    fateOf: (_, dest, drawn) => (stores.includes(dest) ? drawn.map(afterStalls) : drawn)
  }
  const fullDisks = trouble.fullDisks.flatMap(({ from, node, room }) => {
    const setRoom = (share: number) => Effect.sync(() => machineOf(node).disk.setRoom!(share))
    return [at(from, setRoom(room)), at(load.seconds, setRoom(Infinity))]
  })
  network.faults = trouble.messages
  const troubled = yield* Effect.forkScoped(
    Effect.all(
      [
        interventions.run,
        ...beforeCrashes,
        ...fullDisks,
        ...trouble.lasting.map((fault) => at(fault.from, strike(fault, faults))),
        at(
          load.seconds,
          Effect.sync(() => (network.faults = reliable))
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
    () => hasArrived() && !isTrickling(conditions, meter, seconds()) && Availability.isDecided(soFar, seconds())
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
    failures: [...problems],
    crashes,
    requests,
    sightings: witness.sightings,
    setbacks: witness.setbacks,
    remaining,
    replicas,
    seconds: seconds()
  } satisfies Outcome
})

const at = (second: number, effect: Effect.Effect<unknown>) => Effect.delay(effect, Duration.seconds(second))

const strike = ({ down, kind, links }: Lasting, faults: Faults.Faults<never>): Effect.Effect<unknown> => {
  const sourcesOf = (node: string) => links.flatMap(([src, dest]) => (dest === node ? [src as NodeId] : []))
  return kind === "crashStop"
    ? faults.strike(`crash-${down[0]}`, down[0], () => ({ what: "crash-for-good", nodes: down }))
    : faults.cut(`lasting-${kind}`, kind, () => Object.fromEntries(links.map(([, dest]) => [dest, sourcesOf(dest)])))
}

/** Puts the faults of second 0 in force before the nodes start. Returns the nodes that never start. */
const strikeBeforeStart = ({ nodes, trouble }: Conditions.Conditions, network: Network): ReadonlyArray<NodeId> => {
  const lasting = trouble.lasting.filter(({ from }) => from === 0)
  const passing = trouble.interventions
    .filter(({ seconds, what }) => seconds === 0 && what === "cut")
    .flatMap(({ nodes: [one, other] }) => Array.cartesian([one!], other === undefined ? nodes : [other]))
    .flatMap(([one, other]) => (one === other ? [] : [[one, other] as const, [other, one] as const]))
  for (const [src, dest] of [...lasting.flatMap((fault) => fault.links), ...passing]) {
    network.drop(src as NodeId, dest as NodeId)
  }
  network.faults = trouble.messages
  return lasting.flatMap(({ down }) => down)
}

/** A trickle needs many requests to show a rare failure. It ends early if idle nodes send many messages. */
const isTrickling = ({ load }: Conditions.Conditions, meter: Meter, seconds: number): boolean =>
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
