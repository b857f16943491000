import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Echo } from "../../../../src/protocol/WorkloadCalls.ts"
import * as Simulation from "../../../run/Simulation.ts"
import * as BrowserScript from "../../../world/guests/BrowserScript.ts"
import { nodeOf, removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

const hosts = [
  { host: "Node", programOf: (source: string) => ({ program: write({ "node.mjs": source }) }) },
  { host: "a browser", programOf: (source: string) => BrowserScript.program({ "node.mjs": source }) }
]

describe.each(hosts)("Temporal.Now on $host", ({ programOf }) => {
  const evaluate = (expression: string) =>
    Simulation.run(programOf(nodeOf(expression)), { size: 1 }, ({ nodes: [node] }) =>
      Effect.map(node.call(Echo.echo, { echo: 0 }), ({ echo }) => echo)
    )

  it.effect("advances by the delay of a timer", () =>
    Effect.gen(function* () {
      const millis = yield* evaluate(`new Promise((resolve) => {
        const began = Temporal.Now.instant()
        setTimeout(() => resolve(Math.round(Temporal.Now.instant().since(began).total("milliseconds"))), 2000)
      })`)
      assert.strictEqual(millis, 2000)
    })
  )

  it.effect("has the date and the time of Date, in the zone that is asked for", () =>
    Effect.gen(function* () {
      const [expected, ...readings] = (yield* evaluate(`[
        new Date(Date.now() + 9 * 3_600_000).toISOString(),
        Temporal.Now.zonedDateTimeISO("+09:00"),
        Temporal.Now.zonedDateTimeISO().withTimeZone("+09:00"),
        Temporal.Now.plainDateTimeISO("+09:00"),
        Temporal.Now.plainDateISO("+09:00").toPlainDateTime(Temporal.Now.plainTimeISO("+09:00"))
      ].map((time) => String(time).slice(0, 19))`)) as ReadonlyArray<string>
      assert.deepStrictEqual(readings, [expected, expected, expected, expected])
    })
  )
})
