/** Gives one node that is over the limits of 3e to every command that has a verdict, at the full length of the run. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { describeProgram } from "../support/cli/Bundle.ts"
import { serve } from "../support/cli/commands/serve/serve.ts"
import { maelstrom } from "../support/cli/commands/maelstrom/standIn.ts"
import { parsed, temporaryDirectory } from "../support/cli/Printed.ts"
import { run } from "../support/cli/Process.ts"
import { programNamed } from "../support/nodes/programs.ts"

const program = programNamed("sends-twice")

const verdictIn = ({ stderr, stdout }: { stdout: string; stderr: string }) =>
  /over limit/.test(stdout) && !stderr.includes("not checked") ? "over limit" : `${stdout}\n${stderr}`

describeProgram("a node that is over a limit of 3e", (it) => {
  it.effect.each(["", "--node-count 25 --time-limit 20 --rate 100 --latency 100"])(
    "fails on every route, with the flags '%s'",
    (text) =>
      Effect.gen(function* () {
        const flags = text.split(" ").filter(Boolean)
        const [store, other] = [yield* temporaryDirectory, yield* temporaryDirectory]
        const tested = ["3e", "--bin", program, "--simulated", ...flags]
        const test = yield* run(["test", ...tested, "--no-shrink", "--out", store])
        const faked = yield* maelstrom(["3e", ...flags], {
          FAKE_MAELSTROM_NODES: "1",
          FAKE_MAELSTROM_MSGS_PER_OP: "21",
          FAKE_MAELSTROM_LATENCIES: "300,500"
        })
        const endings = {
          test,
          check: yield* run(["check", `${store}/latest`]),
          replay: yield* run(["replay", `${store}/latest`, "--out", other]),
          seeds: yield* run(["test", ...tested, "--strict", "--seeds", "1..1", "--out", other]),
          sweep: yield* run(["sweep", ...tested, "--seeds", "1..1", "--no-shrink", "--out", other]),
          maelstrom: faked
        }
        const graded = yield* run(["grade", "3e", program, "--simulated", ...flags, "--seeds", "1..1", "--out", other])
        const compared = parsed((yield* run(["compare", ...tested, "--json"])).stdout)
        const server = yield* serve(store)
        const served = yield* server.add({ arguments: ["3e", ...flags], programOf: yield* server.firstRun })
        const verdicts = {
          ...Object.fromEntries(Object.entries(endings).map(([route, ending]) => [route, verdictIn(ending)])),
          grade: /0 of 1 +server messages per operation/.test(graded.stdout) ? "over limit" : graded.stdout,
          compare: compared.find(({ strategy }) => strategy === program).verdict,
          serve: yield* server.verdictOf(served)
        }
        assert.deepStrictEqual(
          Object.entries(verdicts).filter(([, verdict]) => verdict !== "over limit"),
          []
        )
        assert.deepStrictEqual(new Set(Object.values(endings).map(({ code }) => code)), new Set([1]))
      })
  )
})
