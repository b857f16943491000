/** Finds the programs of `nodes/wrong` and `nodes/right/programs` by their names. */
import { globSync } from "node:fs"
import { basename, join } from "node:path"

const folder = join(import.meta.dirname, "../../nodes")

/** The paths of all programs. No two of them have the same name. */
export const programs: ReadonlyArray<string> = globSync(["wrong/*/*.mjs", "right/programs/*.mjs"], { cwd: folder })
  .map((path) => join(folder, path))
  .toSorted()

/** The path of the program with this name, such as `sends-once`. */
export const programNamed = (name: string): string => {
  const path = programs.find((each) => basename(each, ".mjs") === name)
  if (path === undefined) {
    throw new Error(`no program in ${folder} is named ${name}`)
  }
  return path
}
