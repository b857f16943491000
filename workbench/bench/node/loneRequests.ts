/** The CPU time of a request that arrives alone, as most do under Maelstrom. */
import { type Cause, Effect, Queue, Stream } from "effect"
import { ChildProcess } from "effect/process"
import type { Subject } from "./subjects.ts"
import { cpuSecondsOf, LostReplies, type Request } from "./throughput.ts"

/**
 * The microseconds of CPU time for each request, without those of the node's start. One client waits for each reply,
 * and then for a millisecond.
 */
export const loneRequests = Effect.fnUntraced(function* (subject: Subject, request: Request, count: number) {
  const start = yield* cpuSeconds(subject, request, 0)
  return (((yield* cpuSeconds(subject, request, count)) - start) * 1e6) / count
})

const cpuSeconds = Effect.fnUntraced(function* ({ args, command, name }: Subject, request: Request, count: number) {
  const input = yield* Queue.unbounded<string, Cause.Done>()
  // The shell reports on stderr, because a node may shut down the socket that is its stdout.
  const script = '"$@" 2> /dev/null; times >&2'
  const { stderr, stdout } = yield* ChildProcess.make("sh", ["-c", script, "sh", command, ...args], {
    stdin: Stream.encodeText(Stream.fromQueue(input))
  })
  const output = yield* stdout.pipe(Stream.decodeText(), Stream.splitLines, Stream.toQueue({ capacity: "unbounded" }))
  for (let id = 0; id <= count; id++) {
    const body = { ...(id === 0 ? init : request(id)), msg_id: id }
    yield* Queue.offer(input, `${JSON.stringify({ id, src: "c1", dest: "n0", body })}\n`)
    if (!(yield* Queue.take(output)).includes('_ok"')) {
      return yield* new LostReplies({ subject: name, count: id })
    }
    yield* Effect.sleep("1 millis")
  }
  yield* Queue.end(input)
  return cpuSecondsOf(yield* Stream.mkString(Stream.decodeText(stderr)))
}, Effect.scoped)

const init = { type: "init", node_id: "n0", node_ids: ["n0"] }
