/** Node's globals and modules let neither the state of another node nor real time into a simulated node. */
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Util from "node:util"
import { Echo } from "../../../../src/protocol/WorkloadCalls.ts"
import * as Simulation from "../../../run/Simulation.ts"
import * as BrowserScript from "../../../world/guests/BrowserScript.ts"
import { nodeOf, removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

const programOf = (expression: string) => ({
  program: write({ "node.mjs": nodeOf(expression, "const use = process.getBuiltinModule") }),
  args: ["--loud"]
})

const ask = (node: Simulation.SimulatedNode) => Effect.map(node.call(Echo.echo, { echo: node.id }), ({ echo }) => echo)

const evaluate = (expression: string) =>
  Simulation.run(programOf(expression), { size: 1 }, ({ nodes: [node] }) => Effect.delay(ask(node), "400 days"))

/** Asserts that only the first request to each start of a node finds something free. */
const assertOwn = (nodes: Simulation.Nodes) =>
  Simulation.run(nodes, { size: 2 }, ({ nodes: [first, second] }) =>
    Effect.gen(function* () {
      const before = [yield* ask(first), yield* ask(first), yield* ask(second)]
      yield* first.restart
      assert.deepStrictEqual([...before, yield* ask(first), yield* ask(second)], [true, false, true, true, false])
    })
  )

describe("a node in JavaScript", () => {
  /** Each takes something for good, and says whether it was free. */
  const takings = [
    ...["navigator.locks", `use("worker_threads").locks`].map(
      (locks) => `new Promise((resolve) =>
        ${locks}.request("name", { ifAvailable: true }, (lock) => new Promise(() => resolve(lock !== null))))`
    ),
    `[!use("diagnostics_channel").hasSubscribers("name"), use("diagnostics_channel").subscribe("name", () => {})][0]`,
    `((channel) => [!channel.hasSubscribers, channel.subscribe({ start() {} })][0])(use("diagnostics_channel").tracingChannel("name"))`,
    `((module) => [!module.isTaken, (module.isTaken = true)][0])(use("module").Module.createRequire(import.meta.url)("node:os"))`
  ]

  it.effect.each(takings)("shares nothing with other nodes, or with its earlier starts: %s", (taking) =>
    assertOwn(programOf(taking))
  )

  it.effect("has locks of its own in a browser too", () =>
    assertOwn(BrowserScript.program({ "node.mjs": nodeOf(takings[0]) }))
  )

  it.effect.each([
    [`new Intl.DateTimeFormat("en", { timeZone: "UTC" }).format()`, "2/5/2027"],
    [
      `new Intl.DateTimeFormat("en", { timeZone: "UTC" }).formatToParts().map(({ value }) => value).join("")`,
      "2/5/2027"
    ],
    [`Math.round(use("os").uptime() / 86_400)`, 400],
    [`use("perf_hooks").eventLoopUtilization().active + process.resourceUsage().userCPUTime`, 0],
    [`use("util").parseArgs({ strict: false }).values.loud`, true],
    [`use("tty").WriteStream.prototype.hasColors(256, { FORCE_COLOR: "1" })`, false],
    [`use("path/posix").resolve("file")`, "/home/n0/file"]
  ] as const)("sees its own machine in %s", ([expression, expected]) =>
    Effect.map(evaluate(expression), (value) => assert.strictEqual(value, expected))
  )

  const text = `new Blob(["text".repeat(100_000)]).stream()`

  it.effect.each([
    `new Response(new Blob(Array(100).fill("text"))).text()`,
    `Array.fromAsync(new (use("buffer").File)(Array(100).fill("text"), "name").stream())`,
    `Array.fromAsync(new Blob([]).stream())`,
    ...[
      `new Blob(Array(100).fill("text")).slice(1)`,
      `await new Response("text").blob()`,
      `structuredClone(new Blob(Array(100).fill("text")))`,
      `(await new Response(((form) => (form.set("file", new Blob(["text"])), form))(new FormData())).formData()).get("file")`
    ].map(
      (blob) => `(async () => { for (let i = 0; i < 20; i++) await Array.fromAsync((${blob}).stream()); return 1 })()`
    ),
    `new Response(${text}.pipeThrough(new CompressionStream("gzip")).pipeThrough(new DecompressionStream("gzip"))).text()`,
    `new Response(${text}.pipeThrough(new (use("stream/web").CompressionStream)("deflate"))).text()`,
    `WebAssembly.instantiate(Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0))`,
    `WebAssembly.compile(Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0))`
  ])("spends no simulated time on %s", (work) =>
    Effect.gen(function* () {
      assert.strictEqual(yield* evaluate(`(async (began) => (await ${work}) && Date.now() - began)(Date.now())`), 0)
    })
  )

  it.effect.each([
    `new (class extends Blob { stream() { return "own" } })([]).stream()`,
    `Object.assign(new File([], "name"), { stream: () => "own" }).stream()`,
    `new Response(new (class extends Blob { bytes = 3 })(["own"]).stream()).text()`
  ])("can give a blob members of its own: %s", (expression) =>
    Effect.map(evaluate(expression), (value) => assert.strictEqual(value, "own"))
  )

  it.effect("has Node's own class of blobs, and leaves the streams of other code alone", () =>
    Effect.gen(function* () {
      assert.isTrue(yield* evaluate(`new Blob([]).constructor === Blob`))
      assert.lengthOf(yield* Effect.promise(() => Array.fromAsync(new Blob(["one", "two"]).stream())), 2)
    })
  )

  it.effect.each([
    [Navigator.prototype, "navigator", "locks"],
    [process.getBuiltinModule("worker_threads"), `use("worker_threads")`, "locks"],
    [process.getBuiltinModule("perf_hooks"), `use("perf_hooks")`, "timerify"],
    [globalThis, "globalThis", "URLPattern"]
  ] as const)("lacks a member if its Node does: %#", ([owner, expression, name]) =>
    Effect.gen(function* () {
      const descriptor = Object.getOwnPropertyDescriptor(owner, name)!
      yield* Effect.addFinalizer(() => Effect.sync(() => Object.defineProperty(owner, name, descriptor)))
      Reflect.deleteProperty(owner, name)
      assert.isFalse(yield* evaluate(`"${name}" in ${expression} || ${expression}.${name} !== undefined`))
    })
  )

  it.effect.each([
    [`Atomics.waitAsync(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10)`, "Atomics.waitAsync"],
    [`use("vm").runInThisContext("setTimeout")`, "vm.runInThisContext"],
    [`use("module")._load("node:timers")`, "module._load"],
    [`new (use("inspector/promises").Session)()`, "inspector/promises.Session"],
    [`new (use("tty").ReadStream)(0)`, "tty.ReadStream"],
    ...["debounce", "throttle"]
      .filter((name) => name in Util)
      .map((name) => [`use("util").${name}(() => {}, 1, 1)`, `util.${name}`])
  ])("is refused %s", ([call, name]) =>
    Effect.map(Effect.flip(evaluate(call)), ({ message }) =>
      assert.include(message, `${name} reaches out of the simulation`)
    )
  )
})
