import * as NodeServices from "@effect/platform-node/NodeServices"
import { Context, Effect, Layer } from "effect"
import { join } from "node:path"
import { once } from "../once.ts"
import { run } from "../Sources.ts"
import { sharedBrowser } from "./Browser.ts"

const root = join(import.meta.dirname, "../../../..")

/** The folder of the site, which is built once for all files of a run of tests. */
export class Site extends Context.Service<Site, string>()("workbench/test/pages/Site") {}

// The build replaces its folder, which therefore cannot be the one that `once` locks.
const build = once("pages", (folder) => run(root, "node", "tools/build/site.ts", join(folder, "site"))).pipe(
  Effect.map((folder) => join(folder, "site"))
)

/** The services of tests that start a browser of their own. */
export const builtSite = Layer.provideMerge(Layer.effect(Site, build), NodeServices.layer)

/** The services of tests that look at the site in Chromium. */
export const siteInBrowser = Layer.merge(builtSite, sharedBrowser)
