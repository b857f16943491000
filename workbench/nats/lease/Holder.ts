/** The subject of a lease, on which the process that has a node's name shows that it still runs. */
import { Duration, Effect, Option, Queue, Schedule } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { Nats } from "../Nats.ts"
import { type ClusterName, subject } from "../NatsCluster.ts"
import { LeaseTime } from "./Terms.ts"

/** Answers on the subject of a node's lease until the scope closes. Returns the effect that waits for a question. */
export const answerQuestions = Effect.fnUntraced(function* (cluster: ClusterName, node: NodeId) {
  const { subscribe } = yield* Nats
  const questions = yield* subscribe(subject(cluster, "lease", node))
  const wasAsked = yield* Queue.dropping<void>(1)
  // A fiber of its own answers, because a renewal may be waiting for JetStream.
  yield* Queue.take(questions).pipe(
    Effect.flatMap((question) => Effect.ignore(Effect.try(() => question.respond()))),
    Effect.andThen(Queue.offer(wasAsked, undefined)),
    Effect.forever,
    Effect.forkScoped
  )
  return Queue.take(wasAsked)
})

/** Whether a running process has the name of a node, even if its lease has expired. This does not need JetStream. */
export const isAnswering = Effect.fnUntraced(function* (cluster: ClusterName, node: NodeId) {
  const { isConnected, request } = yield* Nats
  const timeout = Duration.toMillis(yield* LeaseTime) / 3
  return yield* request((connection) => connection.request(subject(cluster, "lease", node), "", { timeout })).pipe(
    Effect.as(true),
    Effect.catchIf(
      (error) => error._tag !== "Refused" && isConnected(),
      () => Effect.succeed(false)
    )
  )
})

/**
 * Asks the predecessor to end, until the server reports that it has, or its lease has certainly expired. Returns
 * whether it has ended.
 */
export const predecessorEnded = Effect.fnUntraced(function* (cluster: ClusterName, node: NodeId) {
  const address = subject(cluster, "lease", node)
  const { isConnected, request } = yield* Nats
  const hasEnded = request((connection) => connection.request(address, "", { timeout: 50 })).pipe(
    Effect.as(false),
    Effect.catchIf(
      (error) => error._tag !== "Refused",
      // The server reports at once that nothing subscribes to the subject.
      ({ _tag }) => Effect.succeed(_tag === "Disconnected" && isConnected())
    )
  )
  const ended = Effect.repeat(hasEnded, { until: (has) => has, schedule: Schedule.spaced("10 millis") })
  return Option.isSome(yield* Effect.timeoutOption(ended, yield* LeaseTime))
})
