/**
 * Logs in `lin-kv` without owners: every node appends to every log, by compare-and-set (`SegmentChains`). Committed
 * offsets are in the store too (`StoredCommits`).
 *
 * Any node can answer any request as long as it reaches the store, but nodes that append to the same log slow each
 * other down.
 *
 * An acknowledged record is in the store, and survives every crash. Not guaranteed: any request without the store.
 */
import { Effect, Layer } from "effect"
import type { LinKv, Node, RpcServer } from "../../../index.ts"
import { Kafka } from "../../../protocol.ts"
import { NodeLimits } from "../../../internal.ts"
import * as Poll from "../../shared/Poll.ts"
import { SegmentChains } from "./SegmentChains.ts"
import { StoredCommits } from "./StoredCommits.ts"

/** A poll reads at most `callsOfRequest` logs at a time. */
export const sizes = { ...Poll.sizes, callsOfRequest: 1_000 }

const handlers: Layer.Layer<never, never, RpcServer | SegmentChains | StoredCommits> = Kafka.toLayer(
  Effect.gen(function* () {
    const limits = (yield* NodeLimits).including(sizes)
    const logs = yield* SegmentChains
    const commits = yield* StoredCommits

    return {
      send: ({ key, msg }) => Effect.map(logs.append(key, msg), (offset) => ({ offset })),
      poll: Effect.fnUntraced(function* ({ offsets }) {
        const polled = yield* Effect.forEach(
          Object.entries(offsets),
          ([key, from]) =>
            Effect.map(logs.read(key, from, limits.pollRecordsPerLog), (records) => [key, records] as const),
          {
            concurrency: limits.markIfReached("callsOfRequest", Object.keys(offsets).length)
              ? limits.callsOfRequest
              : "unbounded"
          }
        )
        return { msgs: Poll.limit(limits, offsets, polled) }
      }),
      commit_offsets: ({ offsets }) => Effect.as(commits.commit(offsets), {}),
      list_committed_offsets: ({ keys }) => Effect.map(commits.list(keys), (offsets) => ({ offsets }))
    }
  })
)

export const layer: Layer.Layer<never, never, RpcServer | Node | LinKv> = Layer.provide(handlers, [
  SegmentChains.layer,
  StoredCommits.layer
])
