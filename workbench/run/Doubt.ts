import type { Verdict } from "../checkers/Verdict.ts"

/** Returns why the problems of a run may not be its nodes' fault, as a sentence about a node. Undefined if they are. */
export type Doubt = (
  problems: Pick<Verdict, "anomalies" | "warnings">
) => { readonly node: string; readonly problem: string } | undefined
