/** The guarantees of `sharded` and `simple`, which some designs of other authors share. */
import * as Guarantees from "../Guarantees.ts"

export const owned: Guarantees.Guarantees = Guarantees.except(
  { ...Guarantees.stored, readAge: { seconds: 8, through: ["the store"] } },
  {
    faults: ["multiwayPartition"],
    waives: ["availability"],
    consequence:
      "A stand-in first reads the owner's whole log, and then races with other writers, so a request can time out."
  }
)

export const appliesTwice: Guarantees.Exception = Guarantees.appliesTwice("uniqueness", "consistency")

export const onFirstNode: Guarantees.Guarantees = Guarantees.except(
  Guarantees.upToDate("the first node"),
  Guarantees.forgets("freshness", "monotonicReads", "durability", "uniqueness", "consistency", "convergence"),
  appliesTwice
)
