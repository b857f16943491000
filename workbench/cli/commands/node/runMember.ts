/** Runs a strategy's node as a member of a cluster on NATS. */
import { Effect, Layer, Option, Schedule } from "effect"
import * as NatsNode from "../../../nats/NatsNode.ts"
import type { Address } from "../../../nats/Settings.ts"
import type { NodeLayer } from "../../../../src/services/node/NodeProgram.ts"
import * as NatsFlags from "../../command-flags/NatsFlags.ts"
import * as Parent from "../../process/Parent.ts"
import { type NamedStrategy, usesFolder } from "../../../plan/ChallengeLookup.ts"
import * as Version from "../../../plan/Version.ts"
import type { Input } from "../../command-flags/CommonFlags.ts"
import * as MemberDisk from "./MemberDisk.ts"
import type { parameters } from "../../command-flags/nodeParameters.ts"

/**
 * Runs a node until another process takes its name, or it is told to stop. Fails with `CannotRun` if the cluster does
 * not exist, or refuses the node.
 */
export const runMember = (
  layer: NodeLayer,
  strategy: NamedStrategy,
  server: Address,
  input: Input<typeof parameters>
) =>
  Effect.gen(function* () {
    const { challenge, dataDir, durability, http, node } = input
    const cluster = Option.getOrElse(input.cluster, () => NatsFlags.usualCluster)
    const own = { challenge: challenge.id, strategy: strategy.name, build: Version.unique }
    const membership = { cluster, candidate: yield* NatsFlags.candidate(own, input), node: Option.getOrUndefined(node) }
    const isUsed = usesFolder(strategy, durability)
    const disk =
      isUsed || Option.isSome(dataDir) ? yield* MemberDisk.make(membership, dataDir, isUsed) : MemberDisk.none
    return yield* NatsNode.run(
      Layer.provide(layer, disk.announcement),
      { ...membership, preferred: disk.nodes },
      {
        prepare: disk.prepare,
        wrap: Effect.fnUntraced(function* (transport, { isPredecessorGone, node }) {
          if (Option.isNone(http)) {
            return transport
          }
          const { serveNode } = yield* Effect.promise(() => import("../../http/serveNode.ts"))
          const served = serveNode(http.value, challenge, node, transport)
          return yield* isPredecessorGone
            ? served
            : Effect.catch(served, ({ text }) =>
                Effect.andThen(
                  Effect.logWarning(`${node} waits for its port, which its previous process may still hold: ${text}`),
                  Effect.retry(served, Schedule.spaced("1 second"))
                )
              )
        })
      }
    ).pipe(Effect.provide(disk.storage))
  }).pipe(NatsFlags.connected(server, input.login, { waits: true }), Effect.raceFirst(Parent.gone))
