/**
 * Modules in `lib` read the package's version from `lib/package.json`, which `tsc` copies there whole. Only the root
 * manifest may have `exports`, so this keeps the fields that the modules need. It also keeps `sideEffects`, which a
 * bundler reads from the manifest that is nearest to a module.
 */
import { readFileSync, writeFileSync } from "node:fs"

const { sideEffects, type, version } = JSON.parse(readFileSync("package.json", "utf8"))
const inLib = sideEffects.filter((path) => path.startsWith("./lib/")).map((path) => path.replace("./lib/", "./"))
writeFileSync("lib/package.json", `${JSON.stringify({ type, version, sideEffects: inLib })}\n`)
