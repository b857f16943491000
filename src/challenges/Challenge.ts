/** A challenge: how it is run and measured, and the strategies that solve it. */
import type { NodeProgram } from "../index.ts"
import type { Official } from "./Official.ts"
import type { Guarantees } from "./Guarantees.ts"

/** Elle's names of the consistency models that a strategy can guarantee. */
export type ConsistencyModel =
  | "read-committed"
  | "read-atomic"
  | "causal"
  | "causal-cerone"
  | "snapshot-isolation"
  | "serializable"
  | "strict-serializable"

/** One way to solve a challenge, and what it guarantees under faults. */
export interface Strategy extends Guarantees {
  /** One line that describes the design, for `glomers doc` and the workshop. */
  readonly summary: string
  readonly layer: NodeProgram.NodeLayer
  /** The consistency models that the strategy guarantees, if they are stronger than the challenge's. */
  readonly consistencyModels?: ReadonlyArray<ConsistencyModel>
  /** Whether the strategy keeps the flaws of another author's design. If it is invalid, `compare` still succeeds. */
  readonly keepsFlaws?: true
  /** Set if the strategy's name ends with a number, as in `hub-300`. A user may give any other positive integer. */
  readonly parameter?: {
    readonly set: (value: number) => Strategy
    /** The other values of the parameter that `compare` and the workshop's forms offer. */
    readonly samples: ReadonlyArray<number>
  }
}

/** A challenge with its official flags. The first strategy is the default. */
export interface Challenge extends Official {
  readonly id: string
  readonly title: string
  readonly strategies: { readonly [name: string]: Strategy }
  /** Strategies of other challenges with this workload. They can run here, but are not compared, and may well fail. */
  readonly otherStrategies?: { readonly [name: string]: Strategy }
}

/** The name of the default strategy. */
export const defaultStrategy = (challenge: Challenge): string => Object.keys(challenge.strategies)[0]!

/** All strategies that a user can choose, with the default first. */
export const offered = ({ otherStrategies, strategies }: Challenge): Challenge["strategies"] => ({
  ...strategies,
  ...otherStrategies
})

/**
 * The strategy of this name, or the default if no name is given. `hub-450` is the listed `hub-300` with its parameter
 * set to 450. Undefined if the challenge has no such strategy.
 */
export const findStrategy = (challenge: Challenge, name: string = defaultStrategy(challenge)): Strategy | undefined => {
  const listed = Object.entries(offered(challenge))
  const exact = listed.find(([other]) => other === name)
  const tuned = listed.find(([other]) => other.replace(trailingNumber, "1") === name.replace(trailingNumber, "1"))
  return exact?.[1] ?? tuned?.[1].parameter?.set(Number(trailingNumber.exec(name)?.[0]))
}

/** Matches the number at the end of a strategy's name, such as the 300 of `hub-300`. */
const trailingNumber = /(?<=-)[1-9]\d*$/
