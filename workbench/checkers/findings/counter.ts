/** Anomalies of counters. */
import type { IntegerRanges } from "../../data/IntegerRanges.ts"
import { canonical } from "../../data/JsonValue.ts"
import { list } from "../../data/list.ts"
import { type Citations, type Descriptions } from "./Description.ts"

type Total = { node: string; returned: unknown }

/** The additions that are recorded as failed and would explain a total: the first few, and their number. */
type Failed = {
  failed?: ReadonlyArray<{ value: unknown; entry: number }> | undefined
  failedCount?: number | undefined
}

const withFailed = ({ failed = [], failedCount = 0 }: Failed, { at }: Citations): string => {
  const named = failed.map(({ entry, value }) => `${canonical(value)}${at(entry)}`)
  const others = failedCount > failed.length ? [`${failedCount - failed.length} more`] : []
  return failed.length === 0
    ? ""
    : failedCount === 1
      ? `. That total fits if the addition of ${named[0]} took place, which is recorded as failed`
      : `. That total fits if the additions of ${list([...named, ...others])} took place, which are recorded as failed`
}

const ranges = ({ expected }: { expected: IntegerRanges }): string =>
  expected.map(([lower, upper]) => (lower === upper ? `${lower}` : `${lower} to ${upper}`)).join(" or ")

export const counter = {
  "final-read-unacceptable": {
    headline: "The total is wrong.",
    meaning: "A final read is not the sum of all acknowledged additions and any of those with unknown outcome.",
    sentence: (facts: Total & Failed & { expected: IntegerRanges }, cite) =>
      `The final read of ${facts.node} returned ${canonical(facts.returned)}, expected ${ranges(facts)}${withFailed(facts, cite)}`,
    remark: (facts: { expected: IntegerRanges }) => `Expected ${ranges(facts)}.`,
    inGeneral:
      "a total is right only if every acknowledged addition reaches the answering node before the final read, and counts there exactly once."
  },
  "impossible-read": {
    headline: "No additions make that total.",
    meaning: "A read is not the sum of any selection of the additions that had begun and did not fail.",
    sentence: (facts: Total & Failed, cite) =>
      `${facts.node} returned ${canonical(facts.returned)}, which is no sum of additions that had begun and did not fail` +
      withFailed(facts, cite)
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
