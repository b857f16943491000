import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { readFileSync } from "node:fs"
import * as Finding from "../../checkers/findings/Finding.ts"
import * as Evidence from "../../explain/Evidence.ts"
import * as EvidenceText from "../../explain/EvidenceText.ts"
import type { Operation } from "../../record/History.ts"
import { workloads } from "../../workloads/Workloads.ts"
import { claimOf, noteOf } from "../support/explain/claims.ts"
import { script } from "../support/explain/script.ts"

const cut = ["isolated", { n0: ["n1"], n1: ["n0"] }]
const news = { type: "news", value: 7 }
const three = { nodeCount: 3, concurrency: 3 }

/** n0 is sent 7, and later `reader` lacks it. With `more` other operations before, the run is not small. */
const lose = (
  between: (run: ReturnType<typeof script>) => unknown,
  { more = 0, reader = 1, ...setting } = {} as Lose
) => {
  const run = script("broadcast")
  Array.from({ length: more }, () => run.call(0, { type: "read" }, null, { messages: [] }, []))
  const sent = run.call(0, { type: "broadcast", message: 7 }, 7, {})
  between(run)
  const read = run.call(reader, { type: "read" }, null, { messages: [] }, [], { final: true })
  const facts = { node: `n${reader}`, value: 7, known: sent.index, began: read.index, alike: undefined }
  return run.explain({ kind: "lost", wasAcknowledged: true, ...facts }, [sent, read], setting)
}
type Lose = Partial<Evidence.Setting> & { readonly more?: number; readonly reader?: number }

/** The steps between the write with its reply and the read with its reply. */
const middle = ({ explanation }: Evidence.Evidence) =>
  explanation!.steps
    .slice(2, -2)
    .map(({ event, message, notes }) => [message?.text ?? `${event!.kind} ${event!.nodes}`, notes.map(noteOf)].flat())

const one = (fate: string, step: number) => [{ fate, count: 1, steps: [step], isWhole: true }]

describe("the facts about a write", () => {
  it.each([
    {
      what: "sent nothing",
      between: () => {},
      claim: { kind: "unaware", node: "n1", steps: [0], src: "n0", counts: [] }
    },
    {
      what: "sent a message that was lost",
      between: ({ fault, send }) => fault("partition", cut, () => send("n0", "n1", news, false)),
      claim: { kind: "unaware", node: "n1", steps: [0], src: "n0", counts: one("lost", 3), isOver: false }
    },
    {
      what: "sent a message that is still in flight",
      between: ({ send }) => send("n0", "n1", news, false),
      claim: { kind: "unaware", node: "n1", steps: [0], src: "n0", counts: one("not arrived", 2) }
    },
    {
      what: "told a node that had spoken to the reader only before",
      between: ({ send }) => [send("n2", "n1", news), send("n0", "n2", news)],
      claim: { kind: "unaware", node: "n1", steps: [0], nodes: ["n2"], counts: [] }
    },
    {
      what: "told a node that then sent anything to the reader",
      between: ({ send }) => [send("n0", "n2", { type: "hello" }), send("n2", "n1", { type: "hello" })],
      claim: undefined
    },
    {
      what: "sent the value in a message that arrived twice",
      between: ({ send }) => send("n0", "n1", news)(),
      claim: { kind: "arrived", node: "n1", value: 7, counts: one("arrived", 2) }
    },
    {
      what: "sent a message that may hold the value in another form",
      between: ({ send }) => send("n0", "n1", { type: "news", value: "seven" }),
      claim: { kind: "reached", src: "n0", node: "n1", steps: [0], counts: one("arrived", 2) }
    },
    {
      what: "lost the value, and then sent other messages",
      between: ({ fault, send }) => [
        fault("partition", cut, () => send("n0", "n1", news, false)),
        send("n0", "n1", { type: "hello" })
      ],
      claim: { kind: "absent", node: "n1", value: 7, src: "n0", counts: one("lost", 3), isOver: true }
    },
    {
      what: "sent the value to a node that passed on something else",
      between: ({ send }) => [send("n0", "n2", news), send("n2", "n1", { type: "hello" })],
      claim: { kind: "absent", node: "n1", value: 7, nodes: ["n2"], counts: [] }
    },
    {
      what: "wrote to a store to which the reader only wrote",
      between: ({ store }) => [store.write("n0", "a", 7), store.write("n1", "b", 1)],
      claim: { kind: "unaware", node: "n1", steps: [0], nodes: ["lin-kv"], counts: [] }
    },
    {
      what: "told the reader, which then restarted",
      between: ({ fault, send }) => {
        send("c8", "n1", { type: "init" })
        send("n0", "n1", news)
        fault("crash", ["crashed", ["n1"]], () => send("c9", "n1", { type: "init" }))
      },
      claim: { kind: "erased", node: "n1", writes: [0], nodes: ["n1"], steps: [4] }
    }
  ] satisfies ReadonlyArray<{ what: string; between: Parameters<typeof lose>[0]; claim: object | undefined }>)(
    "say what the reader could know if the writer $what",
    ({ between, claim }) => {
      const claims = lose(between, three).explanation!.facts.map(claimOf)
      assert.lengthOf(claims, claim === undefined ? 0 : 1)
      claims.forEach((each) => assert.deepInclude<object>(each, claim!))
    }
  )
})

describe("the steps of a small run", () => {
  it("fold repetitions, and mark a duplicate", () => {
    const evidence = lose(({ send }) => {
      Array.from({ length: 50 }, (_, msg_id) => send("n0", "n1", { ...news, msg_id }))
      send("n1", "n0", { type: "hello" })()
    })
    assert.deepStrictEqual(middle(evidence), [
      ["news 7", { kind: "same", count: "49", time: "61.000" }],
      ["hello"],
      ["hello", { kind: "duplicate" }, { kind: "sent", time: "62.000" }]
    ])
    assert.strictEqual(evidence.explanation!.leftOut, 0)
  })

  it("name each fault, and the fault that lost a message", () => {
    const evidence = lose(({ fault, send }) => {
      fault("clock", ["skewed", { n1: { aheadMillis: -500, driftPpm: 0 } }], () => send("n1", "n0", { type: "hello" }))
      fault("partition", cut, () => send("n0", "n1", news, false))
    })
    assert.deepStrictEqual(middle(evidence), [
      ["other n1"],
      ["hello"],
      ["other n1"],
      ["cut n0,n1"],
      ["news 7", { kind: "lost" }],
      ["heal n0,n1"]
    ])
    assert.strictEqual(evidence.explanation!.steps[evidence.explanation!.decisive]!.text, "news 7")
    assert.deepStrictEqual(
      evidence.messages.flatMap(({ lostTo }) => lostTo ?? []),
      [evidence.faults!.find(({ name }) => name === "partition")!.description]
    )
  })

  it("say that a message arrives after a restart and before the setup", () => {
    const evidence = lose(({ fault, send }) => {
      send("c7", "n1", { type: "init" })
      fault("crash", ["crashed", ["n1"]], () => send("c8", "n1", { type: "init" }))
      send("n0", "n1", news)
      send("c9", "n1", { type: "topology" })
      send("n0", "n1", { type: "hello" })
    })
    assert.deepStrictEqual(middle(evidence).slice(-2), [
      ["news 7", { kind: "early", node: "n1", type: "topology" }],
      ["hello"]
    ])
  })

  it("show the data that a crash lost, and the files that it left on the disk", () => {
    const crash = {
      timeNanos: 22e9,
      files: [{ file: "log", lost: "unsynced" }],
      left: [{ file: "log", size: 0 }]
    } as const
    const evidence = lose(({ fault }) => fault("crash", ["crashed", ["n0"]]), { reader: 0, disks: { n0: [crash] } })
    assert.deepStrictEqual(middle(evidence), [
      [
        "crash n0",
        { kind: "unwritten", node: "n0", data: "unsynced", file: "log" },
        { kind: "disk", node: "n0", files: "log: empty" }
      ]
    ])
  })
})

describe("the steps of a large run", () => {
  const evidence = lose(
    ({ fault, send }) => {
      fault("partition", ["isolated", { n2: ["n3"] }], () => send("n3", "n2", news, false))
      fault("crash", ["crashed", ["n3"]])
      fault("partition", cut, () => send("n0", "n1", news, false))
      Array.from({ length: 200 }, (_, value) => [send("n0", "n1", { type: "news", value }), send("n2", "n3", news)])
    },
    { more: 20, nodeCount: 4, concurrency: 4 }
  )
  const { leftOut, steps, title } = evidence.explanation!

  it("are few, and account for every message and fault", () => {
    assert.isAtMost(steps.length, 15)
    const shown = steps.reduce((sum, { answer, repeats }) => sum + (1 + repeats) * (answer ? 2 : 1), 0)
    assert.strictEqual(shown + leftOut, 2 * 22 + 402 + 5)
    assert.deepStrictEqual(title.match(/\d+/g), [`${leftOut}`])
  })

  it("include only the faults that lost a shown message or struck a node of the proof", () => {
    assert.deepStrictEqual(
      steps.flatMap(({ event }) => (event ? `${event.kind} ${event.nodes}` : [])),
      ["cut n0,n1", "heal n0,n1"]
    )
  })
})

/** The `cas` steps of a node that sends 40 of them before a wrong answer. `codeOf` gives the errors of the store. */
const stepsWith = (codeOf: (from: number) => number | undefined, replyNanos: number) => {
  const { call, explain, send } = script("g-counter")
  const read = call(0, { type: "read" }, null, { value: 1 }, 1, {}, () => {
    for (let from = 0; from < 40; from++) {
      const reply = codeOf(from) === undefined ? { type: "cas_ok" } : { type: "error", code: codeOf(from) }
      send("n0", "lin-kv", { type: "cas", key: "k", from, to: from + 1, msg_id: 100 + from }, true, replyNanos)
      send("lin-kv", "n0", { ...reply, in_reply_to: 100 + from }, true, 0)
    }
  })
  const { steps } = explain({ kind: "impossible-read", node: "n0", returned: 1 }, [read]).explanation!
  return steps.flatMap(({ message, repeats, text }) =>
    message?.type === "cas" ? `${/from=\d+/.exec(text)![0]} and ${repeats} more` : []
  )
}

describe("calls that are folded", () => {
  it.each([0, 1e9])("have replies of one kind, if these take %d ns", (replyNanos) => {
    const steps = stepsWith((from) => ({ 5: 22, 9: 20 })[from], replyNanos)
    assert.deepStrictEqual(steps, [
      "from=0 and 36 more",
      "from=5 and 0 more",
      "from=9 and 0 more",
      "from=39 and 0 more"
    ])
  })

  it("do not include the last call before the wrong answer, even if it failed as the others did", () => {
    const steps = stepsWith(() => 22, 0)
    assert.deepStrictEqual(steps, ["from=0 and 38 more", "from=39 and 0 more"])
  })
})

describe("the steps of a large run with a store", () => {
  it("show the read of the wrong operation that came before the write of the same key", () => {
    const { ask, call, explain, store } = script("broadcast")
    Array.from({ length: 20 }, () => call(0, { type: "read" }, null, { messages: [] }, []))
    let read: Operation | undefined
    const sent = call(0, { type: "broadcast", message: 7 }, 7, {}, 7, {}, () => {
      read = call(1, { type: "read" }, null, { messages: [] }, [], {}, () => {
        Array.from({ length: 40 }, (_, key) => ask("n1", "lin-kv", { type: "read", key }, { type: "error", code: 20 }))
        ask("n0", "lin-kv", { type: "write", key: 30, value: 7 }, { type: "write_ok" })
        store.read("n1", "other", 0)
      })
    })
    const facts = { node: "n1", value: 7, known: sent.index, began: read!.index, alike: undefined }
    const { steps } = explain({ kind: "lost", wasAcknowledged: true, ...facts }, [sent, read!]).explanation!
    assert.include(
      steps.map(({ message }) => message?.text),
      "read 30"
    )
  })
})

const operation = (index: number, type: Operation["type"]): Operation => ({
  index,
  time: index,
  type,
  process: 0,
  f: "read",
  value: null
})

describe("the evidence of anomalies", () => {
  const history = [operation(0, "invoke"), operation(1, "ok")]
  const setting = { workload: workloads.broadcast, history, concurrency: 1, nodeCount: 1 }
  const lost = { name: "lost", message: "A value is lost.", operations: history }

  it("is the smallest proof of each kind with a count, smallest first, and last if it has no operations", () => {
    const others = [
      { ...lost, name: "never-read", operations: [] },
      { ...lost, operations: [...history, ...history] }
    ]
    const selected = Evidence.select(
      [...others, lost, { ...lost, name: "stale", operations: history.slice(1) }],
      setting
    )
    assert.deepStrictEqual(
      selected.map(({ count, name, operations }) => `${name} ${count} ${operations.length}`),
      ["stale 1 1", "lost 2 2", "never-read 1 0"]
    )
  })

  it("lists the operations of a history without messages", () => {
    assert.deepStrictEqual(EvidenceText.lines(Evidence.select([lost], setting)[0]!), [
      "  lost: A value is lost.",
      "    [0]   0.000 s    0 invoke read null",
      "    [1]   0.000 s    0 ok     read null"
    ])
  })

  it("names no fault that had ended before the operations of a history without messages", () => {
    const [evidence] = Evidence.select([lost], setting)
    const fault = { name: "partition", description: "n0 was deaf to n2", from: -2 }
    const linesWith = (to: number) => EvidenceText.lines({ ...evidence!, faults: [{ ...fault, to }] }).length
    assert.deepStrictEqual([linesWith(-1), linesWith(1)], [3, 5])
  })

  it("is a sentence of readable length, whatever values it quotes", () => {
    const [evidence] = Evidence.select([{ ...lost, message: `The value ${"x".repeat(1e6)} is lost.` }], setting)
    assert.isBelow(EvidenceText.lines(evidence!)[0]!.length, 1020)
  })

  it("is stored with messages of any form", () => {
    const evidence = lose(({ send }) => send("n0", "n1", { in_reply_to: "1", ratio: JSON.rawJSON("1.0") }))
    const stored = JSON.stringify(Schema.encodeSync(Evidence.Evidence)(evidence))
    assert.include(stored, '"body":{"in_reply_to":"1","ratio":1.0}')
  })

  it("keeps the cause with which an earlier release stored it", () => {
    const stored = JSON.parse(
      readFileSync(`${import.meta.dirname}/../fixtures/released/evidence/e12a08c5.json`, "utf8")
    )
    const evidence = Schema.decodeSync(Evidence.Evidence)(stored)
    assert.deepStrictEqual(Schema.encodeSync(Evidence.Evidence)(evidence), stored)
    assert.strictEqual(evidence.cause?.kind === "lost-messages" && evidence.cause.amount, 3)
    assert.match(Finding.lead(evidence), /^The final read .* expected 6\. The missing 3 was in a message to n0 that/)
  })
})

describe("the cause of a missed limit", () => {
  it("is the fastest chain of messages to the last node, whatever the messages say", () => {
    const { call, explain, send } = script("broadcast")
    call(0, { type: "broadcast", message: 7 }, 7, {})
    send("n0", "n1", { type: "news" }, false)()
    send("n1", "n2", { type: "news" })
    const route = { src: "n0", dest: "n2", hops: 2, took: 3e9, transit: 1e9 }
    assert.deepStrictEqual(explain({ kind: "too-slow" }, [], three).cause, { kind: "slow-route", value: 7, ...route })
    assert.isUndefined(explain({ kind: "too-slow" }, [], { nodeCount: 4, concurrency: 4 }).cause)
  })

  it("is the share of replies and of repetitions", () => {
    const { ask, explain } = script("broadcast")
    Array.from({ length: 50 }, () => ask("n0", "n1", news, { type: "news_ok" }))
    const { cause } = explain({ kind: "too-many-messages", measured: 100, limit: 30 })
    assert.containSubset(cause, { kind: "common-messages", src: "n0", dest: "n1", body: news })
    assert.containSubset(cause, { share: 50, replies: 50, repeated: 49 })
  })
})

const total = (during: (store: ReturnType<typeof script>["store"]) => unknown) => {
  const { call, explain, store } = script("g-counter")
  call(0, { type: "add", delta: 1 }, 1, {}, 1, {}, () => during(store))
  const read = call(0, { type: "read" }, null, { value: 1 }, 1, { final: true })
  return explain({ kind: "final-read-unacceptable", node: "n0", returned: 1, expected: [] }, [read]).cause?.kind
}

describe("the cause of a wrong total", () => {
  it("is the second write of two nodes that both read the key first", () => {
    const twice = total(({ read, write }) => [
      read("n0", "k", 0),
      read("n1", "k", 0),
      write("n0", "k", 1),
      write("n1", "k", 1)
    ])
    assert.strictEqual(twice, "blind-write")
  })

  it("is no write that followed a read of the last value, nor a write to a key that no node reads", () => {
    assert.isUndefined(total(({ read, write }) => [write("n0", "k", 1), read("n1", "k", 1), write("n1", "k", 2)]))
    assert.isUndefined(total(({ write }) => [write("n0", "k", 1), write("n1", "k", 2)]))
  })
})

describe("a record that no poll returned", () => {
  it.each([
    { poll: "a final poll that asked for it", offsets: { a: 0 }, isFinal: true, isBlamed: true },
    { poll: "a final poll of later offsets", offsets: { a: 1 }, isFinal: true, isBlamed: false },
    { poll: "a final poll of another log", offsets: { b: 0 }, isFinal: true, isBlamed: false },
    { poll: "an earlier poll, which may lag", offsets: { a: 0 }, isFinal: false, isBlamed: false }
  ])("is blamed on $poll: $isBlamed", ({ isBlamed, isFinal, offsets }) => {
    const { call, explain } = script("kafka")
    const sent = call(0, { type: "send", key: "a", msg: 7 }, [["send", "a", 7]], { offset: 0 })
    call(0, { type: "assign" }, ["a"], {}, ["a"], isFinal ? { "seek-to-beginning": true } : {})
    call(0, { type: "poll", offsets }, [["poll"]], { msgs: {} }, [["poll", {}]])
    const { steps } = explain({ kind: "unseen", key: "a", value: 7 }, [sent]).explanation!
    assert.strictEqual(
      steps.some(({ isWrong }) => isWrong),
      isBlamed
    )
  })
})

it("the steps show no change of the cuts after which the same links are cut", () => {
  const { explanation } = lose(({ fault, send }) =>
    fault("cut-a", cut, () => fault("cut-b", cut, () => send("n0", "n1", news, false)))
  )
  const faults = explanation!.steps.flatMap(({ event, text }) => (event ? text : []))
  assert.deepStrictEqual(faults, ["n0 is cut off from n1", "the network heals"])
})

it("the steps do not repeat a cut if the changes between its two times are left out", () => {
  const { explanation } = lose(({ fault }) => {
    const wait = () => fault("idle", ["paused", []])
    fault("crash", ["crashed", ["n2"]])
    fault("cut-a", cut, () => [1, 2, 3, 4].map(() => [fault("cut-b", ["isolated", { n2: ["n1"] }], wait), wait()]))
  }, three)
  const texts = explanation!.steps.map(({ text }) => text)
  assert.deepStrictEqual(
    texts.filter((text, at) => text === texts[at - 1]),
    []
  )
})
