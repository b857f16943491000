/**
 * Invokes the command line in this process, which takes milliseconds instead of a third of a second. For behaviour that
 * is decided before any run starts.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { ConfigProvider, Effect, Stdio } from "effect"
import { TestConsole } from "effect/testing"
import * as CommandLine from "../../../cli/CommandLine.ts"
import * as ExitCode from "../../../cli/process/runMain.ts"
import { reported } from "../../../cli/process/runMain.ts"
import { CpuTime } from "../../../world/time/CpuTime.ts"
import { watched } from "../defects.ts"
import { withoutNotes } from "./withoutNotes.ts"

/** The output and exit code of `glomers` with these arguments and this environment. */
export const invoke = Effect.fnUntraced(
  function* (args: ReadonlyArray<string>, env: Record<string, string> = {}) {
    const exit = yield* Effect.exit(
      reported(CommandLine.run(args), env).pipe(
        Effect.provide([
          Stdio.layerTest({ args: Effect.succeed(args) }),
          ConfigProvider.layer(ConfigProvider.fromEnv({ env }))
        ])
      )
    )
    let code = -1
    ExitCode.teardown(exit, (ended) => (code = ended))
    return {
      code,
      stdout: text(yield* TestConsole.logLines),
      stderr: withoutNotes(text(yield* TestConsole.errorLines))
    }
  },
  Effect.provide([TestConsole.layer, NodeServices.layer])
)

/** Like `invoke`, with searches that never run out of CPU time, so the speed of this machine does not matter. */
export const invokeSearch = (args: ReadonlyArray<string>) => Effect.provideService(invoke(args), CpuTime, () => 0)

const text = (lines: ReadonlyArray<unknown>) => watched(lines.map((line) => `${line}\n`).join(""))
