/**
 * Writes the address of the clone's remote `origin` into the field `repository` of `package.json`. npm needs that field
 * for the links of the README. With `--check`, which `npm publish` runs first, this only fails if the field is missing.
 */
import { spawnSync } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"

const manifest = JSON.parse(readFileSync("package.json", "utf8"))

const fail = (text) => {
  process.stderr.write(`${text}\n`)
  process.exit(1)
}

/** The address for HTTPS, without a user or a token. Undefined if the remote is not on a host, such as a folder. */
const addressOf = (remote) => {
  // Git reads `git@host:path` as `ssh://git@host/path`.
  const url = URL.parse(remote.replace(/^([^/:]+):(?!\/\/)\/?/, "ssh://$1/"))
  if (!url?.hostname) {
    return undefined
  }
  // A port for SSH is not the port for HTTPS.
  const host = url.protocol === "https:" ? url.host : url.hostname
  return `git+https://${host}${url.pathname.replace(/(\.git)?\/?$/, ".git")}`
}

if (!process.argv.includes("--check")) {
  const remote = spawnSync("git", ["remote", "get-url", "origin"], { encoding: "utf8" }).stdout?.trim() ?? ""
  const url = addressOf(remote) ?? fail("The remote `origin` must be the public repository. Set it with `git remote`.")
  writeFileSync("package.json", `${JSON.stringify({ ...manifest, repository: { type: "git", url } }, null, 2)}\n`)
  process.stdout.write(`package.json now names the repository ${url}\n`)
} else if (manifest.repository === undefined) {
  fail("package.json names no repository. Follow the steps for the first release in CONTRIBUTING.md.")
}
