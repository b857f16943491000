/** How long a node takes for requests that each read a store. The bench is the node's clients and its store. */
import { Array, type Cause, Effect, Fiber, Queue, Stream } from "effect"
import { ChildProcess } from "effect/process"
import type { Subject } from "./subjects.ts"
import { type Cost, cpuSecondsOf, LostReplies } from "./throughput.ts"

/** The number of clients. Each sends its next request when its last one is answered. */
export const clients = 4

/** Runs a node from its start to its end, and makes sure that it answers each request with the stored value. */
export const storeReads = Effect.fnUntraced(function* ({ args, command, name }: Subject, count: number) {
  const input = yield* Queue.unbounded<string, Cause.Done>()
  let sent = 0
  let answered = 0
  let correct = 0

  const nextRequest = () => (sent < count ? line("c1", { type: "read", msg_id: ++sent }) : "")
  const respond = (text: string): string => {
    const { body, dest } = JSON.parse(text)
    if (dest === "lin-kv") {
      return line(dest, { type: "read_ok", in_reply_to: body.msg_id, value: storedValue })
    }
    if (body.type === "init_ok") {
      return Array.makeBy(clients, nextRequest).join("")
    }
    answered += 1
    correct += body.value === storedValue ? 1 : 0
    return nextRequest()
  }

  const run = Effect.gen(function* () {
    const node = yield* ChildProcess.make("sh", ["-c", `"$@" 2> /dev/null; times >&2`, "sh", command, ...args], {
      stdin: Stream.encodeText(Stream.fromQueue(input))
    })
    const times = yield* Effect.forkChild(Stream.mkString(Stream.decodeText(node.stderr)))
    yield* Queue.offer(input, line("c0", { type: "init", msg_id: 1, node_id: "n0", node_ids: ["n0"] }))
    yield* Stream.runForEachArray(Stream.splitLines(Stream.decodeText(node.stdout)), (lines) => {
      const responses = lines.map(respond).join("")
      return answered < count ? Queue.offer(input, responses) : Queue.end(input)
    })
    return yield* Fiber.join(times)
  })
  const [duration, times] = yield* Effect.timed(run)
  if (correct !== count) {
    return yield* new LostReplies({ subject: name, count: correct })
  }
  return { duration, cpuSeconds: cpuSecondsOf(times) } satisfies Cost
}, Effect.scoped)

const storedValue = 1

const line = (src: string, body: object) => `${JSON.stringify({ src, dest: "n0", body })}\n`
