import { assert, describe, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { fileURLToPath } from "node:url"
import * as Intervention from "../../world/faults/Intervention.ts"
import type { Evidence } from "../../explain/Evidence.ts"
import * as JudgedTest from "../../run/JudgedTest.ts"

const programOf = (name: string) => ({
  program: fileURLToPath(new URL(`../fixtures/explain/${name}.mjs`, import.meta.url))
})

/** Runs a program of the fixtures, and returns its first problem. */
const explain = Effect.fnUntraced(function* (name: string, settings: JudgedTest.Settings) {
  const { anomalies, warnings } = yield* JudgedTest.run(programOf(name), { nodeCount: 3, ...settings })
  const all = [...anomalies, ...warnings]
  const found = all.find((each) => each.name === "unanswered-final-read") ?? all[0]
  assert.isDefined(found)
  return {
    ...found!,
    shown: found!.messages.map(({ message: { body, dest, src } }) => `${src} ${dest} ${body.type}`)
  }
})

describe("the reason for an anomaly", () => {
  it.effect("is a request that a node repeats endlessly, with its reply", () =>
    Effect.gen(function* () {
      const { explanation, message, name } = yield* explain("cas-loop", {
        workload: "g-counter",
        rate: 100,
        timeLimit: "5 seconds"
      })
      assert.strictEqual(name, "endless-messages")
      assert.match(
        message,
        /: (n\d) sent seq-kv \{"type":"cas",.*seq-kv answered \{"type":"error","code":22,.*\1 sent it again\.$/
      )
      assert.match(explanation!.steps[explanation!.decisive]!.text, /^cas .* ⇒ error 22/)
    })
  )

  it.effect("is a message that nodes send back and forth endlessly", () =>
    Effect.gen(function* () {
      const { message, name } = yield* explain("pingpong", { workload: "broadcast", timeLimit: "2 seconds" })
      assert.strictEqual(name, "endless-messages")
      assert.match(
        message,
        /sent \{"type":"gossip","values":\[0\]\}\. n\d sent the same back, and n\d sent it again\.$/
      )
    })
  )

  it.effect("names the request if its replies repeat endlessly", () =>
    Effect.gen(function* () {
      const { message, name } = yield* explain("replies", {
        workload: "broadcast",
        timeLimit: "2 seconds",
        nodeCount: 2
      })
      assert.strictEqual(name, "endless-messages")
      assert.match(
        message,
        /sent (n\d )?\{"type":"pass_ok"\}, one of them in reply to \{"type":"pass","number":\d+\}\./
      )
    })
  )

  it.effect("names the message that a loop of immediates sends into a partition", () =>
    Effect.gen(function* () {
      const interventions = Option.getOrThrow(Intervention.parseAll("0 cut n0 n1, 0 cut n1 n0"))
      const settings = { workload: "broadcast", timeLimit: "2 seconds", nodeCount: 2, interventions } as const
      const { message, name } = yield* explain("busy-retry", settings)
      assert.strictEqual(name, "endless-messages")
      assert.match(message, /\{"type":"share","value":\d+\} at least \d+ times, and none of these arrived: .* cut off/)
    })
  )

  it.effect("is an older write that reached a store after a newer write, rather than a healed partition", () =>
    Effect.gen(function* () {
      // The first message whose delay matters is a write that changes the total.
      const late = Effect.fnUntraced(function* (nth: number) {
        const { anomalies } = yield* JudgedTest.run(programOf("late-write"), {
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
      const { faults, message = "", messages = [] } = found ?? {}
      const shown = messages.map(({ message: { body } }) => body.type)
      assert.match(
        message,
        /An older write undid a newer one: (n\d) wrote "\1" = (\d+) at .* after "\1" = (\d+), which/
      )
      assert.isUndefined(faults)
      assert.include(shown.join(), "own_ok")
    })
  )

  it.effect("is an older write that reduced the stored total by exactly the missing amount", () =>
    Effect.gen(function* () {
      const { anomalies } = yield* JudgedTest.run(
        { ...programOf("late-write"), args: ["seq-kv"] },
        {
          workload: "g-counter",
          nodeCount: 3,
          rate: 20,
          timeLimit: "5 seconds",
          network: "ideal",
          interventions: Option.getOrThrow(Intervention.parseAll("delay n1 seq-kv 11 2000"))
        }
      )
      const { message = "", messages = [] } = anomalies.find(({ name }) => name === "final-read-unacceptable") ?? {}
      const told =
        /returned (\d+), expected (\d+)\. .*: n1 wrote "n1" = (\d+) at .* only at .*, after "n1" = (\d+), which n1 wrote/
      const [read, right, older, newer] = told.exec(message)!.slice(1).map(Number)
      assert.strictEqual(newer! - older!, right! - read!)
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
      const { message } = yield* explain("hang", {
        workload: "broadcast",
        rate: 5,
        timeLimit: "4 seconds",
        nodeCount: 5
      })
      assert.match(
        message,
        /n3 has answered nothing since 0\.001 s, with no fault in force\. The first of \d+ requests/
      )
    })
  )

  it.effect("is an error that one node sent to another, if no operation succeeded", () =>
    Effect.gen(function* () {
      const { message, name, shown } = yield* explain("failed-handler", {
        workload: "g-counter",
        rate: 5,
        timeLimit: "2 seconds",
        nodeCount: 2
      })
      assert.strictEqual(name, "never-succeeded")
      assert.match(message, /n1 answered \{"type":"share","delta":\d\} from n0 with an error: total is not defined\.$/)
      assert.includeMembers(shown, ["n0 n1 share", "n1 n0 error"])
    })
  )

  it.effect("is a reply that came after the client had given up", () =>
    Effect.gen(function* () {
      const { message, shown } = yield* explain("late-reply", {
        workload: "broadcast",
        rate: 5,
        timeLimit: "2 seconds",
        nodeCount: 1
      })
      assert.match(
        message,
        /n0 answered \{.*"type":"broadcast"\} from c\d+ only after 6\.000 s, and clients wait for 5\.000 s\.$/
      )
      assert.include(shown.join(), "broadcast_ok")
    })
  )
})
