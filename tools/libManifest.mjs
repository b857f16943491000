/**
 * Modules in `lib` read the package's version from `lib/package.json`, which `tsc` copies there whole. Only the root
 * manifest may have `exports`, so this keeps the two fields that the modules need.
 */
import { readFileSync, writeFileSync } from "node:fs"

const { type, version } = JSON.parse(readFileSync("package.json", "utf8"))
writeFileSync("lib/package.json", `${JSON.stringify({ type, version })}\n`)
