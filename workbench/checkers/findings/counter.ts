/** Anomalies of counters. */
import type { IntegerRanges } from "../../data/IntegerRanges.ts"
import { canonical } from "../../data/JsonValue.ts"
import type { Descriptions } from "./Description.ts"

type Total = { node: string; returned: unknown }

const ranges = ({ expected }: { expected: IntegerRanges }): string =>
  expected.map(([lower, upper]) => (lower === upper ? `${lower}` : `${lower} to ${upper}`)).join(" or ")

const questions = ["Where do the additions come together? Can one be left out there, replace another, or count twice?"]

export const counter = {
  "final-read-unacceptable": {
    headline: "The total is wrong.",
    meaning: "A final read is not the sum of all acknowledged additions and any of those with unknown outcome.",
    sentence: (facts: Total & { expected: IntegerRanges }) =>
      `The final read of ${facts.node} returned ${canonical(facts.returned)}, expected ${ranges(facts)}`,
    remark: (facts: { expected: IntegerRanges }) => `Expected ${ranges(facts)}.`,
    questions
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
      `${node} returned ${returned} after it had returned ${before}, though nothing was subtracted`,
    questions: ["Can a node answer from an older total than the one that it has returned before?"]
  },
  "totals-disagree": {
    name: "final-reads-disagree",
    headline: "The nodes disagree.",
    meaning: "Final reads returned different totals, each of which was still read after the other.",
    sentence: ({ reads }: { reads: ReadonlyArray<Total> }) =>
      `The final reads disagree: ${reads.map(({ node, returned }) => `${node} says ${canonical(returned)}`).join(", ")}`,
    questions,
    blames: "all"
  }
} satisfies Descriptions
