/** The directory for the nodes of a cluster without `--data-dir`, in the user's directory for state. */
import { Config, Effect, Path } from "effect"
import { homedir } from "node:os"
import type { NatsError } from "../../nats/NatsError.ts"
import type { Nats } from "../../nats/Nats.ts"
import * as NatsCluster from "../../nats/NatsCluster.ts"

/** The directory of an existing cluster. It has the cluster's id, so a new cluster of that name starts empty. */
export const of = (cluster: NatsCluster.ClusterName): Effect.Effect<string, NatsError, Nats | Path.Path> =>
  Effect.flatMap(NatsCluster.idOf(cluster), (id) => pathOf(cluster, id))

/** The directory of the cluster with this name and id. */
export const pathOf = Effect.fnUntraced(function* (
  cluster: NatsCluster.ClusterName,
  id: string
): Effect.fn.Return<string, never, Path.Path> {
  const path = yield* Path.Path
  const named = yield* Effect.orDie(Config.withDefault(Config.String("XDG_STATE_HOME"), ""))
  // The specification of XDG says to ignore a relative path.
  const state = path.isAbsolute(named) ? named : path.resolve(homedir(), ".local", "state")
  return path.join(state, "glomers", "clusters", `${cluster}-${id}`)
})
