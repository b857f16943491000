/**
 * Writes `released.txt`: every field that a release printed with `--json`. It builds each release from its
 * commit. Run it after adding a release here, or a command line to `Fields.ts`:
 *
 *     npx node workbench/test/support/cli/json/record.ts
 */
import { execSync } from "node:child_process"
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Fields from "./Fields.ts"

const releases = [
  "638ccb9",
  "c7578160",
  "2b49091a",
  "e12a08c5",
  "adcdf1da",
  "76f6f855",
  "5944d091",
  "382e81cf",
  "b6e1159b",
  "de71d8da",
  "a079e524",
  "ab14b9c6",
  "f6ba0000",
  "3217e999",
  "9ae45a20",
  "ffd4c6a5",
  "b4bf0508",
  "34cfc8e9",
  "198b9fe6",
  "5ca26a78",
  "4ca7c6ad",
  "39d6c87c",
  "b97daa36",
  "cbfe65d0"
]

const root = join(import.meta.dirname, "../../../../..")

const fieldsOf = (commit: string): ReadonlySet<string> => {
  const folder = mkdtempSync(join(tmpdir(), "glomers-release-"))
  try {
    // Only a build in a clone knows its commit, which is a field too.
    execSync(`git clone --quiet --no-checkout "${root}" . && git checkout --quiet ${commit}`, { cwd: folder })
    symlinkSync(join(root, "node_modules"), join(folder, "node_modules"))
    execSync("npm run build", { cwd: folder })
    return Fields.of(join(folder, "dist/glomers.mjs"))
  } finally {
    rmSync(folder, { recursive: true })
  }
}

const fields = new Set(releases.flatMap((commit) => Array.from(fieldsOf(commit))))
writeFileSync(join(root, "workbench/test/cli/json/released.txt"), `${[...fields].toSorted().join("\n")}\n`)
