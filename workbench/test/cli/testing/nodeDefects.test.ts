import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { exception } from "../../fixtures/nodes/buggy.ts"
import { invoke } from "../../support/cli/Invocation.ts"
import { withoutThreads } from "../../support/cli/withoutThreads.ts"
import { fixture } from "../../support/world/hosts/processCluster.ts"

const run = Effect.fnUntraced(function* (command, ...args) {
  const out = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
  const flags = `${command} --node-count 1 --rate 10 --time-limit 1`.split(" ")
  const program = ["--bin", fixture("buggy.ts"), "--", ...args]
  const { code, stderr, stdout } = yield* withoutThreads(out)(invoke([...flags, "--out", out, ...program]))
  return { code, text: stdout + stderr }
})

const defect = `${exception} (in the timer round)`
const note = `\n  note: n0 had a defect: ${defect}\n`

layer(NodeServices.layer, { excludeTestServices: true })("a bug in a node on our library", (it) => {
  for (const command of ["test 1", "test 1 --simulated"]) {
    it.effect(`comes first in the failure of glomers ${command}, and is whole in its steps`, () =>
      Effect.map(run(command, "timer", "wrong"), ({ code, text }) => {
        assert.strictEqual(code, 1, text)
        assert.include(text, `: invalid${note}`)
        assert.include(text, `n0 logs: ${defect}`)
      })
    )

    it.effect.each([
      { place: "start", reason: exception },
      { place: "wrapper", reason: "no port\n    [cause]: Error: no file\n\n" },
      { place: "config", reason: "BUGGY_REGION" }
    ])(`is shown by glomers ${command} if a single node fails in its $place`, ({ place, reason }) =>
      Effect.map(run(command, place), ({ text }) => assert.include(text, reason))
    )
  }

  it.effect.each(["test 1", "test 1 --simulated --seeds 1..3", "sweep 1 --simulated --seeds 1..3 --cores 1"])(
    "is noted once if glomers %s passes",
    (command) =>
      Effect.map(run(command, "timer"), ({ code, text }) =>
        assert.deepStrictEqual([code, text.split(note).length - 1], [0, 1], text)
      )
  )
})
