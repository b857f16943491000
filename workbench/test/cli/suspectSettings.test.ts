import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { describeProgram } from "../support/cli/Bundle.ts"
import { maelstrom } from "../support/cli/commands/maelstrom/standIn.ts"
import { invoke } from "../support/cli/Invocation.ts"
import { temporaryDirectory } from "../support/cli/Printed.ts"
import { withoutThreads } from "../support/cli/withoutThreads.ts"
import { programNamed } from "../support/nodes/programs.ts"

const notesIn = (stdout: string) => stdout.match(/(?<=^ {2}note: )--[\w-]+/gm) ?? []

/** Sends a message to its peer for each request, and answers a read only after its client has given up. */
const readsLate = `
import { createInterface } from "node:readline"
createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, dest, body, body: { type, msg_id } } = JSON.parse(line)
  const send = (to, body) => console.log(JSON.stringify({ src: dest, dest: to, body }))
  if (type === "hello") return
  send(dest === "n0" ? "n1" : "n0", { type: "hello" })
  const reply = { type: type + "_ok", in_reply_to: msg_id, ...(type === "read" && ("key" in body ? { value: 0 } : { messages: [] })) }
  setTimeout(() => send(src, reply), type === "read" ? 6000 : 0)
})`

describeProgram("a failure", (it) => {
  it.effect.each([
    { node: "log-with-key-for-each-record", flags: "5b --strict --rate 250", names: ["--strict"] },
    { node: "log-with-key-for-each-record", flags: "5b --strict --rate 250 --latency 3", names: ["--latency"] },
    {
      node: "log-with-key-for-each-record",
      flags: "5b --rate 100 --time-limit 5 --key-count 1 --concurrency 10n --latency 20",
      names: ["--latency"]
    },
    { node: "waits-and-overwrites", flags: "4 --strict --latency 20", names: [] },
    { node: "waits-and-overwrites", flags: "4 --strict", names: [] },
    { node: "keeps-lock-at-duplicate", flags: "3b --strict --time-limit 15", names: [] },
    { node: "sends-twice", flags: "3e --time-limit 1.5 --recovery 2", names: ["--time-limit"] },
    { node: "sends-twice", flags: "3e --time-limit 1.5 --recovery 10", names: ["--time-limit"] },
    { node: "sends-twice", flags: "3e --time-limit 1.5 --recovery 10.5", names: ["--time-limit", "--recovery"] },
    { node: "ignores-gossip", flags: "3b --time-limit 1 --recovery 30", names: [] },
    { node: "ignores-gossip", flags: "3b --time-limit 1 --recovery 2", names: [] }
  ])("of $node in $flags names the settings $names, in test and in check", ({ flags, names, node }) =>
    Effect.gen(function* () {
      const store = yield* temporaryDirectory
      const others = ["--bin", programNamed(node), "--simulated", "--no-shrink", "--out", store]
      for (const args of [
        ["test", ...flags.split(" "), ...others],
        ["check", `${store}/latest`]
      ]) {
        const ending = yield* withoutThreads(store)(invoke(args))
        assert.deepStrictEqual([ending.code, notesIn(ending.stdout)], [1, names], ending.stdout)
      }
    })
  )

  it.effect.each([
    { flags: "3d --latency 100", names: [] },
    { flags: "--workload broadcast --latency 100", names: [] },
    { flags: "3d --latency 0", names: [] },
    { flags: "3d --latency 99", names: [] },
    { flags: "--workload broadcast --latency 99", names: ["--latency"] },
    { flags: "3d --latency 101", names: ["--latency"] },
    { flags: "3b --latency 100", names: ["--latency"] },
    { flags: "lin-kv --nemesis= --latency 40", names: ["--latency"] },
    { flags: "lin-kv --nemesis= --strict --seeds 1..2", names: [] }
  ])("with late replies in $flags names $names", ({ flags, names }) =>
    Effect.gen(function* () {
      const store = yield* temporaryDirectory
      const bin = `${store}/node.mjs`
      yield* (yield* FileSystem.FileSystem).writeFileString(bin, readsLate)
      const others = ["--node-count", "2", "--time-limit", "60", "--simulated", "--no-shrink", "--out", store]
      const args = ["test", ...flags.split(" "), "--bin", bin, ...others]
      const { code, stdout } = yield* withoutThreads(store)(invoke(args))
      assert.include(stdout, "No read was answered in time")
      assert.deepStrictEqual([code, notesIn(stdout)], [1, names], stdout)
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
