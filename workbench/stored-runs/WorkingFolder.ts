/** Records the folder in which a program was tested, since the paths of `--bin` and of its arguments begin there. */
import { hash } from "node:crypto"
import { realpathSync } from "node:fs"
import { isAbsolute, parse, relative, resolve, sep } from "node:path"
import { Effect, FileSystem, type PlatformError, Struct } from "effect"
import type { Nodes, WorkingFolder } from "../plan/TestPlan.ts"

/**
 * What the run or the sweep in the folder `stored` records about its nodes. A program that has run in another folder
 * than the current one is recorded as if it had been tested there.
 */
export const record = Effect.fn("WorkingFolder.record")(function* (
  nodes: Nodes,
  stored: string
): Effect.fn.Return<
  { readonly nodes: Nodes; readonly workingFolder?: WorkingFolder },
  PlatformError.PlatformError,
  FileSystem.FileSystem
> {
  if (!("bin" in nodes)) {
    return { nodes }
  }
  const [from, to] = [yield* (yield* FileSystem.FileSystem).realPath(stored), resolve(nodes.folder ?? ".")]
  const bin = nodes.folder === undefined || !isRelativePath(nodes.bin) ? nodes.bin : pathFrom(to, nodes.bin)
  // A way that leads through the root of the file system would spell out an absolute path.
  const workingFolder = { digest: digestOf(to), ...(topOf(from) === topOf(to) && { path: relative(from, to) || "." }) }
  return { nodes: { ...Struct.omit(nodes, ["folder"]), bin } as Nodes, workingFolder }
})

/** The folder to which the recorded path leads now. It is another folder if the run or its project was moved. */
export const locate = ({ path }: WorkingFolder, stored: string): string | undefined =>
  path === undefined ? undefined : resolve(realpathSync(stored), path)

/** Whether this absolute path is that of the recorded folder. */
export const is = ({ digest }: WorkingFolder, folder: string): boolean => digest === digestOf(folder)

/** The path of a file from a folder, in a form that is never taken for a command of the `PATH`. */
export const pathFrom = (folder: string, file: string): string => relative(folder, file).replace(/^(?!\.\.\/)/, "./")

const isRelativePath = (bin: string): boolean => !isAbsolute(bin) && bin.includes("/")

/** The root of an absolute path, and its first folder. */
const topOf = (path: string): string => {
  const { root } = parse(path)
  return `${root}${path.slice(root.length).split(sep)[0]}`
}

const digestOf = (folder: string): string => hash("sha256", folder)
