import { type Duration, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import type { TestNode } from "./TestNode.ts"
import type { TestBody } from "../../../src/services/transport/TestTransport.ts"
import { settle } from "./settle.ts"

/** The reply of a node that needs time for it, because it waits for timers or for other nodes. */
export const askWithTime = Effect.fnUntraced(function* (
  node: Pick<TestNode<unknown>, "ask">,
  body: TestBody,
  time: Duration.Input = "2 seconds"
) {
  const asking = yield* Effect.forkChild(node.ask(body), { startImmediately: true })
  yield* settle
  yield* TestClock.adjust(time)
  return yield* Fiber.join(asking)
})
