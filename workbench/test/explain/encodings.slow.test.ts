import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Evidence from "../../explain/Evidence.ts"
import * as InProcessTest from "../../run/InProcessTest.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { judge } from "../../run/TestResult.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as Watch from "../../world/guests/Watch.ts"
import { programNamed } from "../support/nodes/programs.ts"

const program = programNamed("encodings")

/** The explanations of a run, without the bodies of the nodes' own messages and the arguments in their variables. */
const explain = Effect.fnUntraced(function* (args: ReadonlyArray<string>, options: TestOptions.TestOptions) {
  const watch = Watch.make()
  const record = yield* InProcessTest.run({ program, args }, workloads.broadcast, options, { watch })
  const { anomalies, warnings } = judge("broadcast", options, record)
  const all = Evidence.select([...anomalies, ...warnings], {
    ...record,
    ...options,
    watch,
    workload: workloads.broadcast
  })
  const text = JSON.stringify(all.map(({ explanation, faults, message }) => ({ message, faults, explanation })))
  return JSON.parse(text, (name, value) =>
    name === "start" ? [] : typeof value === "string" && value.startsWith("tell ") ? "tell" : value
  )
})

const network = { loss: 0.3, duplicate: 0.3, reorder: 0.3 }

describe("a wrong node", () => {
  it.effect.each([
    { bug: "sends-once", nemesis: ["partition"] },
    { bug: "sends-once", nemesis: ["crash", "clock"] },
    { bug: "sends-once", faults: network },
    { bug: "repeats-last", nemesis: ["partition", "pause"], faults: network },
    { bug: "drops" },
    { bug: "keeps" }
  ] as const)(
    "gets the same steps and facts with text or Base64 in its messages, none about their content: %j",
    ({ bug, ...faults }) =>
      Effect.gen(function* () {
        let explained = 0
        // The low rate makes small runs, which show every step, and the high rate makes runs that leave steps out.
        for (const [seed, rate] of [4, 4, 20, 20, 4, 4].entries()) {
          const times = { timeLimit: "2 seconds", recovery: "1 second", nemesisInterval: "300 millis" } as const
          const options = TestOptions.make({
            nodeCount: 3,
            concurrency: 3,
            rate,
            seed: String(seed),
            ...times,
            ...faults
          })
          const expected = yield* explain([bug, "text"], options)
          assert.deepStrictEqual(yield* explain([bug, "base64"], options), expected)
          assert.notMatch(JSON.stringify(expected), /with the value/)
          explained += Number(/"facts":\["/.test(JSON.stringify(expected)))
        }
        assert.isAbove(explained, 1)
      })
  )
})
