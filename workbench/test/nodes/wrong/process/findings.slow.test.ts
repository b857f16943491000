import { assert, layer } from "@effect/vitest"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { testOf } from "../../../support/nodes/wrong/process/testOf.ts"

/** The warning on stdout for each node that leaves requests unanswered. */
const warnings = {
  "answers-others":
    "unmatched-reply: n0 sent c1 an echo_ok to a request that c1 did not make, " +
    '"in_reply_to":1002, expected "in_reply_to":2, the msg_id of its request.',
  "prints-half-a-line":
    "unfinished-output: n0 has printed 19 characters on stdout without a newline, which must end each message: " +
    '{"src":"n0","dest":.'
}

layer(NodeServices.layer, { excludeTestServices: true })("glomers test --bin", (it) => {
  it.effect.each(Object.entries(warnings))("explains why a node is silent: %s", ([name, warning]) =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* testOf(name)
      assert.deepStrictEqual([code, stderr], [0, ""])
      assert.include(stdout, `\n    warning: ${warning}\n`)
    })
  )

  it.effect("gives up on a line that never ends", () =>
    Effect.gen(function* () {
      const { code, stderr } = yield* testOf("never-ends-a-line")
      assert.strictEqual(code, 2)
      const problem = "n0 printed more than 67108864 characters on stdout without a newline"
      assert.strictEqual(stderr, `glomers: challenge 1, seed 0: ${problem}: ${"la".repeat(100)}…\n`)
    })
  )

  it.effect("gives up on a node that is silent for ten seconds", () =>
    Effect.gen(function* () {
      const { code, stderr } = yield* testOf("is-silent")
      assert.strictEqual(code, 2)
      assert.strictEqual(
        stderr,
        "glomers: challenge 1, seed 0: n0 did not answer init: no reply to init from n0 within 10s; " +
          "it has printed nothing on stdout: it starts too slowly, its code that replies is not reached, or its output is buffered and has to be flushed after each message\n"
      )
    })
  )

  it.effect("reads all of a node's logs, so heavy logging does not harm a test", () =>
    Effect.gen(function* () {
      const { code, stderr } = yield* testOf("floods-stderr")
      assert.deepStrictEqual([code, stderr], [0, ""])
    })
  )
})
