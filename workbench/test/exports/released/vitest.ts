import { Effect } from "effect"
import { Broadcast } from "glomers/protocol"
import { assert, describe, expect, it } from "glomers/vitest"
import { layer } from "./gossip.ts"
import { layer as counter } from "./counter.ts"
import { layer as raft } from "./raft.ts"
it.simulate("gossip", layer, { workload: "broadcast", nemesis: ["partition", "loss"], seeds: 5 })
it.simulate("counter", counter, { workload: "g-counter", seeds: 2 })
it.simulate("raft", raft, { workload: "lin-kv", nemesis: ["partition"], seeds: 2 })
it.cluster("tells who was cut off", layer, { size: 3 }, ({ heal, nodes: [one, two, three], partition }) =>
  Effect.gen(function* () {
    yield* partition([one, two], [three])
    yield* one.call(Broadcast.broadcast, { message: 7 })
    yield* Effect.sleep("1 minute")
    yield* heal
    yield* Effect.sleep("5 seconds")
    assert.deepStrictEqual(yield* three.call(Broadcast.read, {}), { messages: [7] })
  })
)
describe("plain", () => {
  it("works", () => expect(1).toBe(1))
  it.effect("effect", () => Effect.void)
})
