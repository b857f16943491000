import { assert, describe, it } from "@effect/vitest"
import { Array, Clock, Duration, Effect } from "effect"
import { layer } from "../../../../src/challenges/5-log/sharded.ts"
import { Kafka } from "../../../../src/protocol/WorkloadCalls.ts"
import { keyOf } from "../../../../test/support/challenges/5-log/keyOf.ts"
import type { Connection } from "../../../world/clients/Client.ts"
import * as Simulation from "../../../run/Simulation.ts"

describe("an owner that restarts", () => {
  it.effect.each([{ uptime: 5 }, { uptime: 60 }])(
    "recovers every record within 2 s after $uptime s of uptime, at 50 ms per hop",
    ({ uptime }) =>
      Simulation.run(
        layer,
        { size: 2, latency: 50 },
        Effect.fnUntraced(function* ({ nodes: [owner, other] }) {
          const key = keyOf(owner.id, [owner.id, other.id])
          const endMillis = (yield* Clock.currentTimeMillis) + uptime * 1000
          let sent = 0
          while ((yield* Clock.currentTimeMillis) < endMillis) {
            yield* owner.call(Kafka.send, { key, msg: sent++ })
          }
          assert.isAbove(sent, 9 * uptime)
          yield* owner.crash
          const [took] = yield* Effect.timed(owner.restart)
          assert.isAtMost(Duration.toMillis(took), 2000)
          assert.deepStrictEqual(
            yield* readAll(owner, key),
            Array.range(0, sent - 1).map((i) => [i, i] as const)
          )
        })
      )
  )
})

const readAll = Effect.fnUntraced(function* (client: Pick<Connection, "call">, key: string) {
  const records: Array<readonly [number, unknown]> = []
  for (;;) {
    const { msgs } = yield* client.call(Kafka.poll, { offsets: { [key]: records.length } })
    if (msgs[key] === undefined) {
      return records
    }
    records.push(...msgs[key])
  }
})
