import { readFileSync } from "node:fs"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import * as ProcessTest from "../../../../run/ProcessTest.ts"
import * as TestOptions from "../../../../run/TestOptions.ts"
import { workloads } from "../../../../workloads/Workloads.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"

/** Logs a line before each reply, and an error when its stdin is closed. */
const program = `
  process.on("SIGTERM", () => {})
  require("node:readline")
    .createInterface({ input: process.stdin })
    .on("line", (line) => {
      const { body, dest, src } = JSON.parse(line)
      console.error("got", body.type)
      const reply = { type: body.type + "_ok", in_reply_to: body.msg_id, echo: body.echo }
      console.log(JSON.stringify({ src: dest, dest: src, body: reply }))
    })
    .on("close", () => console.error("Error: EOF"))`

it.live("a line that a process logs when its stdin is closed is stored, but is no clue to the test", () =>
  Effect.gen(function* () {
    const logDirectory = yield* temporaryDirectory
    const options = TestOptions.make({ nodeCount: 1, concurrency: 1, rate: 20, timeLimit: "500 millis" })
    const node = { bin: process.execPath, args: ["-e", program], logDirectory }
    const { watch } = yield* ProcessTest.run(node, workloads.echo, options)
    const clues = watch!.turns.flatMap(({ logged }) => logged)
    assert.include(clues, "got init")
    assert.notInclude(clues, "Error: EOF")
    assert.include(readFileSync(`${logDirectory}/n0.log`, "utf8"), "Error: EOF")
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
