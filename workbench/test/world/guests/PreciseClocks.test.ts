import { afterAll, assert, describe, it } from "@effect/vitest"
import { Clock, Duration, Effect } from "effect"
import { Echo } from "../../../../src/protocol/WorkloadCalls.ts"
import * as Simulation from "../../../run/Simulation.ts"
import * as BrowserScript from "../../../world/guests/BrowserScript.ts"
import { nodeOf, removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

const hosts = [
  { host: "Node", programOf: (source: string) => ({ program: write({ "node.mjs": source }) }) },
  { host: "a browser", programOf: (source: string) => BrowserScript.program({ "node.mjs": source }) }
]

const tools = `
  const sleep = (millis) => new Promise((resolve) => setTimeout(resolve, millis))
  /** The last of several readings. */
  const read = (times) => Array.from({ length: times }, () => performance.now()).at(-1);`

/** Each adds to `gaps` the time across timers of 20 ms, from the last of some readings to the next reading. */
const waits = (readings: number) => [
  `for (let i = 0; i < 20; i++) { const began = read(${readings}); await sleep(20); gaps.push(read(1) - began) }`,
  `for (let i = 0; i < 20; i++) { const slept = sleep(20), began = read(${readings}); await slept; gaps.push(read(1) - began) }`,
  `setInterval(() => read(3), 10)
   for (let i = 0; i < 20; i++) { const began = read(${readings}); await sleep(20); gaps.push(read(1) - began) }`,
  `setInterval(() => { gaps.push(read(1) - last); last = read(${readings}) }, 20)
   let last = read(${readings})
   await sleep(410)`,
  `const timer = setTimeout(() => gaps.push(read(1) - last), 20)
   let last
   for (let i = 0; i < 20; i++) { await sleep(i === 0 ? 5 : 25); timer.refresh(); last = read(${readings}) }
   await sleep(25)`
]

describe.each(hosts)("the precise clock on $host", ({ programOf }) => {
  const evaluate = (body: string) =>
    Simulation.run(programOf(nodeOf(`(async () => { ${body} })()`, tools)), { size: 1 }, ({ nodes: [node] }) =>
      Effect.map(node.connect("1 minute").call(Echo.echo, { echo: 0 }), ({ echo }) => echo as ReadonlyArray<number>)
    )

  it.effect.each([1, 2, 50].flatMap(waits))("shows a little more than d after a timer of d: %s", (wait) =>
    Effect.gen(function* () {
      const gaps = yield* evaluate(`const gaps = []; ${wait}; return gaps`)
      assert.lengthOf(gaps, 20)
      assert.isAbove(Math.min(...gaps), 20.0005)
      assert.isBelow(Math.max(...gaps), 20.1)
    })
  )

  it.effect("makes no timer late, and gains no more for many timers side by side than for one", () => {
    const timers = `(async (began) => {
      await Promise.all(Array.from({ length: 10 }, async (_, index) => {
        await sleep(index + 1)
        for (let i = 0; i < 1000; i++) await (read(1), sleep(10))
      }))
      return read(1) - began
    })(read(1))`
    return Simulation.run(programOf(nodeOf(timers, tools)), { size: 1 }, ({ nodes: [node] }) =>
      Effect.gen(function* () {
        const [time, { echo }] = yield* Effect.timed(node.connect("1 minute").call(Echo.echo, { echo: 0 }))
        assert.strictEqual(Math.floor(Duration.toMillis(time)), 10_010)
        assert.closeTo((echo as number) - 10_010, 1, 0.1)
      })
    )
  })

  /** A node tells the readings of its clocks. If it is sent `true`, it begins to read the precise clock often. */
  const leading = (timer: string) =>
    programOf(
      nodeOf(
        `(echo && scan(), [performance.timeOrigin + read(1), Date.now(), read(1)])`,
        `${tools} const scan = async () => { ${timer} }`
      )
    )

  it.effect.each([
    "setInterval(() => read(300), 10)",
    "for (;;) await (read(40), sleep(1))",
    "setInterval(() => { for (const began = read(1); read(1) - began < 2; ); }, 20)"
  ])("agrees with Date.now on all nodes, also after a restart, however often one of them reads it: %s", (timer) =>
    Simulation.run(leading(timer), { size: 2 }, ({ nodes: [reader, other] }) =>
      Effect.gen(function* () {
        const ask = Effect.fnUntraced(function* (node: typeof reader, reads = false) {
          const { echo } = yield* node.connect("1 minute").call(Echo.echo, { echo: reads })
          const [precise, date, sinceStart] = echo as ReadonlyArray<number>
          assert.closeTo(precise, date, 3)
          return [precise - (yield* Clock.currentTimeMillis), sinceStart]
        })
        yield* ask(reader, true)
        yield* Effect.sleep("5 seconds")
        const [[ofReader], [ofOther]] = [yield* ask(reader), yield* ask(other)]
        assert.isAbove(ofReader, 100)
        assert.closeTo(ofOther, ofReader, 3)
        yield* other.restart
        const [[ofRestarted, sinceStart], [later]] = [yield* ask(other), yield* ask(reader)]
        assert.closeTo(ofRestarted, later, 3)
        assert.isBelow(sinceStart, 50)
      })
    )
  )
})

it.effect("the times of files and of the machine gain with the precise clock", () => {
  const clocks = `(async (fs, os) => {
    const [began, uptime] = [read(1), os.uptime()]
    for (let i = 0; i < 500; i++) await (read(300), sleep(10))
    fs.writeFileSync("file", "text")
    return [fs.statSync("file").mtimeMs - performance.timeOrigin, began + 1000 * (os.uptime() - uptime), read(1)]
  })(...["fs", "os"].map((name) => process.getBuiltinModule(name)))`
  return Simulation.run(hosts[0].programOf(nodeOf(clocks, tools)), { size: 1 }, ({ nodes: [node] }) =>
    Effect.map(node.connect("1 minute").call(Echo.echo, { echo: 0 }), ({ echo }) => {
      const [ofFile, ofMachine, precise] = echo as ReadonlyArray<number>
      assert.isAbove(precise, 5100)
      assert.closeTo(ofFile, precise, 3)
      assert.closeTo(ofMachine, precise, 3)
    })
  )
})
