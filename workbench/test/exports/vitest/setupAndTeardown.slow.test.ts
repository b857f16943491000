import { assert, layer } from "@effect/vitest"
import { Effect, Struct } from "effect"
import { options, resultOf, resultsOf } from "../../support/exports/vitest/userProject.ts"

/**
 * The ways to set a test up. Each defines a test that passes a room to `body`. A room must be open while the test
 * runs, and must serve only one run.
 */
const setUps = {
  "beforeEach and afterEach": `
    beforeEach(() => void (room = open()))
    afterEach(() => room.close())
    it(name, options, () => run(body(room)))`,
  "the clean-up of beforeEach": `
    beforeEach(() => (room = open()).close)
    it.live(name, () => body(room), options)`,
  aroundEach: `
    const storage = new AsyncLocalStorage()
    aroundEach((runTest) => storage.run((room = open()), runTest).then(room.close))
    it(name, options, () => run(body(storage.getStore())))`,
  "the hooks of an outer suite": `
    beforeEach(() => void (room = open()))
    afterEach(() => room.close())
    describe("inner", () => it.effect(name, () => body(room), options))`,
  "an earlier setup file": `it(name, options, () => run(body(globalThis.earlier)))`,
  "a later setup file": `it(name, options, () => run(body(globalThis.later)))`,
  "a fixture": `test.extend({ own: fixture })(name, options, ({ own }) => run(body(own)))`,
  "an automatic fixture": `
    test.extend({ own: [fixture, { auto: true }] })(name, options, ({ task }) => run(body(task.context.own)))`,
  onTestFinished: `
    it(name, options, ({ onTestFinished }) => {
      room ??= open()
      onTestFinished(() => void (room = room?.close()))
      return run(body(room))
    })`,
  restoreMocks: `
    const rooms = { get: () => undefined }
    it(name, options, () => run(body(rooms.get() ?? vi.spyOn(rooms, "get").mockReturnValue(open())())))`,
  "unstubEnvs and unstubGlobals": `
    it(name, options, () => {
      if (process.env.ROOM === undefined && globalThis.stubbed === undefined) {
        vi.stubEnv("ROOM", "open").stubGlobal("stubbed", open())
      }
      return run(body(globalThis.stubbed))
    })`,
  "fake timers": `
    beforeEach(() => void vi.useFakeTimers({ toFake: ["Date", "setTimeout", "setInterval"] }))
    afterEach(() => void vi.useRealTimers())
    it(name, options, () => run(body({ ...open(), isOpen: vi.isFakeTimers })))`,
  "a ManagedRuntime": `
    let runtime
    beforeEach(() => (runtime = ManagedRuntime.make(roomLayer)).runPromise(Room.useSync((own) => void (room = own))))
    afterEach(() => runtime.dispose())
    it(name, options, () => run(body(room)))`,
  "it.layer": `
    it.layer(roomLayer)((it) => it.effect(name, () => Room.use((own) => body({ ...own })), options))`,
  "a hook that starts a fiber": `
    beforeEach(() => {
      room = open()
      const worker = Effect.runFork(Effect.gen(function* () { yield* Effect.never }))
      return () => worker.interruptUnsafe()
    })
    it(name, options, () => run(body(room)))`,
  retries: `
    beforeEach(() => void (room = open()))
    afterEach(() => room.close())
    it(name, { ...options, retry: 1 }, () => run(body(room)))`
}

const race = /fails with 1\.\nA fiber yields:\n +after .*Ref\.get\(count\).*\n +before .*Ref\.set\(count/
const wait = /\nThe test waits:\n +in .*Deferred\.await\(bell\)/

/** The reasons to repeat a test, each with the expected errors. */
const repetitions = {
  passes: /^$/,
  fails: race,
  "hangs with a seed": new RegExp(`${race.source}[^]*${wait.source}`),
  "always hangs": wait
}

const open = `
const open = () => {
  let isOpen = true
  return { visits: 0, isOpen: () => isOpen, close: () => void (isOpen = false) }
}`

const setupFile = (variable: string): string => `
import { afterEach, beforeEach } from "vitest"
${open}
beforeEach(() => void (globalThis.${variable} = open()))
afterEach(() => globalThis.${variable}.close())
`

const prelude = `
import { it } from "@effect/vitest"
import { Context, Deferred, Effect, Layer, ManagedRuntime, Ref } from "effect"
import { AsyncLocalStorage } from "node:async_hooks"
import { appendFileSync } from "node:fs"
import { afterEach, aroundEach, assert, beforeEach, describe, expect, test, vi } from "vitest"
${open}
const run = Effect.runPromise
const note = (line) => appendFileSync("runs", line + "\\n")
const fixture = async ({}, use) => {
  const room = open()
  await use(room)
  room.close()
}
const Room = Context.Service("Room")
const roomLayer = Layer.effect(Room, Effect.acquireRelease(Effect.sync(open), (room) => Effect.sync(room.close)))

const countTwice = Effect.gen(function* () {
  const count = yield* Ref.make(0)
  const add = Effect.gen(function* () {
    const value = yield* Ref.get(count)
    yield* Ref.set(count, value + 1)
  })
  yield* Effect.all([add, add], { concurrency: 2 })
  return yield* Ref.get(count)
})
const hang = Effect.gen(function* () {
  const bell = yield* Deferred.make()
  yield* Deferred.await(bell)
})
const ifLost = (effect) => Effect.flatMap(countTwice, (count) => (count === 2 ? Effect.void : effect))
const programs = {
  passes: [countTwice, { timeout: 0, repeats: 3 }],
  fails: [ifLost(Effect.die(new Error("lost"))), { timeout: 0 }],
  "hangs with a seed": [ifLost(hang), { timeout: 1000 }],
  "always hangs": [hang, { timeout: 500 }]
}
const define = (setUp, defineTest) => Object.entries(programs).forEach(([repetition, [program, options]]) => {
  const name = setUp + ", " + repetition
  const body = (room) => {
    note(room.isOpen() && ++room.visits === 1 ? name : "not set up: " + name)
    return program
  }
  describe(name, () => defineTest(name, options, body))
})
`

const otherTests = `
describe("an assertion in a hook", () => {
  let count
  afterEach(() => assert.strictEqual(count, 2))
  it("fails in afterEach", async () => void (count = await run(countTwice)))
})
it("fails softly", async () => void expect.soft(await run(countTwice)).toBe(2))

describe("a spy", () => {
  beforeEach(() => void vi.spyOn(console, "log"))
  it("spies on the console", () => run(programs.fails[0]))
})
it("has the real console", () => assert.isFalse(vi.isMockFunction(console.log)))

for (const [name, refuse] of Object.entries({ throws: () => assert.fail("taken"), skips: (skip) => skip() })) {
  describe(name, () => {
    let hasFailed = false
    beforeEach(({ skip }) => void (hasFailed && refuse(skip)))
    it("a hook " + name, () => run(Effect.onError(programs.fails[0], () => Effect.sync(() => (hasFailed = true)))))
  })
}

describe("late work", () => {
  let room
  beforeEach(() => void (room = open()))
  afterEach(() => room.close())
  const visit = (name, own) => Effect.sync(() => note(own.isOpen() ? name : "not set up: " + name))
  // Only the second run has the late work, because Vitest itself abandons the first run.
  let [sleeps, finalizers] = [0, 0]
  it("a timer", () => run(++sleeps === 1 ? hang : Effect.delay(visit("a timer", room), 600)), 500)
  it.live("a finalizer", () =>
    ++finalizers === 1 ? hang : Effect.ensuring(hang, Effect.delay(visit("a finalizer", room), 50)), 500)
  it("an endless timer", () => run(ifLost(Effect.sleep("1 hour"))), 1000)
})
`

const projectOf = (names: ReadonlyArray<keyof typeof setUps>, hooks: string) => {
  const tests = names.map((name) => `define("${name}", (name, options, body) => {\nlet room\n${setUps[name]}\n})`)
  return resultsOf([prelude, ...tests, otherTests].join("\n"), "npx vitest run", undefined, {
    config: { restoreMocks: true, unstubEnvs: true, unstubGlobals: true, sequence: { hooks } },
    before: setupFile("earlier"),
    after: setupFile("later")
  })
}

const assertAlwaysSetUp = (name: string) =>
  Effect.map(resultOf(`not set up: ${name}`), ({ runs }) => assert.strictEqual(runs, 0, "runs without the set-up"))

/** The set-ups that are tested with each value of Vitest's `sequence.hooks`. */
const sequences: Record<string, ReadonlyArray<keyof typeof setUps>> = {
  stack: Struct.keys(setUps),
  list: ["beforeEach and afterEach"],
  parallel: ["beforeEach and afterEach"]
}

for (const [sequence, names] of Object.entries(sequences)) {
  layer(projectOf(names, sequence), options)(`glomers/fibers with the sequence of hooks ${sequence}`, (it) => {
    const cases = names.flatMap((setUp) => Struct.keys(repetitions).map((repetition) => [setUp, repetition] as const))

    it.effect.each(cases)("sets up every run, and explains a failure: %s, %s", ([setUp, repetition]) =>
      Effect.gen(function* () {
        const name = `${setUp}, ${repetition}`
        const { errors, runs, status } = yield* resultOf(name)
        yield* assertAlwaysSetUp(name)
        assert.isAbove(runs, 1)
        assert.strictEqual(status, repetition === "passes" ? "passed" : "failed")
        assert.lengthOf(errors, repetition === "passes" ? 0 : setUp === "retries" ? 2 : 1)
        assert.match(errors.join(), repetitions[repetition])
      })
    )

    it.effect.each(["fails in afterEach", "fails softly"])("explains a test that %s", (name) =>
      Effect.map(resultOf(name), ({ errors }) => {
        assert.lengthOf(errors, 1)
        assert.match(errors[0]!, race)
      })
    )

    it.effect("does not bring back a spy that Vitest has removed during the search", () =>
      Effect.map(resultOf("has the real console"), ({ status }) => assert.strictEqual(status, "passed"))
    )

    it.effect.each(["a timer", "a finalizer"])("keeps the set-up of a stopped run for %s", (name) =>
      Effect.gen(function* () {
        yield* assertAlwaysSetUp(name)
        assert.strictEqual((yield* resultOf(name)).runs, 1)
      })
    )

    it.effect.each([
      ["a hook throws", "its set-up failed"],
      ["a hook skips", "it was skipped"],
      ["an endless timer", "real timers or I/O"]
    ] as const)("prints only the command and a reason if it cannot repeat a test: %s", ([name, reason]) =>
      Effect.map(resultOf(name), ({ errors, status }) => {
        assert.strictEqual(status, "failed")
        assert.lengthOf(errors, 1)
        assert.match(errors[0]!, new RegExp(`\n\n.*${reason}.*\nTo run it again: GLOMERS_SEED=\\d+ .*$`))
      })
    )
  })
}

const leftovers = `
import { open as openFile, readFile } from "node:fs/promises"
import { afterAll } from "vitest"
note("started")

const uses = { readFile, open: (path) => openFile(path).then((file) => file.close()) }
for (const [name, use] of Object.entries(uses)) {
  // The test does not await the file, because the search would take a slow disk for a hang.
  it.effect(name, () => Effect.andThen(Effect.sync(() => void use("user.test.ts")), ifLost(hang)), 2000)
}

for (const [name, hook] of Object.entries({ afterEach, afterAll })) {
  const { log } = console
  describe(name, () => {
    beforeEach(() => void vi.spyOn(console, "log").mockImplementation(() => {}))
    hook(() => void vi.restoreAllMocks())
    it("spies until " + name, () => run(programs.fails[0]))
  })
  it("prints after " + name, () => assert.strictEqual(console.log, log))
}

describe("a spy that is removed twice", () => {
  const printed = []
  it("gets a console", () => void (console.log = (line) => printed.push(line)))
  describe("a suite", () => {
    beforeEach(() => void vi.spyOn(console, "log").mockImplementation(() => {}))
    afterEach(() => console.log.mockRestore())
    afterAll(() => void vi.restoreAllMocks())
    it("spies until each hook", () => run(programs.fails[0]))
  })
  it("prints after each hook", () => {
    console.log("later")
    assert.include(printed, "later")
  })
})
`

layer(resultsOf(prelude + leftovers, "npx vitest run"), options)("the search of glomers/fibers", (it) => {
  it.effect.each(["readFile", "open"])("does not take a closed file for pending I/O: %s", (name) =>
    Effect.map(resultOf(name), ({ errors }) => assert.match(errors.join(), repetitions["hangs with a seed"]))
  )

  it.effect.each(["afterEach", "afterAll", "each hook"])("leaves console.log working if %s removes a spy", (hook) =>
    Effect.gen(function* () {
      assert.match((yield* resultOf(`spies until ${hook}`)).errors.join(), race)
      assert.strictEqual((yield* resultOf(`prints after ${hook}`)).status, "passed")
    })
  )
})
