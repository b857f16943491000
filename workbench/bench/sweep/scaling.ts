/** How many seeds a second a worker runs on some cores: the built program, as it is started by hand. */
import { spawn } from "node:child_process"
import { Effect, FileSystem, Schema } from "effect"
import { busyMillis } from "./busyMillis.ts"

const program = "dist/glomers.mjs"

const start = (args: ReadonlyArray<string>) =>
  Effect.acquireRelease(
    Effect.sync(() => spawn(process.execPath, [program, ...args], { stdio: ["ignore", "pipe", "ignore"] })),
    (child) =>
      Effect.callback<void>((resume) => {
        if (child.exitCode !== null || !child.kill("SIGTERM")) {
          resume(Effect.void)
        } else {
          child.once("exit", () => resume(Effect.void))
        }
      })
  )

/**
 * Runs a sweep with one warm worker. Returns the seeds per second, and the CPU milliseconds per seed, which depend less
 * on other load.
 */
export const scaling = Effect.fnUntraced(function* (url: string, cores: number, seeds: number) {
  const worker = yield* start(["worker", "--transport", url, "--cores", String(cores)])
  yield* sweep(url, 100 * cores)
  const before = busyMillis(worker.pid!)
  const { millis } = yield* sweep(url, seeds)
  return { perSecond: (seeds * 1000) / millis, busyMillis: (busyMillis(worker.pid!) - before) / seeds }
}, Effect.scoped)

const sweep = Effect.fnUntraced(function* (url: string, seeds: number) {
  const fileSystem = yield* FileSystem.FileSystem
  const out = yield* fileSystem.makeTempDirectoryScoped()
  const test = ["3c", "--time-limit", "5", "--seeds", `1..${seeds}`]
  const { stdout } = yield* start(["sweep", ...test, "--transport", url, "--json", "--out", out])
  const printed = yield* Effect.callback<string>((resume) => {
    let text = ""
    stdout.setEncoding("utf8").on("data", (part: string) => (text += part))
    stdout.on("end", () => resume(Effect.succeed(text)))
  })
  return yield* decode(printed)
}, Effect.scoped)

const decode = Schema.decodeEffect(Schema.fromJsonString(Schema.Struct({ millis: Schema.Number })))
