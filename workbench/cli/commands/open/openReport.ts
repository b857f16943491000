/** Opens the report page of a stored run in the browser of this machine. */
import { Effect, FileSystem, Option } from "effect"
import { CannotRun, cannotRun, orMissing } from "../../../plan/CannotRun.ts"
import { smallestFolder } from "../../../plan/TestReport.ts"
import * as Drawings from "../../../pages/files/Drawings.ts"
import { fileName } from "../../../pages/data/PageData.ts"
import { showPage } from "../../output/showPage.ts"
import type { Input } from "../../command-flags/CommonFlags.ts"
import type { parameters } from "./command.ts"
import * as StoredRun from "../../../stored-runs/StoredRun.ts"
import * as TextFile from "../../../stored-runs/TextFile.ts"
import { openRun } from "../../inspecting/openRun.ts"
import * as RunPage from "../../inspecting/RunPage.ts"

/** Creates the page if it does not exist. Fails with `CannotRun` if the folder has no run. */
export const openReport = Effect.fn("openReport")(function* ({ run }: Input<typeof parameters>) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* fileSystem.realPath(run).pipe(Effect.mapError(orMissing(`${run}: there is no such run`)))
  // The page of a run copies the proof from the page of its smallest run, if there is such a run.
  yield* Effect.ignore(written(`${folder}/${smallestFolder}`, `${run}/${smallestFolder}`))
  yield* written(folder, run)
  yield* drawn(folder)
  yield* showPage(`${folder}/${fileName}`)
})

/** Creates the page of a run unless it exists. `run` is the folder as the user knows it. */
const written = Effect.fnUntraced(function* (folder: string, run: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const page = `${folder}/${fileName}`
  if (!(yield* Effect.orElseSucceed(fileSystem.exists(page), () => false))) {
    const made = yield* Effect.mapError(RunPage.make(yield* openRun(folder), run), CannotRun.because)
    if (Option.isNone(made)) {
      return yield* cannotRun(`${run} has no ${fileName}, and this program was not built with one`)
    }
    yield* Effect.mapError(TextFile.write(page, made.value), CannotRun.because)
  }
})

/**
 * Creates the drawings of a valid run, which are not stored with it. Errors are ignored: the page works without them.
 */
const drawn = Effect.fnUntraced(
  function* (folder: string) {
    const fileSystem = yield* FileSystem.FileSystem
    if (!(yield* fileSystem.exists(`${folder}/${Drawings.latencyFile}`))) {
      const run = yield* openRun(folder)
      yield* run.report === undefined ? Effect.void : Drawings.write(folder, run.report, yield* StoredRun.history(run))
    }
  },
  (effect) => Effect.ignore(effect)
)
