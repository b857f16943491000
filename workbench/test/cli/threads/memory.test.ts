import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { describeProgram } from "../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import { run } from "../../support/cli/Process.ts"

/** Runs a command with an echo node that begins with `prelude`, and with a heap of so many MiB. */
const runWith = Effect.fnUntraced(function* (prelude, command, heap) {
  const out = yield* temporaryDirectory
  const node = `
    import { createInterface } from "node:readline"
    ${prelude}
    createInterface({ input: process.stdin }).on("line", (line) => {
      const { src, dest, body: { type, msg_id, echo } } = JSON.parse(line)
      console.log(JSON.stringify({ src: dest, dest: src, body: { type: type + "_ok", in_reply_to: msg_id, echo } }))
    })`
  yield* (yield* FileSystem.FileSystem).writeFileString(`${out}/node.mjs`, node)
  const args = [...command.split(" "), "--bin", `${out}/node.mjs`, "--simulated", "--time-limit", "2", "--out", out]
  return yield* run(args, { NODE_OPTIONS: `--max-old-space-size=${heap}` })
})

const arrayOf = (mebibytes) => `new Array(${mebibytes} * 2 ** 17).fill(0.5)`

describeProgram("the memory of simulated nodes in JavaScript", (it) => {
  it.effect.each([
    { held: arrayOf(20), command: "test 1 --seeds 1..60", heap: 300 },
    { held: arrayOf(20), command: "sweep 1 --cores 1 --seeds 1..60", heap: 300 },
    { held: "new Uint8Array(100 * 2 ** 20).fill(1)", command: "sweep 1 --cores 1 --seeds 1..60", heap: 4096 }
  ])("does not add up in $command, if a node holds $held", ({ command, heap, held }) =>
    Effect.gen(function* () {
      const { code, stderr } = yield* runWith(`globalThis.held = ${held}`, command, heap)
      assert.strictEqual(code, 0, stderr)
    })
  )

  it.effect("is freed with their thread, if an object that all nodes share keeps it", () =>
    Effect.gen(function* () {
      const leak = `(URL.leaked ??= []).push(${arrayOf(20)})`
      const { code, stderr } = yield* runWith(leak, "test 1 --seeds 1..60", 300)
      assert.strictEqual(code, 0, stderr)
    })
  )

  it.effect("costs no new thread if a collection frees it", () =>
    Effect.gen(function* () {
      // All realms of a thread share `URL`, so the nodes can count their starts there.
      const counting = `
        globalThis.held = new Uint8Array(1200 * 2 ** 20)
        if ((URL.starts = (URL.starts ?? 0) + 1) === 3) throw new Error("the third start on this thread")`
      const seeds = 2 * navigator.hardwareConcurrency + 1
      const { stderr, stdout } = yield* runWith(counting, `test 1 --seeds 1..${seeds}`, 4096)
      assert.include(stdout + stderr, "the third start on this thread")
    })
  )

  const endless = `const all = []; for (;;) all.push(${arrayOf(10)})`

  it.effect.each(["test 1", "test 1 --seeds 1..6", "sweep 1 --seeds 1..6"])(
    "is not said to be 2048 MiB if a smaller heap runs out in %s",
    (command) =>
      Effect.gen(function* () {
        const { code, stderr } = yield* runWith(endless, command, 300)
        assert.strictEqual(code, 2)
        assert.match(stderr, /n0 was computing when the JavaScript heap ran out: .*--max-old-space-size/)
        assert.notInclude(stderr, "2048")
      })
  )

  it.effect("is still limited to 2048 MiB in a larger heap", () =>
    Effect.gen(function* () {
      const { code, stderr } = yield* runWith(endless, "test 1", 4096)
      assert.strictEqual(code, 2)
      assert.include(stderr, "n0 was computing when all nodes together used more than 2048 MiB")
    })
  )
})
