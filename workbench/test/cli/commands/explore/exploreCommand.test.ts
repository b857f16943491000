import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import { CpuTime } from "../../../../world/time/CpuTime.ts"
import { invoke, invokeSearch } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"

layer(NodeServices.layer, { excludeTestServices: true })("glomers explore", (it) => {
  it.effect("lets operations overtake more and more messages until all orders are covered", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const args = ["explore", "3b", "--strategy", "flood", "--operations", "2", "--out", out]
      const { code, stdout } = yield* invokeSearch(args)
      assert.strictEqual(code, 0)
      assert.match(
        stdout,
        /^2 nodes, 2 operations, --waits 0: 1 order in .*; these are all\n.*, --waits 1: \d+ orders in /
      )
      assert.match(stdout, /; these are all, whatever --waits\nNo order failed\.\n$/)
    })
  )

  it.effect("reports how many orders it skipped, even if it is only one", () =>
    Effect.gen(function* () {
      const { stdout } = yield* invokeSearch(["explore", "5b", "--waits", "0", "--out", yield* temporaryDirectory])
      assert.match(stdout, /: 2 orders in \S+ s, 1 other pruned as equivalent; these are all in the first 6ms\n/)
    })
  )

  it.effect("runs single-node challenges on one node", () =>
    Effect.gen(function* () {
      const { code, stdout } = yield* invokeSearch(["explore", "3a", "--out", yield* temporaryDirectory])
      assert.match(stdout, /^1 node, 3 operations, .*; these are all, whatever --waits\nNo order failed/)
      assert.strictEqual(code, 0)
    })
  )

  it.effect("reports a failure that needs no messages between nodes", () =>
    Effect.gen(function* () {
      const args = ["explore", "3a", "--nodes", "2", "--crashes", "1", "--out", yield* temporaryDirectory]
      const { code, stdout } = yield* invokeSearch(args)
      assert.match(stdout, /^Something is wrong without any message between nodes\.$/m)
      assert.strictEqual(code, 1)
    })
  )

  it.effect("shows the smallest run that fails on a lost message, and that run can be repeated", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const { code, stdout } = yield* invokeSearch([
        "explore",
        "3b",
        "--strategy",
        "flood",
        "--drops",
        "1",
        "--out",
        out
      ])
      assert.strictEqual(code, 1)
      assert.match(stdout, /^2 nodes, 3 operations, --waits 0: \d+ orders? in /)
      assert.match(stdout, /has 2 nodes, 1 operation and 1 fault:\n(.+\n)*.* n\d → n\d .*LOST/)
      const [, smallest] = / replay (\S+)/.exec(stdout)!
      const again = yield* invoke(["replay", smallest!, "--json", "--out", out])
      assert.deepInclude(JSON.parse(again.stdout), { challenge: "3b", strategy: "flood", valid: false })
      assert.notProperty(JSON.parse(again.stdout).options, "schedule")
    })
  )

  it.effect("spaces out operations if nodes send from timers, and reports the time span that it covered", () =>
    Effect.gen(function* () {
      const flags = ["--waits", "1", "--out", yield* temporaryDirectory]
      const { stdout } = yield* invokeSearch(["explore", "3b", "--strategy", "periodic-sync", ...flags])
      assert.match(stdout, /^2 nodes, 3 operations, --waits 1: 1 order .*; these are all in the first 6ms,/)
      assert.match(stdout, /^2 nodes, 3 operations 100 ms apart, --waits 1: \d+ orders in /m)
      assert.match(stdout, /failed\. Messages after the first \S+ were only delivered in the order of sending\.\n$/)
    })
  )

  it.effect("says that it was cut off once its CPU time is used up", () =>
    Effect.gen(function* () {
      let usedMillis = 0
      const args = ["explore", "3b", "--strategy", "flood", "--at-most", "3", "--out", yield* temporaryDirectory]
      const { code, stdout } = yield* Effect.provideService(invoke(args), CpuTime, () => (usedMillis += 500))
      assert.strictEqual(code, 0)
      assert.match(stdout, /; there are more\nNo order failed\. The search was cut off after 3 s of CPU time/)
    })
  )

  it.effect("accepts only one challenge", () =>
    Effect.gen(function* () {
      const refused = yield* invoke(["explore", "3b", "3c"])
      assert.deepStrictEqual([refused.code, refused.stderr], [2, "glomers: expected one challenge, got: 3b, 3c\n"])
    })
  )
})
