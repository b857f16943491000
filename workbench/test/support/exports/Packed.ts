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

/** The folder of the tools that inspect the package, once they are installed. */
export const inspectors = Effect.as(
  once("inspectors", () => run("tools/inspect", "npm", "ci", "--no-audit", "--no-fund")),
  "tools/inspect"
)

/** The names of the packages in the licences of a bundle. */
export const packagesIn = (licences: string): Array<string> => licences.match(/(?<=^={80}\n\n)\S+(?= \d)/gm) ?? []
