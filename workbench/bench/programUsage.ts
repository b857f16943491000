/** Measures the resources that the built program uses for a command line, from start to exit. */
import { Effect, Schema, Stream } from "effect"
import { ChildProcess } from "effect/process"
import * as Yardstick from "./Yardstick.ts"

const Usage = Schema.fromJsonString(Schema.Struct({ cpuSeconds: Schema.Number, peakMegabytes: Schema.Number }))

/** CPU seconds of all its threads, also in yardsticks, and its peak memory. A verdict that is not valid is a defect. */
export const programUsage = Effect.fnUntraced(function* (args: ReadonlyArray<string>, program = "dist/glomers.mjs") {
  const [yardstickMillis, usage] = yield* Yardstick.beside(
    run(["--import", "./workbench/bench/reportUsage.ts", program, ...args])
  )
  return { ...usage, yardsticks: (1000 * usage.cpuSeconds) / yardstickMillis }
})

const run = Effect.fnUntraced(function* (args: ReadonlyArray<string>) {
  const { exitCode, stderr } = yield* ChildProcess.make("node", args, { stdout: "ignore" })
  const lines = yield* stderr.pipe(Stream.decodeText(), Stream.splitLines, Stream.runCollect)
  if ((yield* exitCode) !== 0) {
    return yield* Effect.die(new Error(`${args.join(" ")}: ${lines.join("\n")}`))
  }
  return yield* Schema.decodeEffect(Usage)(lines.findLast((line) => line !== "") ?? "")
}, Effect.scoped)
