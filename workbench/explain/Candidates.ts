/** The table of which causes and hints can explain which anomaly. A run must still prove each of them. */
import type { Condition } from "../checkers/findings/Description.ts"
import type { Finding } from "../checkers/findings/Finding.ts"
import type { Anomaly } from "../checkers/Verdict.ts"

/** A search for a cause, see `Causes.ts`. */
export type Search =
  | "repetition" // One message makes up a flood.
  | "commonest" // One type of message makes up most of the traffic.
  | "slowRoute" // A value took a long way.
  | "stoppedTimer" // The background work of a node ended with an error.
  | "silentNode" // The node of a failed operation has stopped answering.
  | "lateReply" // The reply to a failed operation came after its timeout.
  | "failedHandler" // A peer's handler failed during a failed operation.
  | "silentWriter" // The node of a write has stopped answering, so it may never have passed the write on.
  | "staleRead" // A store returned an old value.
  | "overwrite" // A write to a store replaced a value that its node had not read.

/**
 * What can explain an anomaly, each list in the order of preference. The hints of a cause come before `hints`, in which
 * `own` stands for those in the anomaly's description.
 */
export interface Candidates {
  readonly causes: ReadonlyArray<Search>
  readonly hints: ReadonlyArray<Condition | "own">
}

export const of = ({ finding }: Pick<Anomaly, "finding">): Candidates =>
  finding === undefined ? custom : table[finding.kind]

/** The meaning of an anomaly of a custom workload is unknown, so the stores may have nothing to do with it. */
const custom: Candidates = {
  causes: ["stoppedTimer", "silentNode", "lateReply", "silentWriter"],
  hints: ["unread", "forgotten", "unanswered", "own", "interleaved"]
}

/** A request did not succeed. */
const failure: Candidates = {
  causes: ["stoppedTimer", "silentNode", "lateReply"],
  hints: ["unanswered", "own", "interleaved"]
}

/** An answer lacks the effect of an operation. A node without its background work also reads old values. */
const omission: Candidates = {
  causes: ["stoppedTimer", "silentWriter", "staleRead", "overwrite"],
  hints: ["unread", "forgotten", "unanswered", "own", "interleaved"]
}

/** An id or an offset was given out twice, which a node that has stopped working cannot cause. */
const collision: Candidates = {
  causes: ["staleRead", "overwrite"],
  hints: ["unread", "forgotten", "own", "interleaved"]
}

/** A transaction saw an older state at one step than at another. */
const mixture: Candidates = { causes: ["staleRead"], hints: ["own", "interleaved"] }

/** An answer contains something that no client may see, which no missed value explains. */
const exposure: Candidates = { causes: [], hints: ["own", "interleaved"] }

/** The anomaly names the mistake itself, or says that something was not tested. */
const evident: Candidates = { causes: [], hints: ["own"] }

const table: Record<Finding["kind"], Candidates> = {
  // Any workload
  "endless-messages": { causes: ["repetition"], hints: ["own"] },
  "too-many-messages": { causes: ["commonest"], hints: ["own"] },
  "too-slow": { causes: ["slowRoute"], hints: ["own"] },
  "never-succeeded": { causes: [...failure.causes, "failedHandler"], hints: ["unanswered", "own"] },
  unavailable: failure,
  refused: failure,
  "unknown-outcome": failure,
  "unanswered-final-read": failure,
  "no-operations": evident,
  "malformed-reply": evident,
  "unmatched-reply": evident,
  "repeated-init-reply": evident,
  "unfinished-output": evident,
  "data-race": evident,
  "circulating-message": evident,
  "forwarded-forever": evident,
  "refused-forever": evident,
  "node-failed": evident,
  "failed-after-crash": evident,

  // Echo and unique ids
  unanswered: failure,
  "error-reply": failure,
  "wrong-echo": exposure,
  "duplicated-id": collision,
  "null-id": exposure,

  // Sets
  lost: omission,
  forgotten: omission,
  "sets-disagree": omission,
  duplicated: exposure,
  phantom: exposure,
  "wrong-type": evident,
  "never-read": evident,

  // Counters
  "final-read-unacceptable": omission,
  "went-back": omission,
  "totals-disagree": omission,
  "impossible-read": exposure,

  // Logs
  "unanswered-final-list": failure,
  "int-poll-skip": omission,
  "int-send-skip": omission,
  "poll-skip": omission,
  "commit-skip": omission,
  "lost-record": omission,
  unseen: omission,
  "hidden-records": omission,
  "nonmonotonic-commit": omission,
  "lost-commit": omission,
  "inconsistent-offsets": collision,
  "nonmonotonic-send": collision,
  "int-nonmonotonic-send": collision,
  "int-nonmonotonic-poll": collision,
  "nonmonotonic-poll": collision,
  "rewound-poll": collision,
  duplicate: exposure,
  "unassigned-poll": exposure,
  "garbage-record": exposure,
  "aborted-record": exposure,
  "future-record": exposure,
  "precommitted-read": exposure,
  "phantom-commit": exposure,
  "malformed-value": evident,
  "unrecorded-polls": evident,

  // Linearizable objects
  nonlinearizable: omission,
  "nonlinearizable-object": omission,
  "wrong-refusal": omission,
  "undecided-register": evident,
  "undecided-object": evident,

  // Transactions
  "G-single-item": omission,
  "G-nonadjacent-item": omission,
  "G2-item": omission,
  "unnamed-cycle": omission,
  "cycle-in-every-order": omission,
  "lost-update": omission,
  "incompatible-order": omission,
  "cyclic-versions": omission,
  "broken-session": omission,
  "copies-disagree": omission,
  "unheard-writes": omission,
  "unread-write": omission,
  "undone-write": omission,
  internal: mixture,
  "fractured-read": mixture,
  "torn-transaction": mixture,
  G0: exposure,
  "interleaved-writes": exposure,
  G1a: exposure,
  G1b: exposure,
  G1c: exposure,
  "dirty-update": exposure,
  "duplicate-elements": exposure,
  "future-read": exposure,
  "garbage-read": exposure,
  "changed-transaction": evident,
  "changed-write": evident,
  "duplicate-write": evident,
  "undecided-writes": evident,
  "empty-transaction-graph": evident
}
