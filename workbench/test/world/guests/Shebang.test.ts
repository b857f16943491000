import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Echo } from "../../../../src/protocol/WorkloadCalls.ts"
import * as JudgedTest from "../../../run/JudgedTest.ts"
import * as Simulation from "../../../run/Simulation.ts"
import * as ProgramFile from "../../../world/guests/ProgramFile.ts"
import { nodeOf, removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

const programOf = (line: string, name: string, answer = "echo", before = "") =>
  write({ [name]: `#!${line}\n${nodeOf(answer, before)}`, "part.js": "" })

const ask = (program: string) =>
  Simulation.run({ program }, { size: 1 }, ({ nodes: [node] }) =>
    Effect.map(node.call(Echo.echo, { echo: "hi" }), ({ echo }) => echo)
  )

const test = (program: string) => JudgedTest.run({ program }, { workload: "echo", nodeCount: 1, timeLimit: "1 second" })

const refusalOf = (program: string) => Effect.map(Effect.flip(ProgramFile.check(program)), ({ message }) => message)

describe("the #! line of a simulated node in JavaScript", () => {
  it.effect.each([
    ["/usr/bin/env -S FANOUT=4 node", "4"],
    ["/usr/bin/env -SFANOUT=4 node\r", "4"],
    ["/usr/bin/env -S FANOUT=1 NODE_COUNT=2 FANOUT=/a/tsx=é node --no-warnings", "/a/tsx=é"],
    [`/usr/bin/env -S FANOUT="a 'b'" node`, "a 'b'"],
    ["/usr/bin/env -S FANOUT= node", ""],
    ["/usr/bin/env -S FANOUT=4 no-such-runtime run --allow-all", "4"]
  ] as const)("sets its variables: %s", ([line, value]) =>
    Effect.map(ask(programOf(line, "node.mjs", "process.env.FANOUT")), (echo) => assert.strictEqual(echo, value))
  )

  it.effect.each([
    "/usr/bin/node --experimental-strip-types",
    "/usr/bin/env -S node --disable-warning=ExperimentalWarning --enable-source-maps",
    "/usr/bin/env -S node --disable-warning ExperimentalWarning --max_old_space_size=512",
    `/usr/bin/env -S NODE_ENV=production NODE_OPTIONS="--no-warnings --no-deprecation" nodejs`
  ])("may have flags that change no result: %s", (line) =>
    Effect.map(ask(programOf(line, "node.ts")), (echo) => assert.strictEqual(echo, "hi"))
  )

  it.effect.each([
    ["node --expose-gc", "--expose-gc"],
    ["node --no-warnings --unhandled-rejections=warn", "--unhandled-rejections=warn"],
    ["node --env-file .env", "--env-file"],
    ["node -r ./part.js", "./part.js"],
    ["node ./part.js", "./part.js"],
    ["node FANOUT=4", "FANOUT=4"],
    ["-u FANOUT node", "-u"],
    ["NODE_OPTIONS='--no-warnings --expose-gc' node", "--expose-gc"],
    ["TZ=Pacific/Chatham node", "TZ=Pacific/Chatham"],
    ["NODE_PATH=lib node", "NODE_PATH=lib"],
    ["FANOUT=${PEERS} node", "FANOUT=${PEERS}"]
  ] as const)("is refused by the word that would have no effect: %s", ([words, word]) =>
    Effect.map(refusalOf(programOf(`/usr/bin/env -S ${words}`, "node.mjs")), (message) =>
      assert.include(message, `cannot run in simulated time, as ${word} in its #! line would have no effect`)
    )
  )

  it.effect.each([
    ["/usr/bin/env tsx", "tsx"],
    ["/usr/bin/env ts-node", "ts-node"],
    ["/usr/bin/env -S npx -y tsx --no-cache", "tsx"],
    ["/usr/bin/env -S pnpm exec ts-node-esm", "ts-node-esm"],
    ["./node_modules/.bin/vite-node", "vite-node"],
    ["/usr/bin/env -S node --import tsx", "tsx"],
    ["/usr/bin/env -S node --import=tsx/esm", "tsx"],
    ["/usr/bin/env -S ts-node --files", "ts-node"],
    ["/usr/bin/env -S node --loader ts-node/esm --experimental-specifier-resolution=node", "ts-node"]
  ] as const)("may name a compiler, but then a failure has no verdict, and advises a bundle: %s", ([line, compiler]) =>
    Effect.gen(function* () {
      assert.isTrue((yield* test(programOf(line, "node.ts", "echo as string", `import "./part.js"`))).result.valid)
      const { message } = yield* Effect.flip(test(programOf(line, "node.ts", `"wrong"`)))
      assert.match(message, new RegExp(`^n0 ran without ${compiler}, .* no verdict\\. Bundle`))
    })
  )

  it.effect.each(["/usr/bin/env tsx", "/usr/bin/env -S npx ts-node -T", "/usr/bin/env -S node --import tsx"])(
    "may still name a compiler in a bundle, which gets every verdict: %s",
    (line) =>
      Effect.map(test(programOf(line, "node.mjs", `"wrong"`)), ({ result }) => assert.isFalse(result.results.validity))
  )

  it.effect.each([
    `import "./part"`,
    `import "./part.js"`,
    `process.getBuiltinModule("module").createRequire(import.meta.url)("./part")`
  ])("that names a compiler is named after a failure if its JavaScript is no bundle: %s", (before) =>
    Effect.map(Effect.flip(test(programOf("/usr/bin/env tsx", "node.mjs", `"wrong"`, before))), ({ message }) =>
      assert.match(message, /n0 ran without tsx, [^]*\. Bundle/)
    )
  )
})
