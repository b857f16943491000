import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { describeProgram } from "../support/cli/Bundle.ts"
import { maelstrom } from "../support/cli/commands/maelstrom/standIn.ts"
import { temporaryDirectory } from "../support/cli/Printed.ts"
import { run } from "../support/cli/Process.ts"
import { programNamed } from "../support/nodes/programs.ts"

const notesIn = (stdout: string) => stdout.match(/(?<=^ {2}note: )--[\w-]+/gm) ?? []

describeProgram("a failure", (it) => {
  it.effect.each([
    { node: "log-with-key-for-each-record", flags: "5b --strict --rate 250", names: ["--strict"] },
    { node: "log-with-key-for-each-record", flags: "5b --strict --rate 250 --latency 3", names: [] },
    { node: "waits-and-overwrites", flags: "4 --strict", names: [] },
    { node: "keeps-lock-at-duplicate", flags: "3b --strict --time-limit 15", names: [] },
    { node: "sends-twice", flags: "3e --time-limit 1.5 --recovery 2", names: ["--time-limit"] },
    { node: "ignores-gossip", flags: "3b --time-limit 1 --recovery 2", names: [] }
  ])("of $node in $flags names the settings $names, in test and in check", ({ flags, names, node }) =>
    Effect.gen(function* () {
      const store = yield* temporaryDirectory
      const others = ["--bin", programNamed(node), "--simulated", "--no-shrink", "--out", store]
      for (const args of [
        ["test", ...flags.split(" "), ...others],
        ["check", `${store}/latest`]
      ]) {
        const ending = yield* run(args)
        assert.deepStrictEqual([ending.code, notesIn(ending.stdout)], [1, names], ending.stdout)
      }
    })
  )

  it.effect.each([
    { seconds: "19", messages: "21", latencies: "300,500", names: ["--time-limit"] },
    { seconds: "20", messages: "21", latencies: "300,500", names: [] },
    { seconds: "19", messages: "19", latencies: "300,5000", names: [] }
  ])(
    "of $seconds s under Maelstrom, with $messages messages, names $names",
    ({ latencies, messages, names, seconds }) =>
      Effect.gen(function* () {
        const { code, stdout } = yield* maelstrom(["3e", "--time-limit", seconds], {
          FAKE_MAELSTROM_NODES: "1",
          FAKE_MAELSTROM_MSGS_PER_OP: messages,
          FAKE_MAELSTROM_LATENCIES: latencies
        })
        assert.deepStrictEqual([code, notesIn(stdout)], [1, names], stdout)
      })
  )
})
