import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { RunFailed, type TestReport } from "../../plan/TestReport.ts"
import * as RunOutcome from "../../plan/RunOutcome.ts"

const failed = (problem: string, node = "n0") =>
  new RunFailed({ challenge: "1", workload: "echo", strategy: null, seed: 1, node, problem, log: [] })

const judged = (valid: boolean): TestReport => ({
  challenge: "1",
  workload: "echo",
  strategy: null,
  seed: 1,
  valid,
  wallMillis: 5,
  results: { validity: valid },
  limits: [],
  strict: false,
  warnings: [],
  anomalies: [],
  version: "0.0.0",
  commit: "0123456789abcdef0123456789abcdef01234567"
})

/** A run in simulated time that lost a value, and for which a smallest run with as many faults was found. */
const lost = (faults: number): TestReport => {
  const smallest = { name: "lost", nodes: 2, operations: 1, faults, tried: 9, isMinimal: true, steps: [] }
  const anomalies = [{ name: "lost", message: "The value 1 is gone.", operations: [], messages: [], faults: [] }]
  const nodes = { kind: "guest", bin: "node.mjs" }
  return { ...judged(false), anomalies, nodes, smallest, stored: "my runs/echo" } as unknown as TestReport
}

describe("the outcome of a run", () => {
  it("tells the steps of the smallest run first, and the findings of the whole run in a line each", () => {
    const whole = lost(1)
    const evidence = { ...whole.anomalies[0]!, count: 1, messagesLeftOut: 0 }
    const explanation = { title: "The smallest run", start: [], steps: [], facts: ["It needs no fault."], hints: [] }
    const smallest = { ...whole.smallest!, evidence: { ...evidence, message: "0 is gone.", explanation } }
    const report = { ...whole, anomalies: [evidence], smallest } as unknown as TestReport
    assert.deepStrictEqual(
      RunOutcome.details(report, ["node", "glomers.mjs"]).split("\n").slice(1, -1).filter(Boolean),
      [
        "  lost: 0 is gone.",
        "  The smallest run:",
        "  - It needs no fault.",
        "  To run these steps again: node glomers.mjs replay 'my runs/echo/smallest'",
        "  In the whole run:",
        "    lost: The value 1 is gone."
      ]
    )
  })

  it("suggests finding the moment at which it went wrong, unless a single operation fails without faults", () => {
    assert.include(RunOutcome.details(lost(1)), "When it went wrong: ")
    assert.notInclude(RunOutcome.details(lost(0)), "When it went wrong: ")
  })

  it("says how to get the lines of a race if a layer failed with random orders of fibers", () => {
    const report = lost(0)
    const details = (kind: string, fibers: string) =>
      RunOutcome.details({ ...report, nodes: { kind, bin: "node.mjs" }, options: { fibers } } as unknown as TestReport)
    assert.include(details("layer", "random"), 'it.simulate and fibers: "random"')
    assert.notInclude(details("layer", "fifo"), "it.simulate")
    assert.notInclude(details("guest", "random"), "it.simulate")
  })
})

describe("the outcomes of several runs", () => {
  it.effect.each([
    { what: "all valid", outcomes: [judged(true), judged(true)], end: "" },
    { what: "one invalid", outcomes: [judged(true), judged(false)], end: "Invalid" },
    {
      what: "one failed",
      outcomes: [failed("ended"), judged(true)],
      end: "CannotRun 1 of 2 runs came to no verdict: n0 ended"
    },
    { what: "one failed and one invalid", outcomes: [failed("ended"), judged(false)], end: "Invalid" },
    {
      what: "all failed",
      outcomes: [failed("ended"), failed("ended", "n1")],
      end: "CannotRun no run came to a verdict: n0 ended"
    }
  ])("determine the command's exit code: $what", ({ end, outcomes }) =>
    RunOutcome.requireValid(outcomes).pipe(
      Effect.as(""),
      Effect.catchTags({
        Invalid: ({ _tag }) => Effect.succeed<string>(_tag),
        CannotRun: ({ _tag, text }) => Effect.succeed(`${_tag} ${text}`)
      }),
      Effect.map((ended) => assert.strictEqual(ended, end))
    )
  )
})
