import { afterAll, assert, it } from "@effect/vitest"
import { Effect } from "effect"
import * as JudgedTest from "../../../run/JudgedTest.ts"
import { nodeOf, removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

/** A node that answers no `echo`, and prints heartbeats instead. It prints `end` only before the next heartbeat. */
const beating = (end: string): string =>
  nodeOf(
    "new Promise(() => { timer ??= setInterval(beat, 50) })",
    `let timer, beats = 0
     const message = JSON.stringify({ src: "n0", dest: "n0", body: { type: "beat" } })
     const beat = () => process.stdout.write((beats++ === 0 ? "" : ${JSON.stringify(end)}) + message)`
  )

const pausedToTheEnd = [{ what: "pause", atMillis: 1000, nodes: ["n0"] }] as const

it.effect.each([
  { node: "is in the middle of a line", end: "\n", interventions: [], isBlamed: false },
  { node: "is paused in the middle of a line", end: "\n", interventions: pausedToTheEnd, isBlamed: false },
  { node: "omits its newlines", end: "", interventions: [], isBlamed: true },
  { node: "omits its newlines and is paused", end: "", interventions: pausedToTheEnd, isBlamed: true }
])("a node that $node when the test ends gets unfinished-output: $isBlamed", ({ end, interventions, isBlamed }) =>
  Effect.gen(function* () {
    const { result } = yield* JudgedTest.run(
      { program: write({ "node.mjs": beating(end) }) },
      { workload: "echo", nodeCount: 1, timeLimit: "3 seconds", interventions }
    )
    assert.strictEqual(
      result.warnings.some(({ name }) => name === "unfinished-output"),
      isBlamed
    )
  })
)
