import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { describeProgram } from "../../support/cli/Bundle.ts"
import { parsed, temporaryDirectory } from "../../support/cli/Printed.ts"
import { run, start } from "../../support/cli/Process.ts"
import { assertAsUnshrunk, drawingNode, onlyRunIn, remarkOn, smallHeap } from "../../support/cli/stoppedShrinking.ts"

const remark = remarkOn("ran out of memory")

/** The arguments that follow a command. */
const nodeIn = (out) => ["--out", out, "--simulated", "--bin", drawingNode, "--", "arrays"]

describeProgram("a node that exhausts its memory only in a smaller test", (it) => {
  it.effect.each([
    { limit: "its thread's heap", kept: "arrays", env: smallHeap },
    { limit: "the memory of all nodes", kept: "buffers", env: {} }
  ])("has the report of --no-shrink and a remark, if the limit is $limit", ({ env, kept }) =>
    Effect.map(assertAsUnshrunk([drawingNode, "--", kept], remark, env), ({ page }) => assert.isNotEmpty(page.logs))
  )

  it.effect.each([
    { command: "test 3b --time-limit 2" },
    { command: "test 3b --time-limit 2 --test-count 3" },
    { command: "shrink 3b --time-limit 2 --seeds 1..3" },
    { command: "explore 3b --drops 1" },
    { command: "sweep 3b --time-limit 2 --seeds 1..1" }
  ])("has its steps printed and its run stored by $command", ({ command }) =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const { code, stderr, stdout } = yield* run([...command.split(" "), ...nodeIn(out)], smallHeap)
      assert.strictEqual(code, 1, stderr)
      assert.include(stdout, "WRONG")
      assert.include(stdout, `note: ${remark}`)
      assert.include((yield* onlyRunIn(out)).results.remarks, remark)
    })
  )

  it.effect("keeps its verdict if a stored run is shrunk", () =>
    Effect.gen(function* () {
      const [first, out] = [yield* temporaryDirectory, yield* temporaryDirectory]
      yield* run(["test", "3b", "--time-limit", "2", "--no-shrink", ...nodeIn(first)])
      const { code, stderr } = yield* run(["shrink", `${first}/latest`, "--out", out], smallHeap)
      assert.strictEqual(code, 1, stderr)
      assert.deepInclude((yield* onlyRunIn(out)).results, { valid: false, remarks: [remark] })
    })
  )

  it.effect("ends no other run of a pool, and still has no verdict in 3a, whose own cluster is that small", () =>
    Effect.gen(function* () {
      const args = ["test", "all", "--time-limit", "2", "--rate", "10", "--json", ...nodeIn(yield* temporaryDirectory)]
      const { code, stderr, stdout } = yield* run(args, smallHeap)
      assert.strictEqual(code, 1, stderr)
      const challengesWith = (has) => parsed(stdout).flatMap((report) => (has(report) ? report.challenge : []))
      assert.deepStrictEqual(
        challengesWith(({ remarks }) => remarks?.includes(remark)),
        ["3b", "3c", "3d", "3e"]
      )
      assert.deepStrictEqual(
        challengesWith(({ error }) => error?.startsWith("n0 was computing when")),
        ["3a"]
      )
      assert.includeMembers(
        challengesWith(({ smallest }) => smallest !== undefined),
        ["1", "2", "4", "6c"]
      )
    })
  )

  it.effect("leaves no port of its threads open, whether they were lost or ended with their pool", () =>
    Effect.gen(function* () {
      const preload = `--import ${import.meta.dirname}/../../fixtures/on-node/count-ports.mjs`
      const env = { NODE_OPTIONS: `${smallHeap.NODE_OPTIONS} ${preload}` }
      const { stderr } = yield* run(["test", "3b", "--time-limit", "2", ...nodeIn(yield* temporaryDirectory)], env)
      assert.match(stderr, /^0 of [2-9] ports are open$/m)
    })
  )

  it.effect("keeps its verdict under --watch", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const process = yield* start(["test", "3b", "--time-limit", "2", "--watch", ...nodeIn(out)], { env: smallHeap })
      const lines = []
      while (lines.at(-1)?.startsWith("Runs again when") !== true) {
        lines.push(yield* process.line)
      }
      assert.include(lines, `  note: ${remark}`)
      assert.isFalse((yield* onlyRunIn(out)).results.valid)
    })
  )
})
