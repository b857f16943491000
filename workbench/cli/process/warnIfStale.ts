import { Console, Effect } from "effect"
import { existsSync, readdirSync, statSync } from "node:fs"
import { basename, dirname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { isMainThread } from "node:worker_threads"

/**
 * In a clone, warns on stderr if a source file has changed since the program was built. It does not build: other
 * processes, such as the nodes of a running test, may still be loading the old files.
 */
export const warnIfStale: Effect.Effect<void> = Effect.suspend(() => {
  const changed = isMainThread ? changedSince(fileURLToPath(import.meta.url)) : undefined
  return changed === undefined
    ? Effect.void
    : Console.error(`glomers: ${changed} is newer than this build; run npm run build to include your changes`)
})

/** A source file that is newer than the built file, if the build is in a clone. An installed package has no tests. */
const changedSince = (built: string): string | undefined => {
  const root = dirname(dirname(built))
  if (basename(dirname(built)) !== "dist" || !existsSync(join(root, "workbench/test"))) {
    return undefined
  }
  const builtAt = statSync(built).mtimeMs
  const workbench = readdirSync(join(root, "workbench"), { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !["bench", "docs", "test", "testbed"].includes(entry.name))
    .map(({ name }) => join("workbench", name))
  return ["src", ...workbench]
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: "utf8" }).map((file) => join(folder, file))
    )
    .find((file) => {
      const stats = statSync(join(root, file), { throwIfNoEntry: false })
      return stats !== undefined && stats.isFile() && !basename(file).startsWith(".") && stats.mtimeMs > builtAt
    })
}
