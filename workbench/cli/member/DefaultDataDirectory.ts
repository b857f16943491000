/** The directory for the nodes of a cluster without `--data-dir`, in the user's directory for state. */
import { Effect, FileSystem, Result } from "effect"
import { basename, dirname, join } from "node:path"
import { describe } from "../../../src/services/storage/Files.ts"
import { lock } from "../../../src/services/storage/lock.ts"
import * as NatsCluster from "../../nats/NatsCluster.ts"
import type { Address } from "../../nats/Settings.ts"
import { cannotRun } from "../../plan/CannotRun.ts"
import { userFolder } from "../../world/hosts/process/userFolder.ts"
import * as Journals from "./Journals.ts"

/**
 * The directory of an existing cluster. It has the cluster's id, so a new cluster of that name starts empty. That fails
 * with `CannotRun` while this machine has the data of an earlier cluster that the same server has lost.
 */
export const open = Effect.fnUntraced(function* (cluster: NatsCluster.ClusterName, { servers }: Address) {
  const fileSystem = yield* FileSystem.FileSystem
  const directory = pathOf(cluster, yield* NatsCluster.idOf(cluster))
  const all = yield* pathsIn(dirname(directory))
  const idOf = (path: string) => new RegExp(`^${cluster}-([\\da-f]{8})$`).exec(basename(path))?.[1]
  for (const earlier of all.includes(directory) ? [] : all) {
    const id = idOf(earlier)
    const named =
      id === undefined ? "" : yield* Effect.orElseSucceed(fileSystem.readFileString(fileIn(earlier)), () => "")
    if (named.split(",").some((server) => servers.includes(server)) && !(yield* NatsCluster.wasRemoved(cluster, id!))) {
      const journals = yield* Effect.forEach(yield* pathsIn(earlier), Journals.allIn)
      if (journals.flat().some(({ hasWrites }) => hasWrites)) {
        return yield* cannotRun(
          `the server has lost the cluster ${cluster} whose data is in ${earlier}. To continue with that data, ` +
            `rename that folder to ${directory}. To start empty, delete it, or create the new folder`
        )
      }
    }
  }
  return directory
})

/** Notes in a directory on which servers its cluster is. Without that note, a loss of the cluster goes unnoticed. */
export const nameServer = (
  directory: string,
  { servers }: Address
): Effect.Effect<void, never, FileSystem.FileSystem> =>
  FileSystem.FileSystem.use((fileSystem) =>
    Effect.ignore(fileSystem.writeFileString(fileIn(directory), servers.join()))
  )

const fileIn = (directory: string): string => join(directory, "servers")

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
  const names = yield* Effect.orElseSucceed(fileSystem.readDirectory(directory, { recursive: true }), () => [])
  for (const name of names.filter((each) => basename(each) === "lock.owner")) {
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

const pathsIn = (folder: string): Effect.Effect<ReadonlyArray<string>, never, FileSystem.FileSystem> =>
  FileSystem.FileSystem.use((fileSystem) => fileSystem.readDirectory(folder)).pipe(
    Effect.map((names) => names.map((name) => join(folder, name))),
    Effect.orElseSucceed(() => [])
  )
