/** The fourteen tasks of the workshop. `workbench/test/pages/workshop` runs every program here. */
import type { ServiceName } from "../../../src/protocol/Services.ts"
import type { Evidence } from "../../engine/evidence/Evidence.ts"
import * as Finding from "../../engine/findings/Finding.ts"

export interface Task {
  readonly title: string
  readonly text: string
  /** What to think about if a limit is missed. All other problems have their hints. */
  readonly question?: string
  /** Names of programs in `nodes`: the one that the task begins with, and a way to solve it. */
  readonly start: string
  readonly way: string
  /** Seconds of a test, if the official time limit would take too long in a page. */
  readonly timeLimit?: number
  /** A seed whose run shows the problem well. */
  readonly seed?: number
  /** A limit of messages between nodes for each request, where the official test has none. */
  readonly mostMessages?: number
  /** A service that helps, which the page then describes. */
  readonly store?: ServiceName
}

export const tasks: { readonly [challenge: string]: Task } = {
  "1": {
    title: "Echo",
    text: "A client sends your node a text. Answer with the same text.",
    start: "hello",
    way: "echo"
  },
  "2": {
    title: "Names that nobody else has",
    text: "Three nodes give out ids, and the network between them may fail at any time. No id may be given out twice.",
    start: "count",
    way: "count-with-name",
    timeLimit: 1
  },
  "3a": {
    title: "One node remembers",
    text: "Clients tell your node numbers. When a client reads, the node answers with all of them.",
    start: "forget",
    way: "remember"
  },
  "3b": {
    title: "Five nodes, one rumour",
    text: 'Each number is told to one node only. In the end, all five must know it. The request “topology” lists the neighbours of each node: on n0, topology[node.id] is ["n3", "n1"].',
    start: "remember",
    way: "flood"
  },
  "3c": {
    title: "A link breaks",
    text: "The same task, but the network falls apart for seconds at a time. No number may be lost.",
    start: "flood",
    way: "gossip",
    seed: 4
  },
  "3d": {
    title: "Twenty-five, and fast",
    text: "Now there are 25 nodes, and each message takes a tenth of a second. Every number must be everywhere within 0.6 s, and half of them within 0.4 s, with fewer than 30 messages for each request. A node may talk to all others, not only to its neighbours.",
    question: "From one corner to the other a number passes eight links. Who could tell whom, so that it takes fewer?",
    start: "gossip",
    way: "direct",
    timeLimit: 3
  },
  "3e": {
    title: "Fewer messages",
    text: "The same 25 nodes, with fewer than 20 messages for each request. In return a number may take up to two seconds, and half of them up to one.",
    question:
      "A message can carry many numbers. How long could a node wait for more of them, and which nodes could pass them on?",
    start: "direct",
    way: "hub",
    timeLimit: 3
  },
  "4": {
    title: "A counter",
    text: "Clients add numbers at any of three nodes. In the end, every node must know the total. Nodes can use a store, “seq-kv”.",
    start: "shared-total",
    way: "own-totals",
    store: "seq-kv",
    timeLimit: 10
  },
  "5a": {
    title: "A log",
    text: "A log is a list. Clients add messages to it, and read it from any position (offset) on. A message keeps its offset for ever. Clients also report how far they have read, and ask for that later.",
    start: "log-renumbered",
    way: "log",
    timeLimit: 1
  },
  "5b": {
    title: "Two nodes, one log",
    text: "The same logs on two nodes. Both must agree on what is at each offset.",
    start: "log",
    way: "log-keeper",
    timeLimit: 1
  },
  "5c": {
    title: "The same log, fewer messages",
    text: "The same two nodes, with fewer than two messages between them for every five requests.",
    question:
      "A message between the nodes can carry many requests. How long could one wait for others, and which could a node answer by itself?",
    start: "log-keeper",
    way: "log-batches",
    mostMessages: 0.4,
    timeLimit: 3
  },
  "6a": {
    title: "Transactions",
    text: "A transaction is a list of reads and writes. Answer with the same list, in which every read has its value.",
    start: "txn-unread",
    way: "txn",
    timeLimit: 1
  },
  "6b": {
    title: "Two nodes, always there",
    text: "The same on two nodes. Each must always answer, even while the network between them is cut, and in the end both must agree.",
    start: "txn",
    way: "txn-versions",
    timeLimit: 1
  },
  "6c": {
    title: "All or nothing",
    text: "Nobody may see half of a transaction: neither a value that it replaces later, nor one of two writes without the other.",
    start: "txn-piecewise",
    way: "txn-versions",
    timeLimit: 1
  }
}

/** What the author of a program should think about: the problem, or else the limit that was missed. */
export const questionOn = (id: string, problem: Evidence | undefined): string =>
  (problem === undefined ? tasks[id]!.question : Finding.questions(problem)[0]) ??
  "Which is the first step that differs from what you expected?"

/** In order: an object has its whole numbers first. */
export const ids: ReadonlyArray<string> = Object.keys(tasks).toSorted()
