/** The proofs of anomalies, with the steps that led to them. */
import type { Schema } from "effect"
import { CountedFault } from "../../explain/Evidence.ts"

export * from "../../explain/Evidence.ts"

/** @deprecated An element of `causes`, which only old runs have. The cause of an anomaly is its `cause`. */
export const Cause = CountedFault
/** @deprecated */
export interface Cause extends Schema.Schema.Type<typeof Cause> {}
