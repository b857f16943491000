/**
 * Runs after `npm ci` or `pnpm install` in a clone, and when another project installs the package from git. A clone gets
 * the program, unless it has one; the package gets what npm would otherwise publish.
 */
import { execSync } from "node:child_process"
import { existsSync } from "node:fs"

const run = (command) => execSync(command, { stdio: "inherit" })
/** The folder in which the installation began. Only npm sets the first variable. */
const project = process.env.npm_config_local_prefix ?? process.env.INIT_CWD
const isClone = project === process.cwd()

if (isClone && !existsSync("dist")) {
  try {
    run("npm run build")
  } catch {
    // `npm ci` succeeds nevertheless: the build says what is wrong, and the next command builds again.
  }
}
if (!isClone && !existsSync("lib")) {
  await import("../workbench/cli/process/requireNode.mjs")
  if (!existsSync("node_modules")) {
    run("npm ci --no-global")
  }
  run("npm run prepack")
}
