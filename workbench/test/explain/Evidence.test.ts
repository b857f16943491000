import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import * as Evidence from "../../explain/Evidence.ts"
import * as EvidenceText from "../../explain/EvidenceText.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Operation } from "../../record/History.ts"
import { workloads } from "../../workloads/Workloads.ts"
import type { JournalEntry } from "../../record/Journal.ts"

const operation = (index: number, time: number, type: Operation["type"], process: number, f: string): Operation => ({
  index,
  time,
  type,
  process,
  f,
  value: index
})

let lastId = 0

/** A message that takes a nanosecond, or is lost. */
const message = (
  src: string,
  dest: string,
  type: string,
  sent: number,
  arrives = true,
  more: { readonly [key: string]: number } = {}
): ReadonlyArray<JournalEntry> => {
  const numbered = { id: lastId++, src: NodeId.make(src), dest: NodeId.make(dest), body: { type, ...more } }
  const send = { timeNanos: sent, event: "send", message: numbered, size: 9 } as const
  return arrives ? [send, { ...send, timeNanos: sent + 1, event: "recv" }] : [send]
}

// The history begins at 10, after both nodes have received `init`.
const journal = [
  ...message("c0", "n0", "init", 0),
  ...message("n0", "c0", "init_ok", 5),
  ...message("c1", "n1", "init", 0),
  ...message("n1", "c1", "init_ok", 9),
  ...message("c2", "n0", "broadcast", 10),
  ...message("n0", "n1", "gossip", 12, false, { value: 0 }),
  ...message("n1", "n2", "gossip", 13),
  ...message("n0", "c2", "broadcast_ok", 14),
  ...message("c4", "n2", "read", 15),
  ...message("n0", "n1", "gossip", 20, true, { value: 0 }),
  ...message("c3", "n1", "read", 30),
  ...message("n1", "c3", "read_ok", 32),
  ...message("n0", "n1", "gossip", 40, true, { value: 7 })
]

const broadcast = operation(0, 0, "invoke", 0, "broadcast")
const broadcastOk = operation(1, 5, "ok", 0, "broadcast")
const read = operation(2, 20, "invoke", 1, "read")
const readOk = operation(3, 23, "ok", 1, "read")

const history = [broadcast, broadcastOk, read, readOk]
const workload = workloads.broadcast
const setting = { workload, history, journal, originNanos: 10, concurrency: 3, nodeCount: 3 }

const lost = { name: "lost", message: "A value is lost.", operations: [broadcastOk, read, readOk] }

const nemesis = (index: number, time: number, f: string, value: unknown): Operation => ({
  index,
  time,
  type: "info",
  process: "nemesis",
  f,
  value
})
const fault = (name: string, from: number, to: number, value: unknown) => [
  nemesis(9, from, `start-${name}`, "one"),
  nemesis(9, from, `start-${name}`, value),
  nemesis(9, to, `stop-${name}`, null),
  nemesis(9, to, `stop-${name}`, "healed")
]

/** A message about a value. */
const forward = (sent: number, value: number, arrives: boolean) =>
  message("n0", "n2", "forward", sent, arrives, { value })

describe("the evidence of an anomaly", () => {
  it("is stored with messages of any form", () => {
    const odd = { ...journal[0]!.message, body: { in_reply_to: "1", ratio: JSON.rawJSON("1.0") } as never }
    const [evidence] = Evidence.select([lost], {
      ...setting,
      journal: journal.map((entry) => ({ ...entry, message: { ...entry.message, body: odd.body } }))
    })
    const stored = Schema.encodeSync(Evidence.Evidence)(evidence!)
    assert.isAbove(stored.messages.length, 0)
    assert.include(JSON.stringify(stored), '"body":{"in_reply_to":"1","ratio":1.0}')
  })

  it("is the smallest proof of each kind, with a count of that kind, smallest first", () => {
    const other = { name: "stale", message: "A value is stale.", operations: [readOk] }
    const larger = { ...lost, operations: [broadcastOk, broadcastOk, read, readOk] }
    const selected = Evidence.select([larger, other, lost], { ...setting, history: [] })
    assert.deepStrictEqual(
      selected.map(({ count, name, operations }) => [name, count, operations.length]),
      [
        ["stale", 1, 1],
        ["lost", 2, 3]
      ]
    )
  })

  it("includes the requests and replies of its operations, and every message that carried the value", () => {
    const [anomalies] = Evidence.select([lost], setting)
    assert.deepStrictEqual(
      anomalies?.messages.map(({ message: { body, dest, src }, received, sent }) => [
        src,
        dest,
        body.type,
        sent,
        received
      ]),
      [
        ["c2", "n0", "broadcast", 0, 1],
        ["n0", "n1", "gossip", 2, undefined],
        ["n0", "c2", "broadcast_ok", 4, 5],
        ["n0", "n1", "gossip", 10, 11],
        ["c3", "n1", "read", 20, 21],
        ["n1", "c3", "read_ok", 22, 23]
      ]
    )
  })

  it("includes the same messages if the journal is not sorted by time, as Maelstrom's may not be", () => {
    const entries = [...journal, ...[11, 12, 100].flatMap((sent) => message("n0", "lin-kv", "read", sent))]
    const byMessage = [...Map.groupBy(entries, ({ message }) => message.id).values()]
    const [expected] = Evidence.select([lost], { ...setting, journal: entries })
    const [found] = Evidence.select([lost], { ...setting, journal: byMessage.toReversed().flat() })
    assert.deepStrictEqual(found?.messages, expected?.messages)
  })

  it("omits the middle of a long list of messages, and says so", () => {
    const many = Array.from({ length: 100 }, (_, i) =>
      message("n0", "n1", "gossip", 15 + i / 100, true, { value: 0 })
    ).flat()
    const [anomalies] = Evidence.select([lost], { ...setting, journal: [...journal, ...many] })
    assert.strictEqual(anomalies?.messages.length, 30)
    assert.strictEqual(anomalies?.messagesLeftOut, 106 - 30)
    const text = EvidenceText.lines(anomalies!)
    assert.isTrue(text.some((line) => line.includes("76 more messages")))
    assert.isBelow(text.length, 40)
  })

  it("keeps the operations' own requests and replies, and messages about their value, if there are many messages", () => {
    const many = Array.from({ length: 100 }, (_, i) => [
      ...message("n0", "n1", "gossip", 15 + i / 100),
      ...forward(15 + i / 100, 7, true)
    ]).flat()
    const entries = [...journal, ...many, ...forward(20, 0, false), ...forward(21, 0, true)]
    const [evidence] = Evidence.select([lost], { ...setting, journal: entries })
    const shown = evidence!.messages.map(({ message: { body, dest, src }, received }) =>
      [src, dest, body.type, body["value"], received === undefined].join(" ")
    )
    assert.includeMembers(shown, [
      "c2 n0 broadcast  false",
      "n0 c2 broadcast_ok  false",
      "c3 n1 read  false",
      "n1 c3 read_ok  false",
      "n0 n2 forward 0 true",
      "n0 n2 forward 0 false"
    ])
    assert.notInclude(shown, "n0 n2 forward 7 false")
  })

  it("shows every request and reply of its operations, however many calls to a store they took", () => {
    const calls = Array.from({ length: 100 }, (_, i) => message("n1", "lin-kv", "read", 31 + i / 200)).flat()
    const asked = [...message("c9", "n2", "read", 41), ...message("n2", "c9", "read_ok", 42)]
    const later = Array.from({ length: 20 }, () => message("n2", "lin-kv", "read", 43)).flat()
    const other = { ...read, index: 4, time: 30, process: 2 }
    const operations = [broadcastOk, readOk, other]
    const [evidence] = Evidence.select([{ ...lost, operations }], {
      ...setting,
      history: [...history, other, { ...other, index: 5, time: 40, type: "ok" }],
      journal: [...journal, ...calls, ...asked, ...later]
    })
    const shown = evidence!.messages.map(({ message: { body, dest, src } }) => `${src} ${dest} ${body.type}`)
    assert.includeMembers(shown, ["c3 n1 read", "n1 c3 read_ok", "c9 n2 read", "n2 c9 read_ok"])
    assert.strictEqual(shown.length, 30)
  })

  it("includes the node's unanswered requests to other nodes", () => {
    const unanswered = { name: "unavailable", message: "An operation failed.", operations: [read] }
    const requests = [
      ...message("n1", "n0", "ticket", 31, false, { msg_id: 1 }),
      ...message("n1", "n2", "ticket", 31, true, { msg_id: 1 }),
      ...message("n2", "n1", "ticket_ok", 33, false, { in_reply_to: 1 }),
      ...message("n1", "n2", "ticket", 34, true, { msg_id: 2 }),
      ...message("n2", "n1", "ticket_ok", 36, true, { in_reply_to: 2 }),
      ...message("n1", "n0", "ticket", 70, false, { msg_id: 3 })
    ]
    const shownOf = (last: Operation) => {
      const [evidence] = Evidence.select([unanswered], {
        ...setting,
        history: [broadcast, broadcastOk, read, last],
        journal: [...journal.slice(0, -4), ...requests]
      })
      return evidence!.messages.map(({ message: { body, dest, src }, received }) =>
        [src, dest, body.type, received === undefined ? "lost" : "arrived"].join(" ")
      )
    }
    assert.deepStrictEqual(shownOf({ ...readOk, time: 40, type: "info" }), [
      "c3 n1 read arrived",
      "n1 n0 ticket lost",
      "n1 n2 ticket arrived",
      "n2 n1 ticket_ok lost"
    ])
    assert.deepStrictEqual(shownOf({ ...readOk, time: 40 }), ["c3 n1 read arrived"])
  })

  it("includes the request of an operation whose client sent a second request in the same instant", () => {
    const calls = ["assign", "poll"].flatMap((f, at) => [
      operation(2 * at, 20, "invoke", 1, f),
      operation(2 * at + 1, 20, "ok", 1, f)
    ])
    const requests = ["poll", "commit_offsets"].flatMap((type, msg_id) =>
      message("c3", "n1", type, 30, true, { msg_id })
    )
    const skip = { name: "skip", message: "A poll skipped a record.", operations: calls.slice(-1) }
    const [evidence] = Evidence.select([skip], { ...setting, history: calls, journal: requests })
    assert.strictEqual(evidence!.messages.find(({ role }) => role === "request")?.message.body.type, "poll")
  })

  it("is listed last if it has no operations", () => {
    const untested = { name: "never-read", message: "Nothing was tested.", operations: [] }
    assert.deepStrictEqual(
      Evidence.select([untested, lost], setting).map(({ name }) => name),
      ["lost", "never-read"]
    )
  })

  it("does not claim that a node never received a value that it lost in a crash", () => {
    const lastWords = (...carriers: ReadonlyArray<JournalEntry>) => {
      const [evidence] = Evidence.select([lost], {
        ...setting,
        history: [...history, ...fault("crash", 12, 13, ["crashed", ["n1"]])],
        journal: [...journal.slice(0, 10), ...message("n0", "c2", "broadcast_ok", 14), ...carriers]
      })
      return EvidenceText.lines(evidence!).at(-1)?.trim()
    }
    const early = message("n0", "n1", "gossip", 15, true, { value: 0 })
    assert.strictEqual(lastWords(...early), "n2 never received 0, and n1 had it only before a crash.")
    assert.strictEqual(lastWords(...early, ...forward(16, 0, true)), "n1 had 0 only before a crash.")
    assert.strictEqual(
      lastWords(...early, ...message("n0", "n1", "gossip", 30, false, { value: 0 })),
      "Lost messages were not resent often enough: n2 never had 0, and n1 had it only before a crash."
    )
  })

  it("names the store that a node called if it sent the value to no other node", () => {
    const reply = message("n0", "c2", "broadcast_ok", 14)
    const write = message("n0", "seq-kv", "write", 13, true, { sum: 5 })
    const lastWords = [reply, [...write, ...reply]].map((calls) => {
      const [evidence] = Evidence.select([lost], { ...setting, journal: [...journal.slice(0, 10), ...calls] })
      return EvidenceText.lines(evidence!).at(-1)?.trim()
    })
    assert.deepStrictEqual(lastWords, [
      "n0 never sent 0 to another node.",
      "n0 never sent 0 to another node, but called seq-kv."
    ])
  })

  it("does not mistake the length of a list for a value", () => {
    const broadcasts = [0, 1, 2, 3, 4].flatMap((value) =>
      message("c2", "n0", "broadcast", 10, true, { message: value })
    )
    const lengths = [1, 2, 3, 4].flatMap((length) => {
      const asked = message("n1", "n0", "follow", 10 + 4 * length, true, { length })
      return asked.concat(message("n0", "n1", "follow", 12 + 4 * length, true, { length }))
    })
    const about = { ...lost, about: 4 }
    const calls = Array.from({ length: 5 }, (_, value) => ({ ...broadcast, value }))
    const entries = [...journal.slice(0, 8), ...broadcasts, ...message("n0", "c2", "broadcast_ok", 14), ...lengths]
    const [evidence] = Evidence.select([about], {
      ...setting,
      history: [...calls, { ...broadcastOk, value: 4 }, read, readOk],
      journal: entries
    })
    assert.strictEqual(EvidenceText.lines(evidence!).at(-1)?.trim(), "n0 never sent 4 to another node.")
  })

  it("does not mention every node if there is only one node", () => {
    const [evidence] = Evidence.select([lost], { ...setting, nodeCount: 1 })
    assert.strictEqual(EvidenceText.lines(evidence!).at(-1)?.trim(), "n0 received 0 at 0.000 s.")
  })

  it("is a sentence of readable length, whatever values it quotes", () => {
    const [evidence] = Evidence.select([{ ...lost, message: `The value ${"x".repeat(1e6)} is lost.` }], setting)
    assert.isBelow(EvidenceText.lines(evidence!)[0]!.length, 1020)
  })

  it("includes the active faults, starting with those that hit an affected node", () => {
    const others = Array.from({ length: 6 }, (_, i) => fault("pause", 1 + i, 2 + i, ["paused", ["n7"]])).flat()
    const faulty = [
      ...others,
      ...fault("crash", 12, 13, ["crashed", ["n1"]]),
      ...fault("crash", 50, 60, ["crashed", ["n0"]])
    ]
    const [evidence] = Evidence.select([lost], { ...setting, history: [...history, ...faulty] })
    assert.deepStrictEqual(
      evidence?.faults?.map(({ description, from, to }) => [description, from, to]),
      [...[1, 2, 3, 4, 5].map((from) => ["n7 was paused", from, from + 1]), ["n1 had crashed", 12, 13]]
    )
    assert.strictEqual(evidence?.faultsLeftOut, 1)
    assert.include(EvidenceText.lines(evidence!).join("\n"), "    0.000 s to   0.000 s  n1 had crashed")
    assert.strictEqual(
      EvidenceText.background({ ...evidence!, faults: evidence!.faults!.slice(-1) }),
      // n0 crashed only after the read.
      " Lost messages were not resent often enough: n2 never had 0, and n1 had it only before a crash. Meanwhile n1 had crashed (0.000 s to 0.000 s), and 1 more fault."
    )
    const [undisturbed] = Evidence.select([lost], setting)
    assert.notProperty(undisturbed, "faults")
    assert.strictEqual(EvidenceText.background(undisturbed!), " n2 never received 0.")
  })

  it("omits partitions that dropped only unrelated messages", () => {
    const cut = fault("partition", 1, 22, ["isolated", { n0: ["n1", "n2"], n1: ["n0"], n2: ["n0"] }])
    const backgrounds = [0, 7].map((value) => {
      const sent = [...journal.slice(0, 10), ...message("n0", "n2", "gossip", 15, false, { value })]
      const [evidence] = Evidence.select([lost], { ...setting, history: [...history, ...cut], journal: sent })
      return EvidenceText.background(evidence!)
    })
    assert.deepStrictEqual(backgrounds, [
      " Lost messages were never resent: n1 and n2 never had 0. Meanwhile n0 was cut off from n1 (0.000 s to 0.000 s).",
      " n0 never sent 0 to another node."
    ])
  })

  it("includes all earlier faults if all operations belong to the final phase", () => {
    const operations = lost.operations.map((operation) => ({ ...operation, final: true as const }))
    const [begin] = operations
    const faulty = fault("crash", -9, -8, ["crashed", ["n1"]])
    const [evidence] = Evidence.select([{ ...lost, operations }], { ...setting, history: [...history, ...faulty] })
    assert.isAbove(begin!.time, -8)
    assert.deepStrictEqual(
      evidence?.faults?.map(({ description }) => description),
      ["n1 had crashed"]
    )
    assert.include(EvidenceText.lines(evidence!).join("\n"), "    Faults in force before:\n")
    assert.include(EvidenceText.background(evidence!), " Before that n1 had crashed (")
    const [inMainPhase] = Evidence.select([lost], { ...setting, history: [...history, ...faulty] })
    assert.notProperty(inMainPhase, "faults")
  })
})
