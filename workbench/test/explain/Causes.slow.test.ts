import { assert, describe, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import * as Intervention from "../../world/faults/Intervention.ts"
import type { Evidence } from "../../explain/Evidence.ts"
import * as JudgedTest from "../../run/JudgedTest.ts"
import { programNamed } from "../support/nodes/programs.ts"

const programOf = (name: string) => ({ program: programNamed(name) })

/** Runs a program of the catalogue, and returns its first problem. */
const explain = Effect.fnUntraced(function* (name: string, settings: JudgedTest.Settings) {
  const { anomalies, warnings } = yield* JudgedTest.run(programOf(name), { nodeCount: 3, ...settings })
  const all = [...anomalies, ...warnings]
  const found = all.find((each) => each.name === "unanswered-final-read") ?? all[0]
  assert.isDefined(found)
  return {
    ...found!,
    cause: Object(found!.cause),
    shown: found!.messages.map(({ message: { body, dest, src } }) => `${src} ${dest} ${body.type}`)
  }
})

describe("the reason for an anomaly", () => {
  it.effect("is a request that a node repeats endlessly, with its reply", () =>
    Effect.gen(function* () {
      const { cause, explanation, name } = yield* explain("retries-cas-without-reading", {
        workload: "g-counter",
        rate: 100,
        timeLimit: "5 seconds"
      })
      assert.strictEqual(name, "endless-messages")
      assert.containSubset(cause, { kind: "repeated-message", isOneLink: true, dest: "seq-kv", body: { type: "cas" } })
      assert.containSubset(cause.returned, { src: "seq-kv", dest: cause.src, body: { type: "error", code: 22 } })
      assert.match(explanation!.steps[explanation!.decisive]!.text, /^cas .* ⇒ error 22/)
    })
  )

  it.effect("is a message that nodes send back and forth endlessly", () =>
    Effect.gen(function* () {
      const { cause, name } = yield* explain("replies-to-replies", { workload: "broadcast", timeLimit: "2 seconds" })
      assert.strictEqual(name, "endless-messages")
      const body = { type: "gossip", values: [0], in_reply_to: 0 }
      assert.strictEqual(cause.kind, "repeated-message")
      assert.deepStrictEqual([cause.body, cause.returned.body], [body, body])
    })
  )

  it.effect("names the request if its replies repeat endlessly", () =>
    Effect.gen(function* () {
      const { cause, name } = yield* explain("doubles-messages", {
        workload: "broadcast",
        timeLimit: "2 seconds",
        nodeCount: 2
      })
      assert.strictEqual(name, "endless-messages")
      assert.containSubset(cause, { kind: "repeated-message", body: { type: "pass_ok" }, asked: { type: "pass" } })
    })
  )

  it.effect("names the message that a loop of immediates sends into a partition", () =>
    Effect.gen(function* () {
      const interventions = Option.getOrThrow(Intervention.parseAll("0 cut n0 n1, 0 cut n1 n0"))
      const settings = { workload: "broadcast", timeLimit: "2 seconds", nodeCount: 2, interventions } as const
      const { cause, faults, name } = yield* explain("retries-without-delay", settings)
      assert.strictEqual(name, "endless-messages")
      assert.containSubset(cause, { kind: "repeated-in-vain", body: { type: "share" } })
      assert.strictEqual(cause.fault, faults![0]!.description)
    })
  )

  it.effect("is an older write that reached a store after a newer write, rather than a healed partition", () =>
    Effect.gen(function* () {
      // The first message whose delay matters is a write that changes the total.
      const late = Effect.fnUntraced(function* (nth: number) {
        const { anomalies } = yield* JudgedTest.run(programOf("resends-old-write"), {
          workload: "g-counter",
          nodeCount: 3,
          rate: 20,
          timeLimit: "5 seconds",
          network: "ideal",
          interventions: Option.getOrThrow(Intervention.parseAll(`delay n1 lin-kv ${nth} 2000, 4 cut n0 n1, 4.5 heal`))
        })
        return anomalies.find(({ name }) => name === "final-read-unacceptable")
      })
      let found: Evidence | undefined
      for (let nth = 1; nth < 60 && found === undefined; nth++) {
        found = yield* late(nth)
      }
      const { cause, faults, messages = [] } = found ?? {}
      const shown = messages.map(({ message: { body } }) => body.type)
      const { key, kind, newer, older } = Object(cause)
      assert.deepStrictEqual([kind, key, newer.node], ["overtaken-write", `"${older.node}"`, older.node])
      assert.isUndefined(faults)
      assert.include(shown.join(), "own_ok")
    })
  )

  it.effect("is an older write that reduced the stored total by exactly the missing amount", () =>
    Effect.gen(function* () {
      const { anomalies } = yield* JudgedTest.run(
        { ...programOf("resends-old-write"), args: ["seq-kv"] },
        {
          workload: "g-counter",
          nodeCount: 3,
          rate: 20,
          timeLimit: "5 seconds",
          network: "ideal",
          interventions: Option.getOrThrow(Intervention.parseAll("delay n1 seq-kv 11 2000"))
        }
      )
      const { cause, finding, messages = [] } = anomalies.find(({ name }) => name === "final-read-unacceptable") ?? {}
      assert.containSubset(cause, {
        kind: "overtaken-write",
        key: '"n1"',
        older: { node: "n1" },
        newer: { node: "n1" }
      })
      const [older, newer] = [Object(cause).older, Object(cause).newer].map(({ value }) => Number(value))
      const { expected, returned } = Object(finding)
      const right = returned + newer! - older!
      assert.deepStrictEqual(expected, [[right, right]])
      const writes = messages.filter(({ message: { body } }) => body.type === "write")
      assert.deepStrictEqual(
        writes.map(({ message: { body }, received, sent }) => [body["value"], received! - sent >= 2e9]),
        [
          [older, true],
          [newer, false]
        ]
      )
    })
  )

  it.effect("is a node that stopped answering, with the time at which it stopped", () =>
    Effect.gen(function* () {
      const { cause } = yield* explain("acknowledges-and-keeps-lock", {
        workload: "broadcast",
        rate: 5,
        timeLimit: "4 seconds",
        nodeCount: 5
      })
      assert.containSubset(cause, { kind: "silent-node", dest: "n3", faults: "none" })
      assert.strictEqual(Math.round(cause.since / 1e6), 1)
    })
  )

  it.effect("is an error that one node sent to another, if no operation succeeded", () =>
    Effect.gen(function* () {
      const { cause, name, shown } = yield* explain("peer-handler-throws", {
        workload: "g-counter",
        rate: 5,
        timeLimit: "2 seconds",
        nodeCount: 2
      })
      assert.strictEqual(name, "never-succeeded")
      assert.containSubset(cause, { kind: "failed-handler", src: "n0", dest: "n1", body: { type: "share" } })
      assert.strictEqual(cause.error, "total is not defined")
      assert.includeMembers(shown, ["n0 n1 share", "n1 n0 error"])
    })
  )

  it.effect("is a reply that came after the client had given up", () =>
    Effect.gen(function* () {
      const { cause, shown } = yield* explain("replies-late", {
        workload: "broadcast",
        rate: 5,
        timeLimit: "2 seconds",
        nodeCount: 1
      })
      assert.containSubset(cause, { kind: "late-reply", dest: "n0", body: { type: "broadcast" } })
      assert.deepStrictEqual(
        [cause.took, cause.waited].map((nanos) => Math.round(nanos / 1e6)),
        [6000, 5000]
      )
      assert.include(shown.join(), "broadcast_ok")
    })
  )
})
