import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Echo } from "../../../../src/protocol/WorkloadCalls.ts"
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
    ["/usr/bin/env -S node --loader ts-node/esm", "ts-node"]
  ] as const)("is refused with the advice to bundle if it names a compiler: %s", ([line, compiler]) =>
    Effect.map(refusalOf(programOf(line, "node.ts")), (message) =>
      assert.include(message, `as its #! line names the compiler ${compiler}: bundle it`)
    )
  )

  it.effect.each(["/usr/bin/env tsx", "/usr/bin/env -S npx ts-node -T", "/usr/bin/env -S node --import tsx"])(
    "may still name a compiler in a bundle: %s",
    (line) => Effect.map(ask(programOf(line, "node.mjs")), (echo) => assert.strictEqual(echo, "hi"))
  )

  it.effect.each([
    `import "./part"`,
    `import "./part.js"`,
    `process.getBuiltinModule("module").createRequire(import.meta.url)("./part")`
  ])("that names a compiler is refused if its JavaScript is no bundle: %s", (before) =>
    Effect.map(Effect.flip(ask(programOf("/usr/bin/env tsx", "node.mjs", "echo", before))), ({ message }) =>
      assert.match(message, /^n0 cannot load '\.\/part(\.js)?' as tsx would; bundle/)
    )
  )
})
