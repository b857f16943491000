import { join } from "node:path"
import type { Plugin } from "rolldown"

const src = join(import.meta.dirname, "../../src/")

/**
 * The solutions import the entries of the package. `sideEffects` in `package.json` keeps the exports that they do not use
 * out of a bundle, and this plugin removes the one export for which that is not enough.
 */
export const onlyUsedExports: Plugin = {
  name: "only-used-exports",
  // No bundle uses `launch`. But its `import()` would bring Node's modules into a page, and would make every
  // module of a node load lazily.
  load: (id) => (id === join(src, "services/node/launch.ts") ? "export let launch" : undefined)
}
