/** All kinds of anomalies. */
import { counter } from "./counter.ts"
import type { Citations, Common } from "./Description.ts"
import { logs } from "./logs.ts"
import { nodes } from "./nodes.ts"
import { objects } from "./objects.ts"
import { sets } from "./sets.ts"
import { transactions } from "./transactions.ts"

export const kinds = { ...nodes, ...sets, ...counter, ...logs, ...objects, ...transactions }

type Kinds = typeof kinds

/** A kind of anomaly with the facts of one case. */
export type Finding = {
  [Kind in keyof Kinds]: { readonly kind: Kind } & Common & Readonly<FactsOf<Kinds[Kind]["sentence"]>>
}[keyof Kinds]

type FactsOf<Sentence> = Sentence extends (facts: infer Facts, cite: Citations) => string ? Facts : never
