/**
 * One run of the swarm test. The load goes on through the trouble, and then until the cluster has recovered and its
 * writes have arrived. Only then do the lasting faults end. After a quiet time, all nodes are asked for their data.
 * If a lasting fault has healed, each node finally gets a write.
 */
import { Array, Duration, Effect, Fiber, FiberSet, Logger, type Random, References } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import * as World from "../../run/World.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as Client from "../../world/clients/Client.ts"
import * as Recorder from "../../world/clients/Recorder.ts"
import * as Faults from "../../world/faults/Faults.ts"
import { type Network, reliable } from "../../world/network/Network.ts"
import * as Services from "../../world/stores/Services.ts"
import * as Draw from "../../world/time/Draw.ts"
import * as FiberOrder from "../../world/time/FiberOrder.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import { answersTo } from "./answersTo.ts"
import * as Availability from "./Availability.ts"
import * as Clients from "./Clients.ts"
import * as Conditions from "./Conditions.ts"
import * as Delays from "./Delays.ts"
import * as Freshness from "./Freshness.ts"
import * as Profiles from "./Profiles.ts"
import type { Lasting } from "./Lasting.ts"
import * as Machines from "./Machines.ts"
import { Meter } from "./Meter.ts"
import type { Outcome } from "./Outcome.ts"
import { hasLeader, type Subject } from "./Subjects.ts"
import * as Trouble from "./Trouble.ts"
import { isSameRead } from "./Views.ts"
import * as Visits from "./Visits.ts"
import * as Witness from "./Witness.ts"

/** Gives the layer that runs in place of a strategy's own. */
export type Plant = (subject: Subject, conditions: Conditions.Conditions) => NodeLayer

/** Runs a strategy under the conditions that a seed draws. */
export const run = (
  subject: Subject,
  seed: string,
  profile: Profiles.Profile = Profiles.of(subject, seed),
  plant?: Plant
): Effect.Effect<Outcome> =>
  runUnder(subject, seed, Conditions.draw(subject, profile, chanceOf(subject, seed)("conditions")), plant)

/**
 * Runs a strategy under given conditions. The seed still draws the requests, and the fates of messages.
 *
 * The load ends once the cluster looks well, but a request that is in flight may then still fail. In that case the same
 * run is repeated with a longer load. Resuming the load instead would give the cluster a pause in which to recover.
 */
export const runUnder = Effect.fnUntraced(function* (
  subject: Subject,
  seed: string,
  conditions: Conditions.Conditions,
  plant?: Plant
): Effect.fn.Return<Outcome> {
  const outcome = yield* runOnce(subject, seed, conditions, 0, plant)
  return Availability.hasEndedEarly(outcome)
    ? yield* runOnce(subject, seed, conditions, conditions.load.seconds + Availability.decidedWithinSeconds, plant)
    : outcome
})

const runOnce = Effect.fnUntraced(function* (
  subject: Subject,
  seed: string,
  conditions: Conditions.Conditions,
  minLoadSeconds: number,
  plant?: Plant
) {
  const random = chanceOf(subject, seed)
  const meter = new Meter(conditions.limits)
  const machines = Machines.make(subject, plant?.(subject, conditions) ?? subject.strategy.layer, conditions, meter)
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
  const isStale = conditions.trouble.kinds.includes("staleRead")
  const needsNewest = !isStale && subject.strategy.exceptions?.some(({ faults }) => faults.includes("staleRead"))
  Services.attach(world.network, needsNewest ? () => newest : random, { kv: isStale ? "stale" : "maelstrom" })
  return yield* phases(subject, conditions, world, machines, meter, minLoadSeconds).pipe(
    Effect.scoped,
    // Only nodes are preempted at random.
    Effect.provideService(References.PreventSchedulerYield, true),
    Effect.provideService(Logger.CurrentLoggers, new Set()),
    world.run
  )
})

const chanceOf =
  (subject: Subject, seed: string): Seeds.Sources =>
  (name) =>
    Seeds.random(`${subject.name}/${seed}`, name)

/** With these numbers, `seq-kv` always picks the newest of the states that it may show. */
const newest: Random.Random = { nextIntUnsafe: () => 0, nextDoubleUnsafe: () => 0.999 }

const phases = Effect.fnUntraced(function* (
  subject: Subject,
  conditions: Conditions.Conditions,
  world: World.World,
  { initialise, isUp, problems, start }: Machines.Machines,
  meter: Meter,
  minLoadSeconds: number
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

  const visits = Visits.make(conditions, clients, witness, random("visits"))
  const returns = yield* FiberSet.make()
  const restartNode = Effect.fnUntraced(function* (id: NodeId) {
    yield* Effect.orDie(machineOf(id).restart)
    yield* initialise(id, connect)
    yield* FiberSet.run(returns, visits.visit(id))
  })
  const faults = Faults.make({ nodes: machines, network, restartNode }, recorder.record)
  const interventions = Faults.makeInterventions(trouble.interventions, machines, faults)

  network.interference = Delays.make(conditions, seconds, random("delays"))
  const fullDisks = trouble.fullDisks.flatMap(({ from, node, room }) => {
    const setRoom = (share: number) => Effect.sync(() => machineOf(node).disk.setRoom!(share))
    return [at(from, setRoom(room)), at(load.seconds, setRoom(Infinity))]
  })
  network.faults = trouble.messages
  const troubled = yield* Effect.forkScoped(
    Effect.all(
      [
        interventions.run,
        ...visits.timed.map(({ effect, seconds: second }) => at(second, effect)),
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
      yield* Effect.replicateEffect(clients.runWrite(Draw.pick(random(`fill ${from}`), nodes)), writes)
    }
    yield* until(load.fillSeconds)
  }
  yield* clients.runLoad(
    () =>
      seconds() >= minLoadSeconds &&
      hasArrived() &&
      !isTrickling(conditions, meter, seconds()) &&
      Availability.isDecided(soFar, seconds())
  )
  const requests = witness.requests.map((request) => ({ ...request }))
  yield* Fiber.join(arrival)
  if (trouble.lasting.length > 0) {
    yield* visits.around(Effect.forEach(trouble.lasting, ({ kind }) => faults.heal(`lasting-${kind}`)))
  }
  yield* Effect.all([Fiber.join(firstStarts), Fiber.join(troubled), interventions.heal, FiberSet.awaitEmpty(returns)])
  yield* Effect.sleep(Duration.seconds(secondsToAgree(subject, trouble)))
  const finalSeconds = seconds()
  yield* clients.runFinal
  const remaining = nodes.filter(isUp)
  const replicas = yield* Effect.forEach(
    Array.dedupeWith(
      nodes.flatMap((id) => witness.readsOf(id).slice(0, 2)),
      isSameRead
    ),
    (read) =>
      Effect.map(
        answersTo(
          read,
          remaining.map((id) => clients.connect(id))
        ),
        (answers) => ({ read, answers })
      )
  )
  // No read follows the final writes, so the checks of the data must not see those writes.
  const data = { history: [...recorder.history], sightings: [...witness.sightings], setbacks: [...witness.setbacks] }
  // The time of those writes must not raise the traffic that idle nodes may cause either.
  const { longest, reached, sent, useful, waiting } = meter
  const work = { meter: { longest, reached, sent, useful, waiting }, seconds: seconds() }
  const finalWrites = hasLastingCut(trouble) ? yield* visits.writeAtAll : []
  return {
    subject,
    conditions,
    ...data,
    ...work,
    failures: [...problems],
    crashes,
    requests,
    finalWrites,
    damaged: clients.damaged,
    remaining,
    replicas,
    finalSeconds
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

/** A slow load goes on until all requests are due. A trickle goes on for longer, unless idle nodes send too much. */
const isTrickling = ({ load }: Conditions.Conditions, meter: Meter, seconds: number): boolean =>
  (["trickle", "idle"].includes(load.shape) && seconds < 20) ||
  (load.shape === "trickle" && seconds < 150 && meter.messages < 600)

/** The heartbeats of Raft cost a run much time, so it gets less, unless a node has only just returned. */
const secondsToAgree = (subject: Subject, trouble: Trouble.Trouble): number =>
  hasLeader(subject) && !hasLastingCut(trouble) ? 3 : Freshness.arriveWithinSeconds

/** Whether a lasting fault cuts links. Those links heal after the load, whereas a node that is down stays down. */
const hasLastingCut = ({ lasting }: Trouble.Trouble): boolean => lasting.some(({ links }) => links.length > 0)
