import { assert, layer } from "@effect/vitest"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, FileSystem } from "effect"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { withoutThreads } from "../../../support/cli/withoutThreads.ts"
import { programNamed } from "../../../support/nodes/programs.ts"
import { awaitGone } from "../../../support/world/hosts/processCluster.ts"
import { testOf } from "../../../support/nodes/wrong/process/testOf.ts"

/** The error on stderr for each node that prevents a verdict. */
const problems = {
  "exits-at-once":
    "n0 exited with code 3, expected it to run until the test is over\n" +
    "Its last lines on stderr:\n  there is no configuration",
  "exits-later": "n0 exited with code 0, expected it to run until the test is over",
  "closes-stdout": "n0 closed its stdout, expected it to answer there until the test is over",
  "prints-binary":
    "n0 printed a line on stdout that is not JSON (what is meant for people belongs on stderr): " +
    String.raw`\u001b[2J\u0000` +
    String.raw`���\u0007`,
  "forges-senders":
    `n0 sent a message in another's name: expected "src":"n0", got "src":"n1": ` +
    '{"src":"n1","dest":"c1","body":{"type":"echo_ok","in_reply_to":2,"echo":"Please echo 33"}}',
  "nests-deeply":
    "n0 printed a line on stdout that is nested more than 1000 levels deep: " +
    `${'{"src":"n0","dest":"c1","body":{"type":"echo_ok","in_reply_to":2,"echo":'.padEnd(200, "[")}… (200074 characters)`
}

layer(NodeServices.layer, { excludeTestServices: true })("glomers test --bin", (it) => {
  it.effect.each(Object.entries(problems))("says in one line what a node does wrong: %s", ([name, problem]) =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* testOf(name), {
        code: 2,
        stdout: "",
        stderr: `glomers: challenge 1, seed 0: ${problem}\n`
      })
    })
  )

  it.effect("does not call a node silent that answers init with an error", () =>
    Effect.gen(function* () {
      const { code, stderr } = yield* testOf("refuses-init")
      assert.strictEqual(code, 2)
      assert.include(stderr, ": n0 answered init with an error: no reply from seq-kv\n")
    })
  )

  it.effect("shows the init of a node that crashes before the first operation, and keeps the run", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const program = programNamed("crashes-after-init")
      const { code, stderr } = yield* invoke(["test", "2", "--bin", program, "--node-count", "2", "--out", out])
      assert.strictEqual(code, 2)
      assert.match(stderr, /: n0 was ended by SIGSEGV, .*\n.* -g -fsanitize=address/)
      assert.match(stderr, /→ n0 +init .*"n0", "n1".*(⇒ ok|\n.* init_ok)\n[^]*\nThe run and its logs are in /)
      assert.isTrue(yield* (yield* FileSystem.FileSystem).exists(`${out}/latest/results.json`))
    })
  )

  it.effect.each(["--no-shrink", "--simulated"])("says that a node sends before it knows its name: %s", (flag) =>
    Effect.gen(function* () {
      const { code, stderr } = yield* withoutThreads(yield* temporaryDirectory)(testOf("sends-before-init", flag))
      assert.strictEqual(code, 2)
      assert.match(stderr, /src is missing: .*\}\. It had not answered init yet, so it may not know its name\. Start /)
    })
  )

  it.effect.each(["leaves-a-daemon", "ignores-signals"])(
    "exits soon after a test, and leaves no process of the node behind: %s",
    (name) =>
      Effect.gen(function* () {
        const { code, stderr } = yield* testOf(name, "--log-stderr", "--json")
        assert.strictEqual(code, 0)
        const id = Number(/n0: \w+ (\d+)/.exec(stderr)?.[1])
        yield* awaitGone(id)
      })
  )
})
