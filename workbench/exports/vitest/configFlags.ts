/** Finds the configuration of Vitest that a command needs to load `glomers/fibers`. */
import { readdirSync, readFileSync } from "node:fs"

/**
 * The flag `-c`, if a single configuration in the working directory names `glomers/fibers`, and Vitest would not read
 * that file by default. Vitest does not tell a test which file it has read.
 */
export const configFlags = (): ReadonlyArray<string> => {
  const files = readdirSync(".", { withFileTypes: true })
    .filter((entry) => entry.isFile() && /^[\w.-]*(config|vitest)[\w.-]*\.[cm]?[jt]s$/.test(entry.name))
    .map(({ name }) => ({ name, text: readFileSync(name, "utf8") }))
  const [only, ...others] = files.filter(({ text }) => text.includes("glomers/fibers"))
  if (only === undefined || others.length > 0) {
    return []
  }
  const stem = only.name.replace(/\.\w+$/, "")
  const isRead = files.some(
    ({ name, text }) => /^vite(st)?\.config\.\w+$/.test(name) && (name === only.name || text.includes(stem))
  )
  return isRead ? [] : ["-c", only.name]
}
