import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { challenge3b } from "../../../../../src/challenges/3-broadcast/challenge.ts"
import { NodeId } from "../../../../../src/protocol/NodeId.ts"
import { calls } from "../../../../record/History.ts"
import { run } from "../../../support/challenges/runs.ts"

/** The values that two nodes show in the end if the first receives a value, and one of them crashes and restarts. */
const shown = (strategy: string, crashed: "n0" | "n1", seconds: number) =>
  Effect.map(
    run(challenge3b.strategies[strategy]!.layer, "broadcast", {
      nodeCount: 2,
      concurrency: 2,
      timeLimit: "5 seconds",
      operations: [{ time: 0, client: 0, f: "broadcast", value: 7 }],
      interventions: [
        { what: "crash", seconds, nodes: [NodeId.make(crashed)] },
        { what: "restart", seconds: seconds + 1, nodes: [NodeId.make(crashed)] }
      ]
    }),
    ({ history }) =>
      calls(history)
        .filter(({ invocation }) => invocation["final"] === true)
        .map(({ completion }) => completion?.value)
  )

describe("a node crash in a published design", () => {
  it.effect.each(["queues", "queues-5", "vector-gossip-silent", "periodic-sync-few"])(
    "loses a value that the node has not sent yet: %s",
    (strategy) => Effect.map(shown(strategy, "n0", 0.05), (values) => assert.deepStrictEqual(values, [[], []]))
  )

  it.effect.each(["queues", "queues-5"])(
    "loses the values that the node had acknowledged to its neighbours: %s",
    (strategy) => Effect.map(shown(strategy, "n1", 2), (values) => assert.deepStrictEqual(values, [[7], []]))
  )

  it.effect.each([
    "flood-sync",
    "periodic-sync-few",
    "primary-backup-few",
    "primary-backup-asks",
    "vector-gossip-silent"
  ])("is repaired by the next synchronization: %s", (strategy) =>
    Effect.map(shown(strategy, "n1", 2), (values) => assert.deepStrictEqual(values, [[7], [7]]))
  )
})
