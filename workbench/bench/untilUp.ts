/** Waits until the process of a node is up. */
import { Deferred, Effect, Stream } from "effect"
import type { ChildProcessSpawner } from "effect/process"

/** Reads the log of a node until the scope ends. Completes when the node is up, and dies if it cannot start. */
export const untilUp = Effect.fnUntraced(function* (node: ChildProcessSpawner.ChildProcessHandle) {
  const isUp = yield* Deferred.make<void>()
  const lines: Array<string> = []
  yield* node.stderr.pipe(
    Stream.decodeText(),
    Stream.splitLines,
    Stream.runForEach((line) => {
      lines.push(line)
      return line.includes(" is up") ? Deferred.succeed(isUp, undefined) : Effect.void
    }),
    Effect.ensuring(Effect.suspend(() => Deferred.die(isUp, new Error(`a node did not start: ${lines.join("\n")}`)))),
    Effect.forkScoped
  )
  yield* Deferred.await(isUp)
})
