/** The nodes of a run on the workbench's host. A node that fails is a problem of the run, but does not end the run. */
import { Context, Duration, Effect, Logger, Predicate, References, Schedule } from "effect"
import { Init } from "../../../src/protocol/Message.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { Broadcast } from "../../../src/protocol/WorkloadCalls.ts"
import * as NodeProgram from "../../../src/services/node/NodeProgram.ts"
import { NodeLimits } from "../../../src/services/shared/NodeLimits.ts"
import { Durability } from "../../../src/services/storage/Durability.ts"
import type { World } from "../../run/World.ts"
import type { Connect } from "../../world/clients/Client.ts"
import type { Application } from "../../world/hosts/InProcess.ts"
import type { RunningNode } from "../../world/hosts/NodeHost.ts"
import { throughStdio } from "../../world/hosts/throughStdio.ts"
import { topologies } from "../../world/network/Topologies.ts"
import type { Conditions } from "./Conditions.ts"
import type { Meter } from "./Meter.ts"
import type { Subject } from "./Subjects.ts"

interface Setting extends Pick<Conditions, "durability" | "nodes"> {
  readonly speeds: Pick<Conditions["speeds"], "stdout">
  readonly trouble: Pick<Conditions["trouble"], "kinds">
}

export const make = ({ challenge }: Subject, layer: NodeProgram.NodeLayer, setting: Setting, meter: Meter) => {
  const { durability, nodes, speeds, trouble } = setting
  /** The processes that are running. A process is ready once it has answered `init`. */
  const processes = new Map<NodeId, { isReady: boolean }>()
  const problems: Array<string> = []
  const isUp = (id: NodeId): boolean => processes.has(id)

  const main: Application["main"] = (id) => {
    const process = { isReady: false }
    processes.set(id, process)
    const report = (text: string) => processes.get(id) === process && problems.push(`${id} logged ${text}`)
    const settings = Context.make(NodeLimits, meter.limitsOfProcess()).pipe(
      Context.add(Durability, durability),
      Context.add(References.MinimumLogLevel, "Error"),
      Context.add(Logger.CurrentLoggers, new Set([Logger.map(Logger.formatSimple, report)]))
    )
    return NodeProgram.run(layer).pipe(Effect.provide(throughStdio(speeds.stdout)), Effect.provide(settings))
  }

  /** Starts a node's first process. Its disk fails only once it is ready, because it would rightly end otherwise. */
  const start = Effect.fnUntraced(function* ({ host }: World, id: NodeId, onCrash: () => void) {
    const node = yield* Effect.orDie(host.start(id))
    yield* Effect.forkScoped(Effect.map(Effect.flip(node.failure), ({ message }) => problems.push(message)))
    return {
      ...node,
      crash: Effect.suspend(() => (processes.delete(id), Effect.map(node.crash, onCrash))),
      disk: { ...node.disk!, setFault: (fault) => node.disk!.setFault(processes.get(id)?.isReady ? fault : undefined) }
    } satisfies RunningNode
  })

  const initialise = Effect.fnUntraced(
    function* (id: NodeId, connect: Connect) {
      // A node may wait for the store before it starts, and a lasting fault ends only after the load.
      const { call } = connect(id, Duration.seconds(trouble.kinds.includes("storePartition") ? 300 : 30))
      yield* call(Init, { node_id: id, node_ids: nodes as [NodeId] })
      processes.get(id)!.isReady = true
      if (challenge.workload === "broadcast") {
        yield* Effect.retry(call(Broadcast.topology, { topology: topologies.grid(nodes) }), whileBusy)
      }
    },
    (starting, id) =>
      Effect.catch(starting, ({ text }) =>
        Effect.sync(() => void (isUp(id) && problems.push(`${id} did not start: ${text}`)))
      )
  )

  return { main, start, initialise, isUp, problems }
}

export type Machines = ReturnType<typeof make>

/** A node refuses any request while a burst fills its queue. */
const whileBusy = {
  schedule: Schedule.spaced("1 second"),
  times: 10,
  while: Predicate.isTagged("TemporarilyUnavailable")
}
