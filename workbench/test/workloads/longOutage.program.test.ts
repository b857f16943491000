import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, inject, layer } from "@effect/vitest"
import { Effect } from "effect"
import { temporaryDirectory } from "../support/cli/Printed.ts"
import { ending } from "../support/Sources.ts"

const testRaft = Effect.fnUntraced(function* (durability: string, nodes: number) {
  const outage = Array.from({ length: nodes }, (_, index) => `5 crash n${index}, 15 restart n${index}`).join(", ")
  const flags = `--strict --no-shrink --time-limit 20 --durability ${durability} --node-count ${nodes}`.split(" ")
  const args = ["test", "lin-kv", ...flags, "--nemesis", "", "--interventions", outage]
  return yield* ending({}, yield* temporaryDirectory, inject("executable"), ...args)
})

layer(NodeServices.layer, { excludeTestServices: true })("after a long outage, lin-kv with --strict", (it) => {
  it.effect.each([3, 5])("finds that %i nodes without a disk have lost their data", (nodes) =>
    Effect.gen(function* () {
      const { code, output } = yield* testRaft("memory", nodes)
      assert.strictEqual(code, 1, output)
      assert.include(output, "wrong-refusal: ")
    })
  )

  it.effect("passes nodes with a disk", () =>
    Effect.map(testRaft("synced", 3), ({ code, output }) => assert.strictEqual(code, 0, output))
  )
})
