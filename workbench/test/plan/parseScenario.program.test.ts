import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import { challenges } from "../../../src/challenges/registry.ts"
import { parameters } from "../../cli/command-flags/testParameters.ts"
import { parseScenario } from "../../plan/parseScenario.ts"
import { split, toArguments } from "../../plan/Scenario.ts"
import { planOf } from "../../plan/ScenarioPlan.ts"
import { nameOf } from "../../plan/test-flags/TestFlags.ts"
import { workloadNames } from "../../workloads/Workloads.ts"
import { invoke } from "../support/cli/Invocation.ts"

const planFor = (line: string) => Effect.flatMap(parseScenario(split(line)), (scenario) => planOf(scenario))

layer(NodeServices.layer, { excludeTestServices: true })("the arguments of a form", (it) => {
  it.effect("may be any that glomers test accepts for one run", () =>
    Effect.gen(function* () {
      const plan = yield* planFor("1 -w echo --strict --no-strict --rate 5 --rate=7 --no-shrink")
      assert.deepInclude(plan, { workload: "echo", strict: false })
      assert.strictEqual(plan.options.rate, 7)
    })
  )

  it.effect.each([
    ["3b -w kafka", { workload: "kafka" }],
    ["3b -wkafka", { workload: "kafka" }],
    ["3b --workload echo -w kafka", { workload: "kafka" }],
    ["--strict 3b", { strict: "true" }],
    ["3b --strict --no-strict", { strict: "false" }],
    ["3b —loss 0.5", { loss: "0.5" }],
    ["3b -n a --node b", { node: "a,b" }],
    ["3b --nemesis ''", { nemesis: "" }],
    ['3b --interventions="1 cut n0 n1"', { interventions: "1 cut n0 n1" }]
  ] as const)("keep their meaning, also in the command that is made of them: %s", ([line, flags]) =>
    Effect.gen(function* () {
      const scenario = yield* parseScenario(split(line))
      assert.deepStrictEqual(scenario, { challenge: "3b", flags })
      assert.deepStrictEqual(yield* parseScenario(toArguments(scenario)), scenario)
    })
  )

  it.effect("name the nodes as the command line does", () =>
    Effect.map(planFor("3b --node-count 2 -n a -n b"), ({ options }) =>
      assert.deepStrictEqual(options.nodeNames, ["n0", "n1", "a", "b"])
    )
  )

  it.effect.each([
    ["--nemesis crash --nemesis partition", ["crash", "partition"]],
    ["--nemesis=crash,pause --rate 5 —nemesis=partition --nemesis crash", ["crash", "pause", "partition"]],
    ["--nemesis crash --nemesis ''", []],
    ["--nemesis crash --nemesis= --nemesis pause", ["pause"]]
  ] as const)("add up the faults of %s", ([line, faults]) =>
    Effect.map(planFor(`3c ${line}`), ({ options }) => assert.deepStrictEqual(options.nemesis, faults))
  )

  it.effect("add up the faults of several --interventions", () =>
    Effect.gen(function* () {
      const apart = yield* planFor("3b --interventions '1 crash n0' --interventions '2 restart n0, 3 heal'")
      assert.deepStrictEqual(apart, yield* planFor("3b --interventions '1 crash n0, 2 restart n0, 3 heal'"))
    })
  )

  it.effect("may name only a workload that the built-in nodes implement", () =>
    Effect.gen(function* () {
      for (const { id, workload: own } of challenges) {
        for (const workload of workloadNames) {
          const isImplemented = workload === own || [workload, own].every((name) => name.endsWith("-counter"))
          const text = yield* Effect.match(planFor(`${id} -w ${workload}`), { onFailure: String, onSuccess: () => "" })
          assert.strictEqual(text.includes(`do not implement ${workload}`), !isImplemented, `${id} -w ${workload}`)
        }
      }
    })
  )

  it.effect.each([
    "-w kafka",
    "-loss 0.5",
    "loss 0.5",
    "--los 0.5",
    "--no-los",
    "-x",
    "--loss",
    "--loss -1",
    "--nemesis",
    "--nemesis --strict",
    "--seed --strict",
    "--nemesis partition crash",
    "--strict yes",
    "--no-strict 0",
    "--strict=perhaps",
    "--nodes 3",
    "-w",
    "-w kafkaa",
    "3c",
    "-- --loss 0.5"
  ])("are refused with the message of the command line: %s", (line) =>
    Effect.gen(function* () {
      const { text } = yield* Effect.flip(planFor(`3b ${line}`))
      const { stderr } = yield* invoke(["test", "3b", ...split(line)])
      assert.strictEqual(text, stderr.trim().replace(/^glomers[ a-z]*: | \(see --help\)$/g, ""))
    })
  )

  it.effect("never deny that a flag of the command line exists", () =>
    Effect.gen(function* () {
      const { challenge: _challenge, login, ...others } = parameters
      for (const name of Object.keys({ ...others, ...login }).map(nameOf)) {
        const text = yield* Effect.match(planFor(`3b --${name}=1`), { onFailure: String, onSuccess: () => "" })
        assert.notInclude(text, "there is no flag")
      }
    })
  )
})
