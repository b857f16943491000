import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { onNode, simulated } from "../../support/world/guests/wasiCalls.ts"
import { programs, run } from "../../support/world/guests/wasiPrograms.ts"

/** If a file was not opened for a call, `node:wasi` returns ENOTCAPABLE. A node gets the native error instead. */
const posix: Readonly<Record<string, string>> = {
  "fd_read 3": "isdir",
  fd_filestat_set_size: "inval",
  fd_readdir: "notdir"
}
const asNatively = (line: string): string =>
  line.replace(/^((\w+) \d+): notcapable$/, (_, call, name) => `${call}: ${posix[call] ?? posix[name] ?? "badf"}`)

/** The timers of `node:wasi` count whole milliseconds, and may fire early. Simulated timers must not. */
const punctual = (line: string): string => (line === "woke early" ? "woke in time" : line)

describe("a program for WASI", () => {
  it.effect.each(Object.entries(programs))("%s as on node:wasi", ([, program]) =>
    Effect.gen(function* () {
      const onThisMachine = yield* Effect.promise(() => onNode(run(program)))
      assert.deepStrictEqual(yield* simulated(run(program)), onThisMachine.map(asNatively).map(punctual))
    })
  )
})

describe("the temporary folder of a program for WASI", () => {
  const [root, create] = [3, 1]

  it.effect("exists from the start, and holds files", () =>
    Effect.gen(function* () {
      const lines = yield* simulated(
        run(async ({ open, results, tell }) => {
          await tell("path_filestat_get", [root, 1, "tmp", results])
          await open("tmp/log", create)
          await tell("path_create_directory", [root, "tmp"])
        })
      )
      assert.deepStrictEqual(lines, [
        "path_filestat_get tmp: ok",
        "path_open tmp/log: ok 4",
        "path_create_directory tmp: exist"
      ])
    })
  )

  it.effect("leaves its name to the program's own files and folders while it is empty", () =>
    Effect.gen(function* () {
      const lines = yield* simulated(
        run(async ({ open, tell }) => {
          await open("tmp", create)
          await tell("path_rename", [root, "tmp", root, "state"])
          await tell("path_rename", [root, "state", root, "tmp"])
          await tell("path_unlink_file", [root, "tmp"])
          await tell("path_create_directory", [root, "tmp"])
        })
      )
      assert.deepStrictEqual(
        lines.map((line) => / ok\b/.test(line)),
        [true, true, true, true, true],
        lines.join("\n")
      )
    })
  )
})
