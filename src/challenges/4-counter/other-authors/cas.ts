/**
 * A counter in one key of `seq-kv`. A node repeats its compare-and-set until it succeeds.
 *
 * A compare-and-set that changes the store is applied to the newest state, so no addition is lost. But a timeout does
 * not prove that it was not applied. Neither does a refusal: if the network delivers a request twice, the duplicate
 * is refused. Therefore the value also names the latest compare-and-set of each node, and a node checks that name
 * before it retries. Since every value is unique, an old request can no longer succeed by then.
 *
 * Additions that arrive while a compare-and-set is under way are combined into the next one. A compare-and-set costs
 * four messages if no other node interferes, and so does a read. Before it reads, a node writes a key of its own,
 * because `seq-kv` then returns data at least as new as that write.
 *
 * Not guaranteed: availability. Two round trips to the store may take longer than a client waits, if a hop takes a
 * second or many messages are lost.
 */
import { Effect, type Layer, Option, Schedule, Schema } from "effect"
import { GroupCommit, idGenerator, Node, NodeId, Policy, type RpcServer, SeqKv } from "../../../index.ts"
import { Counter } from "../../../protocol.ts"
import { backOff, unlessInvalid } from "../../../internal.ts"
import * as Delta from "../Delta.ts"

export const layer = (kind: Delta.Kind): Layer.Layer<never, never, RpcServer | Node | SeqKv> =>
  Counter.toLayer(
    Effect.gen(function* () {
      const node = yield* Node
      const kv = yield* SeqKv
      const totals = kv.collection({ key: Schema.String, value: Total, schedule: Policy.resendUntilAnswered })
      const reads = kv.collection({ key: Schema.String, value: Schema.String })
      const nextId = yield* idGenerator

      const additions = yield* GroupCommit.bounded({
        run: Effect.fnUntraced(function* (deltas: ReadonlyArray<number>) {
          // An attempt's name holds its batch and its starting total, from which the outcomes can be computed again.
          const batch = `${yield* nextId} from `
          const attempt = Effect.gen(function* () {
            const stored = yield* totals.readOption(key)
            const current = Option.getOrElse(stored, () => initial)
            // An earlier attempt of this batch was applied if the store names it as this node's latest.
            const latest = current.newest[node.id]
            if (latest?.startsWith(batch) === true) {
              return Delta.addAll(kind, Number(latest.slice(batch.length)), deltas)[1]
            }
            const [total, outcome] = Delta.addAll(kind, current.total, deltas)
            const name = `${batch}${current.total}`
            const next = { total, newest: { ...current.newest, [node.id]: name } }
            yield* Option.isNone(stored) ? totals.createIfNotExists(key, next) : totals.cas(key, current, next)
            return outcome
          })
          return yield* Effect.retry(attempt, retrySoon)
        })
      })

      return {
        add: ({ delta }) => additions.submit(delta).pipe(Effect.flatMap(Effect.fromResult), Effect.as({})),
        read: Effect.fnUntraced(function* () {
          yield* reads.write(`newest read of ${node.id}`, yield* nextId, { schedule: Policy.resendUntilTimeout })
          const stored = yield* totals.readOption(key, { schedule: Policy.resendUntilTimeout })
          return { value: Option.getOrElse(stored, () => initial).total }
        })
      }
    })
  )

/** The counter, and the name of the latest applied compare-and-set of each node. */
const Total = Schema.Struct({ total: Schema.Int, newest: Schema.Record(NodeId, Schema.String) })

const initial: typeof Total.Type = { total: 0, newest: {} }

const key = "counter"

/**
 * The delays before a refused compare-and-set is tried again. They are short, because reads may be stale and catch up
 * only gradually, so a node that backs off too long starves.
 */
const retrySoon = backOff("1 millis", "100 millis").pipe(Schedule.jittered, unlessInvalid)
