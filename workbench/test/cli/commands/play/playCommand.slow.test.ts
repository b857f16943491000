import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { Bundle, describeProgram } from "../../../support/cli/Bundle.ts"
import { run, start } from "../../../support/cli/Process.ts"

/** Our own node, which forwards each value to its peers. */
const program = Effect.map(Bundle, ({ executable }) => ["--bin", executable, "--", "node", "3b"])

describeProgram("glomers play", (it) => {
  it.effect("executes commands line by line until quit", () =>
    Effect.gen(function* () {
      const process = yield* start(["play", "-w", "broadcast", ...(yield* program)])
      const until = Effect.fnUntraced(function* (wanted: string) {
        for (let line = ""; !line.includes(wanted); line = yield* process.line) {}
      })
      yield* process.write("n0 broadcast 7\nwait 0.5; n1 read\n")
      yield* until('n0: {"type":"broadcast_ok"')
      yield* until('n1: {"messages":[7]')
      yield* process.write("pause n1; cut n0; n0 broadcast 8; n2 read; messages; resume n1\n")
      yield* until('n2: {"messages":[7]')
      yield* until("n0 → n1")
      yield* process.write("heal; crash n2; restart n2; wait 3; n2 read; quit\n")
      yield* until('n2: {"messages":[7,8]')
      assert.deepStrictEqual((yield* process.ending).code, 0)
    }).pipe(Effect.scoped)
  )

  it.effect("reports a node that exits", () =>
    Effect.gen(function* () {
      const { code, stderr } = yield* run(["play", "-w", "echo", "--bin", "/bin/false"])
      assert.strictEqual(code, 2)
      assert.match(stderr, /^glomers: n0 exited with code 1/m)
    })
  )
})
