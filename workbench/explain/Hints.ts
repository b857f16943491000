/** Chooses the hints for the author of a node. A hint is given only if the run proves its condition. */
import { decode } from "../data/Bodies.ts"
import * as Cause from "../checkers/findings/Cause.ts"
import type { Condition, Questions } from "../checkers/findings/Description.ts"
import * as Finding from "../checkers/findings/Finding.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import { isClient } from "../record/isClient.ts"
import type { Traced } from "../record/Trace.ts"
import * as Candidates from "./Candidates.ts"
import type { Fact } from "./Facts.ts"
import type { Run } from "./IndexedRun.ts"
import type { Proof } from "./Proof.ts"
import * as Suspects from "./Suspects.ts"

/** Returns the hints for an anomaly whose conditions hold. `all` are all anomalies of the run. */
export const find = (
  run: Run,
  anomaly: Anomaly,
  all: ReadonlyArray<Anomaly>,
  proof: Proof,
  facts: ReadonlyArray<Fact>
): ReadonlyArray<string> => {
  const { cause, finding } = anomaly
  const { calls = [], questions = {} } = Finding.description(anomaly)
  const has = (kind: Fact["kind"]) => facts.some((fact) => fact.kind === kind)
  const excess = Suspects.excess(run, anomaly)
  const hasDisk = Object.values(run.disks ?? {}).some((crashes) => crashes.length > 0)
  const isMissing = (excess < 0 || !run.workload.added) && proof.blamed.every(run.isFinal)
  const [first, ...others] = proof.requests.map(({ message }) => message)
  const holds: Record<Condition, boolean> = {
    always: true,
    lost: has("lost") && isMissing,
    unsent: has("unsent") && isMissing,
    skipped: has("skipped") && isMissing,
    unaware: has("lost") || has("unsent") || has("skipped") || has("unaware"),
    arrived: has("arrived"),
    repeated: has("repeated"),
    interleaved: has("interleaved") && others.every(({ dest }) => dest === first!.dest),
    unanswered: has("unanswered") && run.periods.length === 0,
    forgotten: has("forgotten") && !hasDisk,
    unread: has("forgotten") && hasDisk,
    apart: others.some(({ body, dest }) => dest !== first!.dest && decode(body).type === decode(first!.body).type),
    cutOff: proof.requests.some((request) => wasCutOff(run, request)),
    shortfall: excess < 0,
    surplus: excess > 0,
    rounded: Math.abs(Number(JSON.stringify(finding?.value))) > Number.MAX_SAFE_INTEGER,
    rewound: proof.wrong.some((reply) => isRewound(run, reply)),
    lowered:
      (finding?.kind === "lost-commit" || finding?.kind === "nonmonotonic-commit") &&
      wasLowered(run, proof, calls, finding),
    ordered: !all.some(({ name }) => name === "duplicate" || name === "inconsistent-offsets"),
    misplaced: finding?.kind === "garbage-record" && wasSent(run, finding.value)
  }
  const fitting = Candidates.of(anomaly)
    .hints.flatMap((name) => Object.entries(name === "own" ? questions : { [name]: general[name]! }))
    .flatMap(([condition, hints]) => (holds[condition as Condition] ? [hints] : []))
  return [cause ? Cause.questions(cause) : [], ...fitting].find(({ length }) => length > 0) ?? []
}

/** The hints that anomalies of any workload can have, see `Candidates`. */
export const general: Questions = {
  unread: [
    "What is on the disk at the moment of the crash, and does the node read all of it back when it starts?",
    "Answer only after the file is synced, and for a new file also its folder. Append, or write a new file and rename it: a crash can destroy a file that is being rewritten."
  ],
  forgotten: [
    "Where does a node find after a restart what it knew before?",
    "Only what another node or a store has, or what is synced to the disk and read back, survives a crash."
  ],
  unanswered: ["On which path does the handler of that request end without a reply, or wait for ever?"],
  interleaved: ["Another request can run while a handler waits. Does a handler use what it read before it waited?"]
}

/** Whether a message from or to a node was lost while that node handled a request. */
const wasCutOff = ({ trace }: Run, request: Traced): boolean =>
  trace.messages.some(
    (each) =>
      [each.message.src, each.message.dest].includes(request.message.dest) &&
      each.position > (request.receivedAt ?? Infinity) &&
      each.position < (trace.replyTo(request)?.position ?? Infinity) &&
      trace.fateOf(each).kind === "lost"
  )

/** Whether the reply to a poll begins before the offset that was asked for. */
const isRewound = ({ trace }: Run, reply: Traced): boolean => {
  const [asked, answer] = [decode(trace.requestOf(reply)?.message.body ?? {}), decode(reply.message.body)]
  return Object.keys(asked.at("offsets") ?? {}).some(
    (key) => (answer.integerAt("msgs", key, 0, 0) ?? Infinity) < (asked.integerAt("offsets", key) ?? -Infinity)
  )
}

/** Whether a client's commit of the offset that is listed can have taken effect after a commit of the greater one. */
const wasLowered = (
  { trace }: Run,
  { isInTime }: Proof,
  ofCommits: ReadonlyArray<string>,
  { committed, key, listed }: { key: string; committed: string; listed?: string | undefined }
): boolean => {
  const commitsOf = (offset: string | undefined) =>
    trace.messages.filter(
      ({ message: { body, src } }) =>
        isClient(src) &&
        ofCommits.includes(decode(body).type) &&
        `${JSON.stringify(decode(body).at("offsets", key))}` === offset
    )
  const since = commitsOf(committed)[0]?.position ?? Infinity
  return commitsOf(listed).some((each) => isInTime(each) && since < (trace.replyTo(each)?.position ?? Infinity))
}

const wasSent = ({ calls, workload }: Run, value: unknown): boolean =>
  calls.some(({ invocation }) => workload.written?.(invocation).some((each) => each.value === value))
