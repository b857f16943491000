import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Ref } from "effect"
import { Command } from "effect/cli"
import * as ClusterRequest from "../../../../cli/commands/test/testCluster.ts"
import { parameters } from "../../../../cli/command-flags/testParameters.ts"
import type { TestInput } from "../../../../cli/testing/TestInput.ts"
import { ClusterName } from "../../../../nats/NatsCluster.ts"
import { NodeId } from "../../../../../src/protocol/NodeId.ts"

const record = {
  challenge: "3d",
  strategy: "direct",
  nodes: [NodeId.make("n0"), NodeId.make("n1"), NodeId.make("n2")] as const,
  build: "1",
  replicas: 1
}

/** The plan that the flags describe, or the error about them. */
const plan = Effect.fnUntraced(function* (flags: ReadonlyArray<string>, challenge?: string) {
  const parsed = yield* Ref.make<TestInput | undefined>(undefined)
  const command = Command.make("test", parameters, (input) => Ref.set(parsed, input))
  yield* Command.runWith(command, { version: "0", renderErrors: false })(flags)
  return yield* ClusterRequest.plan((yield* Ref.get(parsed))!, challenge, {
    server: "nats://host:4222",
    cluster: ClusterName.make("demo"),
    record
  })
}, Effect.provide(NodeServices.layer))

describe("the test of a cluster", () => {
  it.effect("uses the official load, with the cluster's own nodes and latencies", () =>
    Effect.gen(function* () {
      const { limits, nodes, options, workload } = yield* plan([], "3d")
      assert.deepStrictEqual(nodes, {
        kind: "cluster",
        server: "nats://host:4222",
        cluster: ClusterName.make("demo"),
        strategy: "direct"
      })
      assert.deepStrictEqual([workload, limits, options.rate, options.nodeCount], ["broadcast", null, 100, 3])
      assert.deepStrictEqual(options.latency, Duration.zero)
      assert.strictEqual((yield* plan(["--time-limit", "3", "--node-count", "3"])).options.nodeCount, 3)
    })
  )

  it.effect("refuses flags that need a simulation or that contradict the cluster", () =>
    Effect.gen(function* () {
      const refusals = [
        [["--latency", "10"], /--latency cannot be combined with --transport/],
        [["--bin", "./node"], /--bin cannot be combined with --transport/],
        [["--seeds", "1..3"], /one test at a time: use --seed and --test-count/],
        [["--nemesis", "clock"], /--nemesis clock requires simulated time/],
        [["--node-count", "5"], /runs 3d direct on 3 nodes; remove --node-count/],
        [["--strategy", "tree"], /runs 3d direct on 3 nodes; remove --strategy/]
      ] as const
      for (const [flags, text] of refusals) {
        assert.match((yield* Effect.flip(plan(flags))).message, text)
      }
      assert.match((yield* Effect.flip(plan([], "5b"))).message, /runs 3d direct on 3 nodes, and not 5b/)
    })
  )
})
