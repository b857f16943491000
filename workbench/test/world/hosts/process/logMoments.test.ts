import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { NodeId } from "../../../../../src/protocol/NodeId.ts"
import type { JournalEntry } from "../../../../record/Journal.ts"
import * as Watch from "../../../../world/guests/Watch.ts"
import * as ProcessTest from "../../../../run/ProcessTest.ts"
import * as TestOptions from "../../../../run/TestOptions.ts"
import { workloads } from "../../../../workloads/Workloads.ts"
import { fixture } from "../../../support/world/hosts/processCluster.ts"

const entry = (millis: number, event: "send" | "recv", src: string, dest: string): JournalEntry => ({
  timeNanos: millis * 1e6,
  event,
  message: { id: 0, src: NodeId.make(src), dest: NodeId.make(dest), body: { type: "any" } },
  size: 0
})

const journal = [
  entry(100, "send", "c0", "n0"),
  entry(100, "recv", "c0", "n0"),
  entry(101, "send", "n0", "c0"),
  entry(101, "recv", "n0", "c0")
]

/** The position in the journal of a line that a node logs at this time. */
const positionOf = (node: string, millis: number): number => {
  const watch = Watch.make()
  Watch.noteLog(watch, node, ["a line"], { journal, timeNanos: millis * 1e6 })
  return watch.turns[0]!.position
}

describe("a log line of a process", () => {
  it("follows the request that has just arrived, even if the reply was read first", () => {
    assert.strictEqual(positionOf("n0", 102), 2)
  })

  it("follows all earlier messages if its node has not just received one", () => {
    assert.strictEqual(positionOf("n0", 500), 4)
    assert.strictEqual(positionOf("n1", 102), 4)
  })

  it.live("is recorded with its node, after the message that caused it", () =>
    Effect.gen(function* () {
      const program = { bin: process.execPath, args: [fixture("echo.mjs")] }
      const options = TestOptions.make({ nodeCount: 1, timeLimit: "1 second" })
      const { watch } = yield* ProcessTest.run(program, workloads.echo, options)
      const turn = watch?.turns.find(({ logged }) => logged.includes("echo node is n0"))
      assert.strictEqual(turn?.node, "n0")
      assert.isAtLeast(turn!.position, 2)
    }).pipe(Effect.provide(NodeServices.layer))
  )
})
