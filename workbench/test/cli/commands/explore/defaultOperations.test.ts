import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, inject, it, layer } from "@effect/vitest"
import { Effect } from "effect"
import { find } from "../../../../../src/challenges/registry.ts"
import { workloadNames } from "../../../../workloads/Workloads.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { programNamed } from "../../../support/nodes/programs.ts"
import { ending } from "../../../support/Sources.ts"

const cases = [
  { id: "1", mistake: "echoes-a-constant", finds: "wrong-echo" },
  { id: "2", mistake: "counts-ids-alone", finds: "duplicated" },
  { id: "3b", mistake: "keeps-its-messages", finds: "lost" },
  { id: "g-set", mistake: "keeps-its-elements", finds: "lost" },
  { id: "4", mistake: "always-answers-zero", finds: "final-read-unacceptable" },
  { id: "4", mistake: "keeps-its-additions", finds: "final-read-unacceptable" },
  { id: "pn-counter", mistake: "always-answers-zero", finds: "final-read-unacceptable" },
  { id: "5b", mistake: "keeps-its-logs", finds: "inconsistent-offsets" },
  { id: "6b", mistake: "keeps-its-transactions", finds: "unheard-writes" },
  { id: "append", mistake: "keeps-its-transactions", finds: "incompatible-order" },
  { id: "lin-kv", mistake: "keeps-its-registers", finds: "wrong-refusal" }
]

it("every workload has a planted mistake for explore", () => {
  assert.sameMembers([...new Set(cases.map(({ id }) => find(id)!.workload))], [...workloadNames])
})

layer(NodeServices.layer, { excludeTestServices: true })("the default operations of glomers explore", (it) => {
  it.effect.each(cases)("show in $id a node that $mistake", ({ finds, id, mistake }) =>
    Effect.gen(function* () {
      const args = ["explore", id, "--bin", programNamed("simplest"), "--", mistake]
      const { code, output } = yield* ending({}, yield* temporaryDirectory, inject("executable"), ...args)
      assert.strictEqual(code, 1, output)
      assert.include(output, `\n  ${finds}: `)
    })
  )

  it.effect.each(
    ["adds-without-comparing", "writes-back-what-it-reads"].flatMap((mistake) =>
      ["0", "1", "2"].map((seed) => ({ mistake, seed }))
    )
  )("show with seed $seed the race of a counter that $mistake", ({ mistake, seed }) =>
    Effect.gen(function* () {
      const args = ["explore", "4", "--seed", seed, "--bin", programNamed("simplest"), "--", mistake]
      const { code, output } = yield* ending({}, yield* temporaryDirectory, inject("executable"), ...args)
      assert.strictEqual(code, 1, output)
      assert.include(output, "\n  final-read-unacceptable: ")
    })
  )
})

layer(NodeServices.layer, { excludeTestServices: true })("three operations more than a counter has nodes", (it) => {
  it.effect.each([
    { nodes: 2, mistake: "stores-only-the-delta" },
    { nodes: 2, mistake: "takes-the-total-for-its-share" },
    { nodes: 3, mistake: "takes-the-total-for-its-share" },
    { nodes: 3, mistake: "skips-the-third-node" }
  ])("show with $nodes nodes a counter that $mistake", ({ mistake, nodes }) =>
    Effect.gen(function* () {
      const size = ["--nodes", `${nodes}`, "--operations", `${nodes + 3}`, "--waits", "0"]
      const args = ["explore", "4", ...size, "--bin", programNamed("simplest"), "--", mistake]
      const { code, output } = yield* ending({}, yield* temporaryDirectory, inject("executable"), ...args)
      assert.strictEqual(code, 1, output)
      assert.include(output, "\n  final-read-unacceptable: ")
    })
  )
})
