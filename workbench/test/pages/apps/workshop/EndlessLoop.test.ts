import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as EndlessLoop from "../../../../pages/apps/workshop/EndlessLoop.ts"
import { tasks } from "../../../../pages/apps/workshop/tasks.ts"
import { planOf } from "../../../../plan/ScenarioPlan.ts"
import * as SimulatedTest from "../../../../run/SimulatedTest.ts"
import { workloads } from "../../../../workloads/Workloads.ts"
import * as BrowserScript from "../../../../world/guests/BrowserScript.ts"
import { handlerWith } from "../../../support/pages/apps/workshop/mistakes.ts"
import { nodeOf, programOf } from "../../../support/pages/programs.ts"

/** Loops and functions in each position in which a counter could change their meaning. */
const awkward = handlerWith(`const made = []
outer: inner: for (let i = 0; i < 3; i++) for (const j of [0, 1]) if (j) continue outer; else made.push(() => () => i)
if (!echo) while (true); else do made.push(() => () => ({ echo })); while (false)
for (var key in { a: 1 });for await (const each of [key]) made.push(function () { "use strict"; return () => each })
try { throw { a: 1 } } catch ({ a }) { made.push(() => () => a) } finally {} await Promise.reject(1).catch(() => {})
class Empty { constructor() {} get one() { return 1 } static *all() { for (;;) yield Math.random() } }
echo = [made.map((make) => make()()), new Empty().one, Empty.all().next(), performance.now()]`)

describe("a program that reports its loops", () => {
  it.effect.each([
    ...Object.entries(tasks).map(([challenge, { way }]) => ({ challenge, code: nodeOf(way) })),
    { challenge: "1", code: awkward }
  ])("has the same messages at the same times as the plain program: challenge $challenge", ({ challenge, code }) =>
    Effect.gen(function* () {
      const { options, workload } = yield* planOf({ challenge, flags: { "time-limit": "1", rate: "20" } })
      const { files } = programOf(code)
      const plain = yield* SimulatedTest.run(BrowserScript.program(files), workloads[workload], options)
      const counting = EndlessLoop.program(files, () => {})
      const counted = yield* SimulatedTest.run(counting, workloads[workload], options)
      assert.isTrue(plain.history.some(({ type }) => type === "ok"))
      assert.strictEqual(JSON.stringify(counted), JSON.stringify(plain))
    })
  )
})
