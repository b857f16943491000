import { assert, it } from "@effect/vitest"
import { Effect, Fiber, Schema } from "effect"
import { vi } from "vitest"
import { LinKv, Node, NodeProgram, Rpc, Rpcs, TestNode } from "../../../src/index.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as OneWay from "../../../src/protocol/OneWay.ts"
import { settle } from "../../support/services/settle.ts"
import * as TestStore from "../../support/services/TestStore.ts"

const Calls = Rpcs.make(Rpc.make("work"), Rpc.make("lock", { reply: { state: Schema.String } }))

/** While it works, the node holds a lock. Its finalizer tells a peer, and frees the lock. */
const layer = Calls.toLayer(
  Effect.gen(function* () {
    const locks = (yield* LinKv).collection({ key: Schema.String, value: Schema.String })
    const goodbye = (yield* Node).send(OneWay.make("goodbye", {}), NodeId.make("n2"), {})
    const release = Effect.andThen(goodbye, Effect.ignore(locks.write("a", "free")))
    return {
      work: () =>
        Effect.acquireUseRelease(
          locks.write("a", "held"),
          () => Effect.never,
          () => release
        ),
      lock: () => Effect.map(locks.read("a"), (state) => ({ state }))
    }
  })
)

it.effect.each(["in memory", "played by a peer"])(
  "no finalizer of a crashed node reaches a peer, or a store %s",
  (kind) =>
    Effect.gen(function* () {
      const played = { stores: NodeProgram.layerMaelstrom, peers: { "lin-kv": TestStore.make().peer } }
      const node = yield* TestNode.start(layer, {
        nodeIds: ["n1", "n2"],
        strict: true,
        ...(kind !== "in memory" && played)
      })
      const work = yield* Effect.forkChild(Effect.flip(node.call(Calls.work, {})))
      yield* settle
      assert.deepStrictEqual(yield* (yield* node.restart).call(Calls.lock, {}), { state: "held" })
      assert.isEmpty(node.sent.filter(({ dest }) => dest === "n2"))
      assert.strictEqual((yield* Fiber.join(work))._tag, "Crash")
    })
)

it.effect("a TestNode warns if it would ignore a peer that plays a store", () =>
  Effect.gen(function* () {
    const warn = yield* Effect.acquireRelease(
      Effect.sync(() => vi.spyOn(console, "warn").mockImplementation(() => {})),
      (spy) => Effect.sync(() => spy.mockRestore())
    )
    const peers = { "lin-kv": () => Effect.undefined }
    yield* TestNode.start(layer, { peers, stores: NodeProgram.layerMaelstrom })
    yield* TestNode.start(layer, { peers })
    assert.lengthOf(warn.mock.calls, 1)
    assert.match(warn.mock.calls[0]![0], /lin-kv.*stores: NodeProgram.layerMaelstrom/)
  })
)
