import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import * as Rpc from "../../../src/protocol/Rpc.ts"
import { Node } from "../../../src/services/Node.ts"
import * as Policy from "../../../src/services/Policy.ts"
import { atOnce, withLimits } from "../../support/services/load.ts"
import { isError } from "../../support/services/replies.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

const Work = Rpc.make("work", { request: { text: Schema.String } })
const Forward = Rpc.make("forward", { request: { text: Schema.String } })

const layer = Layer.merge(
  Node.serve(Work, () => Effect.as(Effect.sleep("2 seconds"), {})),
  Node.serve(Forward, (request) =>
    Node.use((node) => node.call(Work, "n0", request, { schedule: Policy.resendUntilTimeout }))
  )
)

describe("a node whose queue is full", () => {
  it.effect.each([{ waitingRequests: 2 }, { waitingCharacters: 100_000 }])(
    "answers probes, so a long call to its slow handler is sent once and succeeds: %j",
    (limits) =>
      Effect.gen(function* () {
        const cluster = yield* TestCluster.start(layer, { latency: "5 millis", settings: withLimits(limits) })
        const ask = (id: string, type: string) => cluster.node(id).ask({ type, text: "x".repeat(50_000) })
        const [forwarded, , refused] = yield* atOnce([
          ask("n1", "forward"),
          Effect.delay(ask("n0", "work"), "50 millis"),
          Effect.delay(ask("n0", "work"), "100 millis")
        ])
        isError(refused!, 11, "already waiting")
        assert.include(forwarded, { type: "forward_ok" })
        assert.strictEqual(cluster.sent.filter(({ body }) => body.type === "work").length, 1)
      })
  )
})
