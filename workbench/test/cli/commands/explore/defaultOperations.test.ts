import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it, layer } from "@effect/vitest"
import { Effect } from "effect"
import { find } from "../../../../../src/challenges/registry.ts"
import { workloadNames } from "../../../../workloads/Workloads.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { withoutThreads } from "../../../support/cli/withoutThreads.ts"
import { programNamed } from "../../../support/nodes/programs.ts"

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

/** Explores a challenge with a node that makes this mistake, and asserts that the output names this anomaly. */
const assertFound = Effect.fnUntraced(function* (anomaly: string, mistake: string, args: ReadonlyArray<string>) {
  const out = yield* temporaryDirectory
  const command = ["explore", ...args, "--out", out, "--bin", programNamed("simplest"), "--", mistake]
  const { code, stderr, stdout } = yield* withoutThreads(out)(invoke(command))
  assert.strictEqual(code, 1, stdout + stderr)
  assert.include(stdout, `\n  ${anomaly}: `)
})

it("every workload has a planted mistake for explore", () => {
  assert.sameMembers([...new Set(cases.map(({ id }) => find(id)!.workload))], [...workloadNames])
})

layer(NodeServices.layer, { excludeTestServices: true })("the default operations of glomers explore", (it) => {
  it.effect.each(cases)("show in $id a node that $mistake", ({ finds, id, mistake }) =>
    assertFound(finds, mistake, [id])
  )

  it.effect.each(
    ["adds-without-comparing", "writes-back-what-it-reads"].flatMap((mistake) =>
      ["0", "1", "2"].map((seed) => ({ mistake, seed }))
    )
  )("show with seed $seed the race of a counter that $mistake", ({ mistake, seed }) =>
    assertFound("final-read-unacceptable", mistake, ["4", "--seed", seed])
  )
})

layer(NodeServices.layer, { excludeTestServices: true })("three operations more than a counter has nodes", (it) => {
  it.effect.each([
    { nodes: 2, mistake: "stores-only-the-delta" },
    { nodes: 2, mistake: "takes-the-total-for-its-share" },
    { nodes: 3, mistake: "takes-the-total-for-its-share" },
    { nodes: 3, mistake: "skips-the-third-node" }
  ])("show with $nodes nodes a counter that $mistake", ({ mistake, nodes }) =>
    assertFound("final-read-unacceptable", mistake, `4 --nodes ${nodes} --operations ${nodes + 3} --waits 0`.split(" "))
  )
})
