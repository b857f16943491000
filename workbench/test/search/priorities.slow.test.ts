import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import { invoke } from "../support/cli/Invocation.ts"
import { temporaryDirectory } from "../support/cli/Printed.ts"
import { withoutThreads } from "../support/cli/withoutThreads.ts"
import { programNamed } from "../support/nodes/programs.ts"

/** The names of the anomalies that the manual's first search finds with one seed. */
const search = Effect.fnUntraced(function* (program: string, argument: string, seed: number) {
  const out = yield* temporaryDirectory
  const flags = `2 --node-count 5 --strict --rate 100 --time-limit 5 --nemesis-interval 1 --search pct --seed ${seed}`
  const own = ["--bin", programNamed(program), "--simulated", "--no-shrink", "--json", "--out", out]
  const { stdout } = yield* withoutThreads(out)(invoke(["test", ...flags.split(" "), ...own, "--", argument]))
  return JSON.parse(stdout).anomalies.map(({ name }) => name)
})

layer(NodeServices.layer, { excludeTestServices: true })("random priorities", (it) => {
  it.effect.each([
    { form: "is plain JavaScript", program: "counts-without-lock", argument: "none" },
    { form: "writes its output in setImmediate", program: "counts-without-lock", argument: "immediate" },
    { form: "waits for a timer before each reply", program: "counts-without-lock", argument: "timer" },
    { form: "syncs a file before each reply", program: "counts-without-lock", argument: "sync" },
    { form: "is a program on the library", program: "counts-without-lock-on-library", argument: "none" }
  ])("show a race with most seeds in a node that $form", ({ argument, program }) =>
    Effect.gen(function* () {
      const found: Array<ReadonlyArray<string>> = []
      const races = () => found.filter((names) => names.includes("duplicated")).length
      for (let seed = 1; seed <= 5 && races() < 3; seed++) {
        found.push(yield* search(program, argument, seed))
      }
      assert.isAtLeast(races(), 3, JSON.stringify(found))
    })
  )
})
