import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { describeProgram } from "../../../support/cli/Bundle.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { start } from "../../../support/cli/Process.ts"

const echoing = (reply: string) => `#!/usr/bin/env node
import { createInterface } from "node:readline"
createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, dest, body } = JSON.parse(line)
  const answer = { type: body.type + "_ok", in_reply_to: body.msg_id, ...(body.type === "echo" && { echo: ${reply} }) }
  console.log(JSON.stringify({ src: dest, dest: src, body: answer }))
})
`

describeProgram("glomers test --watch", (it) => {
  it.effect("tests a program again when it or a neighbouring module changes", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* temporaryDirectory
      const bin = `${folder}/echo.mjs`
      const save = (text: string) => fileSystem.writeFileString(bin, text, { mode: 0o755 })
      yield* save(echoing("0"))

      const args = ["test", "1", "--watch", "--bin", bin, "--time-limit", "0.5", "--out", `${folder}/store`]
      const process = yield* start(args)
      const verdict = Effect.gen(function* () {
        let row = ""
        for (;;) {
          const line = yield* process.line
          row = line.startsWith("1 ") ? line : row
          if (line.startsWith("Runs again when")) {
            return row.split(/ +/)[2]
          }
        }
      })

      assert.strictEqual(yield* verdict, "invalid")
      yield* save(echoing("body.echo"))
      assert.strictEqual(yield* verdict, "valid")
      yield* fileSystem.writeFileString(`${folder}/other.mjs`, "")
      assert.strictEqual(yield* verdict, "valid")
      yield* process.signal("SIGINT")
      assert.strictEqual((yield* process.ending).code, 130)
    }).pipe(Effect.scoped)
  )

  it.effect("requires a program", () =>
    Effect.map(invoke(["test", "1", "--watch"]), ({ code, stderr }) => {
      assert.strictEqual(code, 2)
      assert.include(stderr, "--watch requires --bin")
    })
  )
})
