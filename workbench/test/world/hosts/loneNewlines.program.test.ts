/** Maelstrom writes a message and its newline separately, so a chunk of stdin can hold only that newline. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as JudgedTest from "../../../run/JudgedTest.ts"
import * as ProcessTest from "../../../run/ProcessTest.ts"
import * as TestOptions from "../../../run/TestOptions.ts"
import { judge } from "../../../run/TestResult.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import * as BrowserScript from "../../../world/guests/BrowserScript.ts"
import { removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

/** An echo node whose `reading` passes each line of stdin to `handle`. */
const readerOf = (reading: string) => `
  let rest = ""
  let count = 0
  const handle = (line) => {
    const { src, dest, body: { type, msg_id, echo } } = JSON.parse(line)
    count += 1
    console.log(JSON.stringify({ src: dest, dest: src, body: { type: type + "_ok", in_reply_to: msg_id, echo } }))
  }
  const trims = (chunk) => String(chunk).trim().split("\\n").forEach(handle)
  const skipsEmpty = (chunk) => String(chunk).split("\\n").filter(Boolean).forEach(handle)
  const keepsRest = (chunk, take = handle) => {
    const lines = (rest + chunk).split("\\n")
    rest = lines.pop()
    lines.forEach((line) => take(line))
  }
  ${reading}`

const options = TestOptions.make({ nodeCount: 1, concurrency: 1, rate: 20, timeLimit: "1 second", seed: "1" })

const simulated = (program) =>
  Effect.map(JudgedTest.run(program, { ...options, workload: "echo" }), ({ record }) => record)

const hosts = {
  "simulated time": (source: string) => simulated({ program: write({ "node.mjs": source }) }),
  "a browser": (source: string) => simulated(BrowserScript.program({ "node.mjs": source })),
  "a process": (source: string) =>
    ProcessTest.run({ bin: process.execPath, args: [write({ "node.mjs": source })] }, workloads.echo, options).pipe(
      Effect.provide(NodeServices.layer)
    )
}

const advice =
  /a chunk of its stdin held only a newline, as can happen under Maelstrom\. If .* read lines instead, as with readline$/

const onData = (take: string) => `process.stdin.on("data", ${take})`
const inLoop = (take: string) => `for await (const chunk of process.stdin) ${take}(chunk)`
const onReadable = (take: string) =>
  `process.stdin.on("readable", () => { for (let chunk; (chunk = process.stdin.read()) !== null; ) ${take}(chunk) })`

describe.each(Object.entries(hosts))("a newline in a chunk of its own, in %s,", (host, run) => {
  const onlyInNode = (...readings: ReadonlyArray<string>) => (host === "a browser" ? [] : readings)

  it.live.each([
    onData("trims"),
    onData("handle"),
    inLoop("trims"),
    onData(`(chunk) => String(chunk).split("\\n").slice(0, -1).forEach(handle)`),
    `import "node:readline"; ${onData("trims")}`,
    ...onlyInNode(
      onReadable("trims"),
      `process.stdin.setEncoding("utf8"); ${inLoop("trims")}`,
      `try { ${inLoop("trims")} } catch (error) { console.error(error) }`
    )
  ])("fails a node that takes chunks for lines, and is named: %s", (reading) =>
    Effect.gen(function* () {
      assert.match((yield* Effect.flip(run(readerOf(reading)))).message, advice)
    })
  )

  it.live.each([
    onData("skipsEmpty"),
    onData("keepsRest"),
    inLoop("skipsEmpty"),
    inLoop("keepsRest"),
    `import { createInterface } from "node:readline"; createInterface({ input: process.stdin }).on("line", handle)`,
    ...onlyInNode(onReadable("keepsRest"), `process.stdin.on("readable", () => keepsRest(process.stdin.read() ?? ""))`)
  ])("does no harm to a node that skips empty lines or keeps the rest of a chunk: %s", (reading) =>
    Effect.gen(function* () {
      const { results, valid } = judge("echo", options, yield* run(readerOf(reading)))
      assert.isTrue(valid)
      assert.strictEqual(results.stats.okCount, results.stats.count)
    })
  )

  it.live.each([1, 2, 3, 4])("is not blamed if a node with readline throws after %i messages", (messages) =>
    Effect.gen(function* () {
      const reading = `import { createInterface } from "node:readline"
        createInterface({ input: process.stdin }).on("line", (line) => (count < ${messages} ? handle(line) : null.field))`
      assert.notInclude((yield* Effect.flip(run(readerOf(reading)))).message, "newline")
    })
  )

  it.live.each([1, 3])("is not blamed if a node that keeps the rest of a chunk throws after %i messages", (messages) =>
    Effect.gen(function* () {
      const reading = onData(`(chunk) => keepsRest(chunk, (line) => (count < ${messages} ? handle(line) : null.field))`)
      assert.notInclude((yield* Effect.flip(run(readerOf(reading)))).message, "newline")
    })
  )

  it.live("is the only part of a message that comes separately, and only for a few messages", () =>
    Effect.gen(function* () {
      const logging = onData(`(chunk) => (console.error(JSON.stringify(String(chunk))), keepsRest(chunk))`)
      const chunks = (yield* run(readerOf(logging))).logs["n0"].map((line) => JSON.parse(line))
      assert.isEmpty(chunks.filter((chunk) => !/^(\n?\{.*\})*\n?$/.test(chunk)))
      const split = chunks.filter((chunk) => !chunk.endsWith("\n")).length
      assert.isAtLeast(split, 1)
      assert.isAtMost(split, 8)
    })
  )
})

describe("a process that takes chunks for lines", () => {
  const block = "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400)"

  it.live.each([
    `${block}; ${onData("trims")}`,
    onData(`(chunk) => { trims(chunk); if (count === 1) ${block} }`),
    onData(`(chunk) => { if (count === 1) ${block}; trims(chunk) }`)
  ])("fails even if it starts slowly: %s", (reading) =>
    Effect.gen(function* () {
      assert.match((yield* Effect.flip(hosts["a process"](readerOf(reading)))).message, advice)
    })
  )
})

describe("a simulated node that fails at a newline in a chunk of its own", () => {
  it.live.each(["process.exit(3)", `throw new Error("bad message")`])("is told about it after %s", (ending) =>
    Effect.gen(function* () {
      const reading = onData(`(chunk) => { try { trims(chunk) } catch { ${ending} } }`)
      assert.match((yield* Effect.flip(hosts["simulated time"](readerOf(reading)))).message, advice)
    })
  )

  it.live.each(["setTimeout(() => {}, 600)", "setInterval(() => {}, 100).unref()"])(
    "ends like a process if it catches the error, and no timer keeps it running: %s",
    (timer) =>
      Effect.gen(function* () {
        const reading = `${timer}; try { ${inLoop("trims")} } catch (error) { console.error(error) }`
        assert.match((yield* Effect.flip(hosts["simulated time"](readerOf(reading)))).message, advice)
      })
  )

  it.live("keeps running without input if it catches the error and has a timer, as a process does", () =>
    Effect.gen(function* () {
      const reading = `setInterval(() => {}, 100); try { ${inLoop("trims")} } catch {}`
      const { warnings } = judge("echo", options, yield* hosts["simulated time"](readerOf(reading)))
      assert.include(
        warnings.map(({ name }) => name),
        "unanswered"
      )
    })
  )
})

describe.each(["simulated time", "a process"])("a loop over stdin that ends at such a newline, in %s,", (host) => {
  /** A node that reads lines, fails at its second echo, and performs `cleanUp` before it does `last`. */
  const failureAfter = (cleanUp: string, last: string) =>
    Effect.flip(
      hosts[host](
        readerOf(`
          import * as fs from "node:fs"
          import { buffer } from "node:stream/consumers"
          import { promisify } from "node:util"
          import * as zlib from "node:zlib"
          const file = ${JSON.stringify(host === "a process" ? write({ "node.log": "" }) : "node.log")}
          try {
            for await (const chunk of process.stdin) keepsRest(chunk, (line) => (count < 2 ? handle(line) : null.field))
          } catch (error) {
            ${cleanUp}
            ${last}
          }`)
      )
    )

  const cleanUps = [
    `await (await fs.promises.open(file, "a")).close()`,
    `await fs.promises.writeFile(file, "text", { flush: true })`,
    `await new Promise((done) => fs.createWriteStream(file).end("text", done))`,
    `await promisify(fs.write)(2, "text\\n")`,
    `await promisify(zlib.gzip)("text")`,
    `await buffer(zlib.createGzip().end("text"))`,
    `await crypto.subtle.digest("SHA-256", new Uint8Array(1e7))`,
    `const sync = () => { for (let i = 0; i < 5; i++) fs.fsyncSync(fs.openSync(file, "a")) }
     await new Promise((done) => { setTimeout(sync); setTimeout(done); sync() })`
  ]

  it.live.each(cleanUps)("shows the node's own error after %s", (cleanUp) =>
    Effect.gen(function* () {
      assert.include(JSON.stringify(yield* failureAfter(cleanUp, "throw error")), "TypeError: Cannot read")
    })
  )

  it.live.each(cleanUps)("ends the node after %s", (cleanUp) =>
    Effect.gen(function* () {
      assert.match((yield* failureAfter(cleanUp, "")).message, /closed its stdin|exited with code 0/)
    })
  )
})
