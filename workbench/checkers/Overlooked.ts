/**
 * The findings that make a run invalid although Maelstrom's checkers overlook them. The checkers report them among
 * their warnings, so that their results stay those of Maelstrom.
 *
 * A finding belongs here only if no right node can show it, or if it can fail the official test in another way. A
 * finding stays a warning if it assumes enough time to recover, or a stronger model than the test asked for.
 */
import type { Finding } from "./findings/Finding.ts"
import type { Anomaly } from "./Verdict.ts"
import { canonical } from "../data/JsonValue.ts"
import { type History, invocations } from "../record/History.ts"

/** What is known about the origin of a history. */
export interface Origin {
  /** Whether the history may be that of another tool than glomers or Maelstrom. */
  readonly isForeign: boolean
  /** Whether glomers has recorded the messages, so that each request belongs to a known operation. */
  readonly areRequestsKnown: boolean
}

/** Divides the warnings about a history into those that are anomalies, and those that stay warnings. */
export const divide = (
  all: ReadonlyArray<Anomaly>,
  history: History,
  origin: Origin
): Record<"anomalies" | "warnings", ReadonlyArray<Anomaly>> => {
  const isProof = all.length === 0 ? () => false : proves(history, origin)
  const { anomalies = [], warnings = [] } = Object.groupBy(all, (each) => (isProof(each) ? "anomalies" : "warnings"))
  return { anomalies: anomalies.map(marked), warnings }
}

const marked = (anomaly: Anomaly): Anomaly => ({ ...anomaly, isOverlooked: true })

const proves = (history: History, { areRequestsKnown, isForeign }: Origin): ((warning: Anomaly) => boolean) => {
  const hasFailedPoll = history.some(({ f, type }) => f === "poll" && type === "fail")
  let sent: ReadonlySet<string> | undefined
  const wasEverSent = (value: unknown): boolean =>
    (sent ??= new Set(invocations(history).flatMap((each) => (each.f === "read" ? [] : canonical(each.value))))).has(
      canonical(value)
    )

  return ({ cause, finding }) => {
    if (cause?.kind === "late-refusal") {
      return areRequestsKnown && finding !== undefined && ofRefusedWrites.has(finding.kind)
    }
    switch (finding?.kind) {
      case "repeated-init-reply":
      case "refused-commit":
      case "wrong-refusal":
      case "wrong-type":
      case "changed-write":
      case "torn-transaction":
      case "nonmonotonic-send":
        return true
      case "malformed-reply":
        // The same error in time is only an unknown outcome.
        return finding.isLate !== true
      case "changed-transaction":
        // Another tool may leave out the value of a completion.
        return finding.answered !== null
      case "internal":
        // A read after a read is only reported if the model forbids it. The weak models allow a read to miss a write.
        return finding.before !== undefined
      case "garbage-read":
        // The registers of another tool may begin with 0.
        return !(isForeign && finding.over === "registers" && finding.value === 0)
      case "future-read":
        // Another tool may list one session after the other, or join logs whose clocks differ.
        return !isForeign || (finding.isOwn && finding.value !== 0)
      case "phantom":
        return !isForeign || !wasEverSent(finding.value)
      case "unassigned-poll":
      case "poll-skip":
      case "rewound-poll":
        // The consumers of another tool may subscribe to logs, or resume at other offsets.
        return !isForeign
      case "commit-skip":
        // A node may have stored the offsets of some logs before it refused the commit of a poll.
        return !isForeign && !hasFailedPoll
      case "phantom-commit":
        // A node may list the next offset to read, and offsets may have gaps.
        return finding.skipsRecords === true && !hasFailedPoll
      default:
        return finding?.isInEveryOrder === true
    }
  }
}

/** The kinds which show that a refused write took effect, whenever its refusal arrived. */
const ofRefusedWrites: ReadonlySet<Finding["kind"]> = new Set([
  "nonlinearizable",
  "nonlinearizable-object",
  "aborted-record",
  "G1a",
  "dirty-update"
])

/** The remark on an invalid run that Maelstrom would pass. */
export const remark = "Maelstrom accepts this history, because its checker does not look for this kind of wrong answer."

/** Whether Maelstrom passes a run whose only anomalies are like this one. It cannot judge an invented element. */
export const isAccepted = ({ finding, isOverlooked }: Anomaly): boolean =>
  isOverlooked === true &&
  finding?.kind !== "repeated-init-reply" &&
  finding?.kind !== "refused-commit" &&
  !(finding?.kind === "garbage-read" && finding.over === "lists")
