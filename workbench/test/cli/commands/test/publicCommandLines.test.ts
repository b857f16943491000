import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import { parsable } from "../../../../plan/test-flags/Arguments.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { parsed, temporaryDirectory } from "../../../support/cli/Printed.ts"
import { withoutThreads } from "../../../support/cli/withoutThreads.ts"
import { programNamed } from "../../../support/nodes/programs.ts"

const echo = `${import.meta.dirname}/../../../fixtures/guests/echo.wasm`
const logsItsError = programNamed("logs-error-without-reply")

const test = (line: string) =>
  Effect.flatMap(temporaryDirectory, (out) => withoutThreads(out)(invoke(["test", "--out", out, ...line.split(" ")])))

layer(NodeServices.layer, { excludeTestServices: true, timeout: "60 seconds" })(
  "a command line of glomers test",
  (it) => {
    it("may have dashes for the hyphens of flags, except in the arguments of the program", () => {
      assert.deepStrictEqual(
        parsable("test –w echo –-nemesis partition —rate 5 -–latency 1 -- –-own".split(" ")),
        "test -w echo --nemesis partition --rate 5 --latency 1 -- –-own".split(" ")
      )
    })

    it.effect("passes words to the program without -- if it names a workload, as Maelstrom does", () =>
      Effect.gen(function* () {
        const { stdout } = yield* test(`-w echo --bin ${echo} one two --node-count 1 --time-limit 1 --json -- three`)
        assert.deepStrictEqual(parsed(stdout)[0].nodes.args, ["one", "two", "three"])
        const { code, stderr } = yield* test(`1 --bin ${echo} one`)
        assert.strictEqual(code, 2)
        assert.match(stderr, /put the arguments of the program after --\n$/)
      })
    )

    it.effect.each(["test", "shrink", "sweep --seeds 1..2"])("of %s keeps a second fault from the program", (command) =>
      Effect.gen(function* () {
        const line = `${command} -w echo --bin ${echo} --time-limit 1 --nemesis partition crash`
        const { code, stderr } = yield* invoke([...line.split(" "), "--out", yield* temporaryDirectory])
        assert.strictEqual(code, 2)
        assert.include(stderr, "--nemesis partition,crash")
      })
    )

    it.effect("reports the flag that turns off the limits of a challenge", () =>
      Effect.gen(function* () {
        const { stderr } = yield* test("3d --node-count 2 --time-limit 1 --json")
        assert.strictEqual(stderr, "glomers: the limits of 3d are not checked with --node-count\n")
      })
    )

    it.effect("shows the error on the stderr of a process that never answers a request", () =>
      Effect.gen(function* () {
        const { code, stdout } = yield* test(`1 --bin ${process.execPath} --time-limit 1 --rate 20 -- ${logsItsError}`)
        assert.strictEqual(code, 1)
        assert.match(stdout, /n0 wrote to stderr:\n +TypeError: Cannot read properties of undefined/)
      })
    )

    it.effect("counts unknown verdicts apart from invalid ones", () =>
      Effect.gen(function* () {
        const { stdout } = yield* test("3a --rate 0 --time-limit 1 --seeds 1..1")
        assert.match(stdout, /^in all: 0 of 1 valid, 0 not valid, 1 unknown, /m)
      })
    )
  }
)
