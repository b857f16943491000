/** Finds the program of a stored run or sweep from any folder, although other projects have programs of its name. */
import { existsSync, realpathSync } from "node:fs"
import { isAbsolute, relative, resolve, sep } from "node:path"
import { Effect } from "effect"
import { type CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import type { ProgramNodes, WorkingFolder as Recorded } from "../../plan/TestPlan.ts"
import * as WorkingFolder from "../../stored-runs/WorkingFolder.ts"
import { isFile } from "../../world/hosts/process/isFile.ts"
import * as ProgramFlags from "../command-flags/ProgramFlags.ts"

/** The folder of a stored run or sweep, and the folder of its test if its release has recorded that. */
export interface Origin {
  readonly stored: string
  readonly workingFolder: Recorded | undefined
}

/**
 * The stored nodes as they are started from the current folder. Fails with `CannotRun` if the program that it would
 * find may be another one.
 */
export const find = Effect.fn("ProgramFolder.find")(function* (
  nodes: ProgramNodes,
  origin: Origin
): Effect.fn.Return<ProgramNodes, CannotRun> {
  const folder = yield* origin.workingFolder === undefined
    ? guessed(nodes, origin.stored)
    : recorded(nodes, origin.stored, origin.workingFolder)
  if (folder === resolve()) {
    return nodes
  }
  const isCommand = !nodes.bin.includes("/") && !existsSync(resolve(folder ?? "", nodes.bin))
  // A file of the current folder would take the place of a command of the `PATH`.
  if (folder === undefined || (isCommand && existsSync(nodes.bin))) {
    return yield* cannotRun(
      `${nodes.bin} was tested in another folder, and may be another program here: ` +
        "run this command in that folder, or copy the run's results.json and replay that file"
    )
  }
  const isKept = isCommand || isAbsolute(nodes.bin)
  const bin = isKept ? nodes.bin : WorkingFolder.pathFrom(".", resolve(folder, nodes.bin))
  return { ...nodes, bin, folder: relative(".", folder) }
})

/** The recorded folder, unless the store has been moved without its program. */
const recorded = Effect.fnUntraced(function* (nodes: ProgramNodes, stored: string, working: Recorded) {
  const [here, folder] = [resolve(), WorkingFolder.locate(working, stored)]
  if (WorkingFolder.is(working, here)) {
    return here
  }
  const isHere = yield* isUnchanged(nodes, here)
  // After a move, the path may lead to any folder, so the program's files have to confirm that folder.
  if (folder !== undefined && existsSync(folder)) {
    const isConfirmed = WorkingFolder.is(working, folder)
      ? hasFiles(nodes, folder) || !hasFiles(nodes, here)
      : hasFiles(nodes, folder) && (!isHere || (yield* isUnchanged(nodes, folder)))
    if (isConfirmed) {
      return folder
    }
  }
  const needsNoFolder = [nodes.bin, ...nodes.args].every((word) => isAbsolute(word) || word.startsWith("-"))
  return needsNoFolder || isWithin(realpathSync(stored), here) || isHere ? here : undefined
})

/** Earlier releases recorded no folder. Their default store is in the folder of its tests. */
const guessed = Effect.fnUntraced(function* (nodes: ProgramNodes, stored: string) {
  const here = resolve()
  const names = realpathSync(stored).split(sep)
  const folder = names.includes("store") ? names.slice(0, names.lastIndexOf("store")).join(sep) : here
  if (!hasFiles(nodes, folder) || folder === here || (yield* isUnchanged(nodes, here))) {
    return here
  }
  if (!hasFiles(nodes, here) || (yield* isUnchanged(nodes, folder))) {
    return folder
  }
  // A test in a subfolder may have had `--out ../store`.
  return isWithin(here, folder) ? here : undefined
})

/** Whether the program or one of its arguments is the relative path of a file in a folder. */
const hasFiles = ({ args, bin }: ProgramNodes, folder: string): boolean => hasFile(folder, [bin, ...args])

const hasFile = (folder: string, words: ReadonlyArray<string>): boolean =>
  words.some((word) => !isAbsolute(word) && isFile(resolve(folder, word)))

const isWithin = (path: string, folder: string): boolean => relative(folder, path).split(sep)[0] !== ".."

/** Whether a folder has the very program that was tested. A digest covers neither processes nor arguments. */
const isUnchanged = (nodes: ProgramNodes, folder: string): Effect.Effect<boolean> =>
  nodes.kind === "guest" && !hasFile(folder, nodes.args)
    ? Effect.match(ProgramFlags.nodesOf(resolve(folder, nodes.bin), nodes.args, true), {
        onSuccess: (found) => found.kind === "guest" && found.digest === nodes.digest,
        onFailure: () => false
      })
    : Effect.succeed(false)
