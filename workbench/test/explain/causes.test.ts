import { assert, describe, it } from "@effect/vitest"
import type { Body } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as SimulatedDisk from "../../world/disk/SimulatedDisk.ts"
import * as Evidence from "../../explain/Evidence.ts"
import * as Finding from "../../checkers/findings/Finding.ts"
import type { Operation } from "../../record/History.ts"
import type { JournalEntry } from "../../record/Journal.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import { type WorkloadName, workloads } from "../../workloads/Workloads.ts"

/** Writes a run of two nodes by hand. A second passes after each message, and client `i` talks to node `i`. */
const script = (workload: WorkloadName) => {
  const history: Array<Operation> = []
  const journal: Array<JournalEntry> = []
  let [time, id] = [0, 0]
  const record = (entry: Omit<Operation, "index" | "time">): Operation => {
    history.push({ index: history.length, time, ...entry } as Operation)
    return history.at(-1)!
  }
  /** Returns a function that delivers the message later. */
  const send = (src: string, dest: string, body: object, arrives = true, pause = 1e9): (() => void) => {
    const message = { id: id++, src: NodeId.make(src), dest: NodeId.make(dest), body: body as Body }
    const sent = { timeNanos: time, event: "send", message, size: 1 } as const
    journal.push(sent, ...(arrives ? [{ ...sent, event: "recv" } as const] : []))
    time += pause
    return () => void journal.push({ ...sent, event: "recv", timeNanos: time })
  }
  const nemesis = (f: string, value: unknown) => record({ type: "info", process: "nemesis", f, value })

  const fault = (name: string, value: unknown, during = () => {}): number => {
    const from = (time += 1e10)
    nemesis(`start-${name}`, null)
    nemesis(`start-${name}`, value)
    during()
    nemesis(`stop-${name}`, null)
    nemesis(`stop-${name}`, "healed")
    return from
  }
  const call = (
    node: number,
    request: Body,
    value: unknown,
    reply: object,
    result = value,
    more: object = {},
    during = () => {}
  ): Operation => {
    time += 1e10
    const [f, msg_id] = [request.type, id]
    record({ type: "invoke", process: node, f, value, ...("final" in more && { final: true }) })
    send(`c${node}`, `n${node}`, { ...request, msg_id })
    during()
    send(`n${node}`, `c${node}`, { type: `${f}_ok`, ...reply, in_reply_to: msg_id })
    return record({ type: "ok", process: node, f, value: result, ...more })
  }
  const explain = (
    finding: Finding.Finding,
    operations: ReadonlyArray<Operation> = [],
    more: Partial<Evidence.Setting> = {}
  ) =>
    Evidence.select([Finding.found(finding, operations)], {
      workload: workloads[workload],
      history,
      journal,
      concurrency: 2,
      nodeCount: 2,
      ...more
    })[0]!
  /** A request and its reply, in one instant. */
  const ask = (node: string, server: string, request: object, reply: object, isAnswered = true): void => {
    const msg_id = id
    send(node, server, { ...request, msg_id }, true, 0)
    send(server, node, { ...reply, in_reply_to: msg_id }, isAnswered, 0)
  }
  const read = (node: string, key: string, value: unknown) =>
    ask(node, "lin-kv", { type: "read", key }, { type: "read_ok", value })
  const write = (node: string, key: string, value: unknown, isAnswered = true) =>
    ask(node, "lin-kv", { type: "write", key, value }, { type: "write_ok" }, isAnswered)
  return { ask, call, explain, fault, send, store: { read, write } }
}

const cut = ["isolated", { n0: ["n1"], n1: ["n0"] }]

const counter = () => {
  const run = script("g-counter")
  const read = (node: number, value: number, more = {}) =>
    run.call(node, { type: "read" }, null, { value }, value, more)
  return {
    ...run,
    read,
    add: (node: number, delta: number, during = () => {}, more = {}) =>
      run.call(node, { type: "add", delta }, delta, {}, delta, more, during),
    end: (returned: number, more = {}) =>
      run.explain(
        { kind: "final-read-unacceptable", node: "n0", returned, expected: [] },
        [read(0, returned, { final: true })],
        more
      )
  }
}

describe("the cause of a wrong total", () => {
  it("is the addition that its own node did not count, and no partition that took other messages", () => {
    const { add, end, fault, read, send } = counter()
    fault("partition", cut, () => send("n0", "n1", { type: "hello" }, false))
    for (const [delta, total] of [
      [1, 1],
      [2, 3],
      [2, 3],
      [1, 4]
    ] as const) {
      add(0, delta)
      read(0, total)
    }
    const { cause, faults, messages } = end(4)
    assert.deepInclude(cause, { kind: "uncounted-additions", before: 3, after: 3 })
    assert.deepStrictEqual(
      messages
        .filter(({ message }) => message.body.type === "add")
        .map(({ message, role }) => [message.body["delta"], role]),
      [[2, "request"]]
    )
    assert.isUndefined(faults)
  })

  it("is a store that answered that a key does not exist after a write to it", () => {
    const { add, call, explain, send } = counter()
    add(1, 2)
    send("n1", "seq-kv", { type: "write", key: "sum", value: 2, msg_id: 1 }, true, 0)
    send("seq-kv", "n1", { type: "write_ok", in_reply_to: 1 })
    const read = call(0, { type: "read" }, null, { value: 0 }, 0)
    send("n0", "seq-kv", { type: "read", key: "sum", msg_id: 1 }, true, 0)
    send("seq-kv", "n0", { type: "error", code: 20, in_reply_to: 1 })
    const wrong = { kind: "final-read-unacceptable", node: "n0", returned: 0, expected: [] } as const
    assert.deepInclude(explain(wrong, [read]).cause, { kind: "stale-read", node: "n0", value: "none" })
  })

  it("is unknown if several additions could be the missing one", () => {
    const { add, end } = counter()
    add(0, 2)
    add(0, 2)
    assert.isUndefined(end(2).cause)
  })

  it("is an addition whose node crashed before one of its messages arrived", () => {
    const { add, end, fault, send } = counter()
    add(1, 2)
    add(0, 2)
    send("n1", "n0", { type: "sync" })
    send("n0", "n1", { type: "sync" }, false)
    fault("crash", ["crashed", ["n0", "n1"]])
    assert.deepInclude(end(2, { disks: { n0: [], n1: [] } }).cause, {
      kind: "crashed-with-addition",
      node: "n0",
      amount: 2
    })
  })

  it("lists the additions that a node forgot in a crash, even if other nodes had them", () => {
    const { add, end, fault, send } = counter()
    add(0, 3)
    send("n0", "n1", { type: "count", count: 3 })
    fault("crash", ["crashed", ["n0"]])
    add(0, 1)
    add(1, 1)
    assert.strictEqual(
      Finding.explanation(end(2, { disks: { n0: [], n1: [] } })),
      "That total lacks exactly the addition of 3 at n0 (10.000 s), acknowledged by a node that then crashed."
    )
  })

  it("is the refused compare-and-set that a node ignored, and no overwritten key that no node reads", () => {
    const { add, ask, end, store } = counter()
    const cas = { type: "cas", key: "sum", from: 0 }
    add(0, 2, () => ask("n0", "lin-kv", { ...cas, to: 2 }, { type: "cas_ok" }))
    add(1, 4, () => ask("n1", "lin-kv", { ...cas, to: 4 }, { type: "error", code: 22 }))
    store.write("n0", "sync", 1)
    store.write("n1", "sync", 2)
    assert.deepInclude(end(2).cause, { kind: "refused-addition", node: "n1", amount: 4 })
  })

  it("is the write of a handler that read the key before another handler of its node wrote it", () => {
    const { add, end, send, store } = counter()
    add(0, 2)
    add(0, 3)
    store.read("n0", "sum", 0)
    store.read("n0", "sum", 0)
    ;[2, 3].forEach((value) => send("n0", "lin-kv", { type: "write", key: "sum", value, msg_id: -value }, true, 0))
    ;[2, 3].forEach((value) => send("lin-kv", "n0", { type: "write_ok", in_reply_to: -value }, true, 0))
    assert.match(Finding.explanation(end(3))!, /^n0 undid a change of its own: it wrote "sum" = 3 .* its write of 2 /)
  })

  it("is an addition that a node wrote again after a lost reply, while another node added the same amount", () => {
    const { add, end, store } = counter()
    add(1, 2, () => {
      store.write("n1", "n1", 2, false)
      store.read("n1", "n1", 2)
      add(0, 2, () => store.write("n0", "n0", 2))
      store.write("n1", "n1", 4)
    })
    assert.deepInclude(end(6).cause, { kind: "counted-twice", node: "n1", amount: 2, answered: null })
  })

  it("is a message that its receiver got again after the reply was lost", () => {
    const { add, ask, end, send } = counter()
    add(1, 2)
    ask("n1", "n0", { type: "delta", delta: 2 }, { type: "delta_ok" }, false)
    send("n0", "n1", { type: "hello" })
    ask("n1", "n0", { type: "delta", delta: 2 }, { type: "delta_ok" })
    assert.strictEqual(
      Finding.explanation(end(4)),
      'The extra 2 was in a message that n0 received again after its reply was lost: n1 resent {"type":"delta","delta":2} at 13.000 s.'
    )
  })

  it.each([
    { arrives: false, kind: "taken-back" },
    { arrives: true, kind: undefined }
  ])("is a failed addition that its node took back, unless the addition had arrived: $arrives", ({ arrives, kind }) => {
    const { add, end, send } = counter()
    add(1, 3, () => send("n1", "n0", { type: "change", id: 3, delta: 3 }, arrives), { type: "fail" })
    send("n1", "n0", { type: "change", id: 4, delta: -3 })
    assert.strictEqual(end(-3).cause?.kind, kind)
  })

  it.each([
    { amounts: [1, 2, 4], returned: 2, absent: [1, 4] },
    { amounts: [1, 2, 3], returned: 3, absent: undefined }
  ])("is the only selection of $amounts that adds up to the missing amount", ({ absent, amounts, returned }) => {
    const { add, end } = counter()
    amounts.forEach((amount) => add(0, amount))
    const { cause } = end(returned)
    assert.deepStrictEqual(cause && "additions" in cause ? cause.additions.map(({ amount }) => amount) : cause, absent)
  })

  it("is an addition that its own node no longer counts, with the next message from a peer", () => {
    const { add, end, read, send } = counter()
    add(1, 1)
    send("n0", "n1", { type: "counts", n1: 0 })
    add(1, 2)
    send("n0", "n1", { type: "counts", n1: 1 })
    read(1, 1)
    assert.strictEqual(
      Finding.explanation(end(1)),
      "That total lacks exactly the addition of 2 at n1 (23.000 s). Even n1, which did not crash, returned 1 at 36.000 s. " +
        'The first message that it received from a peer after that addition was {"type":"counts","n1":1} from n0.'
    )
  })

  it("does not blame the node of a missing addition if that node returns the right total", () => {
    const { add, end, read, send } = counter()
    add(1, 2)
    send("n0", "n1", { type: "counts", n1: 0 })
    read(1, 2)
    assert.strictEqual(end(0).cause?.kind, "missing-additions")
  })

  it("lists the additions of other nodes if exactly these are missing", () => {
    const { add, end } = counter()
    add(0, 1)
    add(1, 3)
    assert.strictEqual(Finding.explanation(end(1)), "That total lacks exactly the addition of 3 at n1 (22.000 s).")
  })
})

describe("the cause of a total that went back", () => {
  it.each([
    { older: 3, overtaken: true, kind: "overtaken-message" },
    { older: 4, overtaken: true, kind: undefined },
    { older: 3, overtaken: false, kind: undefined }
  ])("is an overtaken message whose number is low enough: $older, $overtaken", ({ kind, older, overtaken }) => {
    const { explain, read, send } = counter()
    const deliver = send("n1", "n0", { type: "count", count: older }, !overtaken)
    send("n1", "n0", { type: "count", count: 5 })
    const first = read(0, 5)
    const second = overtaken ? (deliver(), read(0, 3)) : read(0, 3)
    const finding = { kind: "went-back", node: "n0", before: 5, returned: 3 } as const
    assert.strictEqual(explain(finding, [first, second]).cause?.kind, kind)
  })
})

const lose = (files: SimulatedDisk.Crash["files"]) => {
  const { call, explain, fault } = script("broadcast")
  const sent = call(0, { type: "broadcast", message: 7 }, 7, {})
  const harmless = {
    timeNanos: fault("crash", ["crashed", ["n0"]]),
    files: [{ file: "other", lost: "synced" } as const],
    left: []
  }
  call(0, { type: "read" }, null, { messages: [7] }, [7])
  const timeNanos = fault("crash", ["crashed", ["n0"]])
  const read = call(0, { type: "read" }, null, { messages: [] }, [])
  const lost = { kind: "forgotten", node: "n0", value: 7, seen: sent.index, entry: read.index } as const
  return {
    timeNanos,
    evidence: explain(lost, [sent, read], { disks: { n0: [harmless, { timeNanos, files, left: [] }] } })
  }
}

const losses = (change: (file: SimulatedDisk.SimulatedFile) => void) =>
  new Set(
    Array.from({ length: 20 }, (_, seed) => {
      const file = new SimulatedDisk.SimulatedFile()
      file.append(Uint8Array.of(1, 2))
      file.sync(SimulatedDisk.latestChange)
      change(file)
      file.append(Uint8Array.of(1, 2, 3))
      return file.lose(Seeds.random(String(seed), "disk"))
    })
  )

describe("the cause of a lost value", () => {
  it("is the crash that destroyed its file, and no earlier one after which it was still read", () => {
    const { evidence, timeNanos } = lose([{ file: "values", lost: "synced" }])
    assert.deepStrictEqual(evidence.cause, {
      kind: "damaged-file",
      node: "n0",
      at: timeNanos,
      file: "values",
      lost: "synced"
    })
    assert.match(Finding.questions(evidence).at(-1)!, /rename it/)
  })

  it.each([
    { kept: [], kind: "dropped-value" },
    { kept: [7], kind: undefined }
  ])("is the only node that had the value, unless its own read returns it: $kept", ({ kept, kind }) => {
    const { call, explain, send } = script("broadcast")
    const sent = call(0, { type: "broadcast", message: 7 }, 7, {})
    send("n1", "n0", { type: "gossip", all: [] })
    call(0, { type: "read" }, null, { messages: kept }, kept)
    const read = call(1, { type: "read" }, null, { messages: [] }, [])
    const facts = {
      node: "n1",
      value: 7,
      known: sent.index,
      wasAcknowledged: true,
      began: read.index,
      alike: undefined
    }
    assert.strictEqual(explain({ kind: "lost", ...facts }, [sent, read]).cause?.kind, kind)
  })

  it.each([
    { next: [], said: "n0 sent 7 only to n2, and no node passed it on." },
    { next: ["n3"], said: "n1 never received 7." },
    { next: ["lin-kv"], said: "n1 and n3 never received 7." }
  ])("is that no receiver passed it on, unless a receiver sent it to $next", ({ next, said }) => {
    const { call, explain, send } = script("broadcast")
    const sent = call(0, { type: "broadcast", message: 7 }, 7, {})
    send("n0", "n2", { type: "gossip", value: 7 })
    next.forEach((dest) => send("n2", dest, { type: "gossip", value: 7 }))
    const read = call(1, { type: "read" }, null, { messages: [] }, [])
    const facts = { node: "n1", value: 7, known: sent.index, wasAcknowledged: true, began: read.index }
    const lost = { kind: "lost", ...facts, alike: undefined } as const
    assert.strictEqual(Finding.explanation(explain(lost, [sent, read], { nodeCount: 4, concurrency: 4 })), said)
  })

  it.each([
    {
      later: { type: "share", values: [5, 6] },
      said:
        "n0 had 7 from 10.000 s on, but left it out of every share that it then sent to n1. " +
        `The first that arrived was {"type":"share","values":[5,6]}.`
    },
    { later: { type: "ping", values: [] }, said: "n0 sent 7 only to n2, and no node passed it on." }
  ])(
    "is that later batches left it out, if they have the type of its other batches: $later.type",
    ({ later, said }) => {
      const { call, explain, send } = script("broadcast")
      send("n0", "n1", { type: "share", values: [] }, true, 0)
      const sent = call(0, { type: "broadcast", message: 7 }, 7, {})
      send("n0", "n2", { type: "share", values: [6, 7] })
      send("n0", "n1", later)
      const read = call(1, { type: "read" }, null, { messages: [] }, [])
      const facts = { node: "n1", value: 7, known: sent.index, wasAcknowledged: true, began: read.index }
      const lost = { kind: "lost", ...facts, alike: undefined } as const
      assert.strictEqual(Finding.explanation(explain(lost, [sent, read], { nodeCount: 3, concurrency: 3 })), said)
    }
  )

  it("is not the disk if that lost nothing", () => {
    assert.strictEqual(lose([]).evidence.cause?.kind, "intact-disk")
  })

  it("is known to a file, which tells synced data from other data", () => {
    assert.deepStrictEqual(
      losses(() => {}),
      new Set([undefined, "unsynced"])
    )
    assert.include([...losses((file) => file.truncate(0))], "synced")
  })
})

const log = () => {
  const run = script("kafka")
  const sent = run.call(0, { type: "send", key: "1", msg: 2 }, [["send", "1", 2]], { offset: 0 }, [
    ["send", "1", [0, 2]]
  ])
  return { ...run, sent }
}

describe("the cause of a record that no poll returned", () => {
  const unseen = { kind: "unseen", key: "1", value: 2 } as const
  it.each([
    { key: "1", fate: "everywhere" },
    { key: "3", fate: "kept" }
  ])("counts the reply to a request for log $key only for that log", ({ fate, key }) => {
    const { explain, send, sent } = log()
    send("n1", "n0", { type: "page", key, msg_id: 1 })
    send("n0", "n1", { type: "page_ok", records: [1, 2, 3], in_reply_to: 1 })
    send("n0", "n1", { type: "commit", offsets: { "1": 2 } })
    assert.strictEqual(explain(unseen, [sent]).life?.fate, fate)
  })

  it.each([
    { msgs: { "1": [[0, 2]] }, fate: "everywhere" },
    { msgs: { "3": [[1, 2]] }, fate: "kept" }
  ])("does not take an offset of another log for the key: $fate", ({ fate, msgs }) => {
    const { explain, send, sent } = log()
    send("n0", "n1", { type: "copy", msgs })
    assert.strictEqual(explain(unseen, [sent]).life?.fate, fate)
  })

  it("is the write to a store that replaced the record without having read it", () => {
    const { explain, send, sent } = log()
    for (const [node, value] of [
      ["n0", [2]],
      ["n1", [5]]
    ] as const) {
      send(node, "lin-kv", { type: "write", key: "1", value, msg_id: 1 }, true, 0)
      send("lin-kv", node, { type: "write_ok", in_reply_to: 1 })
    }
    assert.match(
      Finding.explanation(explain(unseen, [sent]))!,
      /^n1 undid a change of n0: it wrote "1" = \[5\] to lin-kv/
    )
  })

  it.each([
    { asksAgain: false, kind: "outdated-copy" },
    { asksAgain: true, kind: undefined }
  ])("is a copy from before the send, unless the node asked again: $asksAgain", ({ asksAgain, kind }) => {
    const { ask, call, explain } = script("kafka")
    const fetch = () => ask("n1", "n0", { type: "page", key: "1" }, { type: "page_ok", records: [] })
    fetch()
    const sent = call(0, { type: "send", key: "1", msg: 2 }, [["send", "1", 2]], { offset: 0 })
    const poll = call(1, { type: "poll" }, [["poll"]], { msgs: {} }, [["poll", {}]], {}, asksAgain ? fetch : () => {})
    assert.strictEqual(explain(unseen, [sent, poll]).cause?.kind, kind)
  })

  it("is a reply with the record that its client rejected, and not the crash before it", () => {
    const { call, explain, fault, sent } = log()
    fault("crash", ["crashed", ["n0"]])
    const error = ["malformed-rpc-response", "the offset is a string"]
    call(0, { type: "poll" }, [["poll"]], { msgs: { "1": [["0", 2]] } }, [["poll"]], {
      type: "info",
      exception: true,
      error
    })
    const evidence = explain(unseen, [sent])
    assert.match(
      Finding.lead(evidence),
      /n0 did return it at .*, but the client rejected that reply: the offset is a string\.$/
    )
    assert.notInclude(evidence.life!.lacked, "n0")
  })
})

const cycle = (key: string) => {
  const { call, explain, store } = script("txn-list-append")
  const append = (value: number, during = () => {}) => {
    const txn = [["append", 9, value]]
    return call(0, { type: "txn", txn }, txn, { txn }, txn, {}, during)
  }
  store.read("n1", key, {})
  const first = append(1, () => store.write("n0", key, { "9": [1] }))
  store.write("n1", key, {})
  const second = append(2)
  return explain({ kind: "G0", steps: [], transactions: [first.index, second.index] }, [first, second])
}

describe("the cause of an anomaly of transactions", () => {
  it.each([
    { key: "root", kind: "blind-write" },
    { key: "list-9", kind: "blind-write" },
    { key: "list-8", kind: undefined }
  ])("is a lost update in a store, unless its key $key belongs to another list", ({ key, kind }) => {
    assert.strictEqual(cycle(key).cause?.kind, kind)
  })

  it("is no partition if the write arrived after it had healed", () => {
    const { call, explain, fault, send } = script("txn-rw-register")
    const txn = (node: number, ...steps: Array<unknown>) => call(node, { type: "txn", txn: steps } as Body, steps, {})
    const write = txn(1, ["w", 8, 14], ["w", 9, 15])
    const copy = { type: "copy", writes: [{ key: 8, value: 14 }] }
    fault("partition", cut, () => send("n1", "n0", copy, false))
    send("n1", "n0", copy)
    const facts = { over: "registers", key: 8, value: 14, read: null, node: "n0", origin: "n1" } as const
    const { cause, faults } = explain({ kind: "unheard-writes", ...facts }, [write, txn(0, ["r", 8, null])])
    assert.deepStrictEqual([cause?.kind, faults], ["writes-arrived", undefined])
  })
})

const crossed = (times: readonly [number, number]) => {
  const { call, explain, send } = script("txn-rw-register")
  const txn = (node: number, step: unknown) => call(node, { type: "txn", txn: [step] } as Body, [step], {})
  const writes = [txn(0, ["w", 8, 14]), txn(1, ["w", 8, 15])]
  send("n0", "n1", { type: "copy", key: 8, value: 14, time: times[0] })
  send("n1", "n0", { type: "copy", key: 8, value: 15, time: times[1] })
  const reads = [14, 15].map((read, node) => ({ node: `n${node}`, read }))
  const facts = { over: "registers", key: 8, count: 1, of: 1, reads } as const
  return Finding.explanation(explain({ kind: "copies-disagree", ...facts }, writes))
}

describe("the cause of different final reads", () => {
  const arrivals =
    "The writes in question to key 8 reached every node: n1 received 14 at 24.000 s and kept 15; " +
    "n0 received 15 at 25.000 s and kept 14."

  it("says when each node received the write that it does not return", () => {
    assert.strictEqual(crossed([100, 101]), arrivals)
  })

  it("names the version if both writes have the same", () => {
    assert.strictEqual(crossed([100, 100]), `${arrivals} Both writes were sent with "time":100.`)
  })
})

const ids = () => {
  const run = script("unique-ids")
  return {
    ...run,
    generate: (node: number, during = () => {}) => run.call(node, { type: "generate" }, null, { id: 7 }, 7, {}, during),
    crash: () => run.fault("crash", ["crashed", ["n0"]]),
    duplicate: (operations: ReadonlyArray<Operation>, more: Partial<Evidence.Setting> = {}) =>
      Finding.explanation(run.explain({ kind: "duplicated-id", value: 7, count: 2, nodes: [] }, operations, more))
  }
}

describe("the cause of a duplicate id", () => {
  it("is the crash between its two uses, with the content of the disk if that is known", () => {
    const { crash, duplicate, generate } = ids()
    const [first, timeNanos, second] = [generate(0), crash(), generate(0)]
    const withDisk = (...crashes: Array<SimulatedDisk.Crash>) => duplicate([first, second], { disks: { n0: crashes } })
    const reused = "n0 gave out that id before its crash at 22.000 s, and again after its restart."
    const left = [{ file: "count", size: 1, text: "6" }]
    assert.strictEqual(duplicate([first, second]), reused)
    assert.strictEqual(withDisk(), `${reused} After the crash its disk held no file.`)
    assert.strictEqual(
      withDisk({ timeNanos, files: [{ file: "count", lost: "unsynced" }], left }),
      `${reused} The crash lost changes to count, and its disk held the file count with "6".`
    )
  })

  it("is no crash if the node also repeats the id without one", () => {
    const { crash, duplicate, generate } = ids()
    const [first, , second] = [generate(0), crash(), generate(0), generate(0)]
    assert.isUndefined(duplicate([first, second]))
  })

  it("is no crash if another node gave out the id, or if the node asked a store", () => {
    const [two, asking] = [ids(), ids()]
    const [first, , other] = [two.generate(0), two.crash(), two.generate(1)]
    assert.isUndefined(two.duplicate([first, other]))
    const [own] = [asking.generate(0), asking.crash()]
    assert.isUndefined(asking.duplicate([own, asking.generate(0, () => asking.store.read("n0", "next", 7))]))
  })
})

const logs = () => {
  const run = script("kafka")
  const poll = (during = () => {}) =>
    run.call(0, { type: "poll" }, [["poll"]], { msgs: {} }, [["poll", {}]], {}, during)
  return {
    ...run,
    poll,
    append: (node: number, msg: number, offset: number, during = () => {}) =>
      run.call(node, { type: "send", key: "9", msg }, [["send", "9", msg]], { offset }, undefined, {}, during),
    copy: (arrives: boolean) => run.send("n1", "n0", { type: "copy", key: "9", msg: 15 }, arrives),
    skip: (polled: Operation) => {
      const facts = { key: "9", values: [15], offsets: ["1"], process: 0, entry: polled.index }
      return run.explain({ kind: "poll-skip", ...facts, after: "poll" }, [polled])
    }
  }
}

describe("the cause of two records at one offset", () => {
  const conflict = { kind: "inconsistent-offsets", key: "9", offset: "0", values: [1, 2] } as const
  it.each([
    { asks: false, cause: { kind: "assigned-alone", nodes: ["n0", "n1"] } as const },
    { asks: true, cause: undefined }
  ])("is that two nodes assigned it alone, unless one asked a store: $asks", ({ asks, cause }) => {
    const { append, explain, store } = logs()
    const sends = [append(0, 1, 0), append(1, 2, 0, () => asks && store.read("n1", "next", 0))]
    assert.deepStrictEqual(explain(conflict, sends).cause, cause)
  })

  it.each([
    { crashes: true, kind: "reused-after-crash" },
    { crashes: false, kind: undefined }
  ])("is a crash between two sends to one node: $crashes", ({ crashes, kind }) => {
    const { append, explain, fault } = logs()
    const first = append(0, 1, 0)
    fault("crash", ["crashed", [crashes ? "n0" : "n1"]])
    assert.strictEqual(explain(conflict, [first, append(0, 2, 0)]).cause?.kind, kind)
  })
})

describe("the cause of a skipped record", () => {
  it.each([
    { offset: 1, said: "n0 returned a higher offset at 11.000 s, before n1 acknowledged offset 1 at 23.000 s." },
    { offset: 5, said: undefined }
  ])("is a later send, if that returned the skipped offset: $offset", ({ offset, said }) => {
    const { append, poll, skip } = logs()
    const polled = poll()
    append(1, 15, offset)
    assert.strictEqual(Finding.explanation(skip(polled)), said)
  })

  it("is a copy that arrived after the poll", () => {
    const { append, copy, poll, skip } = logs()
    append(1, 15, 1)
    const [deliver, polled] = [copy(false), poll()]
    deliver()
    assert.strictEqual(
      Finding.explanation(skip(polled)),
      "n0 returned a higher offset at 24.000 s, but the record with offset 1 from n1 reached it only afterwards, at 25.000 s."
    )
  })

  it("is unknown if the copy arrived in time", () => {
    const { append, copy, poll, skip } = logs()
    append(1, 15, 1)
    copy(true)
    assert.isUndefined(skip(poll()).cause)
  })

  it("is unknown if the node fetches records, and did so only later", () => {
    const { append, ask, poll, skip } = logs()
    append(1, 15, 1)
    const polled = poll()
    ask("n0", "n1", { type: "page", key: "9" }, { type: "page_ok", records: [15] })
    assert.isUndefined(skip(polled).cause)
  })
})

describe("the cause of a commit that another node does not list", () => {
  it.each([
    { dest: "lin-kv", type: "read", kind: "kept-commit" },
    { dest: "lin-kv", type: "write", kind: undefined },
    { dest: "n1", type: "read", kind: undefined }
  ])("is that it never left its node, unless that node sent a $type to $dest: $kind", ({ dest, kind, type }) => {
    const { ask, call, explain, poll, send } = logs()
    const polled = poll(() => ask("c0", "n0", { type: "commit_offsets" }, { type: "commit_offsets_ok" }))
    send("n0", dest, { type, key: "9" })
    const list = call(1, { type: "list_committed_offsets" }, ["9"], { offsets: {} })
    const facts = { key: "9", node: "n1", acknowledger: "n0", committed: "0", since: polled.index, entry: list.index }
    assert.strictEqual(explain({ kind: "lost-commit", ...facts }, [polled, list]).cause?.kind, kind)
  })
})

describe("the cause of a listed offset that no client committed", () => {
  it.each([
    { listed: "4", said: "That is the last offset of a poll that n0 had answered at 11.000 s." },
    { listed: "3", said: undefined }
  ])("is a poll that ended at that offset: $listed", ({ listed, said }) => {
    const { call, explain } = logs()
    call(0, { type: "poll" }, [["poll"]], { msgs: { "9": [3, 4].map((offset) => [offset, 10 + offset]) } })
    const list = call(1, { type: "list_committed_offsets" }, ["9"], { offsets: { "9": Number(listed) } })
    const evidence = explain({ kind: "phantom-commit", key: "9", listed, entry: list.index }, [list])
    assert.strictEqual(Finding.explanation(evidence), said)
  })

  it("is also a poll that another node had forwarded", () => {
    const { ask, call, explain } = logs()
    ask("n1", "n0", { type: "poll" }, { type: "poll_ok", msgs: { "9": [[4, 14]] } })
    const list = call(1, { type: "list_committed_offsets" }, ["9"], { offsets: { "9": 4 } })
    const { cause } = explain({ kind: "phantom-commit", key: "9", listed: "4", entry: list.index }, [list])
    assert.deepInclude(cause, { kind: "polled-offset", node: "n0" })
  })
})

const register = () => {
  const run = script("lin-kv")
  return {
    ...run,
    write: (node: number) => run.call(node, { type: "write", key: 0, value: 4 }, [0, 4], {}),
    fetch: () => run.ask("n1", "n0", { type: "read", key: 0 }, { type: "read_ok", value: 3 }),
    staleRead: (write: Operation, during = () => {}, afterwards = () => {}) => {
      const read = run.call(1, { type: "read", key: 0 }, [0, null], { value: 3 }, [0, 3], {}, during)
      afterwards()
      const facts = { key: 0, f: "read", value: 3, isRefused: false, held: [[4]], before: 1, isShort: false }
      return run.explain({ kind: "nonlinearizable", ...facts, entry: read.index }, [write, read])
    }
  }
}

describe("the cause of a read of an old value", () => {
  it("is the earlier reply that the node answered from", () => {
    const { fetch, staleRead, write } = register()
    fetch()
    assert.strictEqual(
      Finding.explanation(staleRead(write(0))),
      "n1 answered at 23.000 s without waiting for another node or a store. It had last fetched that key at 0.000 s, " +
        'when n0 replied {"type":"read_ok","value":3}.'
    )
  })

  it("is found even if the write has no known outcome", () => {
    const { call, fetch, staleRead } = register()
    fetch()
    const write = call(0, { type: "write", key: 0, value: 4 }, [0, 4], {}, [0, 4], { type: "info" })
    assert.strictEqual(staleRead(write).cause?.kind, "cached-read")
  })

  it("is unknown if the node asked again", () => {
    const { fetch, staleRead, write } = register()
    fetch()
    assert.isUndefined(staleRead(write(0), fetch).cause)
  })

  it("is a write that reached the node only after the read", () => {
    const { send, staleRead, write } = register()
    const written = write(0)
    send("n0", "n1", { type: "hello" })
    const deliver = send("n0", "n1", { type: "copy", key: 0, value: 4 }, false)
    assert.strictEqual(
      Finding.explanation(staleRead(written, undefined, deliver)),
      "n1 answered without waiting for another node or a store. n0 had acknowledged 4 at 11.000 s, but that write " +
        "reached n1 only at 26.000 s."
    )
  })

  it.each([
    { body: { type: "copy", key: 0, value: 4 }, arrives: false, kind: "missed-write" },
    { body: { type: "copy", key: 0, value: 4 }, arrives: true, kind: undefined },
    { body: { type: "copy", packed: "0=4" }, arrives: true, kind: undefined }
  ])("is a missed write only if no message can have brought it: $body, $arrives", ({ arrives, body, kind }) => {
    const { send, staleRead, write } = register()
    const written = write(0)
    send("n0", "n1", body, arrives)
    assert.strictEqual(staleRead(written).cause?.kind, kind)
  })

  it("is unknown if the node itself acknowledged the write", () => {
    const { staleRead, write } = register()
    assert.isUndefined(staleRead(write(1)).cause)
  })
})

/** A register with a write of 3 that n0 answers with an error, perhaps after n1 has confirmed the write. */
const failing = () => {
  const run = register()
  const request = { type: "write", key: 0, value: 3 }
  return {
    ...run,
    succeed: () => run.call(1, request, [0, 3], {}),
    fail: (code: number, during = () => {}) =>
      run.call(0, request, [0, 3], { type: "error", code }, [0, 3], { type: "fail" }, during),
    forward: () => run.ask("n0", "n1", request, { type: "write_ok" }, false)
  }
}

describe("the cause of a read of a value whose write failed", () => {
  const assumption = "That assumes that failed operations have no effect. But n0 answered"

  it("is that write if no other operation wrote the value", () => {
    const { fail, staleRead, write } = failing()
    const written = write(1)
    fail(11)
    assert.strictEqual(
      Finding.explanation(staleRead(written)),
      `${assumption} {"type":"write","key":0,"value":3} with error 11 at 23.000 s, and only failed operations wrote that value.`
    )
  })

  it("is that write if another server had confirmed it", () => {
    const { fail, forward, staleRead, succeed, write } = failing()
    succeed()
    const written = write(1)
    fail(11, forward)
    assert.strictEqual(
      Finding.explanation(staleRead(written)),
      `${assumption} {"type":"write","key":0,"value":3} with error 11 at 35.000 s, although n1 had executed it.`
    )
  })

  it("is unknown if an earlier write of that value succeeded", () => {
    const { fail, staleRead, succeed, write } = failing()
    succeed()
    const written = write(1)
    fail(11)
    assert.isUndefined(staleRead(written).cause)
  })

  it("is unknown if the write was refused, or replaced before the read", () => {
    const [refused, replaced] = [failing(), failing()]
    const written = refused.write(1)
    refused.fail(22)
    assert.isUndefined(refused.staleRead(written).cause)
    replaced.fail(11, replaced.forward)
    assert.isUndefined(replaced.staleRead(replaced.write(1)).cause)
  })
})

const relay = (arrives: boolean) => {
  const { call, explain, send } = script("broadcast")
  call(0, { type: "broadcast", message: 7 }, 7, {})
  send("n0", "n1", { type: "news", value: 7 }, false)()
  send("n1", "n2", { type: "news", value: 7 }, arrives)
  return Finding.explanation(explain({ kind: "too-slow" }, [], { nodeCount: 3, concurrency: 3 }))
}

describe("the cause of slow values", () => {
  it("is the route of a value to the last node, with the time that it waited", () => {
    assert.strictEqual(
      relay(true),
      "For example, 7 took 3.000 s and 2 hops from n0 to n2, and waited at nodes for 2.000 s of that. " +
        "The measured latency can be lower, because it ends at the last read that lacked the value."
    )
  })

  it("is unknown if no value is seen to reach every node", () => {
    assert.isUndefined(relay(false))
  })
})

describe("the cause of too many messages", () => {
  it("is the share that repeats acknowledged values, with their replies", () => {
    const { call, explain, send } = script("broadcast")
    call(0, { type: "broadcast", message: 7 }, 7, {})
    for (let round = 0; round < 50; round++) {
      send("n0", "n1", { type: "news", value: 7, msg_id: round })
      send("n1", "n0", { type: "news_ok", in_reply_to: round })
    }
    assert.strictEqual(
      Finding.explanation(explain({ kind: "too-many-messages", measured: 100, limit: 30 })),
      '98 % repeat values that were acknowledged, or answer such a message. One of them is {"type":"news","value":7} from n0 to n1.'
    )
  })

  it("is the share of repeats even if all requests have the same msg_id", () => {
    const { call, explain, send } = script("broadcast")
    const values = [7, 8, 9]
    values.forEach((message) => call(0, { type: "broadcast", message }, message, {}))
    for (let round = 0; round < 50; round++) {
      values.forEach((value) => send("n0", "n1", { type: "news", value, msg_id: 1 }, true, 1000))
      values.forEach(() => send("n1", "n0", { type: "news_ok", in_reply_to: 1 }, true, 1000))
    }
    assert.match(
      Finding.explanation(explain({ kind: "too-many-messages", measured: 100, limit: 30 }))!,
      /^98 % repeat values that were acknowledged/
    )
  })

  it("is the message that a node repeats to a node that it cannot reach", () => {
    const { explain, fault, send } = script("broadcast")
    // The most frequent message arrives, but most messages do not.
    Array.from({ length: 5 }, () => send("n1", "n0", { type: "hello" }))
    fault("partition", cut, () =>
      [7, 7, 7, 7, 8, 8].forEach((value, msg_id) => send("n0", "n1", { type: "news", value, msg_id }, false))
    )
    assert.match(
      Finding.explanation(explain({ kind: "endless-messages", count: 4 }))!,
      /^n0 sent n1 \{"type":"news","value":7\} at least 4 times, and none of these arrived: n0 was cut off from n1\.$/
    )
  })
})
