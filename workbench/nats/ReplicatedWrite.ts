/**
 * The outcome of a write to a bucket on several servers.
 *
 * While a partition heals, a write can reach both a deposed leader and its successor. The deposed leader may refuse it
 * at once because of its own stale state, while the successor stores it. So the first answer is not always the outcome.
 */
import type { Msg } from "@nats-io/transport-node"
import { Duration, Effect, Predicate } from "effect"
import * as Policy from "../../src/services/Policy.ts"
import { Nats } from "./Nats.ts"
import { fromClient, type NatsError, tooLong } from "./NatsError.ts"

/**
 * Returns a function that writes to a subject which is at `revision`, and returns the new revision. It listens to all
 * answers until the outcome is settled, or else fails with `NoAnswer` after `Policy.RpcTimeout`:
 *
 * - An acknowledgement counts at once, because only a leader with a majority can give it.
 * - A refusal that names an earlier revision comes from a server that is behind, and is ignored.
 * - Any other refusal counts once `fence` has succeeded. The true leader acknowledges writes in order, so it would have
 *   acknowledged this write before the fence.
 */
export const conditional = Effect.fnUntraced(function* (fence: Effect.Effect<void, NatsError>) {
  const { connection, reconnections, request } = yield* Nats
  const { headers } = yield* Effect.promise(() => import("@nats-io/transport-node"))
  const maxWait = Duration.toMillis(yield* Policy.RpcTimeout)

  return Effect.fnUntraced(function* (subject: string, text: string, revision: number) {
    const condition = headers()
    condition.set("Nats-Expected-Last-Subject-Sequence", String(revision))
    const reconnectionsBefore = reconnections()
    const messages = yield* request(() =>
      withoutStack(() => connection.requestMany(subject, text, { headers: condition, maxWait }))
    )
    const answers = messages[Symbol.asyncIterator]()
    const next = Effect.tryPromise({ try: () => nextAnswer(answers, revision), catch: fromClient })

    const confirmed = Effect.fnUntraced(function* (refusal: NatsError) {
      const isFenced = yield* Effect.isSuccess(fence)
      // An acknowledgement that came just before that of the fence must first pass through the iterator.
      yield* Effect.yieldNow
      // An acknowledgement may have been lost with the connection.
      return yield* isFenced && reconnections() === reconnectionsBefore ? refusal : Effect.never
    })
    return yield* Effect.catchIf(next, isLostRace, (refusal) =>
      Effect.raceFirst(Effect.retry(next, { while: isLostRace }), confirmed(refusal))
    )
  })
})

/** Whether a conditional write was refused because of another write of its key. */
export const isLostRace = (error: NatsError): boolean => error._tag === "Refused" && outdated.has(error.code)

/** Returns the new revision, or throws the refusal, of the next server that is not behind `revision`. */
const nextAnswer = async (answers: AsyncIterator<Msg>, revision: number): Promise<number> => {
  const { done, value } = await answers.next()
  if (done) {
    throw new Error("NATS gave no answer in time")
  }
  const { error, seq } = value.json<Answer>()
  if (error === undefined) {
    await answers.return?.()
    return seq
  }
  if (error.err_code === wrongRevision && revisionIn(error.description) < revision) {
    return nextAnswer(answers, revision)
  }
  throw asIndefinite(Object.assign(new Error(error.description), { code: error.err_code }))
}

/** `requestMany` records a stack for each request even with `noAsyncTraces`, which slows every write noticeably. */
const withoutStack = <A>(call: () => A): A => {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  try {
    return call()
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

interface Answer {
  readonly seq: number
  readonly error?: { readonly err_code: number; readonly description: string }
}

/** The revision in a description such as "wrong last sequence: 7". */
const revisionIn = (description: string): number => Number(/\d+$/.exec(description)?.[0])

/** JetStream's code for a key that is not at the expected revision. */
const wrongRevision = 10071

/** The code with which nats-server 2.11 and later refuse a conditional write while another write is in flight. */
const writeInFlight = 10164

const outdated: ReadonlySet<number> = new Set([wrongRevision, writeInFlight])

/**
 * Makes JetStream's error for a write indefinite, unless every replica refuses that write. A leader whose storage is
 * full, for instance, may report so after the other replicas have stored the value.
 */
export const asIndefinite = (error: unknown): unknown =>
  Predicate.hasProperty(error, "code") &&
  Predicate.isNumber(error.code) &&
  !outdated.has(error.code) &&
  error.code !== tooLong
    ? new Error(fromClient(error).text)
    : error
