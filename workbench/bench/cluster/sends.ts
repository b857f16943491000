/** Measures throughput and latency of a cluster. */
import { Array, Clock, Effect } from "effect"
import type { RpcError } from "../../../src/protocol/RpcError.ts"
import { busyMillis } from "../sweep/busyMillis.ts"

/** Three running nodes. */
export interface Target {
  /** Appends a record to the log of a key by one of the nodes. */
  send(node: number, key: string, msg: number): Effect.Effect<unknown, RpcError>
  /** All processes, including the clients. */
  readonly pids: ReadonlyArray<number>
}

/** The results of a round: records a second of many clients, and latencies of a single client. */
export interface Round {
  readonly perSecond: number
  /** Processor time per record, which does not depend on how busy the machine is. */
  readonly busyMillis: number
  readonly p50Millis: number
  readonly p99Millis: number
}

/** Many clients send one record after the other for some seconds, and then a single client for as long. */
export const measure = Effect.fnUntraced(function* ({ pids, send }: Target, clients: number, seconds: number) {
  const { monotonicTimeNanosUnsafe } = yield* Clock.Clock
  const millis = () => Number(monotonicTimeNanosUnsafe()) / 1e6

  /** Sends until the time is over, and returns how many milliseconds each record took. */
  const client = Effect.fnUntraced(function* (id: number) {
    const end = millis() + 1000 * seconds
    const taken: Array<number> = []
    for (let began = millis(); began < end; began = millis()) {
      yield* send(taken.length % 3, `k${id}`, taken.length)
      taken.push(millis() - began)
    }
    return taken
  })

  const busy = () => pids.map(busyMillis).reduce((sum, each) => sum + each, 0)
  const busyBefore = busy()
  const began = millis()
  const together = yield* Effect.forEach(Array.range(1, clients), client, { concurrency: "unbounded" })
  const sends = together.flat().length
  const perSecond = (1000 * sends) / (millis() - began)
  const busyOfEach = (busy() - busyBefore) / sends
  const alone = (yield* client(0)).toSorted((a, b) => a - b)
  const quantile = (share: number) => alone[Math.floor(alone.length * share)]!
  return { perSecond, busyMillis: busyOfEach, p50Millis: quantile(0.5), p99Millis: quantile(0.99) } satisfies Round
})
