import * as NodeServices from "@effect/platform-node/NodeServices"
import { afterEach, assert, describe, it, vi } from "@effect/vitest"
import {
  Cause,
  Context,
  Data,
  Deferred,
  Effect,
  Exit,
  Fiber,
  FileSystem,
  Option,
  Ref,
  Scheduler,
  type Scope,
  Semaphore
} from "effect"
import { layer } from "../../../../examples/gossip.ts"
import { withdraw } from "../../../../examples/wallet.ts"
import { Transport } from "../../../../src/services/transport/Transport.ts"
import * as JudgedTest from "../../../run/JudgedTest.ts"
import * as FiberOrder from "../../../world/time/FiberOrder.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import * as VirtualTime from "../../../world/time/VirtualTime.ts"
import * as cluster from "../../../exports/vitest/cluster.ts"
import * as FailedTest from "../../../exports/vitest/FailedTest.ts"
import { run } from "../../../exports/vitest/simulated.ts"
import { promised, unpromised } from "../../support/exports/vitest/idioms.ts"
import { correct, overdraws, racy } from "../../support/exports/vitest/races.ts"

const context = { task: { name: "never overdraws", file: { filepath: `${process.cwd()}/examples/wallet.test.ts` } } }
const seeds = Array.from({ length: 1000 }, (_, index) => String(index + 1))

const messageOf = (exit: Exit.Exit<unknown, unknown>): string | undefined =>
  Exit.isFailure(exit) ? (Cause.squash(exit.cause) as Error).message : undefined

/** The message of the first seed that fails. Run it with `it.effect`, whose clock sets searches no time limit. */
const firstFailure = Effect.fnUntraced(function* <E>(test: (seed: string) => Effect.Effect<unknown, E>, count = 100) {
  for (const seed of seeds.slice(0, count)) {
    const message = messageOf(yield* Effect.exit(test(seed)))
    if (message !== undefined) {
      return message
    }
  }
  return "passes"
})

const simulate = <E>(program: Effect.Effect<unknown, E, Scope.Scope>, fibers?: FiberOrder.Mode) =>
  firstFailure((seed) => run(program, seed, context, fibers))

/** For failures that few seeds show. */
const search = <E>(program: Effect.Effect<unknown, E, Scope.Scope>) =>
  firstFailure((seed) => run(program, seed, context), seeds.length)

/** Interrupts a fiber that uses a semaphore, and expects the permit back. */
const afterInterrupt = (use: (semaphore: Semaphore.Semaphore) => Effect.Effect<unknown>) =>
  Effect.gen(function* () {
    const semaphore = yield* Semaphore.make(1)
    const fiber = yield* Effect.forkChild(use(semaphore))
    yield* Effect.yieldNow
    yield* Fiber.interrupt(fiber)
    assert.strictEqual(yield* semaphore.release(0), 1)
  })

const gives = (program: Effect.Effect<unknown, unknown, Scope.Scope>, result: unknown) =>
  Effect.map(program, (value) => assert.deepStrictEqual(value, result))

const aroundSwitch = /A fiber yields in withdraw:\n +after +examples\/wallet.ts:6 .*\n +before +examples\/wallet.ts:8 /

afterEach(() => void vi.unstubAllEnvs())

describe("the order of fibers", () => {
  it.effect("finds a race, reduces it to one switch, and names the lines around it", () =>
    Effect.gen(function* () {
      const message = yield* simulate(overdraws)
      assert.include(message, "and fails with 1.\n")
      assert.match(message, aroundSwitch)
      const [, seed] = /GLOMERS_SEED=(\d+)/.exec(message)!
      assert.strictEqual(messageOf(yield* Effect.exit(run(overdraws, seed!, context))), message)
    })
  )

  it.effect("preempts a fiber once for one switch", () =>
    Effect.gen(function* () {
      const order = yield* Effect.provideService(
        FiberOrder.make("random", (name) => Seeds.random("1", name)),
        FiberOrder.Search,
        { switches: [[2, 20]] }
      )
      let yields = 0
      const time = VirtualTime.make(undefined, {
        ...order!,
        shouldYield: (fiber) => order!.shouldYield(fiber) && ++yields > 0
      })
      yield* time.run(
        Effect.andThen(
          Effect.yieldNow,
          Effect.replicateEffect(
            Effect.sync(() => 0),
            500
          )
        )
      )
      assert.strictEqual(yields, 1)
    })
  )

  it.effect.each(Object.entries(racy))("finds the race in: %s", ([, test]) =>
    Effect.map(simulate(test), (message) => assert.include(message, "and fails with 1.\nA fiber yields"))
  )

  it.effect.each(Object.entries(correct))("finds no race in: %s", ([, test]) =>
    Effect.map(simulate(test), (message) => assert.strictEqual(message, "passes"))
  )

  it.effect("finds a race between the test's own fiber and a fiber that it has forked", () =>
    Effect.gen(function* () {
      const program = Effect.gen(function* () {
        const wallet = yield* Ref.make(100)
        const other = yield* Effect.forkChild(withdraw(wallet, 70))
        yield* withdraw(wallet, 70)
        yield* Fiber.join(other)
        assert.strictEqual(yield* Ref.get(wallet), 30)
      })
      assert.match(yield* search(program), aroundSwitch)
    })
  )

  it.effect.each(Object.entries(promised))("keeps Effect's promise: %s", ([, [program, result]]) =>
    Effect.map(simulate(gives(program, result)), (message) => assert.strictEqual(message, "passes"))
  )

  it.effect("preempts a fiber that was started immediately once it has suspended", () =>
    Effect.gen(function* () {
      const program = Effect.gen(function* () {
        const wallet = yield* Ref.make(100)
        const start = Effect.forkChild(Effect.andThen(Effect.yieldNow, withdraw(wallet, 70)), {
          startImmediately: true
        })
        yield* Fiber.joinAll([yield* start, yield* start])
        assert.strictEqual(yield* Ref.get(wallet), 30)
      })
      assert.match(yield* search(program), aroundSwitch)
    })
  )

  it.effect.each(Object.entries(unpromised))(
    "preempts a first turn unless the test rules that out, and does not advise doing so: %s",
    ([, [program, result]]) =>
      Effect.gen(function* () {
        const test = gives(program, result)
        const message = yield* search(test)
        assert.match(message, /and fails with 1\.\nA fiber yields:\n +forked at .*Effect\.race/)
        assert.notInclude(message, "PreventSchedulerYield")
        assert.strictEqual(
          yield* simulate(Effect.provideService(test, Scheduler.PreventSchedulerYield, true)),
          "passes"
        )
      })
  )

  it.effect("names a line once if the race lies around a single yield*", () =>
    Effect.gen(function* () {
      const program = Effect.gen(function* () {
        const created: Array<Deferred.Deferred<void>> = []
        const createOnce = Effect.gen(function* () {
          if (created.length === 0) {
            created.push(yield* Deferred.make<void>())
          }
        })
        yield* Effect.all([createOnce, createOnce], { concurrency: 2 })
        assert.lengthOf(created, 1)
      })
      assert.match(yield* simulate(program), /A fiber yields:\n +before .*Deferred\.make.*\n +meanwhile /)
    })
  )

  it.effect("names the line of a fiber without a generator, and quotes no line of glomers", () =>
    Effect.gen(function* () {
      const program = Effect.gen(function* () {
        const counter = yield* Ref.make(0)
        const increment = Effect.flatMap(Ref.get(counter), (count) => Ref.set(counter, count + 1))
        yield* Effect.all([increment, increment], { concurrency: 2 })
        assert.strictEqual(yield* Ref.get(counter), 2)
      })
      const message = yield* simulate(program)
      assert.match(message, /A fiber yields:\n +in .*const increment.*\n +meanwhile .*const increment/)
      assert.notInclude(message, "workbench/exports")
    })
  )

  it.effect("is first in, first out with the option or the variable", () =>
    Effect.gen(function* () {
      assert.strictEqual(yield* simulate(overdraws, "fifo"), "passes")
      vi.stubEnv("GLOMERS_FIBERS", "fifo")
      assert.strictEqual(yield* simulate(overdraws), "passes")
      assert.include(yield* simulate(Effect.fail(new Error("wrong"))), "again: GLOMERS_FIBERS=fifo GLOMERS_SEED=1 ")
    })
  )

  it.effect("finds a permit that leaks when its holder is interrupted", () =>
    Effect.gen(function* () {
      const leaking = Effect.fnUntraced(function* (semaphore: Semaphore.Semaphore) {
        yield* semaphore.take(1)
        yield* Effect.ensuring(Effect.sleep("1 second"), semaphore.release(1))
      })
      assert.strictEqual(yield* simulate(afterInterrupt(leaking), "fifo"), "passes")
      assert.match(yield* simulate(afterInterrupt(leaking)), /before .* Effect\.ensuring.*\n.* Fiber\.interrupt/)
      assert.strictEqual(yield* simulate(afterInterrupt((s) => s.withPermit(Effect.sleep("1 second")))), "passes")
    })
  )

  it.effect("finds a wake-up that is lost between a check and the registration of the waiter", () =>
    Effect.gen(function* () {
      const program = Effect.gen(function* () {
        const isDone = yield* Ref.make(false)
        const waiters: Array<Deferred.Deferred<void>> = []
        const wait = Effect.gen(function* () {
          if (!(yield* Ref.get(isDone))) {
            const woken = yield* Deferred.make<void>()
            waiters.push(woken)
            yield* Deferred.await(woken)
          }
        })
        const wake = Effect.suspend(() => Effect.forEach(waiters, (woken) => Deferred.succeed(woken, undefined)))
        yield* Effect.all([wait, Effect.andThen(Ref.set(isDone, true), wake)], { concurrency: 2 })
      })
      assert.strictEqual(yield* simulate(program, "fifo"), "passes")
      assert.match(yield* simulate(program), /can no longer happen[^]*after .*Ref\.get.*\n +before .*Deferred\.make/)
    })
  )

  it.effect("lets a timer overtake a fiber that is ready, as Node's event loop does", () =>
    Effect.gen(function* () {
      const program = Effect.gen(function* () {
        const seen: Array<string> = []
        const note = (name: string) => Effect.sync(() => seen.push(name))
        const first = Effect.delay(Effect.andThen(Effect.yieldNow, note("first")), 5)
        yield* Effect.all([first, Effect.delay(note("second"), 5)], { concurrency: 2 })
        assert.deepStrictEqual(seen, ["first", "second"])
      })
      const messages = yield* Effect.forEach(seeds.slice(0, 10), (seed) => Effect.exit(run(program, seed, context)))
      assert.include(messages.map(messageOf).join(), "A timer or message overtakes ready fibers")
    })
  )

  it.effect("is Effect's own order without switches", () =>
    Effect.gen(function* () {
      const program = Effect.gen(function* () {
        const seen: Array<string> = []
        const fork = (name: string) => Effect.forkDetach(Effect.sync(() => seen.push(name)))
        const gate = yield* Deferred.make<void>()
        yield* Effect.forkChild(Effect.andThen(Deferred.await(gate), fork("b")), { startImmediately: true })
        yield* fork("a")
        yield* Deferred.succeed(gate, undefined)
        yield* fork("c")
        yield* Effect.repeat(Effect.yieldNow, { times: 3 })
        return seen
      })
      const simulated = yield* Effect.provideService(run(program, "1", context), FiberOrder.Search, { switches: [] })
      assert.deepStrictEqual(simulated, yield* Effect.promise(() => Effect.runPromise(program)))
      assert.notDeepEqual(simulated, yield* run(program, "1", context, "fifo"))
    })
  )

  it.effect("names the seed if the failure is no Error, or its message is a getter", () =>
    Effect.gen(function* () {
      class Refused extends Data.TaggedError("Refused") {
        override get message(): string {
          return "refused"
        }
      }
      assert.match(yield* simulate(Effect.fail("refused")), /refused\n\nTo run it again: GLOMERS_SEED=1 /)
      assert.match(yield* simulate(Effect.fail(new Refused())), /^refused\n\nTo run it again: GLOMERS_SEED=1 /)
    })
  )

  it.effect("is random in it.cluster only on request", () =>
    Effect.gen(function* () {
      const directory = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
      const test = (seed: string) =>
        cluster
          .run(layer, { size: 1, seed }, () => Effect.repeat(Effect.delay(overdraws, 1), { times: 20 }), context)
          .pipe(Effect.provideService(FailedTest.Directory, directory))
      assert.strictEqual(yield* firstFailure(test, 20), "passes")
      vi.stubEnv("GLOMERS_FIBERS", "random")
      assert.match(yield* firstFailure(test, 20), aroundSwitch)
    }).pipe(Effect.provide(NodeServices.layer))
  )

  it.effect("preempts the nodes in a workload's run, but not its clients", () =>
    Effect.gen(function* () {
      const areNodes = new Set<boolean>()
      const test = JudgedTest.run(layer, { workload: "broadcast", rate: 20, timeLimit: "1 second", fibers: "random" })
      yield* Effect.provideService(test, FiberOrder.Search, {
        onSwitch: (_, fiber) => fiber && areNodes.add(Option.isSome(Context.getOption(fiber.context, Transport)))
      })
      assert.deepStrictEqual([...areNodes], [true])
    })
  )

  it.effect("is an option of a workload's run, which repeats it without the variable", () =>
    Effect.gen(function* () {
      const settings = { workload: "broadcast", nodeCount: 3, rate: 20, timeLimit: "1 second" } as const
      let switches = 0
      const test = (more: object) =>
        Effect.provideService(JudgedTest.run(layer, { ...settings, ...more }), FiberOrder.Search, {
          onSwitch: () => switches++
        })
      assert.notProperty((yield* test({})).options, "fibers")
      assert.strictEqual(switches, 0)
      vi.stubEnv("GLOMERS_FIBERS", "random")
      const { options, record } = yield* test({})
      assert.isAbove(switches, 0)
      vi.unstubAllEnvs()
      const first = switches
      assert.deepStrictEqual((yield* test(options)).record, record)
      assert.strictEqual(switches, 2 * first)
    })
  )
})
