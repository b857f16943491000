import { assert, it } from "@effect/vitest"
import { Cause, Effect, Exit } from "effect"
import { Echo } from "../../../src/protocol/WorkloadCalls.ts"
import { Node } from "../../../src/services/Node.ts"
import * as TestNode from "../../../src/services/node/TestNode.ts"
import type { TestPeers } from "../../../src/services/transport/Transport.ts"
import { settle } from "../settle.ts"

const forwarding = Echo.toLayer({
  echo: (request) => Node.use((node) => node.call(Echo.echo, node.peers[0]!, request))
})

/** Vitest does not check types, so a test can pass such a peer. */
const peers = { n2: () => ({ type: "echo_ok", echo: 1 }) } as unknown as TestPeers

const request = { type: "echo", msg_id: 1, echo: 1 }

it.effect.each([
  ["waits for a reply", (node: TestNode.TestNode) => node.ask(request)],
  [
    "waits for a message",
    (node: TestNode.TestNode) => Effect.andThen(node.deliver("c1", "n1", request), Effect.replicateEffect(node.take, 2))
  ],
  ["waits for nothing", (node: TestNode.TestNode) => Effect.andThen(node.deliver("c1", "n1", request), settle)]
] as const)("a peer that returns a plain reply fails a test that %s", ([, use]) =>
  Effect.gen(function* () {
    const test = Effect.flatMap(TestNode.start(forwarding, { nodeIds: ["n1", "n2"], peers }), (node) =>
      Effect.asVoid<unknown, never, never>(use(node))
    )
    const exit = yield* Effect.exit(Effect.scoped(test))
    assert.include(Exit.isFailure(exit) ? Cause.pretty(exit.cause) : "", "The peer n2 must return an Effect")
  })
)
