/** The stdin and stdout of this process. */
import { finished } from "node:stream"
import { Effect, Function, type Scope } from "effect"
import type { Pipes } from "../transport/Pipes.ts"

// An `import` of this module would also load `fs/promises`, which a node does not need.
const { writeSync } = process.getBuiltinModule("node:fs")

/** Opens the pipes. Closing the scope closes stdin, which would otherwise keep the process alive. */
export const processPipes: Effect.Effect<Pipes, never, Scope.Scope> = Effect.gen(function* () {
  const { stdin, stdout } = process
  yield* Effect.addFinalizer(() => Effect.sync(() => stdin.destroy()))
  // `read` and `serve` report errors. An error that occurs while neither runs must not end the process.
  stdin.setEncoding("utf8").on("error", Function.constVoid)
  stdout.on("error", Function.constVoid)
  const serve = Effect.callback<void, Error>((resume) => {
    stdout.once("finish", () => resume(Effect.void)).once("error", (error) => resume(Effect.fail(error)))
  })
  return { read, write, end: () => void stdout.end(), serve }
})

const read: Pipes["read"] = (onText) =>
  Effect.callback((resume) => {
    const complete: typeof resume = (result) => {
      stopWatching()
      process.stdin.off("data", onData).pause()
      resume(result)
    }
    const onData = (text: string): void => (onText(text) ? undefined : complete(Effect.succeed(true)))
    const stopWatching = finished(process.stdin, { writable: false }, (error) =>
      complete(error ? Effect.fail(error) : Effect.succeed(false))
    )
    process.stdin.on("data", onData).resume()
    return Effect.sync(() => complete(Effect.interrupt))
  })

/** Writes to the descriptor of stdout, which is quicker. Its stream gets the bytes that do not fit, and any error. */
const write: Pipes["write"] = (text, onDrain) => {
  const { stdout } = process
  let written = 0
  try {
    written = stdout.writableLength > 0 ? 0 : writeSync(stdout.fd, text)
  } catch {
    // The pipe is full or closed.
  }
  const isWhole = written === Buffer.byteLength(text)
  if (!isWhole) {
    stdout.write(Buffer.from(text).subarray(written), (error) => (error ? undefined : onDrain()))
  }
  return isWhole
}
