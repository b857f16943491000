/** `--durability` and `--data-dir`, which go to the nodes instead of Maelstrom. */
import { Effect, FileSystem, Option, Path } from "effect"
import type { DiskChoice } from "../../../../src/services/storage/DiskChoice.ts"
import * as Files from "../../../../src/services/storage/Files.ts"
import { type CannotRun, cannotRun } from "../../../plan/CannotRun.ts"
import * as Arguments from "../../../plan/test-flags/Arguments.ts"
import type { Input } from "../../command-flags/CommonFlags.ts"
import type { parameters } from "./command.ts"

/** Fails with `CannotRun` if the nodes would refuse the flags, or if several tests would share their data. */
export const check = (
  { dataDir, flags }: Input<typeof parameters>,
  disks: ReadonlyArray<DiskChoice>
): Effect.Effect<void, CannotRun> => {
  const [problem] = disks.flatMap((disk) => disk.problem ?? [])
  if (problem !== undefined) {
    return Effect.fail(cannotRun(problem))
  }
  if (Option.isSome(dataDir) && Number(Arguments.values(flags).get("--test-count")?.at(-1)) > 1) {
    return Effect.fail(cannotRun("--data-dir excludes --test-count: each test would start with the data of the last"))
  }
  return Effect.void
}

/** The flags of the nodes for one run of a challenge. Fails with `CannotRun` if the run's folder cannot be created. */
export const forRun = Effect.fn("NodeFlags.forRun")(function* (
  { dataDir, durability }: Input<typeof parameters>,
  challenge: string
) {
  return [
    ...(Option.isSome(durability) ? ["--durability", durability.value] : []),
    ...(Option.isSome(dataDir) ? ["--data-dir", yield* newFolder(dataDir.value, challenge)] : [])
  ]
})

/**
 * Every run gets an empty folder, because Maelstrom would take the recovered values of an earlier run for errors. The
 * path is absolute, because Maelstrom starts the nodes in another directory.
 */
const newFolder = Effect.fnUntraced(
  function* (dataDir: string, challenge: string) {
    const directory = (yield* Path.Path).resolve(dataDir)
    yield* Files.makeFolders(directory, Files.ownerOnly)
    return yield* (yield* FileSystem.FileSystem).makeTempDirectory({ directory, prefix: `${challenge}-` })
  },
  (effect, dataDir) =>
    Effect.mapError(effect, (error) =>
      cannotRun(`cannot write to --data-dir ${dataDir}: ${Files.describeErrno(error.reason.cause) ?? error.message}`)
    )
)
