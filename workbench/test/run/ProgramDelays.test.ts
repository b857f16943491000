import { assert, describe, it } from "@effect/vitest"
import { Array } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as ProgramDelays from "../../run/ProgramDelays.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import * as Seeds from "../../world/time/Seeds.ts"

/** How late a destination reads the messages that arrive at these milliseconds, in nanoseconds. */
const delaysAt = (times: ReadonlyArray<number>, link = "c1 n0", settings: TestOptions.Settings = {}) => {
  const options = TestOptions.make(settings)
  const [src, dest] = link.split(" ").map((name) => NodeId.make(name))
  let nanos = 0
  const random = (name: string) => Seeds.random(options.seed, name)
  const { readDelayNanos } = ProgramDelays.make(options, { random, nowNanos: () => nanos, isExplored: false })
  return times.map((millis) => {
    nanos = millis * 1e6
    return readDelayNanos({ src, dest })
  })
}

const times = Array.range(1, 4000)

const lateShare = (delays: ReadonlyArray<number>) => delays.filter((nanos) => nanos > 0).length / delays.length

describe("a simulated program", () => {
  it.each(["c1 n0", "n1 n0", "lin-kv n0"])("reads one message in four 0.2 to 0.7 ms late, on the link %s", (link) => {
    const delays = delaysAt(times, link)
    assert.closeTo(lateShare(delays), 0.25, 0.03)
    assert.closeTo(Math.min(...delays.filter((nanos) => nanos > 0)), 202_000, 2000)
    assert.closeTo(Math.max(...delays), 698_000, 2000)
  })

  it("reads a message as late if other messages are removed, but not with another seed", () => {
    const last = delaysAt(times).slice(-100)
    assert.deepStrictEqual(delaysAt(times.slice(-100)), last)
    assert.notDeepEqual(delaysAt(times.slice(-100), "c1 n0", { seed: "another" }), last)
  })

  it.each([{ changePoints: 3 }, { network: "ideal" }] as const)(
    "reads only requests of clients late with %o",
    (settings) => {
      assert.closeTo(lateShare(delaysAt(times, "c1 n0", settings)), 0.25, 0.03)
      assert.strictEqual(lateShare(delaysAt(times, "n1 n0", settings)), 0)
    }
  )
})

it.each(["n0 c1", "n0 lin-kv"])("clients and stores read at once, on the link %s", (link) =>
  assert.strictEqual(lateShare(delaysAt(times, link)), 0)
)
