import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { challenge5c } from "../../../../src/challenges/5-log/challenge.ts"
import * as Ownership from "../../../../src/challenges/5-log/Ownership.ts"
import { Kafka } from "../../../../src/protocol/WorkloadCalls.ts"
import { Durability } from "../../../../src/services/storage/Storage.ts"
import * as Simulation from "../../../run/Simulation.ts"

const synced = Layer.provide(challenge5c.strategies["replicated"]!.layer, Layer.succeed(Durability, "synced"))

describe("a log whose owner has restarted", () => {
  it.effect("shows no new records on other nodes before the records that the owner had not replicated", () =>
    Effect.forEach([10, 15, 20, 25, 30], (cutAfter) =>
      Simulation.run(synced, { size: 2 }, ({ heal, nodes: [owner, other], partition }) =>
        Effect.gen(function* () {
          const ownerOf = Ownership.rendezvous([owner.id, other.id])
          const key = Array.from({ length: 20 }, (_, key) => String(key)).find((key) => ownerOf(key) === owner.id)!
          const send = (msg: number) => owner.call(Kafka.send, { key, msg })
          yield* send(0)
          yield* Effect.sleep("5 seconds")
          yield* send(1)
          yield* owner.crash
          yield* owner.restart
          // The owner's messages about its earlier log are lost, but its messages about the current log arrive.
          yield* Effect.sleep(cutAfter).pipe(
            Effect.andThen(partition([owner], [other])),
            Effect.andThen(Effect.sleep("15 millis")),
            Effect.andThen(heal),
            Effect.forkChild
          )
          for (let msg = 2; msg < 100; msg++) {
            yield* send(msg)
            yield* Effect.sleep("10 millis")
            const { msgs } = yield* other.call(Kafka.poll, { offsets: { [key]: 0 } })
            const seen = msgs[key]!.map(([, message]) => message)
            assert.deepStrictEqual<unknown>(seen, [...seen.keys()])
          }
          yield* Effect.sleep("5 seconds")
          const { msgs } = yield* other.call(Kafka.poll, { offsets: { [key]: 0 } })
          assert.strictEqual(msgs[key]!.length, 100)
        })
      )
    )
  )
})
