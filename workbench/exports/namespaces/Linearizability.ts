/** Decides whether concurrent operations could each have taken place at one instant. */
import type { SearchResult } from "../../checkers/linearizability/Linearizability.ts"

export * from "../../checkers/linearizability/Linearizability.ts"

/** @deprecated Use {@link SearchResult}. */
export type Outcome<State, Operation> = SearchResult<State, Operation>
