/**
 * Broadcast nodes that number their messages, and mishandle numbers that arrive late. Latencies hardly ever produce the
 * orders that show these bugs.
 */
import { Effect, Schema } from "effect"
import { Broadcast } from "../../../src/protocol/WorkloadCalls.ts"
import * as OneWay from "../../../src/protocol/OneWay.ts"
import { Node } from "../../../src/services/Node.ts"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"

const Tell = OneWay.make("tell", { number: Schema.Int, value: Schema.Json })

/**
 * The values that a node learns from a peer's message. Messages are numbered from 1, and each peer has its own
 * function.
 */
type Receive = (number: number, value: Schema.Json) => ReadonlyArray<Schema.Json>

const layer = (makeReceive: () => Receive): NodeLayer =>
  Broadcast.toLayer(
    Effect.gen(function* () {
      const node = yield* Node
      const values = new Set<Schema.Json>()
      const receivers = new Map(node.peers.map((peer) => [peer, makeReceive()]))
      let last = 0
      yield* node.receive(Tell, ({ number, value }, { src }) =>
        Effect.sync(() => {
          for (const learned of receivers.get(src)!(number, value)) {
            values.add(learned)
          }
        })
      )
      return {
        topology: () => Effect.succeed({}),
        read: () => Effect.sync(() => ({ messages: [...values] })),
        broadcast: ({ message }) => {
          values.add(message)
          const number = ++last
          const tell = Effect.forEach(node.peers, (peer) => node.send(Tell, peer, { number, value: message }))
          return Effect.as(tell, {})
        }
      }
    })
  )

const forgetful = (): Receive => {
  let highest = 0
  return (number, value) => {
    const isRepetition = number <= highest - 3
    highest = Math.max(highest, number)
    return isRepetition ? [] : [value]
  }
}

const short = (): Receive => {
  const early = new Map<number, Schema.Json>()
  let next = 1
  return (number, value) => {
    if (number > next) {
      return early.size < 2 ? (early.set(number, value), []) : []
    }
    const learned = [value]
    for (next += 1; early.has(next); next++) {
      learned.push(early.get(next)!)
    }
    return learned
  }
}

export const bugs = [
  { bug: "mistakes a value for a duplicate if three later values have overtaken it", layer: layer(forgetful) },
  { bug: "has room for two values that come early, and drops the third", layer: layer(short) }
]
