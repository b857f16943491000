/**
 * Runs after `npm ci` or `pnpm install` in a clone, and when another project installs the package from git. A clone gets
 * the program, unless it has one; the package gets what npm would otherwise publish.
 */
import { execSync, spawnSync } from "node:child_process"
import { existsSync } from "node:fs"

const run = (command) => execSync(command, { stdio: "inherit" })
/** The folder in which the installation began. Only npm sets the first variable. */
const project = process.env.npm_config_local_prefix ?? process.env.INIT_CWD
const isClone = project === process.cwd()

if (isClone && !existsSync("dist")) {
  // `npm ci` succeeds even if the build fails, and the next command builds again. On an older Node the build is silent,
  // because the next command names the real problem.
  const isSupported = spawnSync(process.execPath, ["workbench/cli/process/requireNode.mjs"]).status === 0
  spawnSync("npm", ["run", "build"], { stdio: isSupported ? "inherit" : "ignore" })
}
if (!isClone && !existsSync("lib")) {
  await import("../workbench/cli/process/requireNode.mjs")
  if (!existsSync("node_modules")) {
    run("npm ci --no-global")
  }
  run("npm run prepack")
}
