import { assert, describe, it } from "@effect/vitest"
import { Cause, Deferred, Effect, Exit, Layer, Ref, Schema } from "effect"
import { Node, type NodeProgram, OneWay, TestNode } from "../../../src/index.ts"
import { Echo } from "../../../src/protocol.ts"
import type { TestPeer } from "../../../src/services/transport/TestTransport.ts"

it.effect("the reply to a request in a fake peer's name reaches both the request and the peer", () =>
  Effect.gen(function* () {
    const received = yield* Deferred.make()
    const peers = { n2: ({ body }) => Effect.as(Deferred.succeed(received, body), undefined) }
    const node = yield* TestNode.start(Echo.toLayer({ echo: Effect.succeed }), { peers, strict: true })
    const reply = yield* node.request("n2", "n1", { type: "echo", echo: 7 })
    assert.include(reply, { type: "echo_ok", echo: 7 })
    assert.deepStrictEqual(yield* Deferred.await(received), reply)
  })
)

describe("a peer that has had no turn when the test ends", () => {
  const News = OneWay.make("news", { value: Schema.Int })
  const tell = (value: number) => Node.use((node) => node.send(News, node.peers[0]!, { value }))
  const telling = Echo.toLayer({ echo: (request) => Effect.as(Effect.forEach([1, 2, 3], tell), request) })

  /** A whole test, whose last step is a call. */
  const testWith = (n2: TestPeer, layer: NodeProgram.NodeLayer = telling) =>
    TestNode.start(layer, { nodeIds: ["n1", "n2"], peers: { n2 } }).pipe(
      Effect.flatMap((node) => node.call(Echo.echo, { echo: 0 })),
      Effect.scoped
    )

  it.effect("fails the test with its assertion", () =>
    Effect.gen(function* () {
      const exit = yield* Effect.exit(testWith(() => assert.fail("unexpected news")))
      assert.include(Exit.isFailure(exit) ? Cause.pretty(exit.cause) : "passed", "unexpected news")
    })
  )

  it.effect(
    "receives its messages in order, and before the call of the node's finalizer",
    () =>
      Effect.gen(function* () {
        const received: Array<unknown> = []
        const farewell = Node.use((node) => Effect.orDie(node.call(Echo.echo, node.peers[0]!, { echo: 4 })))
        const n2: TestPeer = ({ body }) => {
          received.push(body["value"] ?? body["echo"])
          return Effect.succeed(body.type === "echo" ? { type: "echo_ok", echo: 4 } : undefined)
        }
        yield* testWith(n2, Layer.merge(telling, Layer.effectDiscard(Effect.addFinalizer(() => farewell))))
        assert.deepStrictEqual(received, [1, 2, 3, 4])
      }),
    // Each message has a fiber of its own, so a random order of fibers would reorder them.
    { repeats: 0 }
  )

  it.effect("is interrupted as soon as it waits", () =>
    Effect.gen(function* () {
      const interrupted = yield* Ref.make(0)
      yield* testWith(() => Effect.onInterrupt(Effect.never, () => Ref.update(interrupted, (count) => count + 1)))
      assert.strictEqual(yield* Ref.get(interrupted), 3)
    })
  )
})
