/**
 * Tests in simulated time with Vitest: `it.simulate` and `it.cluster` for clusters, `it.simulated` for any Effect
 * program, `it.runners` for applications of Effect's cluster, beside everything in `@effect/vitest`.
 *
 * This module needs the packages `vitest`, `@effect/vitest` and `@effect/platform-node`.
 *
 * {@includeCode ../../examples/gossip.test.ts}
 *
 * {@includeCode ../../examples/partition.test.ts}
 *
 * @module glomers/vitest
 */
import { makeMethods, type Vitest } from "@effect/vitest"
import { it as vitest } from "vitest"
import { cluster } from "./vitest/cluster.ts"
import { runners } from "./vitest/runners.ts"
import { simulate } from "./vitest/simulate.ts"
import { simulated } from "./vitest/simulated.ts"

export * from "@effect/vitest"

/** The `it` of `@effect/vitest`, extended by tests in simulated time. */
export const it: Vitest.Methods & {
  readonly simulate: typeof simulate
  readonly cluster: typeof cluster
  readonly simulated: typeof simulated
  readonly runners: typeof runners
} = Object.assign(makeMethods(vitest.extend({})), { simulate, cluster, simulated, runners })

export { cluster, runners, simulate, simulated }
export type { Options as ClusterOptions } from "./vitest/cluster.ts"
export type { DataCentre } from "./effect-cluster/Application.ts"
export type { Options as RunnersOptions } from "./vitest/runners.ts"
export type { Options as SimulateOptions } from "./vitest/simulate.ts"
