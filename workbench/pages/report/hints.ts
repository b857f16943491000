/** Hints for an anomaly: what to ask about the node that has it, and what others do about it. */
import type { Evidence } from "../../engine/evidence/Evidence.ts"

type Fate = NonNullable<Evidence["life"]>["fate"] | "arrived" | "stale" | "unknown"

/** Hints for the author of the node, from a question to the usual solution. */
export const hintsFor = (evidence: Evidence): ReadonlyArray<string> => {
  const name = isRepeated(evidence) ? "repeated" : evidence.name
  const fate = fateOf(evidence)
  const family = name.startsWith("G") ? "lost-update" : name.endsWith("-skip") ? "skip" : name
  const known = byName[name] ?? byName[family]
  return known !== undefined && fate !== "forgotten" && fate !== "stale" && !(fate === "lost" && isOfUpdates(evidence))
    ? known
    : fate === undefined
      ? []
      : byFate[fate]
}

/** Whether a read has a value twice. Ids that were given out twice have the same name. */
export const isRepeated = ({ name, operations }: Evidence): boolean =>
  name === "duplicated" && operations.some(({ f }) => f === "read")

/** What became of the value that an anomaly is about, or of the updates that nodes sent each other. */
const fateOf = (evidence: Evidence): Fate | undefined => {
  const { faults = [], life } = evidence
  if (life !== undefined) {
    // A node that had the value and lacks it has lost it in a crash.
    const hadAll = life.lacked.every((node) => life.had.some(([other]) => other === node))
    return life.fate === "partial" && hadAll ? "forgotten" : life.fate
  }
  return !isOfUpdates(evidence)
    ? undefined
    : faults.some((fault) => fault.name.startsWith("crash"))
      ? "forgotten"
      : fateOfUpdates(evidence)
}

/** Whether an anomaly shows what became of all updates, and not of a single value. */
const isOfUpdates = ({ name }: Evidence): boolean =>
  /^(final-read-unacceptable|final-reads-disagree|unheard-writes)$/.test(name)

const fateOfUpdates = ({ message, messages }: Evidence): Fate => {
  const updates = messages.filter(
    ({ message: { body, dest, src } }) =>
      !/^c|-kv$/.test(src) && !/^c|-kv$/.test(dest) && src !== dest && body.in_reply_to === undefined
  )
  // An update may be sent again until it arrives.
  const alike = Map.groupBy(updates, ({ message: { body, dest } }) => JSON.stringify([dest, { ...body, msg_id: 0 }]))
  const isLost = [...alike.values()].some((each) => each.every(({ received }) => received === undefined))
  return message.includes("with an old value")
    ? "stale"
    : isLost
      ? "lost"
      : messages.length === 0
        ? "unknown"
        : updates.length === 0
          ? "kept"
          : "arrived"
}

const byFate: { readonly [fate in Fate]: ReadonlyArray<string> } = {
  kept: [
    "No message to another node has what the client sent. Does the function that receives it pass it on?",
    "A node can send a new value to its neighbours at once, or collect new values and send them from time to time. The latter takes far fewer messages."
  ],
  lost: [
    "The network may lose any message. How does the sender find out?",
    "Either the sender waits for an acknowledgement and sends again until there is one, or nodes compare from time to time what they have and send each other what is missing. The latter also helps a node that was unreachable for a long time."
  ],
  forgotten: [
    "A node that has only memory loses everything when its process ends. Which other node could have had the value by then?",
    "Acknowledge a value only once it is on the disk, or once another node has it."
  ],
  partial: [
    "Some nodes never received the value. To which nodes does a node send new values, and does it pass on values from other nodes?",
    "If every node passes new values on to all neighbours except the sender, they reach all nodes, as long as the neighbours form a connected graph."
  ],
  everywhere: [
    "Every node received a message with the value. What does its handler do with the value, and could something remove it later?"
  ],
  unknown: [
    "Did every node receive every update, and do all nodes keep the same one of two that cross on the way?",
    "Send an update again until it is acknowledged, and give each a version, so that the order of arrival does not matter."
  ],
  arrived: [
    "The updates arrived, and still the nodes keep different values. What decides which one is newer, and can two have the same version?",
    "Give each update a version that no other has: a number above all that the node has seen, and the name of the node."
  ],
  stale: [
    "The store answered with an old value. What makes sure that its next answer is newer?",
    "seq-kv shows a node everything up to the last change that the node made itself. Writing the value that a key has already is no change. So write another one each time, such as a growing number, and then read."
  ]
}

const circle = [
  "Each transaction came before the other on some key. Are the writes of a transaction applied together, and in the same order on every node?",
  "Apply all writes of a transaction in one step, with one version for all of them, and let the highest version win."
]

const byName: { readonly [name: string]: ReadonlyArray<string> } = {
  "endless-messages": [
    "What does a node do with the answer, or with a message that it has had before? It must not send the same again at once."
  ],
  "failed-after-crash": [
    "What does the node find on its disk after a crash? The last write may be missing, or have only its beginning."
  ],
  "wrong-echo": ["The request has a field “echo”. Where does the answer take its text from?"],
  "malformed-reply": ["How does the answer differ from the example of that request?"],
  "wrong-type": ["Where does a number become a text? The keys of an object are always texts."],
  phantom: ["The list has something that no client sent. What does the node add to it?"],
  "garbage-read": ["A client reads one log. Does the answer have messages of another one?"],
  unseen: ["A client reads from an offset on. Does the answer have all messages from there?"],
  unanswered: ["Is there a case in which the handler waits for ever?"],
  internal: ["Where does a read find the value that was written just before it?"],
  duplicate: ["A client reads from offset 5 on. Which offset does the first message of the answer have?"],
  "hidden-records": ["Where does a node look for the messages of a log, and do all of them get there?"],
  "final-read-unacceptable": [
    "Where do the additions of all nodes come together? Can one replace another there, or count twice?",
    "Use compare-and-set in a loop, or give every node a key of its own and add them up in a read.",
    "If only the answer of a store was lost, an addition that is sent again counts twice."
  ],
  "lost-update": [
    "Neither transaction saw what the other changed. Which node knew of both before they were answered?",
    "One node that orders all transactions prevents this, or a majority that agrees on their order, as in Raft. Nodes that answer alone can only promise less, such as read committed."
  ],
  G0: circle,
  G1a: [
    "A client was told that the write failed, and another one read it. Does a node apply a write before it is sure that it will succeed?",
    "Collect the writes of a transaction, and apply them once it can no longer fail."
  ],
  G1b: [
    "A transaction wrote a key twice, and a client read the first value. How could only the last one ever appear?",
    "Collect the writes of a transaction, and apply them in one step at its end, on other nodes as well."
  ],
  G1c: circle,
  skip: [
    "A client got records on both sides of the missing one. Did the node leave it out, or did it receive it later than the others?",
    "Clients continue after the last offset that they got. So a poll may return a record only if the node has all records before it."
  ],
  "lost-commit": [
    "A client tells how far it has read. Does the node that is asked later know that, even if another client is not as far?",
    "Let one node keep the commits of a log, or a store that always returns the latest value, such as lin-kv. Keep the greatest offset."
  ],
  nonlinearizable: [
    "Could the answer be older than a write that was acknowledged before the request?",
    "Let one node answer all requests for a key, or let a majority confirm each answer."
  ],
  duplicated: [
    "What makes an id different from those of the other nodes, and from those that the same node gave out before?",
    "Put the name of the node in front of a number that it never uses twice, and remember after a restart where it was."
  ],
  repeated: [
    "A value may arrive more than once: from two other nodes, or from the node itself. Does the node add a value that it has already?"
  ],
  "inconsistent-offsets": [
    "Which node assigns the offsets of a log? Could two nodes assign the same one?",
    "Let one node assign all offsets of a log, or take each from a store with compare-and-set."
  ],
  unavailable: [
    "What does a node wait for before it answers, and could it answer without that?",
    "A node that needs a majority, or a store, fails while it cannot reach them. Where the task allows it, answer first and replicate later."
  ],
  "lost-write": [
    "An acknowledged offset must never be assigned again. Which node assigns offsets, and what does it know after a restart?"
  ]
}
