/**
 * One run of the sweep. The load goes on through the trouble, and afterwards until the cluster has recovered and its
 * writes have arrived. Only then does a lasting fault end. After a quiet time, all nodes are asked for their data.
 */
import { Duration, Effect, Fiber, Logger, Option, type Random, References } from "effect"
import { Init } from "../../../../src/protocol/Message.ts"
import type { NodeId } from "../../../../src/protocol/NodeId.ts"
import { Broadcast } from "../../../../src/protocol/WorkloadCalls.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import * as Client from "../../../world/clients/Client.ts"
import * as Recorder from "../../../world/clients/Recorder.ts"
import * as Faults from "../../../world/faults/Faults.ts"
import { reliable } from "../../../world/network/Network.ts"
import { topologies } from "../../../world/network/Topologies.ts"
import * as Services from "../../../world/stores/Services.ts"
import * as FiberOrder from "../../../world/time/FiberOrder.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import * as VirtualTime from "../../../world/time/VirtualTime.ts"
import * as Availability from "./Availability.ts"
import * as Clients from "./Clients.ts"
import * as Conditions from "./Conditions.ts"
import * as Freshness from "./Freshness.ts"
import * as Hands from "./Hands.ts"
import * as Links from "./Links.ts"
import * as Machine from "./Machine.ts"
import { Meter } from "./Meter.ts"
import type { Outcome } from "./Outcome.ts"
import { dependsOn, type Subject, survives } from "./Subjects.ts"
import * as Trouble from "./Trouble.ts"
import * as Witness from "./Witness.ts"

export const run = Effect.fnUntraced(function* (subject: Subject, seed: string) {
  const random: Seeds.Sources = (name) => Seeds.random(`${subject.name}/${seed}`, name)
  const conditions = Conditions.draw(subject, Hands.of(subject, seed), random("conditions"))
  const time = VirtualTime.make(undefined, yield* FiberOrder.make(conditions.fibers, random))
  const meter = new Meter(conditions.limits)
  const links = Links.make(time, random("links"), conditions, meter)
  Services.attach(links.network, survives(subject, conditions.durability, ["stale"]) ? random : () => newest, {
    kv: conditions.trouble.kinds.includes("stale") ? "stale" : "maelstrom"
  })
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
  const machines = new Map(nodes.map((id) => [id, Machine.make(id, subject.strategy.layer, world, connect.disconnect)]))
  const isUp = (id: NodeId) => machines.get(id)!.isUp()

  const start = Effect.fnUntraced(
    function* (id: NodeId) {
      yield* machines.get(id)!.restart
      // A node may wait for the store before it starts.
      const { call } = connect(id, Duration.seconds(trouble.lasting?.kind === "storeCut" ? 60 : 30))
      yield* call(Init, { node_id: id, node_ids: nodes as [NodeId] })
      machines.get(id)!.setReady()
      yield* workload.setup === undefined ? Effect.void : call(Broadcast.topology, { topology: topologies.grid(nodes) })
    },
    Effect.catch((error) => Effect.sync(() => void meter.problems.push(`a node did not start: ${error.text}`)))
  )
  yield* Effect.forEach(nodes, start, { concurrency: "unbounded" })
  yield* Effect.sleep(Duration.seconds(trouble.isWarm ? Trouble.warmUpSeconds : 0))

  const recorder = Recorder.make(time)
  const seconds = () => (time.nowNanos() - recorder.originNanos) / 1e9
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
  const { lasting } = trouble
  links.faults = trouble.messages
  const troubled = yield* Effect.forkScoped(
    Effect.all(
      [
        interventions.run,
        ...stalls,
        ...beforeCrashes,
        lasting === undefined ? Effect.void : at(lasting.from, strike(lasting, faults)),
        at(
          load.seconds,
          Effect.sync(() => (links.faults = reliable))
        )
      ],
      { concurrency: "unbounded" }
    )
  )

  const soFar = { subject, conditions, requests: witness.requests, sightings: witness.sightings }
  const arrival = yield* Effect.forkScoped(
    at(load.seconds + 1, Freshness.awaitArrival(soFar, clients.connect, seconds))
  )
  const hasArrived = () => trouble.kinds.length === 0 || arrival.pollUnsafe() !== undefined
  yield* clients.runLoad(
    () => hasArrived() && !isTrickling(world, seconds()) && Availability.isDecided(soFar, seconds())
  )
  const requests = witness.requests.map((request) => ({ ...request }))
  yield* Effect.all([Fiber.join(arrival), faults.heal("lasting"), Fiber.join(troubled), interventions.heal])
  yield* Effect.sleep(Duration.seconds(secondsToAgree(subject, trouble)))
  yield* clients.runFinal
  const copies = yield* Effect.forEach(
    nodes.flatMap((id) => witness.readsOf(id).slice(0, 2)),
    (read) =>
      Effect.map(
        Effect.forEach(nodes.filter(isUp), (id) => answerOf(clients.connect(id), read)),
        (answers) => ({
          read: `${read[0].type} ${JSON.stringify(read[1])}`,
          answers
        })
      )
  )
  const { history } = recorder
  return {
    subject,
    conditions,
    history,
    meter,
    requests,
    sightings: witness.sightings,
    setbacks: witness.setbacks,
    copies,
    seconds: seconds()
  } satisfies Outcome
})

const at = (second: number, effect: Effect.Effect<unknown>) => Effect.delay(effect, Duration.seconds(second))

const strike = ({ kind, links, nodes }: Trouble.Lasting, faults: Faults.Faults<never>): Effect.Effect<unknown> => {
  const sourcesOf = (node: string) => links.flatMap(([src, dest]) => (dest === node ? [src as NodeId] : []))
  return kind === "gone"
    ? faults.strike(`crash-${nodes[0]}`, nodes[0], () => ({ what: "crash-for-good", nodes }))
    : faults.cut("lasting", kind, () => Object.fromEntries(links.map(([, dest]) => [dest, sourcesOf(dest)])))
}

/** A trickle needs many requests to show a rare failure. It ends early if idle nodes send many messages. */
const isTrickling = ({ conditions: { load }, meter }: Machine.World, seconds: number): boolean =>
  load.shape === "trickle" && (seconds < 20 || (seconds < 150 && meter.messages < 600))

/** The heartbeats of Raft cost a run much time, so it gets less, unless a node has only just returned. */
const secondsToAgree = (subject: Subject, { lasting }: Trouble.Trouble): number =>
  dependsOn(subject, "a majority") && (lasting?.links ?? []).length === 0 ? 3 : Freshness.arriveWithinSeconds

/** The reply as a text. A set may list its values in any order. */
const answerOf = (client: Client.Connection, read: ReturnType<Witness.Witness["readsOf"]>[number]) =>
  Effect.map(Effect.option(client.call(...read)), (reply) =>
    JSON.stringify(
      Option.getOrElse(reply, () => "no answer"),
      (field, value) =>
        Array.isArray(value) && (field === "messages" || field === "value") ? value.toSorted((a, b) => a - b) : value
    )
  )
