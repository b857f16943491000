/** A node of 0.8.0 (de71d8da) that uses the helpers and the schemas which that release began to export. */
import { Effect, type Result, Schedule, Schema } from "effect"
import { checkReplyLength, firstBatch, Incarnation, Rpc, type RpcError, Rpcs, sleep, Time, Timers } from "glomers"
import { CompletedMicroOperation, Json, type Key, keyOf, MicroOperation, Value } from "glomers/protocol"

const Inspect = Rpc.make("inspect", {
  request: { txn: Schema.Array(MicroOperation), tag: Json },
  reply: { txn: Schema.Array(CompletedMicroOperation), tag: Value, start: Incarnation.Incarnation, at: Schema.Number }
})

const complete = (operation: MicroOperation): CompletedMicroOperation => {
  const key: Key = keyOf(operation[1])
  return operation[0] === "r" ? ["r", key, null] : operation
}

export const layer = Rpcs.make(Inspect).toLayer(
  Effect.gen(function* () {
    const timers = yield* Timers
    const start: Incarnation.Incarnation = yield* Incarnation.make
    yield* timers.recur("tick", Time.monotonic(Schedule.spaced("1 second")), Effect.void)
    return {
      inspect: Effect.fn(function* ({ tag, txn }) {
        yield* sleep(timers, "pause", "10 millis")
        const checked: Result.Result<ReadonlyArray<CompletedMicroOperation>, RpcError> = checkReplyLength(
          yield* firstBatch(txn.map(complete))
        )
        return { txn: yield* Effect.fromResult(checked), tag, start, at: yield* Time.nowMillis }
      })
    }
  })
)
