import * as NodeServices from "@effect/platform-node/NodeServices"
import { Duration, Effect, Random, Result, Schema } from "effect"
import { Init } from "../../../../../src/protocol/Message.ts"
import { NodeId } from "../../../../../src/protocol/NodeId.ts"
import * as Rpc from "../../../../../src/protocol/Rpc.ts"
import * as Client from "../../../../world/clients/Client.ts"
import * as Network from "../../../../world/network/Network.ts"
import type { RunningNode } from "../../../../world/hosts/NodeHost.ts"
import * as Process from "../../../../world/hosts/process/Process.ts"
import { realTime } from "../../../../world/time/Timeline.ts"
import { programNamed } from "../../nodes/programs.ts"

export const n0 = NodeId.make("n0")
export const n1 = NodeId.make("n1")

/** How often the fixture `echo.mjs` was asked for something since it was started, and how it was asked now. */
export const Count = Rpc.make("count", { reply: { asked: Schema.Int, pid: Schema.Int, line: Schema.String } })

/** A client's timeout that no test reaches. */
export const untilReply = Duration.hours(1)

/** The path of a file among the fixtures, or of the program of the catalogue whose name has no extension. */
export const fixture = (name: string): string =>
  name.includes(".") ? `${import.meta.dirname}/../../../fixtures/nodes/${name}` : programNamed(name)

/** A network in real time and a host, whose nodes run a fixture with an argument unless the options say otherwise. */
export const make = Effect.fnUntraced(function* (
  script: string,
  argument = "",
  options: Partial<Process.Options> = {}
) {
  const timeline = yield* realTime
  const network = Network.make(timeline, yield* Random.Random, {
    latency: 0,
    latencyDistribution: "constant"
  })
  const host = yield* Process.make({
    bin: process.execPath,
    args: [fixture(script), argument],
    network,
    ...options
  })
  const connect = Client.make(network, timeline)
  // A process can take long to start on a busy machine, so only the test's own limit ends the wait for its first reply.
  const init = (id: NodeId) => connect(id, untilReply).call(Init, { node_id: id, node_ids: [n0, n1] })
  return { network, host, connect, init }
}, Effect.provide(NodeServices.layer))

/** Waits until the process with that id is gone. */
export const awaitGone = (pid: number): Effect.Effect<void> =>
  eventually(Effect.sync(() => Result.isFailure(Result.try(() => process.kill(pid, 0)))))

/** Waits until a node has logged a matching line, and returns the pattern's first group. */
export const logged = Effect.fnUntraced(function* (node: RunningNode, pattern: RegExp) {
  const find = Effect.map(node.log, (lines) => pattern.exec(lines.join("\n")))
  yield* eventually(Effect.map(find, (match) => match !== null))
  return (yield* find)![1]!
})

const eventually = (condition: Effect.Effect<boolean>): Effect.Effect<void> =>
  Effect.flatMap(condition, (holds) => (holds ? Effect.void : Effect.andThen(Effect.sleep(10), eventually(condition))))
