/** The fourteen tasks of the workshop. `workbench/test/pages/apps/workshop` runs every program here. */
import type { ServiceName } from "../../../../src/protocol/Services.ts"

export interface Task {
  readonly title: string
  readonly text: string
  /** The question for a run that misses a limit. Findings have their own hints. */
  readonly question?: string
  /** Ever stronger hints, which come after the first question and before the way. */
  readonly hints: ReadonlyArray<string>
  /** Names of programs in `nodes`: the first program, unless the task continues the previous task, and a solution. */
  readonly start?: string
  readonly way: string
  /** Seconds of a test, if the official time limit would take too long in a page. */
  readonly timeLimit?: number
  /** A seed whose run shows the problem well. */
  readonly seed?: number
  /** A limit of messages between nodes for each request, where the official test has none. */
  readonly mostMessages?: number
  /** A store that helps with the task. The page describes its requests. */
  readonly store?: ServiceName
}

export const tasks: { readonly [challenge: string]: Task } = {
  "1": {
    title: "Echo",
    text: "A client sends your node a text. Answer with the same text.",
    hints: [
      "The handler gets the request as its second parameter. Its field echo has the text.",
      "Return that field in place of the fixed text: return { echo }."
    ],
    start: "hello",
    way: "echo"
  },
  "2": {
    title: "Names that nobody else has",
    text: "Three nodes give out ids, and the network between them may fail at any time. No id may be given out twice.",
    hints: [
      "Each node counts on its own. What does a node have that no other node has?",
      "node.id differs on every node, and an id may be a text. Join the name and the counter."
    ],
    start: "count",
    way: "count-with-name",
    timeLimit: 1
  },
  "3a": {
    title: "One node remembers",
    text: "Clients tell your node numbers. When a client reads, the node answers with all of them.",
    hints: [
      "A step shows each variable that it changes. Does any step change seen?",
      "The handler for broadcast has to add message to seen."
    ],
    start: "forget",
    way: "remember"
  },
  "3b": {
    title: "Five nodes, one rumour",
    text: 'Each number is told to one node only. In the end, all five must know it. The request “topology” lists the neighbours of each node: on n0, topology[node.id] is ["n3", "n1"].',
    hints: [
      "A node has to tell the others. Keep its neighbours from the request topology, and send to them with node.send.",
      "Give that message a type and a handler of its own. The handler passes a number on only if it is new, or the messages never end."
    ],
    way: "flood"
  },
  "3c": {
    title: "A link breaks",
    text: "The same task, but the network falls apart for seconds at a time. No number may be lost.",
    hints: [
      "The link works again later. Which line of your program sends anything then?",
      "Send again from a timer: setInterval can send all numbers to each neighbour twice a second."
    ],
    way: "gossip",
    seed: 4
  },
  "3d": {
    title: "Twenty-five, and fast",
    text: "Now there are 25 nodes, and each message takes a tenth of a second. Every number must be everywhere within 0.6 s, and half of them within 0.4 s, with fewer than 30 messages for each request. A node may talk to all others, not only to its neighbours.",
    question:
      "Which nodes could send a number to which others, so that it needs few hops and reaches each node only once?",
    hints: [
      "Each hop takes 0.1 s, so a number has time for three or four hops. You need not follow the topology.",
      "The node that a client tells can send to all of node.ids at once. The others then need not pass anything on."
    ],
    way: "direct",
    timeLimit: 3
  },
  "3e": {
    title: "Fewer messages",
    text: "The same 25 nodes, with fewer than 20 messages for each request. In return a number may take up to two seconds, and half of them up to one.",
    question:
      "A message can carry many numbers. How long could a node wait for more of them, and which nodes could pass them on?",
    hints: [
      "Collect new numbers in a list, and send the list from a timer.",
      "Let one node be the hub: all others send their lists to it, and it sends its list to all."
    ],
    way: "hub",
    timeLimit: 3
  },
  "4": {
    title: "A counter",
    text: "Clients add numbers at any of three nodes. In the end, every node must know the total. Nodes can use seq-kv, a sequential store: it applies all changes in one order, but may answer with an old value.",
    hints: [
      "Compare in the steps what a node has read with the changes of the store. Does the store still have that value when the node writes or answers?",
      "Nothing can be overwritten if each node adds only to a total of its own. A read then returns the sum of all totals.",
      "The nodes need no store for that. Each sends its totals to the others from a timer, and keeps the highest that it has seen for each node."
    ],
    start: "shared-total",
    way: "own-totals",
    store: "seq-kv",
    timeLimit: 10
  },
  "5a": {
    title: "A log",
    text: "A log is a list, named by its key. Clients send records to it, and poll it from any position (offset) on. A record keeps its offset for ever. Clients also commit an offset, as a bookmark, and ask for it later.",
    hints: [
      "An offset is the position in the whole log, and not in the answer.",
      "A poll from offset 5 on returns the offsets 5, 6, 7: add from to the index. And a commit must never lower an offset."
    ],
    start: "log-renumbered",
    way: "log",
    timeLimit: 1
  },
  "5b": {
    title: "Two nodes, one log",
    text: "The same logs on two nodes. Both must agree on the record at each offset, and on the commits, the bookmarks that clients leave.",
    hints: [
      "Find the steps in which a node chooses an offset. What does that node know of the other records at that moment?",
      "Offsets collide unless one place chooses them, with no await between looking at the log and adding to it. Which node could be that place?",
      "Let node.ids[0] keep all logs and commits. The other node passes every request on: return node.call(node.ids[0], body)."
    ],
    way: "log-keeper",
    store: "lin-kv",
    timeLimit: 1
  },
  "5c": {
    title: "The same log, fewer messages",
    text: "The same two nodes, with fewer than two messages between them for every five requests. That limit is the workshop’s own.",
    question:
      "A message between the nodes can carry many requests. How long could one wait for others, and which could a node answer by itself?",
    hints: [
      "One message for each request is too many. Let requests wait in a list for a few milliseconds.",
      "Send the whole list in one call from a timer, and answer each waiting request from the reply."
    ],
    way: "log-batches",
    mostMessages: 0.4,
    timeLimit: 3
  },
  "6a": {
    title: "Transactions",
    text: "A transaction is a list of reads and writes. Answer with the same list, in which every read has its value.",
    hints: [
      "Keep an object with the value of each key, and go through the steps in order.",
      "A write stores its value. A read returns the stored value, or null if there is none."
    ],
    start: "txn-unread",
    way: "txn",
    timeLimit: 1
  },
  "6b": {
    title: "Two nodes, always there",
    text: "The same on two nodes. Each must always answer, even while the network between them is cut, and in the end both must agree.",
    hints: [
      "Follow each write through the steps. Did it reach the other node, and did it change a variable there?",
      "Send every write until it is answered. When two writes cross, both nodes must keep the same one: that needs a version, a label that says which write is newer.",
      "Clocks can be equal. Use a counter that is above every counter the node has seen, and let the node’s name decide between equal counters."
    ],
    way: "txn-versions",
    timeLimit: 1
  },
  "6c": {
    title: "All or nothing",
    text: "Nobody may see half of a transaction: neither a value that it replaces later, nor one of two writes without the other.",
    hints: [
      "Watch in the steps when each write becomes visible. Is the transaction complete at that moment?",
      "Collect the writes of a transaction, keep only the last for each key, and store and send them together, with one version."
    ],
    start: "txn-piecewise",
    way: "txn-versions",
    timeLimit: 1
  }
}

/** Says that a challenge has a limit which only the workshop checks; undefined if it has none. */
export const ownLimitOf = (id: string): string | undefined =>
  tasks[id]?.mostMessages === undefined
    ? undefined
    : `The limit of ${tasks[id].mostMessages} messages for each request is the workshop’s own. The official test of ${id} has none, so a terminal does not check it.`

/** Sorted, because an object lists its integer keys first. */
export const ids: ReadonlyArray<string> = Object.keys(tasks).toSorted()
