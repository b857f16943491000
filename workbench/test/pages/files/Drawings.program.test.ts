import { assert } from "@effect/vitest"
import { Effect, FileSystem, Path } from "effect"
import { describeProgram } from "../../support/cli/Bundle.ts"
import { run } from "../../support/cli/Process.ts"

/** Runs a test, and reads a drawing of it; undefined where there is none. */
const drawing = Effect.fnUntraced(function* (out: string, name: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const file = path.join(out, "latest", name)
  return (yield* fileSystem.exists(file)) ? yield* fileSystem.readFileString(file) : undefined
})

describeProgram("drawings of a run", (it) => {
  it.effect("are stored beside the page of an invalid run, with the messages of its proof", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const out = yield* fileSystem.makeTempDirectoryScoped()
      const flags = "--strategy flood --nemesis partition --time-limit 5"
      yield* run(["test", "3b", ...flags.split(" "), "--out", out])
      const messages = yield* drawing(out, "messages.svg")
      assert.match(messages!, />tell \{&quot;values&quot;:\[\d+\]\}, lost: n\d was cut off from n\d</)
      assert.include(yield* drawing(out, "latency.svg"), ">Latency of operations, ms<")
      assert.include(yield* drawing(out, "rate.svg"), ">Operations per second<")
    })
  )

  it.effect("are created for a valid run when it is opened", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const out = yield* fileSystem.makeTempDirectoryScoped()
      yield* run(["test", "1", "--time-limit", "1", "--out", out])
      assert.isUndefined(yield* drawing(out, "latency.svg"))
      // No browser is to come up.
      yield* run(["open", `${out}/latest`], { PATH: "" })
      assert.include(yield* drawing(out, "latency.svg"), "challenge 1, echo, seed 0")
    })
  )
})
