/** Runs tests of the bad nodes among the fixtures. */
import { Effect } from "effect"
import { invoke } from "../../Invocation.ts"
import { temporaryDirectory } from "../../Printed.ts"

/** The output and exit code of `glomers test 1` for a bad node, without the steps below the error. */
export const testOf = Effect.fnUntraced(function* (name: string, ...flags: ReadonlyArray<string>) {
  const out = yield* temporaryDirectory
  const bin = `${import.meta.dirname}/../../../../fixtures/bad-nodes/${name}.mjs`
  const result = yield* invoke([
    "test",
    "1",
    "--bin",
    bin,
    "--time-limit",
    "0.3",
    "--rate",
    "50",
    "--out",
    out,
    ...flags
  ])
  return { ...result, stderr: result.stderr.replace(/\n {2}The steps [^]*\nThe run and its logs are in .*\n$/, "") }
})
