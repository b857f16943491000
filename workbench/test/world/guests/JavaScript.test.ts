import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Echo } from "../../../../src/protocol/WorkloadCalls.ts"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setFlagsFromString } from "node:v8"
import * as JudgedTest from "../../../run/JudgedTest.ts"
import * as Simulation from "../../../run/Simulation.ts"
import { fixture } from "../../support/world/hosts/processCluster.ts"
import { nodeOf, removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

/** The reply of a program's single node to `echo`. */
const ask = (program: string, seed = "0") =>
  Simulation.run({ program, args: ["--loud"] }, { size: 1, seed }, ({ nodes: [node] }) =>
    Effect.map(node.call(Echo.echo, { echo: "hi" }), ({ echo }) => echo)
  )

const answers = (answer: string, before?: string) => ask(write({ "node.mjs": nodeOf(answer, before) }))

describe("a node in JavaScript", () => {
  it.effect.each([
    {
      form: "CommonJS",
      files: {
        "node.cjs": `
          const { suffix } = require("./suffix")
          if (require.main !== module) throw new Error("not main")
          let rest = ""
          process.stdin.on("data", (text) => {
            const lines = (rest + text).split("\\n")
            rest = lines.pop()
            for (const { src, dest, body: { type, msg_id, echo } } of lines.map((line) => JSON.parse(line))) {
              const body = { type: type + "_ok", in_reply_to: msg_id, ...(echo && { echo: echo + suffix }) }
              process.stdout.write(JSON.stringify({ src: dest, dest: src, body }) + "\\n")
            }
          })`,
        "suffix.js": `exports.suffix = "!"`,
        "package.json": `{ "type": "commonjs" }`
      }
    },
    {
      form: "ES modules with a top-level await",
      files: {
        "node.mjs": nodeOf(
          "echo + suffix",
          `import { setTimeout } from "node:timers/promises"
           import kept from "./kept.cjs"
           await setTimeout(20)
           const { suffix } = await import("./suffix.mjs")
           if (kept.suffix !== suffix) throw new Error("another suffix")`
        ),
        "suffix.mjs": `export const suffix = "!"`,
        "kept.cjs": `module.exports = { suffix: "!" }`
      }
    },
    {
      form: "TypeScript",
      files: {
        "node.ts": nodeOf("echo + suffix", `import type { Socket } from "node:net"\nconst suffix: string = "!"`)
      }
    },
    {
      form: "Effect",
      files: {
        "node.mjs": nodeOf(
          `Effect.runPromise(Effect.sleep("1 second").pipe(Effect.as(echo + "!")))`,
          `import { Effect } from "effect"`
        )
      }
    }
  ] satisfies ReadonlyArray<{ readonly form: string; readonly files: Readonly<Record<string, string>> }>)(
    "runs unmodified: $form",
    ({ files }) =>
      Effect.gen(function* () {
        assert.strictEqual(yield* ask(write(files)), "hi!")
      })
  )

  it.effect("sees only simulated time", () =>
    Effect.gen(function* () {
      const wait = `(async () => {
        const [began, started] = [Date.now(), performance.now()]
        await promisify(setTimeout)(90_000)
        const signal = AbortSignal.timeout(30_000)
        await new Promise((resolve) => signal.addEventListener("abort", resolve))
        return [new Date().getTime() - began, Math.round(performance.now() - started), signal.reason.name].join()
      })()`
      const program = write({ "node.mjs": nodeOf(wait, `import { promisify } from "node:util"`) })
      const beganMillis = performance.now()
      const asked = yield* Simulation.run({ program }, { size: 1 }, ({ nodes: [node] }) =>
        node.connect("5 minutes").call(Echo.echo, { echo: "" })
      )
      assert.strictEqual(asked.echo, "120000,120000,TimeoutError")
      assert.isBelow(performance.now() - beganMillis, 60_000)
    })
  )

  it.effect("gets its randomness from the seed", () =>
    Effect.gen(function* () {
      const random = `[Math.random(), randomUUID(), randomBytes(4).toString("hex"), randomInt(1e9), crypto.randomUUID()].join()`
      const before = `import { randomBytes, randomInt, randomUUID } from "node:crypto"`
      const program = write({ "node.mjs": nodeOf(random, before) })
      const [first, again, other] = yield* Effect.all([ask(program), ask(program), ask(program, "1")])
      assert.strictEqual(first, again)
      assert.notStrictEqual(first, other)
    })
  )

  it.effect("spends no simulated time waiting for Node's thread pool", () =>
    Effect.gen(function* () {
      const before = `import { scrypt } from "node:crypto"
        import { brotliCompress, createGzip, gzip } from "node:zlib"
        import { promisify } from "node:util"`
      const work = `(async () => {
        const began = performance.now()
        await crypto.subtle.digest("SHA-256", new TextEncoder().encode(echo))
        await promisify(scrypt)(echo, "salt", 8)
        await promisify(gzip)(echo)
        await promisify(brotliCompress)(echo)
        await createGzip().end(echo).toArray()
        return (performance.now() - began).toFixed(6)
      })()`
      // Two readings of a clock are a microsecond apart.
      assert.strictEqual(yield* answers(work, before), "0.001000")
    })
  )

  it.effect.each([
    "Array.fromAsync(blob.textStream())",
    "Array.fromAsync(blob.slice(1).textStream())",
    "Array.fromAsync(new Response(blob).textStream())",
    "Array.fromAsync(blob.stream(), (bytes) => Buffer.from(bytes))",
    "Promise.all([blob.text()])"
  ])("spends no simulated time in %s", (reading) =>
    Effect.gen(function* () {
      const work = `(async () => {
        const [began, blob] = [Date.now(), new Blob(Array(200).fill("ab"))]
        let turns = 0
        const ticking = setInterval(() => turns++, 1)
        const text = (await ${reading}).join("")
        clearInterval(ticking)
        return [Date.now() - began, turns, text.slice(-399)]
      })()`
      assert.deepStrictEqual(yield* answers(work), [0, 0, "ab".repeat(200).slice(1)])
    })
  )

  it.effect("sees its arguments and variables, but nothing else of the host machine", () =>
    Effect.gen(function* () {
      process.env["LOUD"] = "1"
      const seen = `[process.argv.slice(2), process.env.LOUD, process.cwd(), os.hostname(), os.tmpdir()].join()`
      assert.strictEqual(yield* answers(seen, `import os from "node:os"`), "--loud,1,/home/n0,localhost,/tmp")
    })
  )

  it.effect.each([
    { what: "an ES module without a package.json", name: "node.js", start: "" },
    { what: "TypeScript without a package.json", name: "node.ts", start: "type Line = string\n" },
    { what: "a byte-order mark before its first line", name: "node.mjs", start: "\uFEFF#!/usr/bin/env node\n" }
  ])("may be $what", ({ name, start }) =>
    Effect.gen(function* () {
      const folder = mkdtempSync(join(tmpdir(), "node-"))
      writeFileSync(join(folder, name), start + nodeOf("echo"))
      assert.strictEqual(yield* ask(join(folder, name)), "hi")
      rmSync(folder, { recursive: true })
    })
  )

  it.effect("keeps running after an error that it has a listener for", () =>
    Effect.gen(function* () {
      const before = `let count = 0
        process.on("uncaughtException", () => count++)
        setTimeout(() => { throw new Error("a timer failed") }, 1)`
      const after = "new Promise((resolve) => setTimeout(() => resolve(String(count)), 5))"
      assert.strictEqual(yield* answers(after, before), "1")
    })
  )

  it.effect("logs its last output before it exits, even while its disk is busy", () =>
    Effect.gen(function* () {
      const source = `import fs from "node:fs"; fs.writeFileSync("a", "x"); console.error("the reason"); process.exit(3)`
      const error = yield* Effect.flip(
        Simulation.run({ program: write({ "a.mjs": source }) }, { size: 1 }, () => Effect.never)
      )
      assert.match(error.message, /exited with code 3/)
      assert.deepStrictEqual(error.log, ["the reason"])
    })
  )

  it.effect.each([
    ["./lib/ok", /Cannot find module '.*lib\/ok' imported from .*node\.ts/],
    ["./lib", /Directory import '.*lib' is not supported resolving ES modules imported from .*node\.ts/],
    ["./missing.mjs", /Cannot find module '.*missing\.mjs' imported from .*node\.ts/],
    ["bun:sqlite", /Cannot load 'bun:sqlite' imported from .*node\.ts/],
    ["jsr:@std/io", /Cannot load 'jsr:@std\/io' imported from .*node\.ts/],
    ["npm:lodash", /Cannot load 'npm:lodash' imported from .*node\.ts/],
    ["https://example.invalid/a.js", /Cannot load 'https:\/\/example\.invalid\/a\.js' imported from .*node\.ts/],
    ["node:missing", /Cannot load 'node:missing' imported from .*node\.ts/],
    ["no-such-package", /Cannot find package 'no-such-package' imported from .*node\.ts/]
  ] as const)("names the importing file and the import if %s fails", ([name, expected]) =>
    Effect.gen(function* () {
      const program = write({
        "node.ts": `import { ok } from "${name}"\nok()`,
        "lib/ok.ts": "export const ok = () => {}"
      })
      const error = yield* Effect.flip(Simulation.run({ program }, { size: 1 }, () => Effect.never))
      assert.match(error.message, expected)
    })
  )

  it.effect.each([
    [`fetch("http://127.0.0.1")`, "fetch"],
    [`child.execSync("ls")`, "child_process.execSync", `import child from "node:child_process"`],
    [`http.get("http://127.0.0.1")`, "http.get", `import http from "node:http"`],
    [`connect(1)`, "net.connect", `import { connect } from "node:net"`],
    [`new Worker("x.js")`, "worker_threads.Worker", `import { Worker } from "node:worker_threads"`],
    [`Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)`, "Atomics.wait"],
    [`fs.readFileSync(0)`, "fs.readFileSync of stdin", `import fs from "node:fs"`],
    [`fs.writeFileSync("/opt/x", "")`, "fs.open /opt/x", `import fs from "node:fs"`],
    [`zlib.ZipEntry.create("a", Buffer.of(1))`, "zlib.ZipEntry.create", `import zlib from "node:zlib"`],
    [`zlib.ZipFile.open("a.zip")`, "zlib.ZipFile.open", `import zlib from "node:zlib"`],
    [`process.binding("natives")`, "process.binding"],
    [`fs.globSync("*", { exclude: ["a"] })`, "fs.glob with the option exclude", `import fs from "node:fs"`],
    [`fs.globSync("*", { maxDepth: 0 })`, "fs.glob with the option maxDepth", `import fs from "node:fs"`],
    [`fs.globSync("*", { withFileTypes: true })`, "fs.glob with the option withFileTypes", `import fs from "node:fs"`],
    [`fs.promises.cp(".", "a", { filter: async () => true })`, "fs.cp with an async", `import fs from "node:fs"`],
    [`fs.cpSync(".", "a", { preserveTimestamps: true })`, "fs.cp with the option", `import fs from "node:fs"`],
    [`fs.watch(".")`, "fs.watch", `import fs from "node:fs"`]
  ] as const)("fails with one line that suggests an alternative to %s", ([call, name, before]) =>
    Effect.gen(function* () {
      const error = yield* Effect.flip(answers(call, before))
      assert.include(error.message, `n0 ended: Error: ${name}`)
      assert.match(error.message, /: \w.*, expected it to run until the test is over$/)
      assert.notInclude(error.message, "\n")
    })
  )

  it.effect("is blamed for its own failure, even while other nodes are running", () =>
    Effect.gen(function* () {
      const program = write({
        "node.mjs": nodeOf(
          "echo",
          `setInterval(() => {}, 1)\nif (process.cwd() === "/home/n1") setTimeout(fail, 500)
          async function fail() { await null; throw new TypeError("out of milk") }`
        )
      })
      const error = yield* Effect.flip(Simulation.run({ program }, { size: 3 }, () => Effect.sleep("1 minute")))
      assert.match(error.message, /^n1 ended: TypeError: out of milk, /)
      assert.match(error.log.join("\n"), /TypeError: out of milk\n +at Object\.fail/)
    })
  )

  it.effect.each(["node.mjs", "node.cjs", "node.ts"])("shows the line of a syntax error in %s", (name) =>
    Effect.gen(function* () {
      const program = write({ [name]: "const ids = new Set()\nconst count = }\n" })
      const error = yield* Effect.flip(Simulation.run({ program }, { size: 1 }, () => Effect.never))
      assert.match(error.log.join("\n"), /^ *const count = \}/m)
    })
  )

  it.effect.each([
    ["node.ts", `import "node:fs"`],
    ["node.ts", `require("node:fs")`],
    ["node.mts", ""],
    ["node.cts", ""]
  ] as const)("shows the own line and text of a syntax error after a type: %s %s", ([name, first]) =>
    Effect.gen(function* () {
      const program = write({ [name]: `${first}\nconst seen: number[] = []\nlet ids\nconst ids: string = "$&"\n` })
      const { log } = yield* Effect.flip(Simulation.run({ program }, { size: 1 }, () => Effect.never))
      assert.include(log.join("\n"), `const ids: string = "$&"\n      ^`)
      assert.include(log.join("\n"), "SyntaxError: Identifier 'ids' has already been declared")
      assert.include(log.join("\n"), `${name}:4`)
    })
  )

  it.effect("has its own instance of a library at each start, even after a flag of V8 has changed", () =>
    Effect.gen(function* () {
      const program = write({
        "node.mjs": nodeOf("describe()", 'import { describe } from "./node_modules/library/index.mjs"'),
        "node_modules/library/index.mjs": `export const describe = async () => {
          const { state } = await import("./state.mjs")
          return [++state.calls, import.meta.url.split("/").at(-1), /\\w+\\.mjs:\\d+/.exec(new Error().stack)].join()
        }`,
        "node_modules/library/state.mjs": "export const state = { calls: 0 }"
      })
      const replies = [yield* ask(program), yield* ask(program)]
      setFlagsFromString("--expose-gc")
      replies.push(
        yield* Effect.ensuring(
          ask(program),
          Effect.sync(() => setFlagsFromString("--no-expose-gc"))
        )
      )
      assert.deepStrictEqual(replies, Array(3).fill("1,index.mjs,index.mjs:3"))
    })
  )

  it.effect("ends with its exit code", () =>
    Effect.gen(function* () {
      const error = yield* Effect.flip(answers("process.exit(3)"))
      assert.match(error.message, /^n0 exited with code 3, /)
    })
  )

  it.effect("receives init first after a restart, even if other messages are in flight", () =>
    Effect.gen(function* () {
      const test = { nodeCount: 3, rate: 50, timeLimit: "3 seconds", latency: "100 millis" } as const
      const { result } = yield* JudgedTest.run(
        { program: fixture("init-first.mjs") },
        { ...test, workload: "broadcast", nemesis: ["crash"], nemesisInterval: "1 second" }
      )
      assert.isAbove(result.results.stats.okCount, 0)
    })
  )

  it.effect("runs a whole test with the same messages each time", () =>
    Effect.gen(function* () {
      const program = write({ "node.mjs": nodeOf("echo") })
      const test = JudgedTest.run({ program }, { workload: "echo", nodeCount: 2, timeLimit: "5 seconds" })
      const [first, second] = yield* Effect.all([test, test])
      assert.isTrue(first.result.valid)
      assert.strictEqual(JSON.stringify(first.record), JSON.stringify(second.record))
    })
  )
})
