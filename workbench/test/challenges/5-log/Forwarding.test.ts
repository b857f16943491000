import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer } from "effect"
import { challenge5c } from "../../../../src/challenges/5-log/challenge.ts"
import * as Logs from "../../../../src/challenges/5-log/Logs.ts"
import { Kafka } from "../../../../src/protocol/WorkloadCalls.ts"
import { Durability } from "../../../../src/services/Storage.ts"
import * as Simulation from "../../../run/Simulation.ts"

/** Sends 50 records to a node that does not own their log, on a network that brings everything twice, and late. */
const sendTwice = Effect.fnUntraced(function* ({ faults, nodes: [owner, other] }: Simulation.SimulatedCluster<2>) {
  const ownerOf = Logs.rendezvous([owner.id, other.id])
  const key = Array.from({ length: 20 }, (_, key) => String(key)).find((key) => ownerOf(key) === owner.id)!
  const send = (msg: number) => other.call(Kafka.send, { key, msg })
  yield* send(0)
  yield* faults({ duplicate: 1, reorder: 1 })
  const sends = yield* Effect.forEach(
    Array.from({ length: 50 }, (_, index) => index + 1),
    (msg) => Effect.forkChild(Effect.map(send(msg), ({ offset }) => [offset, msg] as const))
  )
  const records = Effect.map(owner.call(Kafka.poll, { offsets: { [key]: 0 } }), ({ msgs }) => msgs[key]!)
  return { records, sends }
})

const synced = Layer.provide(challenge5c.strategies["replicated"]!.layer, Layer.succeed(Durability, "synced"))

describe("a forwarded send", () => {
  it.effect("is appended once if it is duplicated, at the offset returned to the client", () =>
    Simulation.run(synced, { size: 2 }, (cluster) =>
      Effect.gen(function* () {
        const { records, sends } = yield* sendTwice(cluster)
        const told = yield* Fiber.joinAll(sends)
        yield* Effect.sleep("1 second")
        assert.deepStrictEqual<unknown>(
          yield* records,
          [[0, 0] as const, ...told].toSorted(([one], [other]) => one - other)
        )
      })
    )
  )

  it.effect("is appended once, even if the owner restarts before the duplicate arrives", () =>
    Simulation.run(synced, { size: 2 }, (cluster) =>
      Effect.gen(function* () {
        const [owner] = cluster.nodes
        const { records } = yield* sendTwice(cluster)
        yield* Effect.sleep("100 millis")
        yield* owner.crash
        yield* owner.restart
        yield* Effect.sleep("20 seconds")
        const messages = (yield* records).map(([, message]) => message)
        assert.isAbove(messages.length, 10)
        assert.strictEqual(new Set(messages).size, messages.length)
      })
    )
  )
})
