/** Shrinks a stored run, or the first failing run of a test. */
import { Console, Effect, FileSystem, Option, Stdio } from "effect"
import { find } from "../../../../src/challenges/registry.ts"
import * as Arguments from "../../../plan/test-flags/Arguments.ts"
import { cannotRun } from "../../../plan/CannotRun.ts"
import { replayRun } from "../../testing/replayRun.ts"
import { runTests } from "../../testing/runTests.ts"
import type { Input } from "../../command-flags/CommonFlags.ts"
import type { parameters } from "./command.ts"

/** Fails with `Invalid` if there was a failing run to shrink. */
export const shrinkRun = Effect.fn("shrinkRun")(function* (input: Input<typeof parameters>) {
  const [run, ...others] = input.challenge
  if (Option.isSome(input.transport) || Option.isSome(input.cluster)) {
    return yield* cannotRun("tests of a NATS cluster cannot be shrunk: remove --transport")
  }
  if (run === undefined && Option.isNone(input.bin)) {
    return yield* cannotRun("expected the folder of a stored run, such as store/latest, or a challenge")
  }
  if (run !== undefined && find(run) === undefined && (run.includes("/") || (yield* exists(run)))) {
    const args = yield* Effect.flatMap(Stdio.Stdio, (stdio) => stdio.args)
    const flag = [...Arguments.values(args.slice(1)).keys()].find((name) => name !== "--out" && name !== "--json")
    if (flag !== undefined || others.length > 0) {
      return yield* cannotRun(`${run} is a stored run, which takes no further arguments, got: ${flag ?? others[0]}`)
    }
    yield* replayRun({ ...input, run }, { shrink: true })
  } else {
    yield* runTests({ ...input, watch: false, shrink: true }, { untilShrunk: true })
  }
  return yield* Console.error("glomers: no run failed, so there is nothing to shrink")
})

const exists = (path: string) =>
  Effect.flatMap(FileSystem.FileSystem, (fileSystem) => Effect.orElseSucceed(fileSystem.exists(path), () => false))
