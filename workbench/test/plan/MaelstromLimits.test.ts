import { assert, describe, it } from "@effect/vitest"
import { find } from "../../../src/challenges/registry.ts"
import { flagArguments } from "../../plan/Challenges.ts"
import * as MaelstromLimits from "../../plan/MaelstromLimits.ts"

const challenge = find("3d")!

const turnedOffBy = (flags: ReadonlyArray<string>) =>
  MaelstromLimits.turnedOffBy(challenge, [...flagArguments(challenge.flags), ...flags])

describe("the limits under Maelstrom", () => {
  it.each([
    ["--node-count 25 --time-limit 20 --rate 100 --latency 100", "--time-limit 20", undefined],
    ["--rate 5 --log-stderr --rate=100.0 --time-limit 30", "--log-stderr --time-limit 30", undefined],
    ["--concurrency 1n --latency-dist constant", "", undefined],
    ["--concurrency 25 --topology tree4", "--topology tree4", undefined],
    ["--time-limit 5", "--time-limit 5", undefined],
    ["--rate 100 --time-limit 5", "--rate 100 --time-limit 5", "--rate and a shorter --time-limit"],
    ["--node-count 25 --latency 0", "--node-count 25 --latency 0", "--latency"],
    ["--node-count 5 --concurrency 25", "--node-count 5 --concurrency 25", "--node-count"],
    ["--rate 100 --rate 5", "--rate 100 --rate 5", "--rate"],
    ["--concurrency 2n", "--concurrency 2n", "--concurrency"],
    ["--nemesis partition", "--nemesis partition", "--nemesis"]
  ])("with %s, of which Maelstrom gets '%s', are turned off by %s", (typed, passed, cause) => {
    const effective = MaelstromLimits.effective(challenge, typed.split(" "))
    assert.deepStrictEqual([effective.join(" "), turnedOffBy(effective)], [passed, cause])
  })

  it("stay off in a stored run whose command line repeats an official flag", () =>
    assert.strictEqual(turnedOffBy(["--rate", "100"]), "a repeated --rate"))
})
