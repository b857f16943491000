/** Anomalies of counters. */
import type { IntegerRanges } from "../../data/IntegerRanges.ts"
import { canonical } from "../../data/JsonValue.ts"
import { type Descriptions, spreading } from "./Description.ts"

type Total = { node: string; returned: unknown }

const ranges = ({ expected }: { expected: IntegerRanges }): string =>
  expected.map(([lower, upper]) => (lower === upper ? `${lower}` : `${lower} to ${upper}`)).join(" or ")

export const counter = {
  "final-read-unacceptable": {
    headline: "The total is wrong.",
    meaning: "A final read is not the sum of all acknowledged additions and any of those with unknown outcome.",
    sentence: (facts: Total & { expected: IntegerRanges }) =>
      `The final read of ${facts.node} returned ${canonical(facts.returned)}, expected ${ranges(facts)}`,
    remark: (facts: { expected: IntegerRanges }) => `Expected ${ranges(facts)}.`,
    questions: {
      ...spreading,
      shortfall: ["Where on its way to the node that answered can an addition be dropped or overwritten?"],
      surplus: ["Which message or retry can make an addition count twice?"]
    }
  },
  "impossible-read": {
    headline: "No additions make that total.",
    meaning: "A read is not the sum of any selection of the additions that had begun.",
    sentence: ({ node, returned }: Total) =>
      `${node} returned ${canonical(returned)}, which no additions begun until then sum up to`
  },
  "went-back": {
    headline: "The total went back.",
    meaning: "A node returned less than before, though the counter only grows and the node did not restart.",
    sentence: ({ before, node, returned }: Total & { before: number }) =>
      `${node} returned ${returned} after it had returned ${before}, though nothing was subtracted`
  },
  "totals-disagree": {
    name: "final-reads-disagree",
    headline: "The nodes disagree.",
    meaning: "Final reads returned different totals, each of which was still read after the other.",
    sentence: ({ reads }: { reads: ReadonlyArray<Total> }) =>
      `The final reads disagree: ${reads.map(({ node, returned }) => `${node} says ${canonical(returned)}`).join(", ")}`,
    blames: "all"
  }
} satisfies Descriptions
