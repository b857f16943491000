import { assert, describe, it } from "@effect/vitest"
import * as Scenario from "../../plan/Scenario.ts"
import { quoted } from "../../plan/Text.ts"
import { fromLink } from "../support/plan/fromLink.ts"
import { playgroundLinks } from "../support/pages/apps/workshop/playgroundLinks.ts"

describe("a scenario", () => {
  it.each([
    "3b",
    "--workload g-set",
    "3c --strategy flood --strict --nemesis partition,loss --seed 7",
    "3c --nemesis '' --strict",
    "3b --interventions '2.5 cut n0 n1, 4 heal' --node-count 3"
  ])("is parsed back from its own command line: %s", (line) => {
    const scenario = Scenario.fromArguments(Scenario.split(line))
    assert.strictEqual(quoted(Scenario.toArguments(scenario)), line)
  })

  it("accepts a flag's value after a space or an equals sign", () => {
    const scenario = { challenge: "3b", flags: { rate: "5", strict: "true", seed: "1" } }
    assert.deepStrictEqual(Scenario.fromArguments(Scenario.split(`--rate=5 3b --strict --seed "1"`)), scenario)
  })

  it("is split into the words that were quoted for a shell", () => {
    const words = ["it's", "", 'a "b" c', "--name=a b", String.raw`back\slash`, '[{"f":"read"}]']
    assert.deepStrictEqual(Scenario.split(quoted(words)), words)
  })

  it("survives a round trip through a URL and the command line", () => {
    for (const { hash } of playgroundLinks) {
      const scenario = fromLink(hash)!
      assert.deepStrictEqual(fromLink(`#${Scenario.toLink(scenario)}`), scenario)
      const command = `npx glomers test ${quoted(Scenario.toArguments(scenario))} # invalid`
      assert.deepStrictEqual(Scenario.fromCommand(command), scenario)
    }
    assert.isUndefined(Scenario.fromCommand("npx glomers compare 3e"))
  })
})
