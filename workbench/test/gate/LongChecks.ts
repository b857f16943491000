/** The slow test files and the checks in scripts, which the short gate runs in turn, and the sources that each tests. */
import { existsSync, globSync } from "node:fs"
import { dirname, join } from "node:path"
import * as Share from "./Share.ts"

const root = join(import.meta.dirname, "../../..")

/** The paths of the long checks that a share leaves out. */
export const notDue = (share: Share.Share | undefined): ReadonlyArray<string> =>
  all().filter((check, index) => check !== always && !Share.isDue(share, index, [check, ...sourcesOf(check)]))

/** The paths of all long checks. */
export const all = (): ReadonlyArray<string> => [
  ...globSync("{test,workbench/test}/**/*.slow.test.ts", { cwd: root }).toSorted(),
  ...Object.keys(sources).filter((path) => path.endsWith(".sh"))
]

/** Every change is packed and installed once. */
const always = "workbench/test/exports/installed.slow.test.ts"

/** The files that decide how the package is built and installed. */
const packaging = [
  ".npmrc",
  "package.json",
  "package-lock.json",
  "rolldown.config.ts",
  "tsconfig.package.json",
  "tools/"
]

/** The sources that the path of a check does not name, by the beginning of that path. */
const sources: { readonly [check: string]: ReadonlyArray<string> } = {
  "tools/testFibersOnOldest.sh": ["package.json", "workbench/exports/", "workbench/world/time/"],
  "tools/testOnOldestNode.sh": [...packaging, "src/"],
  "workbench/test/action.": [...packaging, "action.yml"],
  "workbench/test/exports/": packaging,
  "workbench/test/nats/": ["workbench/testbed/NatsServer.ts"],
  "workbench/test/nix/run.sh": [...packaging, "flake.lock", "flake.nix", "nix/", "workbench/test/nix/"],
  "workbench/test/nodes/": [
    "workbench/checkers/",
    "workbench/test/nodes/",
    "workbench/testbed/",
    "workbench/workloads/"
  ]
}

const sourcesOf = (check: string): ReadonlyArray<string> => [
  ...Object.entries(sources).flatMap(([beginning, paths]) => (check.startsWith(beginning) ? paths : [])),
  ...mirroredBy(/^(?:workbench\/)?test\/(.*)\/[^/]*$/.exec(check)?.[1] ?? "."),
  // The support files of the test's folder.
  ...globSync([`${dirname(check)}/*.ts`, `${dirname(check).replace("test", "test/support")}/*.ts`], {
    cwd: root
  }).filter((file) => !file.endsWith(".test.ts"))
]

/** The source folder that a folder of tests mirrors, or else the nearest folder above it. */
const mirroredBy = (folder: string): ReadonlyArray<string> => {
  if (folder === ".") {
    return []
  }
  const mirrored = [`src/${folder}/`, `workbench/${folder}/`].filter((path) => existsSync(join(root, path)))
  return mirrored.length > 0 ? mirrored : mirroredBy(dirname(folder))
}
