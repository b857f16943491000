import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Echo } from "../../../../src/protocol/WorkloadCalls.ts"
import * as JudgedTest from "../../../run/JudgedTest.ts"
import { withEvidence } from "../../../run/judgeWithEvidence.ts"
import * as Simulation from "../../../run/Simulation.ts"
import { nodeOf, removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

const programOf = (line: string, name: string, answer = "echo", before = "") =>
  write({ [name]: `#!${line}\n${nodeOf(answer, before)}`, "part.js": "" })

const ask = (program: string) =>
  Simulation.run({ program }, { size: 1 }, ({ nodes: [node] }) =>
    Effect.map(node.call(Echo.echo, { echo: "hi" }), ({ echo }) => echo)
  )

const test = (program: string) => JudgedTest.run({ program }, { workload: "echo", nodeCount: 1, timeLimit: "1 second" })

/** Whether a run is valid, and its remarks. */
const outcomeOf = (program: string) =>
  Effect.map(test(program), ({ options, record, result, workload }) => [
    result.valid,
    ...withEvidence(workload, options, record, result).remarks
  ])

describe("the #! line of a simulated node in JavaScript", () => {
  it.effect.each([
    ["/usr/bin/env -S FANOUT=4 node", "4"],
    ["/usr/bin/env -SFANOUT=4 node\r", "4"],
    ["/usr/bin/env -S FANOUT=1 NODE_COUNT=2 FANOUT=/a/tsx=é node --no-warnings", "/a/tsx=é"],
    [`/usr/bin/env -S FANOUT="a 'b'" node`, "a 'b'"],
    ["/usr/bin/env -S FANOUT= node", ""],
    ["/usr/bin/env -S -- FANOUT=#4 node # FANOUT=5", "#4"],
    ["/usr/bin/env -S FANOUT=4 no-such-runtime run --allow-all", "4"]
  ] as const)("sets its variables: %s", ([line, value]) =>
    Effect.map(ask(programOf(line, "node.mjs", "process.env.FANOUT")), (echo) => assert.strictEqual(echo, value))
  )

  it.effect.each([
    "/usr/bin/node --experimental-strip-types",
    "/usr/bin/env -S node --disable-warning=ExperimentalWarning --enable-source-maps",
    "/usr/bin/env -S node --disable-warning ExperimentalWarning --max_old_space_size=512",
    `/usr/bin/env -S NODE_ENV=production NODE_OPTIONS="--no-warnings --no-deprecation" nodejs`,
    "/usr/bin/env -S node --",
    "/usr/bin/env -S -- node --no-warnings --",
    "/usr/bin/env -S node # it's not --expose-gc"
  ])("changes no verdict, and gets no note, if the simulation knows all its words: %s", (line) =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* outcomeOf(programOf(line, "node.ts")), [true])
      assert.isFalse((yield* test(programOf(line, "node.ts", `"wrong"`))).result.results.validity)
    })
  )

  it.effect.each([
    ["node --expose-gc", "--expose-gc"],
    ["node --no-warnings --unhandled-rejections=warn", "--unhandled-rejections=warn"],
    ["node --env-file .env", "--env-file .env"],
    ["node -r ./part.js", "-r ./part.js"],
    ["node ./part.js", "./part.js"],
    ["node -- ./part.js", "-- ./part.js"],
    ["node FANOUT=4", "FANOUT=4"],
    ["-u FANOUT node", "-u FANOUT"],
    ["NODE_OPTIONS='--no-warnings --expose-gc' node", "NODE_OPTIONS=--no-warnings --expose-gc"],
    ["TZ=Pacific/Chatham node", "TZ=Pacific/Chatham"],
    ["NODE_PATH=lib node", "NODE_PATH=lib"],
    ["FANOUT=${PEERS} node", "FANOUT=${PEERS}"],
    ["tsx", "tsx"],
    ["ts-node --files", "ts-node --files"],
    ["npx -y tsx --no-cache", "npx -y tsx --no-cache"],
    ["pnpm exec ts-node-esm", "pnpm exec ts-node-esm"],
    ["./node_modules/.bin/vite-node", "./node_modules/.bin/vite-node"],
    ["node --import tsx", "--import tsx"],
    ["node --import=tsx/esm", "--import=tsx/esm"],
    ["node --loader ts-node/esm --experimental-specifier-resolution=node", "--loader ts-node/esm"],
    ["bun", "bun"],
    ["npx deno run", "npx deno run"],
    ["no-such-runtime", "no-such-runtime"]
  ] as const)("gets a note on ignored words if its run is valid, and otherwise no verdict: %s", ([words, ignored]) =>
    Effect.gen(function* () {
      const line = `/usr/bin/env -S ${words}`
      assert.deepStrictEqual(yield* outcomeOf(programOf(line, "node.ts", "echo as string", `import "./part.js"`)), [
        true,
        `Simulated time has ignored ${ignored} in the program's #! line, so a process may behave differently.`
      ])
      const { message } = yield* Effect.flip(test(programOf(line, "node.mjs", `"wrong"`)))
      assert.include(message, `n0 ran without ${ignored}, which simulated time ignores in the line "#!${line}"`)
      assert.include(message, "so it has no verdict")
    })
  )

  it.effect("is quoted if its program cannot be loaded", () =>
    Effect.map(Effect.flip(test(programOf("/usr/bin/env tsx", "node.mjs", "echo", `import "./part"`))), ({ message }) =>
      assert.match(message, /n0 ran without tsx, .*"#!\/usr\/bin\/env tsx"\. .*bundling/)
    )
  )
})
