/**
 * The share of the long tests that the short gate runs. `.ci/run` derives the number `SHARE` from the commit, so a commit
 * always gets the same share, and the next commit gets another. Without that variable, everything runs.
 */
import { execFileSync } from "node:child_process"
import { join } from "node:path"

export interface Share {
  /** Decides which seeds, files and commands have their turn. */
  readonly number: number

  /** The paths of the changed files, from the root of the repository. */
  changed(): ReadonlyArray<string>
}

/** The share that the variables `SHARE` and `SINCE` name. Files count as changed if they differ from the commit `SINCE`. */
const fromVariables = ({ SHARE, SINCE }: NodeJS.ProcessEnv): Share | undefined => {
  if (SHARE === undefined || SHARE === "") {
    return undefined
  }
  if (!/^\d{1,15}$/.test(SHARE)) {
    throw new Error(`SHARE must be a whole number, but it is ${SHARE}`)
  }
  let changed: ReadonlyArray<string> | undefined
  return { number: Number(SHARE), changed: () => (changed ??= changedSince(SINCE || "HEAD")) }
}

/** The share of this run. */
export const current: Share | undefined = fromVariables(process.env)

/** A tenth of the items, and at least one. They are consecutive, so tests that vary a setting with the seed vary it still. */
export const tenth = <A>(share: Share | undefined, items: ReadonlyArray<A>): ReadonlyArray<A> =>
  share === undefined
    ? items
    : Array.from({ length: Math.ceil(items.length / 10) }, (_, index) => items[(share.number + index) % items.length]!)

const changedSince = (commit: string): ReadonlyArray<string> => [
  ...git("diff", "--name-only", "--no-renames", "-z", commit, "--"),
  ...git("ls-files", "--others", "--exclude-standard", "-z")
]

const git = (...args: ReadonlyArray<string>): ReadonlyArray<string> =>
  execFileSync("git", args, { cwd: join(import.meta.dirname, "../../.."), encoding: "utf8" })
    .split("\0")
    .filter(Boolean)
