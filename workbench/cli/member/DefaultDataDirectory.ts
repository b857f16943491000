/** The directory for the nodes of a cluster without `--data-dir`, in the user's directory for state. */
import { Effect, FileSystem, Option, Result } from "effect"
import { basename, dirname, join } from "node:path"
import { describe } from "../../../src/services/storage/Files.ts"
import { lock } from "../../../src/services/storage/lock.ts"
import { ifFound, namesIn } from "../../data/FoundFiles.ts"
import * as NatsCluster from "../../nats/NatsCluster.ts"
import type { Address } from "../../nats/Settings.ts"
import { CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import { userFolder } from "../../world/hosts/process/userFolder.ts"
import { serversOf } from "./EarlierReleases.ts"
import * as NodeFolder from "./NodeFolder.ts"

/**
 * The directory of an existing cluster. It has the cluster's id, so a new cluster of that name starts empty. That fails
 * with `CannotRun` while this machine has the data of an earlier cluster that the same server has lost.
 */
export const open = Effect.fnUntraced(
  function* (cluster: NatsCluster.ClusterName, { servers }: Address) {
    const directory = pathOf(cluster, yield* NatsCluster.idOf(cluster))
    const all = (yield* isOutOfReach(dirname(directory))) ? [] : yield* pathsIn(dirname(directory))
    for (const earlier of all.includes(directory) ? [] : all) {
      const id = new RegExp(`^${cluster}-([\\da-f]{8})$`).exec(basename(earlier))?.[1]
      if (id === undefined || (yield* NatsCluster.wasRemoved(cluster, id))) {
        continue
      }
      const folders = yield* Effect.forEach(yield* pathsIn(earlier), NodeFolder.read)
      const named = folders.flatMap(({ record }) => record?.servers ?? []).concat(yield* serversOf(earlier))
      if (named.some((server) => servers.includes(server)) && folders.some(({ journals }) => journals?.hasWrites)) {
        return yield* cannotRun(
          `the server has lost the cluster ${cluster} whose data is in ${earlier}. To continue with that data, ` +
            `rename that folder to ${directory}. To start empty, delete it, or create the new folder`
        )
      }
    }
    return directory
  },
  Effect.catchTag("PlatformError", (error) => Effect.fail(CannotRun.because(error)))
)

/**
 * Whether this user may not enter a parent of the path, as in the home of another user. A program that stores nothing
 * runs there anyway, and any other program reports the missing permission by itself.
 */
export const isOutOfReach = (path: string): Effect.Effect<boolean, never, FileSystem.FileSystem> =>
  FileSystem.FileSystem.use((fileSystem) => fileSystem.access(path)).pipe(
    Effect.match({ onSuccess: () => false, onFailure: ({ reason }) => reason._tag === "PermissionDenied" })
  )

/** The directory of the cluster with this name and id. A user without a home gets a path that cannot be written. */
export const pathOf = (cluster: NatsCluster.ClusterName, id: string): string => {
  const state = Result.getOrElse(
    Result.try(() => userFolder("XDG_STATE_HOME")),
    () => "/dev/null"
  )
  return join(state, "glomers", "clusters", `${cluster}-${id}`)
}

/**
 * Locks the folders in a directory until the scope closes. Fails with `CannotRun` if a process has one of them, as a
 * node without a lease does while it is paused or cut off from the server.
 */
export const lockAll = Effect.fnUntraced(function* (directory: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const names = (yield* isOutOfReach(directory))
    ? Option.none()
    : yield* Effect.mapError(ifFound(fileSystem.readDirectory(directory, { recursive: true })), (error) =>
        cannotRun(`nothing is removed: ${describe(error)}`)
      )
  for (const name of Option.getOrElse(names, () => []).filter((each) => basename(each) === "lock.owner")) {
    yield* Effect.mapError(lock(join(directory, dirname(name))), ({ text }) => cannotRun(`nothing is removed: ${text}`))
  }
})

/** Deletes a directory with its data. Returns whether it existed. */
export const remove = Effect.fnUntraced(function* (directory: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const exists = yield* Effect.isSuccess(fileSystem.access(directory))
  if (exists) {
    yield* Effect.mapError(fileSystem.remove(directory, { recursive: true }), (error) => cannotRun(describe(error)))
  }
  return exists
})

const pathsIn = (folder: string) => Effect.map(namesIn(folder), (names) => names.map((name) => join(folder, name)))
