/**
 * Causes: why an anomaly happened, as data, and all words about it.
 *
 * A cause states only what messages, stores and disks prove. Times are nanoseconds of the history's time, and values of
 * stores are JSON text.
 */
import type { Body } from "../../../src/protocol/Message.ts"
import { truncate } from "../../../src/protocol/Text.ts"
import { canonical, label } from "../json/JsonValue.ts"
import { list, seconds } from "./Description.ts"

/** A message with its sender and receiver. */
type Sent = { src: string; dest: string; body: Body }

/** An acknowledged addition to a counter. */
export type Addition = { node: string; amount: number; at: number }

/** A write to a key of a store, and when it arrived. */
type Write = { node: string; value: string; sent: number; at: number }

/** The write `newer` replaced or hid the value of `older`. */
type Replacement = { store: string; key: string; older: Write; newer: Write }

/** `share` percent of `of` messages had the same body. `answer` came back before the sender sent it again. */
type Repetition = Sent & { share: number; of: number; senders: ReadonlyArray<string>; isOneLink: boolean }

/** What a message between servers adds: nothing for one of three reasons, or values that the receiver lacked. */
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

/** A body as text, without what differs between repetitions. */
export const payload = ({ in_reply_to: _answered, msg_id: _id, ...rest }: Body): string => JSON.stringify(rest)

const brief = (text: string): string => truncate(text, 120)

const quote = (body: Body): string => brief(payload(body))

const additions = (all: ReadonlyArray<Addition>): string =>
  `the addition${all.length === 1 ? "" : "s"} of ` +
  list([
    ...all.slice(0, 3).map(({ amount, at, node }) => `${amount} at ${node} (${seconds(at)})`),
    ...(all.length > 3 ? [`${all.length - 3} more`] : [])
  ])

export const resend = [
  "The network may lose any message. How does the sender find out?",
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
]

const causes = {
  "late-reply": {
    sentence: ({ body, dest, src, took, waited }: Sent & { took: number; waited: number }) =>
      `${dest} answered ${quote(body)} from ${src} only after ${seconds(took)}, and clients wait for ${seconds(waited)}`
  },
  "late-refusal": {
    sentence: ({ f, node, others, value }: { node: string; f: string; value: unknown; others: number }) =>
      `${node} refused ${f} ${JSON.stringify(value)} after its client had given up` +
      `${others > 0 ? `, as nodes did with ${others} other operations` : ""}. A refused operation must never take place`
  },
  "rejected-reply": {
    sentence: ({ at, node, problem }: { node: string; at: number; problem: string }) =>
      `${node} did return it at ${seconds(at)}, but the client rejected that reply: ${problem}`,
    questions: ["How does the rejected reply differ from the example of that request?"]
  },
  "failed-handler": {
    sentence: ({ body, dest, error, src }: Sent & { error: string }) =>
      `${dest} answered ${quote(body)} from ${src} with an error: ${brief(error)}`
  },
  "silent-node": {
    sentence: (facts: Sent & { since: number | null; open: number; faults: "always" | "later" | "none" }) =>
      `${facts.dest} has answered nothing since ${facts.since === null ? "the test began" : seconds(facts.since)}` +
      { always: "", later: ", when no fault was in force", none: ", with no fault in force" }[facts.faults] +
      `. The first of ${facts.open} requests that it left open is ${quote(facts.body)} from ${facts.src}`
  },
  "repeated-message": {
    sentence: (facts: Repetition & { asked?: Body; returned?: Sent }) => {
      const { asked, body, dest, returned, senders, src } = facts
      const back = returned && payload(returned.body) === payload(body) ? "sent the same back" : undefined
      return (
        `${facts.share} % of the last ${facts.of} messages between servers were the same: ` +
        `${facts.isOneLink ? `${src} sent ${dest}` : `${list(senders)} sent`} ${quote(body)}` +
        (asked ? `, one of them in reply to ${quote(asked)}` : "") +
        (returned
          ? `. ${returned.src} ${back ?? `answered ${quote(returned.body)}`}, and ${returned.dest} sent it again`
          : "")
      )
    }
  },
  "repeated-in-vain": {
    sentence: ({ body, count, dest, fault, src }: Sent & { count: number; fault: string }) =>
      `${src} sent ${dest} ${quote(body)} at least ${count} times, and none of these arrived: ${fault}`,
    questions: [
      "How long does a node wait before it repeats a message to a node that it cannot reach?",
      "Wait for an answer for some hundred milliseconds, and longer after each attempt."
    ]
  },
  "distinct-messages": {
    sentence: ({ body, dest, src }: Sent) =>
      `Hardly any of them repeat; the last that arrived was ${quote(body)} from ${src} to ${dest}`
  },
  traffic: {
    sentence: ({ body, dest, replies, share, src, use }: Sent & { use: Use; share: number; replies: number }) =>
      `${share} % ${uses[use][0]}${replies > 0 ? ", or answer such a message" : ""}. ` +
      `One of them is ${quote(body)} from ${src} to ${dest}`,
    questions: ({ use }: { use: Use }) => [uses[use][1]]
  },
  "damaged-file": {
    sentence: ({ at, file, lost, node }: { node: string; at: number; file: string; lost: "synced" | "unsynced" }) =>
      `The crash of ${node} at ${seconds(at)} ` +
      (lost === "synced"
        ? `destroyed synced data in ${file}, because the node was overwriting or truncating that file`
        : `lost changes to ${file} that were not synced`),
    questions: ({ lost }: { lost: string }) =>
      lost === "synced"
        ? [
            "What does the file contain if the machine crashes after the node has begun to rewrite it?",
            "Append to the file. Or write a new file, sync it, and rename it over the old one."
          ]
        : [
            "A write is in the page cache until it is synced. Does the node answer before that?",
            "Acknowledge a value only after its file is synced, and for a new file also its folder."
          ]
  },
  "intact-disk": {
    sentence: ({ at, node }: { node: string; at: number }) =>
      `${node} did not return it after its crash at ${seconds(at)}, though its disk lost nothing`,
    questions: ["Does the node write every value before it answers? Does it read all back after a restart, unchanged?"]
  },
  "stale-read": {
    sentence: (facts: { store: string; key: string; node: string; value: string; newer: Write }) =>
      `${facts.store} answered ${facts.node} with an old value of ${facts.key}, ${facts.value}: ${facts.newer.node} had ` +
      `changed it to ${facts.newer.value} at ${seconds(facts.newer.at)}. That store may return old values`,
    questions: [
      "The store answered with an old value. What makes sure that its next answer is newer?",
      "seq-kv shows a node everything up to the last change that the node made itself. Writing the value that a key has already is no change. So write another one each time, such as a growing number, and then read."
    ]
  },
  "overtaken-write": {
    sentence: ({ key, newer, older, store }: Replacement) =>
      `An older write undid a newer one: ${older.node} wrote ${key} = ${brief(older.value)} at ${seconds(older.sent)}, and ` +
      `${store} received it only at ${seconds(older.at)}, after ${key} = ${brief(newer.value)}, which ${newer.node} wrote at ${seconds(newer.sent)}`,
    questions: compareAndSet
  },
  "blind-write": {
    sentence: ({ key, newer, older, store }: Replacement) =>
      `${newer.node} undid a change of ${older.node}: it wrote ${key} = ${brief(newer.value)} to ${store} at ` +
      `${seconds(newer.at)} and did not know that ${older.node} had written ${brief(older.value)} at ${seconds(older.at)}`,
    questions: compareAndSet
  },
  "counted-twice": {
    sentence: (facts: Addition & { store: string; key: string; answered: number | null; again: number }) =>
      `${facts.node} counted ${facts.amount} twice: ${facts.store} had added it to ${facts.key} at ${seconds(facts.at)}, ` +
      `but the answer ${facts.answered === null ? "was lost" : `came at ${seconds(facts.answered)}`}, and ${facts.node} ` +
      `added it again at ${seconds(facts.again)}`,
    questions: countOnce
  },
  surplus: {
    sentence: ({ amount, at, node, total }: Addition & { total: number }) =>
      `The first total that is too high is ${total}, from ${node} at ${seconds(at)}: ${amount} more than all additions that had begun`,
    questions: countOnce
  },
  "lost-messages": {
    sentence: ({ amount, at, body, count, dest, src }: Sent & { amount: number; count: number; at: number }) =>
      `The missing ${amount} ${count === 1 ? "was in a message" : `were in ${count} messages`} to ${dest} that did not ` +
      `arrive: ${src} sent ${quote(body)} at ${seconds(at)}`,
    questions: resend
  },
  "crashed-with-addition": {
    sentence: (facts: Addition & { crashed: number }) =>
      `${facts.node} crashed at ${seconds(facts.crashed)}, and no message that it sent after ${additions([facts])} had reached a server`,
    questions: [
      `${onlyMemory} Which other node could have had the addition by then?`,
      "Acknowledge an addition only once it is on the disk, in a store, or at another node."
    ]
  },
  "uncounted-additions": {
    sentence: (facts: { node: string; before: number; after: number; additions: ReadonlyArray<Addition> }) =>
      `${facts.node} returned ${facts.before} before ${additions(facts.additions)} and ${facts.after} afterwards, ` +
      "and received no message of a server in between",
    questions: ["The node itself does not count an addition that it acknowledged. Can one addition replace another?"]
  },
  "missing-additions": {
    sentence: (facts: { additions: ReadonlyArray<Addition> }) =>
      `That total lacks exactly ${additions(facts.additions)}`
  },
  "write-did-not-arrive": {
    sentence: ({ key, node, value }: { key: unknown; value: unknown; node: string }) =>
      `Every message that carried ${canonical(value)} of key ${label(key)} to ${node} was lost`,
    questions: resend
  },
  "writes-arrived": {
    sentence: ({ key }: { key: unknown }) => `The writes in question to key ${label(key)} reached every node`,
    questions: [
      "The updates arrived, and still the nodes return different values. Does a node store an update where reads look for it? What decides which of two updates is newer?",
      "Use keys of the same type everywhere: those of a JSON object are strings. Give each update a version that no other has: a number above all that the node has seen, and the name of the node."
    ]
  }
}

type Causes = typeof causes

/** A kind of cause with its facts. */
export type Cause = {
  [Kind in keyof Causes]: { readonly kind: Kind } & Readonly<Parameters<Causes[Kind]["sentence"]>[0]>
}[keyof Causes]

interface Words {
  readonly sentence: (cause: Cause) => string
  readonly questions?: ReadonlyArray<string> | ((cause: Cause) => ReadonlyArray<string>)
}

export const sentence = (cause: Cause): string => `${(causes[cause.kind] as Words).sentence(cause)}.`

export const questions = (cause: Cause): ReadonlyArray<string> | undefined => {
  const { questions } = causes[cause.kind] as Words
  return typeof questions === "function" ? questions(cause) : questions
}
