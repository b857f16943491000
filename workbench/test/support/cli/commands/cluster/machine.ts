import { Effect, Schedule } from "effect"
import * as NatsServer from "../../../../../testbed/NatsServer.ts"
import { invoke } from "../../Invocation.ts"
import { temporaryDirectory } from "../../Printed.ts"
import * as Process from "../../Process.ts"

/** A machine with a directory for state of its own, which runs command lines on the cluster `demo`. */
export const machine = Effect.fnUntraced(function* () {
  const { url } = yield* NatsServer.NatsServer
  const state = yield* temporaryDirectory
  const env = { XDG_STATE_HOME: state }
  const argumentsOf = (line: string) =>
    line.replace(/ -- |$/, (end) => ` --transport ${url} --cluster demo${end}`).split(" ")
  const run = (line: string) => Process.run(argumentsOf(line), env)
  return {
    state,
    run,
    /** Starts a command, and waits until the named nodes are up. */
    start: Effect.fnUntraced(function* (line: string, ...nodes: ReadonlyArray<string>) {
      const process = yield* Process.start(argumentsOf(line), { env })
      const stop = Effect.andThen(process.signal("SIGTERM"), process.ending)
      // The signal lets `cluster up` end its nodes.
      yield* Effect.addFinalizer(() => stop)
      yield* Effect.forEach(nodes, (node) => process.errorOutput(new RegExp(`(${node} is up)`)))
      return { ...process, stop, kill: Effect.andThen(process.signal("SIGKILL"), process.ending) }
    }),
    /** Repeats a call from this process until it succeeds or its output matches, and returns that output. */
    call: (line: string, expected?: RegExp) =>
      invoke(argumentsOf(`call ${line}`)).pipe(
        Effect.filterOrFail(({ code, stderr }) => code === 0 || expected?.test(stderr) === true),
        Effect.retry({ times: 100, schedule: Schedule.spaced("300 millis") }),
        Effect.map(({ code, stderr, stdout }) => (code === 0 ? stdout.trimEnd() : stderr))
      ),
    remove: Process.run(["cluster", "remove", "demo", "--transport", url], env)
  }
})
