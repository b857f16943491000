/** The proofs of anomalies, with the steps that led to them. */
import type { Schema } from "effect"
import { CountedFault } from "../../explain/Evidence.ts"

export { CountedFault, Evidence, example, ofSmallest, select, type Setting } from "../../explain/Evidence.ts"

/** @deprecated Use {@link CountedFault}, an element of `causes`. */
export const Cause = CountedFault
/** @deprecated Use {@link CountedFault}. */
export interface Cause extends Schema.Schema.Type<typeof Cause> {}
