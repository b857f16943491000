/** Maelstrom writes a message and its newline separately, and a long message in several pieces. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Evidence from "../../../explain/Evidence.ts"
import * as JudgedTest from "../../../run/JudgedTest.ts"
import * as ProcessTest from "../../../run/ProcessTest.ts"
import * as TestOptions from "../../../run/TestOptions.ts"
import { judge } from "../../../run/TestResult.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import * as Intervention from "../../../world/faults/Intervention.ts"
import * as BrowserScript from "../../../world/guests/BrowserScript.ts"
import { removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

/** An echo node whose `reading` passes each line of stdin to `handle`. At each echo, it sends itself any `state`. */
const readerOf = (reading: string, state = "undefined") => `
  const state = ${state}
  let rest = ""
  let count = 0
  const handle = (line) => {
    const { src, dest, body: { type, msg_id, echo } } = JSON.parse(line)
    count += 1
    if (type === "echo" && state !== undefined) {
      console.log(JSON.stringify({ src: dest, dest, body: { type: "state", state } }))
    }
    if (type !== "state") {
      console.log(JSON.stringify({ src: dest, dest: src, body: { type: type + "_ok", in_reply_to: msg_id, echo } }))
    }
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

const advice = /reached its stdin in two chunks, as can happen under Maelstrom\. If .* for the next chunk$/

const onData = (take: string) => `process.stdin.on("data", ${take})`
const inLoop = (take: string) => `for await (const chunk of process.stdin) ${take}(chunk)`
/** Misses a chunk unless promises have run since the previous one. */
const awaitsChunks = (take: string) => `let wake
  process.stdin.on("data", (chunk) => wake(chunk))
  for (;;) ${take}(await new Promise((resolve) => (wake = resolve)))`
const logsChunks = onData(`(chunk) => (console.error(JSON.stringify(String(chunk))), keepsRest(chunk))`)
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
    `try { ${inLoop("trims")} } catch (error) { console.error(error) }`,
    ...onlyInNode(onReadable("trims"), `process.stdin.setEncoding("utf8"); ${inLoop("trims")}`)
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
    awaitsChunks("keepsRest"),
    `for (;;) keepsRest(await new Promise((resolve) => process.stdin.once("data", resolve)))`,
    `const next = (chunk) => { keepsRest(chunk); process.stdin.once("data", next) }; process.stdin.once("data", next)`,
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
      assert.notInclude((yield* Effect.flip(run(readerOf(reading)))).message, "chunk")
    })
  )

  it.live.each([1, 2, 3, 4])("is not blamed if a node that keeps the rest throws after %i messages", (messages) =>
    Effect.gen(function* () {
      const reading = onData(`(chunk) => keepsRest(chunk, (line) => (count < ${messages} ? handle(line) : null.field))`)
      assert.notInclude((yield* Effect.flip(run(readerOf(reading)))).message, "chunk")
    })
  )

  it.live.each([2, 3, 4])(
    "is not blamed if a node that answers before a newline throws after %i messages",
    (messages) =>
      Effect.gen(function* () {
        const reading = onData(`(chunk) => (count < ${messages} ? skipsEmpty(chunk) : null.field)`)
        assert.notInclude((yield* Effect.flip(run(readerOf(reading)))).message, "chunk")
      })
  )

  it.live("is the only part of a short message that comes separately, and only for a few messages", () =>
    Effect.gen(function* () {
      const chunks = (yield* run(readerOf(logsChunks))).logs["n0"].map((line) => JSON.parse(line))
      assert.isEmpty(chunks.filter((chunk) => !/^(\n?\{.*\})*\n?$/.test(chunk)))
      const split = chunks.filter((chunk) => !chunk.endsWith("\n")).length
      assert.isAtLeast(split, 1)
      assert.isAtMost(split, 8)
    })
  )
})

describe.each(Object.entries(hosts))("a long message, in %s,", (_, run) => {
  const states = [`"x".repeat(20_000)`, `"€".repeat(3000)`, "Array.from({ length: 3000 }, (_, index) => index)"]

  it.live.each(states)("fails a node that only skips empty lines, and is named: %s", (state) =>
    Effect.gen(function* () {
      assert.match((yield* Effect.flip(run(readerOf(onData("skipsEmpty"), state)))).message, advice)
    })
  )

  it.live("does no harm to that node if the message fits into Maelstrom's buffer", () =>
    Effect.gen(function* () {
      assert.isTrue(judge("echo", options, yield* run(readerOf(onData("skipsEmpty"), `"x".repeat(8100)`))).valid)
    })
  )

  it.live.each(states)("does no harm to a node that keeps the rest, and decodes each chunk by itself: %s", (state) =>
    Effect.gen(function* () {
      const checking = `(chunk) => keepsRest(chunk, (line) => (line.includes("\\ufffd") ? null.field : handle(line)))`
      const { results } = judge("echo", options, yield* run(readerOf(awaitsChunks(`(${checking})`), state)))
      assert.strictEqual(results.stats.okCount, results.stats.count)
    })
  )
})

describe.each(Object.entries(hosts))("a request that is never answered, in %s,", (_, run) => {
  const notesOf = Effect.fnUntraced(function* (reading: string) {
    const record = yield* run(readerOf(reading))
    const { anomalies, warnings } = judge("echo", options, record)
    const [evidence] = Evidence.select([...anomalies, ...warnings], { ...record, ...options, workload: workloads.echo })
    return evidence.explanation.steps.flatMap(({ notes }) => notes)
  })

  it.live("has a step that says that it arrived in two chunks, if it did", () =>
    Effect.gen(function* () {
      const notes = yield* notesOf(
        onData(`(chunk) => String(chunk).split("\\n").slice(0, -1).filter(Boolean).forEach(handle)`)
      )
      assert.deepStrictEqual(notes, ["NEVER ANSWERED", "arrived in two chunks, as can happen under Maelstrom"])
    })
  )

  it.live("has no such note if it arrived whole", () =>
    Effect.gen(function* () {
      const notes = yield* notesOf(onData(`(chunk) => keepsRest(chunk, (line) => count === 0 && handle(line))`))
      assert.deepStrictEqual(notes, ["NEVER ANSWERED"])
    })
  )
})

describe.each(Object.entries(hosts))("a node that closes its stdin, in %s,", (_, run) => {
  describe.each([1, 2, 3])("after %i requests,", (last) => {
    it.live.each([
      `for await (const chunk of process.stdin) { keepsRest(chunk); if (count > ${last}) break }`,
      `try { for await (const chunk of process.stdin) count < ${last} ? keepsRest(chunk) : null.field } catch {}`,
      onData(`(chunk) => { keepsRest(chunk); if (count > ${last}) process.stdin.destroy() }`)
    ])("ends: %s", (reading) =>
      Effect.gen(function* () {
        assert.match((yield* Effect.flip(run(readerOf(reading)))).message, /closed its stdin|exited with code 0/)
      })
    )
  })
})

describe("a simulated node that awaits one chunk at a time", () => {
  const crowded = { ...options, workload: "echo", concurrency: 8, rate: 2000, timeLimit: "200 millis" } as const

  it.effect.each([
    {
      name: "a pause",
      reading: awaitsChunks("keepsRest"),
      interventions: Intervention.parseOrThrow("0.05 pause n0, 0.1 resume n0")
    },
    { name: "a message that is larger than a pipe", reading: awaitsChunks("keepsRest"), state: `"x".repeat(200_000)` },
    {
      name: "a call that blocks",
      reading: `import * as fs from "node:fs"
        ${awaitsChunks(`((chunk) => (fs.writeFileSync("log", chunk, { flush: true }), keepsRest(chunk)))`)}`
    }
  ])("misses no chunk after $name", ({ interventions, reading, state }) =>
    Effect.gen(function* () {
      const program = write({ "node.mjs": readerOf(reading, state) })
      const { result } = yield* JudgedTest.run({ program }, { ...crowded, interventions })
      assert.isAbove(result.results.stats.count, 20)
      assert.strictEqual(result.results.stats.okCount, result.results.stats.count)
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

/** The failure of a simulated node that takes chunks for lines, and runs `ending` when that throws. */
const failureWith = (ending: string) =>
  Effect.flip(
    hosts["simulated time"](readerOf(onData(`(chunk) => { try { trims(chunk) } catch (error) { ${ending} } }`)))
  )

describe("a simulated node that fails at a newline in a chunk of its own", () => {
  it.live.each(["process.exit(3)", `throw new Error("bad message")`])(
    "is told so only if it logs the error before %s",
    (ending) =>
      Effect.gen(function* () {
        assert.match((yield* failureWith(`console.error(error); ${ending}`)).message, advice)
        assert.notInclude((yield* failureWith(ending)).message, "chunk")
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
