/** Runs tests of the nodes that misbehave as processes. */
import { Effect } from "effect"
import { invoke } from "../../../cli/Invocation.ts"
import { temporaryDirectory } from "../../../cli/Printed.ts"
import { programNamed } from "../../programs.ts"

/** The output and exit code of `glomers test 1` for a bad node, without the steps below the error. */
export const testOf = Effect.fnUntraced(function* (name: string, ...flags: ReadonlyArray<string>) {
  const out = yield* temporaryDirectory
  const short = ["--time-limit", "0.3", "--rate", "50", "--out", out]
  const result = yield* invoke(["test", "1", "--bin", programNamed(name), ...short, ...flags])
  return { ...result, stderr: result.stderr.replace(/\n {2}The steps [^]*\nThe run and its logs are in .*\n$/, "") }
})
