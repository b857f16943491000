/** The package of this checkout, packed and committed only once for all files of a run of tests. */
import { Effect } from "effect"
import { join } from "node:path"
import manifest from "../../../../package.json" with { type: "json" }
import { once } from "../once.ts"
import { commitSources, run } from "../Sources.ts"

/** The path of the package as `npm pack` writes it. */
export const tarball = Effect.map(
  once("packed", (folder) => run(".", "npm", "pack", "--pack-destination", folder)),
  (folder) => join(folder, `glomers-${manifest.version}.tgz`)
)

/** The path of a repository with the sources. */
export const repository = once("glomers.git", commitSources)
