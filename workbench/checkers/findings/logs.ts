/** Anomalies of append-only logs. Offsets are decimal strings, because they may exceed 2^53. */
import { canonical, kind } from "../../data/JsonValue.ts"
import { type Citations, type Descriptions } from "./Description.ts"
import { list } from "../../data/list.ts"

type Log = { key: string }
type OneRecord = Log & { value: unknown }
type Records = Log & { values: ReadonlyArray<unknown> }

/** The client's process, and the entry at which its wrong operation ended. */
type Client = { process: number; entry: number }

/** A client went from one record to another. */
type Step = Log & Client & { from: unknown; to: unknown }
type Skip = Records & Client & { offsets: ReadonlyArray<string> }

/** `committed` was acknowledged or listed at the entry `since`. `listed` is undefined if the node lists no offset. */
type Commit = Log & { node: string; entry: number; listed?: string | undefined; committed: string; since: number }

const log = ({ key }: Log): string => `log ${canonical(key)}`

/** At most eight values: `4, 5 and 6`. */
const some = ({ values }: Records): string =>
  list([...values.slice(0, 8).map(canonical), ...(values.length > 8 ? [`${values.length - 8} more`] : [])])

const placed = (value: unknown, offset: string | undefined): string =>
  `record ${canonical(value)}${offset === undefined ? "" : ` at offset ${offset}`}`

const polled = (facts: OneRecord & Client, { by }: Citations): string =>
  `A poll${by(facts.process)} returned ${canonical(facts.value)} from ${log(facts)}`

const skip = {
  headline: "A record was passed over.",
  remark: ({ offsets }: Skip) => `It skips offset ${list(offsets)}.`,
  inGeneral:
    "clients continue after the last offset that they got. So a poll may return a record only if it leaves out no earlier record, not even one that is still on its way."
}

/** Maelstrom also reports a skip if a record has several offsets, though the client may have missed nothing. */
type SkipWithin = Step & Skip & { hasSeveralOffsets: boolean }

const skipWithin = (f: string) => ({
  headline: (facts: SkipWithin) => (facts.hasSeveralOffsets ? "One record, several offsets." : skip.headline),
  remark: (facts: SkipWithin) =>
    facts.hasSeveralOffsets ? `${canonical(facts.to)} has several offsets.` : skip.remark(facts),
  inGeneral: skip.inGeneral,
  meaning: `The records of one ${f} leave out a record of the log.`,
  sentence: (facts: SkipWithin, { by }: Citations) =>
    `One ${f}${by(facts.process)} went from record ${canonical(facts.from)} straight to record ${canonical(facts.to)} of ` +
    (facts.hasSeveralOffsets
      ? `${log(facts)}. That counts as a skip, because ${canonical(facts.to)} has several offsets`
      : `${log(facts)} and skipped ${some(facts)}`)
})

const backWithin = (f: string) => ({
  headline: ({ isRepeated }: { isRepeated: boolean }) =>
    isRepeated ? "A record appears twice." : "The order has changed.",
  meaning: `The records of one ${f} are not in the order of the log.`,
  sentence: (facts: Step & { isRepeated: boolean }, { by }: Citations) =>
    `One ${f}${by(facts.process)} ` +
    (facts.isRepeated
      ? `repeated ${canonical(facts.from)} of ${log(facts)}`
      : `went back from record ${canonical(facts.from)} to record ${canonical(facts.to)} of ${log(facts)}, which is not later in the log`)
})

const ofCommits = ["commit_offsets", "list_committed_offsets"]

const lostCommit = {
  headline: "A commit is forgotten.",
  remark: ({ committed }: Commit) => `Offset ${committed} was committed.`,
  inGeneral:
    "a committed offset must never go back. Every node has to find the greatest offset that was committed, for example at one node or in lin-kv.",
  calls: ofCommits
}

export const logs = {
  "inconsistent-offsets": {
    headline: "One offset, several records.",
    meaning: "One offset of a log holds different records.",
    sentence: (facts: Records & { offset: string }) =>
      `Offset ${facts.offset} of ${log(facts)} was given to several records: ${some(facts)}`,
    inGeneral:
      "each offset has to be taken in one atomic step, at one node or by a compare-and-set, and polls have to return its record with that offset.",
    // Once two sends have got the same offset, no poll of that log can be right.
    leads: (proof) => proof.every(({ f }) => f === "send"),
    blames: "all"
  },
  duplicate: {
    headline: "One record, several offsets.",
    meaning: "One record has several offsets.",
    sentence: (facts: OneRecord & { offsets: ReadonlyArray<string>; sent?: string | undefined }) =>
      `Record ${canonical(facts.value)} of ${log(facts)} has the offsets ${facts.offsets.join(", ")}` +
      (facts.sent === undefined ? "" : `: its send returned ${facts.sent}`),
    inGeneral:
      "a record has to be appended once, however many messages carry it, and every reply has to give it the same offset.",
    blames: "all"
  },
  "int-poll-skip": skipWithin("poll"),
  "int-send-skip": skipWithin("send"),
  "int-nonmonotonic-poll": backWithin("poll"),
  "int-nonmonotonic-send": backWithin("send"),
  "poll-skip": {
    ...skip,
    meaning: "A poll begins after the place at which the client's previous poll ended.",
    sentence: (facts: Skip & { after: "neighbour" | "poll" | "beginning" }, { by }) =>
      ({
        neighbour: `After one poll of ${log(facts)} the next${by(facts.process)} skipped ${some(facts)}`,
        poll: `Between two polls that returned records of ${log(facts)}, process ${facts.process} skipped ${some(facts)}`,
        beginning: `After a seek to the beginning, process ${facts.process} began to read ${log(facts)} and skipped ${some(facts)}`
      })[facts.after]
  },
  "commit-skip": {
    ...skip,
    meaning: "After an assign, the first poll of a log begins beyond every offset that a client can have committed.",
    sentence: (facts: Skip & { committed?: string | undefined }) =>
      `After an assign, process ${facts.process} began to read ${log(facts)} and skipped ${some(facts)}, though no client ` +
      `had committed ${facts.committed === undefined ? "an offset" : `more than offset ${facts.committed}`} of that log`
  },
  "nonmonotonic-poll": {
    headline: "A log was read twice.",
    meaning: "A poll returns records that the client's previous poll had returned.",
    sentence: (facts: Step & { offsets?: ReadonlyArray<string> | undefined }, { by }) =>
      `After a poll of ${log(facts)} up to ${placed(facts.from, facts.offsets?.[0])}, the next${by(facts.process)} ` +
      `began with ${placed(facts.to, facts.offsets?.[1])}`
  },
  "rewound-poll": {
    name: "nonmonotonic-poll",
    headline: "A log was read twice.",
    meaning: "An empty poll may lie between the two.",
    sentence: (facts: OneRecord & Client & { offset: string; reached: string }, { by }) =>
      `A poll of ${log(facts)}${by(facts.process)} went back to ${canonical(facts.value)} at offset ${facts.offset}, ` +
      `though the client had read up to offset ${facts.reached}`
  },
  "nonmonotonic-send": {
    headline: "The order has changed.",
    meaning: "A client's second record precedes its first in the log.",
    sentence: (facts: Step) =>
      `To ${log(facts)}, process ${facts.process} sent ${canonical(facts.from)} and then ${canonical(facts.to)}, ` +
      "which comes before it in the log"
  },
  "unassigned-poll": {
    headline: "A poll returned another log.",
    meaning: "A poll returned records of a log that its client had not asked for.",
    sentence: (facts: Log & Client, { by }) =>
      `A poll${by(facts.process)} returned records of ${log(facts)}, which it was not assigned`
  },
  "garbage-record": {
    name: "garbage-read",
    headline: "No client sent that.",
    meaning: "A poll returned a record that no client sent. Maelstrom's checker throws an exception.",
    sentence: (facts: OneRecord & Client & { alike: unknown }, cite) =>
      `${polled(facts, cite)}, which no client sent` +
      (facts.alike === undefined
        ? ""
        : `; ${canonical(facts.alike)} was sent: ${kind(facts.value)} for ${kind(facts.alike)}`),
    inGeneral: "a poll may return only the records that were sent to that log, unchanged."
  },
  "aborted-record": {
    name: "G1a",
    headline: "That was never written.",
    meaning: "A poll returned a record whose send had failed.",
    sentence: (facts: OneRecord & Client, cite) => `${polled(facts, cite)}, whose send failed`,
    inGeneral: "a definite error promises that the record was not appended, and never will be."
  },
  "future-record": {
    name: "G1c-realtime",
    headline: "A record was read before it was sent.",
    meaning: "A poll returned a record before its send began.",
    sentence: (facts: OneRecord & Client, cite) => `${polled(facts, cite)} before its send began`
  },
  "precommitted-read": {
    headline: "A transaction read its own record.",
    meaning: "A transaction polled a record that it was sending.",
    sentence: (facts: OneRecord & Client, { by }) =>
      `A transaction${by(facts.process)} polled ${canonical(facts.value)} from ${log(facts)}, which it sent itself`
  },
  "lost-record": {
    name: "lost-write",
    headline: "A write is gone.",
    meaning: "A record was acknowledged and never polled, though later records of its log were.",
    sentence: (facts: OneRecord) =>
      `Record ${canonical(facts.value)} was sent to ${log(facts)} and never polled, though later records of that log were`,
    inGeneral: skip.inGeneral
  },
  unseen: {
    headline: "A record was never seen.",
    meaning:
      "A record was acknowledged, and no successful poll returned it. A poll fails if the commit after it fails.",
    sentence: (facts: OneRecord) =>
      `Record ${canonical(facts.value)} was sent to ${log(facts)}, but no successful poll contains it`,
    remark: ({ value }: OneRecord) => `${canonical(value)} is missing.`,
    blames: "none"
  },
  "hidden-records": {
    headline: "A record is hidden.",
    meaning: "At the end a node does not show all acknowledged records, though a poll has returned them.",
    sentence: (facts: Records & Client & { node: string }, { at }) =>
      `In the end ${facts.node} did not show ${some(facts)} of ${log(facts)}: process ${facts.process} polled from ` +
      `the beginning until it got nothing${at(facts.entry)}`,
    inGeneral: "every node has to return all acknowledged records in the end, whichever node received them."
  },
  "phantom-commit": {
    headline: "No client committed that.",
    meaning: "A node lists an offset that no client can have committed. A client would skip records from there.",
    sentence: (facts: Log & { listed: string; highest?: string | undefined; skipsRecords?: boolean }) =>
      `A node answered that offset ${facts.listed} of ${log(facts)} is committed, though no client can have ` +
      `committed ${facts.highest === undefined ? "anything" : `more than ${facts.highest}`}`,
    calls: ofCommits
  },
  "nonmonotonic-commit": {
    ...lostCommit,
    meaning: "A node lists a lower committed offset than it listed before, or none.",
    sentence: (facts: Commit, { at }) =>
      `${facts.node} listed offset ${facts.committed} of ${log(facts)} as committed${at(facts.since)}, and later ` +
      `${facts.listed ?? "none"}${at(facts.entry)}`
  },
  "lost-commit": {
    ...lostCommit,
    meaning: "A node lists less than a commit that it acknowledged, or at the end less than any node acknowledged.",
    sentence: (facts: Commit & { acknowledger: string }, { at }) =>
      `${facts.acknowledger} acknowledged a commit of offset ${facts.committed} of ${log(facts)}${at(facts.since)}, ` +
      `but ${facts.node} lists ${facts.listed ?? "none"} later${at(facts.entry)}`
  },
  "refused-commit": {
    headline: "A commit was refused.",
    meaning: "A node refused commit_offsets in a test without faults. Maelstrom can fail such a node with poll-skip.",
    sentence: ({ count, error }: { count: number; error: string }) =>
      `${count === 1 ? "A commit_offsets was refused" : `${count} commit_offsets were refused, for instance`} with ${error}. ` +
      "Maelstrom's client has moved past the polled records by then, so Maelstrom can fail this node with poll-skip",
    inGeneral: "a commit has to be repeated until the store holds its offset or a higher one.",
    calls: ["commit_offsets"]
  },
  "unanswered-final-list": {
    headline: "A final request failed.",
    meaning: "At the end a node gave no usable list of its committed offsets, so they were not checked.",
    sentence: ({ node }: { node: string }) =>
      `The committed offsets of ${node} were not checked, since its final list was missing, malformed or an error`
  },
  "malformed-value": {
    headline: "The history has an impossible value.",
    meaning: "An operation has a part that is neither a send nor a poll, or has no usable offset.",
    sentence: ({ f, problem, process }: { f: string; process: number; problem: string }, { by }) =>
      `In a ${f}${by(process)}, ${problem}`
  },
  "unrecorded-polls": {
    headline: "The checker cannot decide.",
    meaning: "A history of an older Maelstrom lacks what polls returned. The verdict is unknown.",
    sentence: () =>
      "The history lacks what successful polls returned, as those of older versions of Maelstrom do. So it does not " +
      "tell whether all acknowledged records were polled"
  }
} satisfies Descriptions
