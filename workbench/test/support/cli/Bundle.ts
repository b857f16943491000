/** The program as it is shipped, which `buildProgram.ts` has built for this run of tests. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { inject, layer, type Vitest } from "@effect/vitest"
import { Context, Layer } from "effect"

export class Bundle extends Context.Service<Bundle, { readonly executable: string }>()("workbench/test/cli/Bundle") {
  static readonly layer = Layer.sync(Bundle, () => ({ executable: inject("executable") }))
}

/** A suite of tests that run the program, in real time and with the services of Node. */
export const describeProgram = (
  name: string,
  tests: (it: Vitest.MethodsNonLive<Bundle | NodeServices.NodeServices>) => void
): void => layer(Layer.merge(Bundle.layer, NodeServices.layer), { excludeTestServices: true })(name, tests)
