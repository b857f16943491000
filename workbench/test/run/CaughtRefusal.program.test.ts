import * as NodeServices from "@effect/platform-node/NodeServices"
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as InProcessTest from "../../run/InProcessTest.ts"
import * as JudgedTest from "../../run/JudgedTest.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { judge } from "../../run/TestResult.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as BrowserScript from "../../world/guests/BrowserScript.ts"
import * as Wasi from "../../world/guests/Wasi.ts"
import { invoke } from "../support/cli/Invocation.ts"
import { temporaryDirectory } from "../support/cli/Printed.ts"
import { withoutThreads } from "../support/cli/withoutThreads.ts"
import { nodeOf, removeAll, write } from "../support/world/guests/programs.ts"

afterAll(removeAll)

/** An echo node that makes a call at each request, and answers with `fallback` if that call throws. */
const catching = (call: string, fallback: string): string =>
  write({
    "node.mjs": nodeOf(
      `(async () => { try { await ${call}; return echo } catch { return ${fallback} } })()`,
      `import fs from "node:fs"; import net from "node:net"`
    )
  })

const test = (program: string) => JudgedTest.run({ program }, { workload: "echo", nodeCount: 1, timeLimit: "1 second" })

const sleep = "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1)"

describe.each([
  [sleep, "Atomics.wait"],
  ["net.createServer()", "net.createServer"],
  [`process.getBuiltinModule("node:net").createServer(() => {})`, "net.createServer"],
  [`fs.watch(".")`, "fs.watch"],
  [`fs.promises.writeFile("/opt/file", "")`, "fs.open /opt/file"],
  ["fs.readFileSync(0)", "fs.readFileSync of stdin"]
])("a node that catches the refusal of %s", (call, name) => {
  it.effect("has no verdict if its run fails, and the error names the call", () =>
    Effect.gen(function* () {
      const { message } = yield* Effect.flip(test(catching(call, `"wrong"`)))
      assert.include(message, `n0 got an error that only simulated time causes: ${name}`)
      assert.match(message, /The run then failed with [a-z-]+, .* so it has no verdict/)
    })
  )

  it.effect("is told about the call if it ends", () =>
    Effect.gen(function* () {
      const { message } = yield* Effect.flip(test(catching(call, "process.exit(3)")))
      assert.match(message, /^n0 exited with code 3, /)
      assert.include(message, name)
    })
  )

  it.effect("is valid if it does without that call", () =>
    Effect.map(test(catching(call, "echo")), ({ result }) => assert.isTrue(result.valid))
  )
})

describe.each([
  ["process.report?.getReport()", "process.report"],
  ["process.getActiveResourcesInfo?.()", "process.getActiveResourcesInfo"],
  [
    `typeof process._getActiveHandles === "function" && process._getActiveHandles().length`,
    "process._getActiveHandles"
  ],
  ["process.finalization?.register({}, () => {})", "process.finalization"],
  ["performance.nodeTiming?.nodeStart", "performance.nodeTiming"],
  [`typeof sessionStorage !== "undefined" && sessionStorage.getItem("debug")`, "sessionStorage"]
])("a node that probes %s", (probe, name) => {
  const answering = (answer: string) => test(write({ "node.mjs": nodeOf(answer, `void (${probe})`) }))

  it.effect("is valid if it does without that member", () =>
    Effect.map(answering("echo"), ({ result }) => assert.isTrue(result.valid))
  )

  it.effect("has no verdict if its run fails, and the error names the member", () =>
    Effect.map(Effect.flip(answering(`"wrong"`)), ({ message }) =>
      assert.match(message, new RegExp(`^n0 found no ${name}, .* so it has no verdict`))
    )
  )
})

it.effect("a wrong node keeps its verdict after it imports process, and probes it as a bundle of lodash does", () =>
  Effect.gen(function* () {
    const before = `import process from "node:process"; process.binding("util").isDate(new Date())`
    const { result } = yield* test(write({ "node.mjs": nodeOf(`"wrong"`, before) }))
    assert.isFalse(result.results.validity)
  })
)

it.effect("a wrong node keeps its verdict after the probe of our own library", () =>
  Effect.gen(function* () {
    const { result } = yield* test(catching(`process.getBuiltinModule("node:net").createServer()`, `"wrong"`))
    assert.isFalse(result.results.validity)
  })
)

it.effect("the record of a run that fails after a refused call is judged unknown", () =>
  Effect.gen(function* () {
    const options = TestOptions.make({ nodeCount: 1, concurrency: 1, timeLimit: "1 second" })
    const record = yield* InProcessTest.run({ program: catching(sleep, `"wrong"`) }, workloads.echo, options)
    const { anomalies, results, valid } = judge("echo", options, record)
    assert.deepStrictEqual([valid, results.validity, anomalies.length], [false, "unknown", 1])
    assert.include(`${anomalies[0].message}`, "Atomics.wait")
  })
)

it.effect("a node in a browser has no verdict if its run fails after a refused import", () =>
  Effect.gen(function* () {
    const program = BrowserScript.program({ "node.mjs": nodeOf(`import("node:fs").then(() => echo, () => "wrong")`) })
    const { message } = yield* Effect.flip(
      JudgedTest.run(program, { workload: "echo", nodeCount: 1, timeLimit: "1 second" })
    )
    assert.match(message, /node:fs is not in the browser.* no verdict/)
  })
)

/** A text or a section in the binary format of WebAssembly, with its length. */
const sized = (...bytes: ReadonlyArray<number>) => [bytes.length, ...bytes]
const named = (name: string) => sized(...Buffer.from(name))

it.effect("a program in WebAssembly that ends after a refused call is told about that call", () =>
  Effect.gen(function* () {
    const sections = [
      [0, ...Buffer.from("asm"), 1, 0, 0, 0],
      // The types (i32) -> i32 and () -> (), the import of the first type, and a function of the second.
      [1, ...sized(2, 0x60, 1, 0x7f, 1, 0x7f, 0x60, 0, 0)],
      [2, ...sized(1, ...named("wasi_snapshot_preview1"), ...named("proc_raise"), 0, 0)],
      [3, ...sized(1, 1)],
      // One page of memory, the exports, and the code `drop (proc_raise 0)`.
      [5, ...sized(1, 0, 1)],
      [7, ...sized(2, ...named("_start"), 0, 1, ...named("memory"), 2, 0)],
      [10, ...sized(1, ...sized(0, 0x41, 0, 0x10, 0, 0x1a, 0x0b))]
    ]
    const program = Wasi.program(new WebAssembly.Module(Uint8Array.from(sections.flat())))
    const { message } = yield* Effect.flip(JudgedTest.run(program, { workload: "echo", nodeCount: 1 }))
    assert.match(message, /^n0 exited with code 0, .* only simulated time causes: WASI's proc_raise is not simulated$/)
  })
)

it.live("glomers test exits with 2 if a run fails after a refused call, and stores that run without a verdict", () =>
  Effect.gen(function* () {
    const out = yield* temporaryDirectory
    const flags = ["--bin", catching(sleep, `"wrong"`), "--simulated", "--time-limit", "1", "--out", out]
    const { code, stderr } = yield* withoutThreads(out)(invoke(["test", "1", ...flags]))
    assert.strictEqual(code, 2)
    assert.match(stderr, /Atomics\.wait .* no verdict[^]*The run and its logs are in/)
    const checked = yield* invoke(["check", `${out}/latest`])
    assert.match(checked.stderr, /^glomers: challenge 1, seed \d+: no verdict\n.*Atomics\.wait .* no verdict/)
  }).pipe(Effect.provide(NodeServices.layer))
)

/** A node that probes a missing member, and gets only its second echo wrong. */
const wrongOnce = () =>
  write({ "node.mjs": nodeOf(`++count === 2 ? "wrong" : echo`, "let count = 0; void process.report") })

it.live("a withheld verdict shows the steps of its proof, and so does its stored run", () =>
  Effect.gen(function* () {
    const out = yield* temporaryDirectory
    const flags = ["--bin", wrongOnce(), "--simulated", "--time-limit", "5", "--out", out]
    const tested = yield* withoutThreads(out)(invoke(["test", "1", ...flags]))
    const checked = yield* invoke(["check", `${out}/latest`])
    assert.deepStrictEqual([tested.code, checked.code], [2, 2])
    for (const { stderr } of [tested, checked]) {
      assert.match(stderr, /no verdict[^]*✗ .* echo .*"wrong"[^]*The checker found wrong-echo: /)
    }
  }).pipe(Effect.provide(NodeServices.layer))
)
