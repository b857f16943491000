/** Runs a strategy's node as a member of a cluster on NATS. */
import { Effect, Layer, Option } from "effect"
import * as NatsNode from "../../../nats/NatsNode.ts"
import type { Address } from "../../../nats/Settings.ts"
import type { NodeLayer } from "../../../../src/services/node/NodeProgram.ts"
import type { DiskChoice } from "../../../../src/services/storage/DiskChoice.ts"
import * as NatsFlags from "../../command-flags/NatsFlags.ts"
import * as Parent from "../../process/Parent.ts"
import type { NamedStrategy } from "../../../plan/ChallengeLookup.ts"
import * as Version from "../../../plan/Version.ts"
import type { Input } from "../../command-flags/CommonFlags.ts"
import * as MemberDisk from "../../member/MemberDisk.ts"
import { withHttp } from "../../member/withHttp.ts"
import type { parameters } from "../../command-flags/nodeParameters.ts"

/**
 * Runs a node until another process takes its name, or it is told to stop. Fails with `CannotRun` if the cluster does
 * not exist, or refuses the node.
 */
export const runMember = (
  layer: NodeLayer,
  strategy: NamedStrategy,
  { folder }: DiskChoice,
  server: Address,
  input: Input<typeof parameters>
) =>
  Effect.gen(function* () {
    const { challenge, http, node } = input
    const cluster = Option.getOrElse(input.cluster, () => NatsFlags.usualCluster)
    const own = { challenge: challenge.id, strategy: strategy.name, build: Version.unique }
    const membership = { cluster, candidate: yield* NatsFlags.candidate(own, input), node: Option.getOrUndefined(node) }
    const disk = yield* MemberDisk.ofBuiltIn(membership, {
      server,
      folder,
      dataDir: Option.getOrUndefined(input.dataDir)
    })
    return yield* NatsNode.run(
      Layer.provide(layer, disk.announcement),
      { ...membership, ...disk.names },
      { prepare: disk.prepare, wrap: withHttp(http, challenge) }
    ).pipe(Effect.provide(disk.storage))
  }).pipe(NatsFlags.connected(server, input.login, { waits: true }), Effect.raceFirst(Parent.gone))
