import { readFileSync } from "node:fs"

const page = readFileSync(new URL("../../docs/finding-rare-failures.md", import.meta.url), "utf8")

/** The flags of the two commands that workbench/docs/finding-rare-failures.md begins with. Both end with `--seeds`. */
export const recommended: ReadonlyArray<string> = Array.from(
  page.matchAll(/^npx glomers test \S+ (.*)$/gm),
  ([, flags]) => flags!
).slice(0, 2)
