/**
 * Causes: why an anomaly happened, as data, with the sentence and hints for each kind.
 *
 * A cause states only what messages, stores and disks prove. Times are nanoseconds of the history's time, and values of
 * stores are JSON text.
 */
import type { Body } from "../../../src/protocol/Message.ts"
import { truncate } from "../../../src/protocol/Text.ts"
import type { Crash } from "../../world/disk/SimulatedDisk.ts"
import { canonical, label } from "../../data/JsonValue.ts"
import { seconds } from "./Description.ts"
import { list } from "../../data/list.ts"

type Sent = { src: string; dest: string; body: Body }
type Moment = { node: string; at: number }
type Place = { store: string; key: string }
export type Addition = Moment & { amount: number }

/** A write to a store, which arrived at the time `at`. */
type Write = Moment & { value: string; sent: number }

/** The write `newer` replaced or hid the value of `older`. */
type Replacement = Place & { older: Write; newer: Write }

/** `share` percent of `of` messages had the same body. They answered `asked`, or were sent again after `returned`. */
type Repetition = Sent & Record<"share" | "of", number> & Partial<{ asked: Body; returned: Sent }> & Senders
type Senders = { senders: ReadonlyArray<string>; isOneLink: boolean }

/** The use of a message between servers: it adds nothing for one of three reasons, or it brings new values. */
export type Use = "acknowledged" | "known" | "empty" | "new"

const uses: { readonly [use in Use]: readonly [phrase: string, question: string] } = {
  acknowledged: [
    "repeat values that were acknowledged",
    "Does the sender stop repeating a value once the receiver has acknowledged it?"
  ],
  known: [
    "carry only values that their receiver already had",
    "A node needs each value only once. Along which links would a value reach every node exactly once?"
  ],
  empty: ["carry no value", "Does a node send messages even if it has nothing new?"],
  new: ["carry a value that is new to their receiver", "Could one message carry many values?"]
}

/** A body as text, without the ids that differ between repetitions. */
export const payload = ({ in_reply_to: _answered, msg_id: _id, ...rest }: Body): string => JSON.stringify(rest)

const brief = (text: string): string => truncate(text, 120)

const quote = (body: Body): string => brief(payload(body))

const response = (returned: Body, sent: Body): string =>
  payload(returned) === payload(sent) ? "sent the same back" : `answered ${quote(returned)}`

const wasIn = (count: number): string => (count === 1 ? "was in a message" : `were in ${count} messages`)

const additions = (all: ReadonlyArray<Addition>): string =>
  `the addition${all.length === 1 ? "" : "s"} of ` +
  list([
    ...all.slice(0, 3).map(({ amount, at, node }) => `${amount} at ${node} (${seconds(at)})`),
    ...(all.length > 3 ? [`${all.length - 3} more`] : [])
  ])

export const resend = [
  "The network may lose any message. It may lose a second attempt too. How does the sender know that a message has arrived?",
  "Either the sender waits for an acknowledgement and sends again until there is one, or nodes compare from time to time what they have and send each other what is missing. The latter also helps a node that was unreachable for a long time."
]

export const onlyMemory = "A node that has only memory loses everything when its process ends."

const compareAndSet = [
  "Two writes to one key of a store crossed. What prevents the second from replacing the first?",
  "Change the key with compare-and-set, and read it again if that fails."
]

const countOnce = [
  "An addition counts more than once. Is it sent again when no answer comes? It may have arrived all the same.",
  "Store the node's whole sum under a key of its own, so that writing it twice changes nothing."
] as const

type Additions = { additions: ReadonlyArray<Addition> }

/** `count` messages, the first of them at `at`, whose numbers add up to `amount`. */
type Messages = Sent & { amount: number; count: number; at: number }

/** The files that a crash left on a disk, and those that lost changes in it. */
type Disk = { left: Crash["left"]; damaged: ReadonlyArray<string> }

const held = ({ damaged, left }: Disk): string =>
  (damaged.length > 0 ? `The crash lost changes to ${list(damaged.slice(0, 3))}, and its` : "After the crash its") +
  ` disk held ${left.length === 0 ? "no file" : left.length > 3 ? `${left.length} files` : list(left.map(fileWith))}`

const fileWith = ({ file, size, text }: Crash["left"][number]): string =>
  `the file ${file} with ${text === undefined ? `${size} bytes` : JSON.stringify(text)}`

/** `node` returned a higher offset at the time `at`, and `origin` assigned the one that it skipped. */
type Skipped = Moment & { offset: string; origin: string }

/** A value reached a node that does not return it. The node returns `kept`, which it had `since` that time. */
type Arrival = Moment & { value: unknown; kept?: unknown; since?: number }

type Dispute = { key: unknown; arrivals?: ReadonlyArray<Arrival>; tie?: string }

const received = ({ at, kept, node, since = at, value }: Arrival): string =>
  `${node} received ${canonical(value)} at ${seconds(at)}` +
  (since === at ? "" : since < at ? ` and kept ${canonical(kept)}` : `, before ${canonical(kept)}`)

const uniqueVersions =
  "Give each update a version that no other has: a number above all that the node has seen, and the name of the node."

const confirmReads = "Let one node answer all requests for a key, or let a majority confirm each answer."

/** For each kind of cause its sentence, without the full stop. In a list, hints for the node's author follow it. */
const causes = {
  "late-reply": ({ body, dest, src, took, waited }: Sent & { took: number; waited: number }) =>
    `${dest} answered ${quote(body)} from ${src} only after ${seconds(took)}, and clients wait for ${seconds(waited)}`,
  "late-refusal": ({ f, node, others, value }: { node: string; f: string; value: unknown; others: number }) =>
    `${node} refused ${f} ${JSON.stringify(value)} after its client had given up` +
    `${others > 0 ? `, as nodes did with ${others} other operations` : ""}. A refused operation must never take place`,
  "rejected-reply": ({ at, node, problem }: Moment & { problem: string }) => [
    `${node} did return it at ${seconds(at)}, but the client rejected that reply: ${problem}`,
    "How does the rejected reply differ from the example of that request?"
  ],
  "failed-handler": ({ body, dest, error, src }: Sent & { error: string }) =>
    `${dest} answered ${quote(body)} from ${src} with an error: ${brief(error)}`,
  "silent-node": (facts: Sent & { since: number | null; open: number; faults: "always" | "later" | "none" }) =>
    `${facts.dest} has answered nothing since ${facts.since === null ? "the test began" : seconds(facts.since)}` +
    { always: "", later: ", when no fault was in force", none: ", with no fault in force" }[facts.faults] +
    `. The first of ${facts.open} requests that it left open is ${quote(facts.body)} from ${facts.src}`,
  "repeated-message": ({ asked, body, dest, isOneLink, of, returned, senders, share, src }: Repetition) =>
    `${share} % of the last ${of} messages between servers were the same: ` +
    `${isOneLink ? `${src} sent ${dest === src ? "itself" : dest}` : `${list(senders)} sent`} ${quote(body)}` +
    (asked ? `, one of them in reply to ${quote(asked)}` : "") +
    (returned ? `. ${returned.src} ${response(returned.body, body)}, and ${returned.dest} sent it again` : ""),
  "repeated-in-vain": ({ body, count, dest, fault, src }: Sent & { count: number; fault: string }) => [
    `${src} sent ${dest} ${quote(body)} at least ${count} times, and none of these arrived: ${fault}`,
    "How long does a node wait before it repeats a message to a node that it cannot reach?",
    "Wait for an answer for some hundred milliseconds, and longer after each attempt."
  ],
  "distinct-messages": ({ body, dest, src }: Sent) =>
    `Hardly any of them repeat; the last that arrived was ${quote(body)} from ${src} to ${dest}`,
  traffic: ({ body, dest, replies, share, src, use }: Sent & { use: Use; share: number; replies: number }) => [
    `${share} % ${uses[use][0]}${replies > 0 ? ", or answer such a message" : ""}. ` +
      `One of them is ${quote(body)} from ${src} to ${dest}`,
    uses[use][1]
  ],
  "slow-route": (facts: Omit<Sent, "body"> & Record<"hops" | "took" | "transit", number> & { value: unknown }) => [
    `For example, ${canonical(facts.value)} took ${seconds(facts.took)} and ${facts.hops} hop${facts.hops === 1 ? "" : "s"} ` +
      `from ${facts.src} to ${facts.dest}` +
      (facts.took - facts.transit < 1e6
        ? ""
        : `, and waited at nodes for ${seconds(facts.took - facts.transit)} of that`) +
      ". The measured latency can be lower, because it ends at the last read that lacked the value",
    2 * facts.transit < facts.took
      ? "Most of that time passed at nodes. How long does a node wait before it passes on a new value?"
      : "Every hop takes time. To which nodes could a node send a value, so that it needs fewer hops?"
  ],
  "reused-after-crash": ({ at, disk, node, what }: Moment & { what: "id" | "offset"; disk?: Disk }) => [
    `${node} gave out that ${what} before its crash at ${seconds(at)}, and again after its restart${disk ? `. ${held(disk)}` : ""}`,
    `How does a restarted node know which ${what}s it has given out before?`,
    what === "id"
      ? "Sync an upper limit to the disk before giving out the ids below it, and continue from that limit after a restart."
      : "Sync a record to the disk before acknowledging it, and read the log back after a restart."
  ],
  "assigned-alone": ({ nodes }: { nodes: ReadonlyArray<string> }) =>
    `${list(nodes)} each assigned that offset alone: neither heard from another node or a store before it answered`,
  "late-offset": ({ assigned, at, node, offset, origin }: Skipped & { assigned: number }) => [
    `${node} returned a higher offset at ${seconds(at)}, before ${origin} acknowledged offset ${offset} at ${seconds(assigned)}`,
    "Clients continue after the last offset that they got. Can a record still get a lower offset than one that a poll has returned?",
    "Let one node assign the offsets of a log in order. Or let a poll stop at the first offset that may still be filled."
  ],
  "record-in-transit": ({ arrived, at, node, offset, origin }: Skipped & { arrived: number | null }) => [
    `${node} returned a higher offset at ${seconds(at)}, but the record with offset ${offset} from ${origin} ` +
      (arrived === null ? "was lost on its way there" : `reached it only afterwards, at ${seconds(arrived)}`),
    "Clients continue after the last offset that they got. How does a node know that it has all records before the one that it returns?",
    "Number the records of a log without gaps, and let a poll stop at the first offset that the node lacks."
  ],
  "kept-commit": ({ at, node }: Moment) => [
    `The commit never left ${node}: after receiving it at ${seconds(at)}, ${node} sent nothing to another node and wrote to no store`,
    "A client may commit at one node and ask another. Where does that other node find the commit?",
    "Keep commits in a store that always returns the latest value, such as lin-kv, or send them to the other nodes."
  ],
  "overtaken-message": ({ at, body, dest, newer, src }: Sent & { at: number; newer: Body }) => [
    `Between the two reads, at ${seconds(at)}, ${dest} received ${quote(body)} from ${src}. It already had ${quote(newer)}, which ${src} had sent later`,
    "Messages may overtake each other. Can an older number replace a newer one?",
    "Keep the highest number of each node, or send a version with it and ignore older versions."
  ],
  "polled-offset": ({ at, node }: Moment) => [
    `That is the last offset of a poll that ${node} had answered at ${seconds(at)}`,
    "A client may poll records and crash before it has processed them. Does the node take a poll, or the end of a log, for a commit?"
  ],
  "cached-read": ({ answered, at, body, dest, src }: Sent & { at: number; answered: number }) => [
    `${dest} answered at ${seconds(answered)} without waiting for another node or a store. It had last fetched that key at ${seconds(at)}, when ${src} replied ${quote(body)}`,
    "The node answers with a value that it fetched earlier. How does it learn that the key has changed since?",
    confirmReads
  ],
  "missed-write": (facts: Moment & { origin: string; value: unknown; arrived: number | null }) => [
    `${facts.node} answered without waiting for another node or a store. ${facts.origin} had acknowledged ${canonical(facts.value)} at ${seconds(facts.at)}, but that write ` +
      (facts.arrived === null
        ? `had not reached ${facts.node}`
        : `reached ${facts.node} only at ${seconds(facts.arrived)}`),
    "A write is acknowledged before every node has it. How can a node know that its own copy is the latest?",
    confirmReads
  ],
  "failed-write": ({
    at,
    body,
    code,
    dest,
    executor
  }: Sent & { code: number; at: number; executor: string | null }) => [
    `That assumes that failed operations have no effect. But ${dest} answered ${quote(body)} with error ${code} at ${seconds(at)}, ` +
      (executor === null ? "and only failed operations wrote that value" : `although ${executor} had executed it`),
    "That error tells the client that its request has no effect, now or later. Can the node be sure of that?",
    "If a request may have taken effect, for example after a timeout, answer with error 0 or 13, or not at all."
  ],
  "damaged-file": ({ at, file, lost, node }: Moment & { file: string; lost: "synced" | "unsynced" }) =>
    lost === "synced"
      ? [
          `The crash of ${node} at ${seconds(at)} destroyed synced data in ${file}, because the node was overwriting or truncating that file`,
          "What does the file contain if the machine crashes after the node has begun to rewrite it?",
          "Append to the file. Or write a new file, sync it, and rename it over the old one."
        ]
      : [
          `The crash of ${node} at ${seconds(at)} lost changes to ${file} that were not synced`,
          "A write is in the page cache until it is synced. Does the node answer before that?",
          "Acknowledge a value only after its file is synced, and for a new file also its folder."
        ],
  "intact-disk": ({ at, node }: Moment) => [
    `${node} did not return it after its crash at ${seconds(at)}, though its disk lost nothing`,
    "Does the node write every value before it answers? After a restart, does it read every value back unchanged?"
  ],
  "dropped-value": ({ at, node }: Moment) => [
    `Even ${node}, which acknowledged the value and did not crash, did not return it at ${seconds(at)}`,
    "Does the node store the value? Does a message from another node replace its values instead of adding to them?"
  ],
  "left-out": ({ at, body, dest, src, value }: Sent & { at: number; value: unknown }) => [
    `${src} had ${canonical(value)} from ${seconds(at)} on, but left it out of every ${body.type} that it then sent to ${dest}. The first that arrived was ${quote(body)}`,
    "How does a node choose the values for a message? Can it skip a value, or take an unsent value for acknowledged?"
  ],
  "not-passed-on": ({ node, receivers, value }: { node: string; value: unknown; receivers: ReadonlyArray<string> }) =>
    `${node} sent ${canonical(value)} only to ${list(receivers)}, and no node passed it on`,
  "outdated-copy": ({ at, body, dest, src, written }: Sent & { at: number; written: number }) => [
    `${src} asked ${dest} for ${quote(body)} at ${seconds(at)} and never again, but the record was sent at ${seconds(written)}`,
    "The node answers from a copy that it fetched earlier. How does it learn that the original has grown since?"
  ],
  "stale-read": ({ key, newer, node, store, value }: Place & { node: string; value: string; newer: Write }) => [
    `${store} answered ${node} with an old value of ${key}, ${value}: ${newer.node} had ` +
      `changed it to ${newer.value} at ${seconds(newer.at)}. That store may return old values`,
    "The store answered with an old value. What makes sure that its next answer is newer?",
    "seq-kv shows a node everything up to the last change that the node made itself. Writing the value that a key has already is no change. So write another one each time, such as a growing number, and then read."
  ],
  "overtaken-write": ({ key, newer, older, store }: Replacement) => [
    `An older write undid a newer one: ${older.node} wrote ${key} = ${brief(older.value)} at ${seconds(older.sent)}, and ` +
      `${store} received it only at ${seconds(older.at)}, after ${key} = ${brief(newer.value)}, which ${newer.node} wrote at ${seconds(newer.sent)}`,
    ...compareAndSet
  ],
  "blind-write": ({ key, newer, older, store }: Replacement) => [
    `${newer.node} undid a change of ${newer.node === older.node ? "its own" : older.node}: it wrote ${key} = ${brief(newer.value)} to ${store} at ${seconds(newer.at)} ` +
      (newer.node === older.node
        ? `after a read from before its write of ${brief(older.value)} at ${seconds(older.at)}. Two of its handlers ran at the same time`
        : `and did not know that ${older.node} had written ${brief(older.value)} at ${seconds(older.at)}`),
    ...compareAndSet
  ],
  "counted-twice": (facts: Addition & Place & { answered: number | null; again: number }) => [
    `${facts.node} counted ${facts.amount} twice: ${facts.store} had added it to ${facts.key} at ${seconds(facts.at)}, ` +
      `but the answer ${facts.answered === null ? "was lost" : `came at ${seconds(facts.answered)}`}, and ${facts.node} ` +
      `added it again at ${seconds(facts.again)}`,
    ...countOnce
  ],
  surplus: ({ amount, at, node, total }: Addition & { total: number }) => [
    `The first total that is too high is ${total}, from ${node} at ${seconds(at)}: ${amount} more than all additions that had begun`,
    ...countOnce
  ],
  "resent-messages": ({ amount, at, body, count, dest, src }: Messages) => [
    `The extra ${amount} ${wasIn(count)} that ${dest} received again after its reply was lost: ${src} resent ${quote(body)} at ${seconds(at)}`,
    countOnce[0],
    "Give each addition an id, and ignore known ids. Or send the node's whole sum, which can safely arrive twice."
  ],
  "lost-messages": ({ amount, at, body, count, dest, src }: Messages) => [
    `The missing ${amount} ${wasIn(count)} to ${dest} that did not arrive: ${src} sent ${quote(body)} at ${seconds(at)}`,
    ...resend
  ],
  "taken-back": (facts: Addition & Sent) => [
    `${facts.node} took back ${additions([facts])} with ${quote(facts.body)}, but the addition itself had never reached ${facts.dest}`,
    "A request without a reply may or may not have arrived. Can the node know whether there is anything to undo?",
    "Repeat the request under the same id until it is acknowledged, and let the receiver ignore known ids."
  ],
  "refused-addition": (facts: Addition & Sent) => [
    `${facts.dest} refused ${quote(facts.body)}, but ${facts.node} acknowledged ${additions([facts])} without a successful write`,
    "A compare-and-set fails if another write came first. What does the node do with that error?",
    "Read the key again and repeat the compare-and-set until it succeeds. Only then acknowledge the addition."
  ],
  "crashed-with-addition": (facts: Addition & { crashed: number }) => [
    `${facts.node} crashed at ${seconds(facts.crashed)}, and no message that it sent after ${additions([facts])} had reached a server`,
    `${onlyMemory} Which other node could have had the addition by then?`,
    "Acknowledge an addition only once it is on the disk, in a store, or at another node."
  ],
  "forgotten-additions": (facts: Additions) => [
    `That total lacks exactly ${additions(facts.additions)}, acknowledged by a node that then crashed`,
    "How does a restarted node get its earlier additions back? Can its new count replace the old one at other nodes?"
  ],
  "uncounted-additions": (facts: Additions & { node: string; before: number; after: number }) => [
    `${facts.node} returned ${facts.before} before ${additions(facts.additions)} and ${facts.after} afterwards, ` +
      "and received no message of a server in between",
    "The node itself does not count an addition that it acknowledged. Can one addition replace another?"
  ],
  "missing-additions": (facts: Additions) => `That total lacks exactly ${additions(facts.additions)}`,
  "dropped-additions": ({ at, body, dest, src, total, ...facts }: Additions & Sent & { total: number; at: number }) => [
    `That total lacks exactly ${additions(facts.additions)}. Even ${dest}, which did not crash, returned ${total} at ${seconds(at)}. ` +
      `The first message that it received from a peer after ${facts.additions.length === 1 ? "that" : "the first"} addition was ${quote(body)} from ${src}`,
    "Does the node count every addition that it acknowledges? Can an older count from a peer replace a newer count?",
    "Keep a count for each node. When counts arrive from a peer, keep the higher count for each node."
  ],
  "write-did-not-arrive": ({ key, node, value }: { key: unknown; value: unknown; node: string }) => [
    `Every message that carried ${canonical(value)} of key ${label(key)} to ${node} was lost`,
    ...resend
  ],
  "writes-arrived": ({ arrivals = [], key, tie }: Dispute) => [
    `The writes in question to key ${label(key)} reached every node` +
      (arrivals.length === 0 ? "" : `: ${arrivals.map(received).join("; ")}`) +
      (tie === undefined ? "" : `. Both writes were sent with ${tie}`),
    ...(tie === undefined
      ? [
          arrivals.length > 1 && arrivals.every(({ at, since = at }) => since > at)
            ? "Each node keeps the update that reached it last. How can all nodes choose the same update, in any order of arrival?"
            : "The updates arrived, and still the nodes return different values. Does a node store an update where reads look for it? What decides which of two updates is newer?",
          `Use keys of the same type everywhere: those of a JSON object are strings. ${uniqueVersions}`
        ]
      : ["Two updates have the same version. Which of the two does each node keep then?", uniqueVersions])
  ]
}

type Causes = typeof causes

/** A kind of cause with its facts. */
export type Cause = { [Kind in keyof Causes]: Readonly<{ kind: Kind } & Parameters<Causes[Kind]>[0]> }[keyof Causes]

const words = (cause: Cause): ReadonlyArray<string> => [causes[cause.kind](cause as never)].flat()

export const sentence = (cause: Cause): string => `${words(cause)[0]}.`

export const questions = (cause: Cause): ReadonlyArray<string> => words(cause).slice(1)
