/**
 * A hybrid logical clock: its timestamps are close to the wall clock and always respect causality. A timestamp is
 * greater than every timestamp that its node had observed before, even if the clocks of the nodes differ.
 */
export * from "../replication/HybridLogicalClock.ts"
export * from "../deprecated/HybridLogicalClock.ts"
