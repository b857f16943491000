/** The built program as a child process, whose pipes the test controls. */
import { spawn } from "node:child_process"
import * as NodeStream from "@effect/platform-node/NodeStream"
import { Array, Deferred, Effect, Queue, Schedule, Schema, Stream } from "effect"
import { Message } from "../../../../src/protocol/Message.ts"
import { watched } from "../defects.ts"
import { Bundle } from "./Bundle.ts"
import { withoutNotes } from "./withoutNotes.ts"

/** How a process ended: its exit code, or undefined if a signal ended it, and its whole stderr. */
export interface Ending {
  readonly code: number | undefined
  readonly stderr: string
}

/**
 * Starts `glomers` with these arguments. Its stdout is read only as lines are taken. It is killed when the scope ends.
 */
export const start = Effect.fnUntraced(function* (
  args: ReadonlyArray<string>,
  options: { readonly env?: Record<string, string>; readonly cwd?: string } = {}
) {
  const { executable } = yield* Bundle
  const child = yield* Effect.acquireRelease(
    Effect.sync(() =>
      spawn(process.execPath, [executable, ...args], {
        cwd: options.cwd,
        env: { ...process.env, ...options.env }
      })
    ),
    (child) => Effect.sync(() => child.kill("SIGKILL"))
  )
  // Input for a process that has ended is lost, which does not fail the test.
  child.stdin.on("error", () => {})

  const ending = yield* Deferred.make<Ending>()
  let stderr = ""
  child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text))
  child.stderr.on("close", () => {
    watched(stderr)
    const end = () => Deferred.doneUnsafe(ending, Effect.succeed({ code: child.exitCode ?? undefined, stderr }))
    if (child.exitCode === null && child.signalCode === null) {
      child.once("exit", end)
    } else {
      end()
    }
  })

  const lines = yield* NodeStream.fromReadable({
    evaluate: () => child.stdout,
    onError: (cause) => new Error("stdout cannot be read", { cause })
  }).pipe(Stream.decodeText(), Stream.splitLines, Stream.map(watched), Stream.toQueue({ capacity: 1 }))

  return {
    /** Writes text to stdin without waiting until it is read. */
    write: (text: string) => Effect.sync(() => void child.stdin.write(text)),
    endInput: Effect.sync(() => void child.stdin.end()),
    signal: (signal: NodeJS.Signals) => Effect.sync(() => void child.kill(signal)),
    /** Closes the reading end of its stdout. */
    closeOutput: Effect.sync(() => void child.stdout.destroy()),
    /** Closes the reading end of its stderr. */
    closeErrors: Effect.sync(() => void child.stderr.destroy()),
    /** The next line of its stdout. */
    line: Queue.take(lines),
    /** The next line of its stdout, which has to be a message. */
    message: Effect.flatMap(Queue.take(lines), decodeMessage),
    /** All further lines until the end of its stdout, which have to be messages. */
    messages: Effect.flatMap(
      Stream.runCollect(Stream.fromQueue(lines)),
      Effect.forEach((line) => decodeMessage(line))
    ),
    /** All further lines until the end of its stdout. */
    output: Effect.map(Stream.runCollect(Stream.fromQueue(lines)), Array.join("\n")),
    /** Waits until the process's stderr matches a pattern, and returns the first group. */
    errorOutput: (pattern: RegExp) =>
      Effect.suspend(() => Effect.fromNullishOr(pattern.exec(stderr)?.[1])).pipe(Effect.retry(Schedule.spaced(20))),
    ending: Deferred.await(ending)
  }
})

/** Runs `glomers` to its end with empty stdin. */
export const run = Effect.fnUntraced(function* (args: ReadonlyArray<string>, env: Record<string, string> = {}) {
  const process = yield* start(args, { env })
  yield* process.endInput
  const stdout = yield* process.output
  const { code, stderr } = yield* process.ending
  return { stdout, code, stderr: withoutNotes(stderr) }
}, Effect.scoped)

/** A line that carries a message from `c1` to `n1`. */
export const line = (body: { readonly [key: string]: Schema.Json }): string =>
  `${JSON.stringify({ src: "c1", dest: "n1", body })}\n`

/** The `init` of node `n1`, with message id 1. */
export const init = line({ type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1", "n2", "n3"] })

/** Echo requests with these message ids, which are their payloads too. */
export const echoes = (from: number, to: number): string =>
  Array.range(from, to)
    .map((i) => line({ type: "echo", msg_id: i, echo: i }))
    .join("")

const decodeMessage = Schema.decodeUnknownEffect(Schema.fromJsonString(Message))
