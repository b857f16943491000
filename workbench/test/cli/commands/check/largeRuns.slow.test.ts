import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { describeProgram } from "../../../support/cli/Bundle.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { run } from "../../../support/cli/Process.ts"

/** A history of unique ids in which every request is refused. */
const refusals = Effect.fnUntraced(function* (count: number) {
  const file = `${yield* temporaryDirectory}/refused.jsonl`
  const lines = Array.from({ length: 2 * count }, (_, index) => {
    const outcome = index % 2 === 0 ? { type: "invoke" } : { type: "fail", error: ["not-supported", "no handler"] }
    return `${JSON.stringify({ index, time: index * 1e6, process: 0, f: "generate", value: null, ...outcome })}\n`
  })
  yield* (yield* FileSystem.FileSystem).writeFileString(file, lines.join(""))
  return file
})

const smallHeap = { NODE_OPTIONS: "--max-old-space-size=48" }

describeProgram("a large run", (it) => {
  it.effect("in which 50,000 operations fail is invalid, and overflows no stack", () =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* invoke(["check", "-w", "unique-ids", yield* refusals(50_000)])
      assert.deepStrictEqual([code, stderr], [1, ""])
      assert.include(stdout, "never-succeeded")
    })
  )

  it.effect("that exhausts the heap of a worker thread ends the test with a message and exit code 2", () =>
    Effect.gen(function* () {
      const args = ["test", "6c", "--time-limit", "2000", "--seeds", "1..1", "--out", yield* temporaryDirectory]
      const { code, stderr } = yield* run([...args, "--json"], smallHeap)
      assert.match(stderr, /^glomers: the JavaScript heap ran out[^\n]* --time-limit [^\n]*\n$/)
      assert.strictEqual(code, 2)
    })
  )

  it.effect("that fits into a small heap is checked", () =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* run(["check", "-w", "unique-ids", yield* refusals(10_000)], smallHeap)
      assert.deepStrictEqual([code, stderr], [1, ""])
      assert.include(stdout, "never-succeeded")
    })
  )
})
