/** Hints for the author of a node. A hint begins with a question, and is given only if it fits the run. */
import * as Cause from "../checkers/findings/Cause.ts"
import * as Finding from "../checkers/findings/Finding.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import type { Fact } from "./Facts.ts"
import type { Run } from "./IndexedRun.ts"

export const find = (run: Run, anomaly: Anomaly, facts: ReadonlyArray<Fact>): ReadonlyArray<string> => {
  const { blames, isOfCluster = false, isRoot = false, questions = [] } = Finding.description(anomaly)
  const has = (kind: Fact["kind"]) => facts.some((fact) => fact.kind === kind)
  const isAlone = run.nodes.length === 1
  const lacks = !isRoot && blames !== "all"
  return (
    [
      anomaly.cause && Cause.questions(anomaly.cause),
      isRounded(anomaly) && rounded,
      has("forgotten") && forgotten(run),
      has("unanswered") && !run.periods.length && unanswered,
      has("lost") && lacks && lost,
      !(isAlone && isOfCluster) && questions,
      has("overlap") && overlap,
      has("unsent") && lacks && unsent,
      has("reached") && lacks && reached
    ].find((hints): hints is ReadonlyArray<string> => Array.isArray(hints) && hints.length > 0) ?? []
  )
}

const isRounded = ({ finding }: Anomaly): boolean =>
  finding?.kind === "duplicated-id" && Math.abs(Number(JSON.stringify(finding.value))) > Number.MAX_SAFE_INTEGER

const rounded = [
  "The id is above 2^53. Was it rounded on its way out, as Reply of Maelstrom's Go library rounds numbers? A string keeps every digit."
]

const forgotten = ({ disks = {} }: Run): ReadonlyArray<string> =>
  Object.values(disks).some((crashes) => crashes.length > 0)
    ? [
        "What is on the disk at the moment of the crash, and does the node read all of it back when it starts?",
        "Answer only after the file is synced, and for a new file also its folder. Append, or write a new file and rename it: a crash can destroy a file that is being rewritten."
      ]
    : [
        "Where does a node find after a restart what it knew before?",
        "Only what another node or a store has, or what is synced to the disk and read back, survives a crash."
      ]

const unanswered = ["What does the handler of that request wait for, and can it wait for ever?"]

const lost = ["The network may lose any message, and also the next attempt. Until when does the sender keep trying?"]

const overlap = ["Another request can run while a handler waits. Does a handler use what it read before it waited?"]

const unsent = ["To which nodes does a node send what a client told it, and do those pass it on?"]

const reached = [
  "Does one of the messages that arrived contain what is missing? If so, what does its handler do with it?"
]
