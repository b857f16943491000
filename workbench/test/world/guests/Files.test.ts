import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { onNode, simulated } from "./wasiCalls.ts"
import { programs, run } from "./wasiPrograms.ts"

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
