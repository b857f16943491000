import { globSync } from "node:fs"
import { join } from "node:path"

/** The root of the repository. */
export const root: string = join(import.meta.dirname, "../../..")

/** The TypeScript files of the solutions and the workbench, without tests, benchmarks and verification. */
export const sourceFiles: ReadonlyArray<string> = globSync("{src,workbench}/**/*.{ts,tsx}", {
  cwd: root,
  exclude: ["workbench/test/**", "workbench/bench/**", "workbench/verification/**"]
}).toSorted()
