/** The lines of `test` and `check` that state the fact which decides a case. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import { mkdirSync, rmSync, writeFileSync } from "node:fs"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { withoutThreads } from "../../../support/cli/withoutThreads.ts"
import { fixture } from "../../../support/world/hosts/processCluster.ts"

const test = Effect.fnUntraced(function* (program: string, line: string) {
  const out = yield* temporaryDirectory
  const own = ["--bin", fixture(program), "--simulated", "--no-shrink", "--out", out]
  return { ...(yield* withoutThreads(out)(invoke(["test", ...line.split(" "), ...own]))), run: `${out}/latest` }
})

layer(NodeServices.layer, { excludeTestServices: true })("glomers", (it) => {
  it.effect("names the possible causes if a node prints nothing", () =>
    Effect.map(test("no-dispatch.mjs", "1"), ({ stderr }) =>
      assert.include(stderr, "it starts too slowly, its code that replies is not reached, or its output is buffered")
    )
  )

  it.effect("says that requests between nodes get no reply with in_reply_to, although the run is valid", () =>
    Effect.gen(function* () {
      const tested = yield* test("unanswered-copy.mjs", "3b --node-count 2 --time-limit 1")
      for (const { code, stdout } of [tested, yield* invoke(["check", tested.run])]) {
        assert.strictEqual(code, 0)
        assert.include(stdout, "  note: No copy between nodes got a reply with in_reply_to")
      }
    })
  )

  it.effect("says that nothing succeeded while a majority was connected, although the run is valid", () =>
    Effect.map(test("fair-weather.mjs", "lin-kv --time-limit 30 --rate 5"), ({ code, stdout }) => {
      assert.strictEqual(code, 0)
      assert.match(stdout, /note: Nothing succeeded from [\d.]+ s to [\d.]+ s, although n\d and n\d reached each other/)
    })
  )

  it.effect(
    "shows the write of a value to another key, and reads the nodes from the messages if results are lost",
    () =>
      Effect.gen(function* () {
        const tested = yield* test("shares-one-register", "lin-kv --time-limit 20")
        rmSync(`${tested.run}/results.json`)
        const checked = yield* invoke(["check", tested.run, "-w", "lin-kv"])
        for (const { stdout } of [tested, checked]) {
          assert.match(stdout, /No operation had written (\d) to this key, but key \d got that value from a .*\1 at n0/)
          assert.match(stdout, /No read was answered from \S+ s to the end at n1 and n2:/)
        }
        assert.include(checked.stderr, "does not say with which flags it was run")
      })
  )

  it.effect("names no node if the messages contradict its guess", () =>
    Effect.gen(function* () {
      const { run } = yield* test("shares-one-register", "lin-kv --time-limit 20 --concurrency 2 --seed 1")
      rmSync(`${run}/results.json`)
      const { stderr, stdout } = yield* invoke(["check", run, "-w", "lin-kv"])
      assert.notMatch(stdout, /\bn\d\b/)
      assert.include(stderr, "its messages are ignored: pass --node-count and --concurrency")
      const told = yield* invoke(["check", run, "-w", "lin-kv", "--node-count", "3", "--concurrency", "2"])
      assert.match(told.stdout, /No read was answered from \S+ s to the end at n1:/)
    })
  )

  it.effect("prints the last lines of a node that crashed under Maelstrom", () =>
    Effect.gen(function* () {
      const run = yield* temporaryDirectory
      mkdirSync(`${run}/node-logs`)
      writeFileSync(`${run}/history.edn`, "{:process 0, :type :invoke, :f :read, :value nil}\n")
      const command = "INFO Command line:\nlein run test -w g-counter --bin ./node --node-count 1"
      writeFileSync(`${run}/jepsen.log`, `${command}\nWARN Node n0 crashed with exit status 1.\n`)
      writeFileSync(`${run}/node-logs/n0.log`, "started\npanic: assignment to entry in nil map\n")
      const { code, stderr } = yield* invoke(["check", run])
      assert.strictEqual(code, 2)
      assert.include(
        stderr,
        "It logged: panic: assignment to entry in nil map\n    Its last lines on stderr:\n      started"
      )
    })
  )
})
