import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Evidence } from "../../explain/Evidence.ts"
import { withEvidence } from "../../run/judgeWithEvidence.ts"
import * as ProcessTest from "../../run/ProcessTest.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { judge } from "../../run/TestResult.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as Watch from "../../world/guests/Watch.ts"
import { claimOf } from "../support/explain/claims.ts"
import { explain } from "../support/explain/mistakes.ts"
import { script } from "../support/explain/script.ts"
import { programNamed } from "../support/nodes/programs.ts"

/** The steps of an anomaly, each with the body of its message, and its facts. */
const shown = (all: ReadonlyArray<Evidence>, name: string) => {
  const { explanation, finding, messages } = all.find((each) => each.name === name)!
  const bodyOf = (id?: number) => messages.find(({ message }) => message.id === id)?.message.body
  const steps = explanation!.steps.map((step) => Object.assign({ body: Object(bodyOf(step.message?.id)) }, step))
  return {
    finding: Object(finding),
    steps,
    claims: explanation!.facts.map(claimOf),
    decisive: steps[explanation!.decisive]!
  }
}

describe("the steps of a run that was not shrunk", () => {
  it.effect("show each lost message with the missing value by itself, and say that none followed", () =>
    Effect.gen(function* () {
      const { all, record } = yield* explain("sends-once", "broadcast", { nemesis: ["partition"], nodeCount: 2 })
      const { claims, decisive, finding, steps } = shown(all, "lost")
      const sent = record.journal.filter(
        ({ event, message }) =>
          event === "send" && message.dest === finding.node && message.body["message"] === finding.value
      )
      const lost = steps.filter(({ message }) => message?.fate === "lost")
      assert.deepStrictEqual(
        lost.map(({ message, repeats }) => [message!.id, repeats]),
        sent.map(({ message }) => [message.id, 0])
      )
      assert.strictEqual(decisive, lost[0])
      assert.deepInclude(claims[0], { kind: "absent", node: finding.node, value: finding.value, isOver: true })
    })
  )

  it.effect("show an addition at another node, of which the reader cannot have known", () =>
    Effect.gen(function* () {
      const { claims, finding, steps } = shown(
        (yield* explain("adds-alone", "g-counter")).all,
        "final-read-unacceptable"
      )
      assert.deepInclude(claims[0], { kind: "unaware", node: finding.node })
      const { body, node } = steps[claims[0]!.steps[0]!]!
      assert.isAbove(body.delta, 0)
      assert.notStrictEqual(node, finding.node)
    })
  )

  it.effect("show an addition that was acknowledged although the store had refused it", () =>
    Effect.gen(function* () {
      const { all } = yield* explain("ignores-failed-cas", "g-counter", { latency: "20 millis" })
      const types = shown(all, "final-read-unacceptable").steps.flatMap(({ answer, message }) => [
        message?.type,
        answer?.type
      ])
      assert.includeOrderedMembers(
        types.filter((type) => /add|error/.test(`${type}`)),
        ["add", "error", "add_ok"]
      )
    })
  )

  it.effect.each(["1", "2", "3"])("show a write that lowered a total, and what led to it: seed %s", (seed) =>
    Effect.gen(function* () {
      const { all } = yield* explain("keeps-target-of-cas", "g-counter", { latency: "20 millis", concurrency: 3, seed })
      const { steps } = shown(all, "final-read-unacceptable")
      const writes = steps.filter(({ body }) => body.type === "cas")
      const lowering = writes.find(({ body, changes }) => body.to < body.from && changes.length > 0)!
      const [own, others] = [true, false].map((isOwn) =>
        writes.filter(({ message }) => (message!.src === lowering.message!.src) === isOwn)
      )
      const failed = own!.find(({ body, changes }) => body.to === lowering.body.to && changes.length === 0)!
      const addition = steps.find(({ body }) => body.type === "add")!
      assert.deepStrictEqual(
        [addition.node, addition.body.delta],
        [failed.message!.src, failed.body.to - failed.body.from]
      )
      assert.isTrue(others!.some(({ body }) => body.to === lowering.body.from))
    })
  )

  it.effect("show the later value that passed over the missing one, and the exchange that was under way", () =>
    Effect.gen(function* () {
      const { all } = yield* explain("clears-batch-late", "broadcast", {
        nodeCount: 2,
        latency: "60 millis",
        seed: "2"
      })
      const { finding, steps } = shown(all, "lost")
      const [before, after] = steps.filter(({ body }) => body.type === "batch").map(({ body }) => body.messages[0])
      assert.isBelow(before, finding.value)
      assert.isAbove(after, finding.value)
      assert.isTrue(steps.some(({ answer, message }) => [answer?.type, message?.type].includes("batch_ok")))
    })
  )

  it.effect("show the send of a record that has two offsets, and both requests that appended it", () =>
    Effect.gen(function* () {
      const { all } = yield* explain("repeats-send", "kafka", { nodeCount: 2, latency: "60 millis" })
      const { claims, finding, steps } = shown(all, "duplicate")
      const sends = steps.filter(({ body }) => body.key === finding.key && body.msg === finding.value)
      assert.deepStrictEqual(
        sends.map(({ node }) => node),
        ["n1", "n0", "n0"]
      )
      assert.deepStrictEqual(
        claims[0]!.steps.map((at) => steps[at]),
        sends.slice(1)
      )
    })
  )

  it.effect("show the lost message for which a node waits while it leaves a request unanswered", () =>
    Effect.gen(function* () {
      const { all } = yield* explain("asks-n0-for-ids", "unique-ids", { nemesis: ["partition"], availability: "total" })
      const sent = shown(all, "unavailable").steps.flatMap(({ answer, message }) => [message?.fate, answer?.fate])
      assert.include(sent, "lost")
    })
  )

  it.effect("blame the poll that passed over a lost record", () =>
    Effect.gen(function* () {
      const { all } = yield* explain("skips-first-record", "kafka", {
        nodeCount: 1,
        rate: 100,
        concurrency: 2,
        seed: "0"
      })
      const { decisive, finding } = shown(all, "lost-write")
      assert.isTrue(decisive.isWrong)
      assert.isBelow(decisive.body.offsets[finding.key], finding.value)
    })
  )

  it.effect("blame the list that lacks a commit, and not the commit that follows it", () =>
    Effect.gen(function* () {
      const { all } = yield* explain("drops-commits", "kafka", { nodeCount: 1, rate: 100, concurrency: 2, seed: "0" })
      assert.strictEqual(shown(all, "lost-commit").decisive.body.type, "list_committed_offsets")
    })
  )
})

describe("a message that is too long for its step", () => {
  it("keeps the log and the records that the anomaly names", () => {
    const { call, explain } = script("kafka")
    const records = Array.from({ length: 40 }, (_, offset) => [offset, offset + 100])
    const msgs = Object.fromEntries(Array.from({ length: 20 }, (_, key) => [key, records]))
    const poll = call(0, { type: "poll", offsets: {} }, [["poll"]], { msgs })
    const facts = { key: "6", from: 121, to: 120, process: 0, entry: poll.index, isRepeated: false }
    const { steps } = explain({ kind: "int-nonmonotonic-poll", ...facts }, [poll]).explanation!
    assert.match(steps.at(-1)!.message!.text, / 6: \[\[0, 100\], …19 more, \[20, 120\], \[21, 121\], …/)
  })

  it("is not said to overlap with another request if no request of its kind succeeded", () => {
    const { call, explain } = script("broadcast")
    const refusal = { type: "error", code: 10 }
    const inner = () => void call(0, { type: "read" }, null, refusal)
    const read = call(0, { type: "read" }, null, refusal, null, {}, inner)
    const { facts } = explain({ kind: "never-succeeded", f: "read", count: 2 }, [read]).explanation!
    assert.deepStrictEqual(facts, [])
  })

  it("keeps the reason at the end of an error", () => {
    const { call, explain } = script("broadcast")
    const read = call(0, { type: "read" }, null, { type: "error", code: 13, text: `${"x".repeat(900)} the reason` })
    const { steps } = explain({ kind: "unanswered-final-read", node: "n0" }, [read]).explanation!
    assert.match(steps.at(-1)!.message!.text, /^error 13 "x+…x+ the reason"$/)
  })
})

describe("the name of a message's only field", () => {
  it.each([
    ["is left out if a node forwards it unchanged", "message", ["broadcast 7", "broadcast 7"]],
    ["is shown if two messages differ in nothing else", "value", ["broadcast message=7", "broadcast value=7"]]
  ])("%s", (_, name, expected) => {
    const { ask, call, explain } = script("broadcast")
    const forward = () => ask("n0", "n1", { type: "broadcast", [name]: 7 }, { type: "broadcast_ok" })
    const write = call(0, { type: "broadcast", message: 7 }, 7, {}, 7, {}, forward)
    const read = call(1, { type: "read" }, null, { messages: [] }, [], { final: true })
    const finding = { kind: "lost", node: "n1", value: 7, since: write.index, entry: read.index }
    const { steps } = explain(finding, [write, read]).explanation!
    assert.deepStrictEqual(
      steps.flatMap(({ message }) => (message?.type === "broadcast" ? message.text : [])),
      expected
    )
  })
})

describe("the variables in the steps", () => {
  const few = { isWatched: true, rate: 10, nodeCount: 1 }

  it.effect("gain a key when a Map gets a function", () =>
    Effect.gen(function* () {
      const { steps } = shown((yield* explain("keeps-callbacks", "g-counter", few)).all, "final-read-unacceptable")
      const [first] = steps.flatMap(({ changes }) => changes)
      assert.deepInclude(first, { name: "callbacks[0]", after: Watch.unseen })
    })
  )

  it.effect("include those that are declared by destructuring", () =>
    Effect.gen(function* () {
      const { all } = yield* explain("repeats-send", "kafka", { ...few, nodeCount: 2, latency: "60 millis" })
      const names = all.flatMap(({ explanation }) =>
        explanation!.steps.flatMap(({ changes }) => changes.map(({ name }) => name))
      )
      assert.isTrue(names.some((name) => name.startsWith("logs[")))
    })
  )
})

describe("the log of a process", () => {
  it("is not shown as a timer if a line is read late", () => {
    const { call, explain } = script("g-counter")
    call(0, { type: "add", delta: 1 }, 1, {})
    const read = call(0, { type: "read" }, null, { value: 0 }, 0, { final: true })
    const watch = Watch.make()
    watch.turns.push({ node: "n0", position: 4, timeNanos: 15e9, logged: ["done"], isLate: false, variables: {} })
    const finding = { kind: "final-read-unacceptable", node: "n0", returned: 0, expected: [[1, 1]] } as const
    const { steps } = explain(finding, [read], { watch }).explanation!
    assert.deepStrictEqual(
      steps.flatMap(({ message, text }) => (message ? [] : text)),
      ["logs"]
    )
  })

  it.live("begins with the line that names the exception, which Python prints last", () =>
    Effect.gen(function* () {
      const program = { bin: process.execPath, args: [programNamed("throws-in-thread")] }
      const options = TestOptions.make({ nodeCount: 1, concurrency: 1, timeLimit: "200 millis" })
      const record = yield* ProcessTest.run(program, workloads.echo, options)
      const [first] = withEvidence(workloads.echo, options, record, judge("echo", options, record)).anomalies
      const exception = "TypeError: Object of type set is not JSON serializable"
      assert.strictEqual(first!.finding!.log![1]!.trim(), exception)
      assert.strictEqual(first!.explanation!.steps.flatMap(({ logged }) => logged)[0]!.text, exception)
    }).pipe(Effect.provide(NodeServices.layer))
  )
})

describe("the steps of a quorum read", () => {
  it.each([2, 4, 8])(
    "show all %i replies that came before the answer, although earlier writes fill the room",
    (count) => {
      const { ask, call, explain } = script("lin-kv")
      const peers = Array.from({ length: count }, (_, at) => `n${at + 1}`)
      const round = (type: string) => () =>
        peers.forEach((peer) => ask("n0", peer, { type }, { type: `${type}_ok`, stamp: peer }))
      const writes = [1, 2, 3, 4, 5, 6].map((value) =>
        call(0, { type: "write", key: 0, value }, [0, value], {}, [0, value], {}, round(`keep${value}`))
      )
      for (let other = 0; other < 12; other++) {
        call(1, { type: "write", key: 1, value: 0 }, [1, 0], {})
      }
      const read = call(0, { type: "read", key: 0 }, [0, null], { value: 1 }, [0, 1], {}, round("ask"))
      const facts = { key: 0, f: "read", value: 1, isRefused: false, held: [[6]], before: 6, isShort: false }
      const { messages } = explain({ kind: "nonlinearizable", ...facts, entry: read.index }, [...writes, read], {
        nodeCount: count + 1
      })
      assert.deepStrictEqual(
        messages.flatMap(({ message }) => (message.body.type === "ask_ok" ? message.src : [])),
        peers
      )
    }
  )
})
