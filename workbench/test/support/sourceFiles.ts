import { globSync } from "node:fs"
import { join } from "node:path"

/** The root of the repository. */
export const root: string = join(import.meta.dirname, "../../..")

/** The TypeScript files of the solutions and the workbench, without tests, testbed, benchmarks and verification. */
export const sourceFiles: ReadonlyArray<string> = globSync("{src,workbench}/**/*.{ts,tsx}", {
  cwd: root,
  exclude: ["workbench/test/**", "workbench/testbed/**", "workbench/bench/**", "workbench/verification/**"]
}).toSorted()
