import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { assert, describe, it } from "@effect/vitest"
import {
  Deferred,
  Effect,
  Fiber,
  FileSystem,
  Latch,
  PubSub,
  Queue,
  Ref,
  Semaphore,
  Stream,
  TxQueue,
  TxRef
} from "effect"
import { layer } from "../../../../examples/gossip.ts"
import * as cluster from "../../../exports/vitest/cluster.ts"
import { run } from "../../../exports/vitest/simulated.ts"
import { context, firstMessage } from "../../support/exports/vitest/firstError.ts"
import { racy } from "../../support/exports/vitest/races.ts"

/** Expects the failure of a test to contain these lines in a row. Each is the beginning of a line, and `#` a number. */
const prints = (test: Parameters<typeof firstMessage>[0], ...lines: ReadonlyArray<string>) =>
  Effect.map(firstMessage(test, 300), (message) => {
    const patterns = lines.map((line) =>
      line.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`).replaceAll("#", "\\d+")
    )
    assert.match(message, new RegExp(`^${patterns.join(".*\n")}`, "m"), message)
  })

describe("a hang", () => {
  it.effect("names the lines at which its fibers wait, also if no switch has caused it", () =>
    prints(
      Effect.gen(function* () {
        const [ink, pen] = [yield* Semaphore.make(1), yield* Semaphore.make(1)]
        const sign = Effect.fn("sign")(function* (first: Semaphore.Semaphore, second: Semaphore.Semaphore) {
          yield* first.take(1)
          yield* Effect.sleep("1 second")
          yield* second.take(1)
        })
        yield* Effect.all([sign(ink, pen), sign(pen, ink)], { concurrency: 2 })
      }),
      "2 fibers wait in sign:",
      "  in: yield* second.take(1)",
      "  forked at: yield* Effect.all(",
      "The test waits:",
      "  in: yield* Effect.all(",
      "To run it again: "
    )
  )

  it.effect("names the interruption that has left a fiber waiting, and the callers of its line", () =>
    prints(
      Effect.gen(function* () {
        const result = yield* Deferred.make<void>()
        const load = Effect.gen(function* () {
          yield* Effect.sleep(100)
          yield* Deferred.succeed(result, undefined)
        })
        const get = Effect.gen(function* () {
          yield* Deferred.await(result)
        })
        const loader = yield* Effect.forkChild(load, { startImmediately: true })
        yield* Fiber.interrupt(loader)
        yield* get
      }),
      "An interruption reaches a fiber:",
      "  from: yield* Fiber.interrupt(loader)",
      "  waits in: yield* Effect.sleep(100)",
      "The test waits:",
      "  in: yield* Deferred.await(result)",
      "  called in: yield* get"
    )
  )

  it.effect("names the fork of a fiber that was interrupted before it started", () =>
    prints(
      Effect.gen(function* () {
        const closed = yield* Deferred.make<void>()
        const job = yield* Effect.forkChild(Effect.ensuring(Effect.never, Deferred.succeed(closed, undefined)))
        yield* Fiber.interrupt(job)
        yield* Deferred.await(closed)
      }),
      "An interruption reaches a fiber before it starts:",
      "  from: yield* Fiber.interrupt(job)",
      "  forked at: const job = ",
      "The test waits:",
      "  in: yield* Deferred.await(closed)"
    )
  )

  it.effect("does not say that a fiber is in the function that has only forked it", () =>
    Effect.gen(function* () {
      const idle = Effect.gen(function* () {
        yield* Effect.never
      })
      const start = Effect.fn("start")(function* () {
        return yield* Effect.forkChild(idle)
      })
      yield* prints(
        Effect.flatMap(start(), Fiber.join),
        "A fiber waits:",
        "  in: yield* Effect.never",
        "  forked at: return yield* Effect.forkChild(idle)"
      )
    })
  )

  it.effect("names a fiber that has failed", () =>
    prints(
      Effect.gen(function* () {
        const queue = yield* Queue.unbounded<number>()
        const produce = Effect.gen(function* () {
          yield* Effect.fail(new RangeError("empty"))
        })
        yield* Effect.forkChild(produce)
        yield* Queue.take(queue)
      }),
      "A fiber has failed with RangeError: empty",
      "  last line: yield* Effect.fail(",
      "  forked at: yield* Effect.forkChild(produce)"
    )
  )

  it.effect("does not name a line that has ended or failed", () =>
    prints(
      Effect.gen(function* () {
        const { await: closed } = yield* Latch.make()
        const fails = Effect.gen(function* () {
          yield* Effect.flatMap(Effect.yieldNow, () => Effect.fail("no"))
        })
        const steps = [Effect.sync(() => 0), Effect.ignore(fails), closed]
        yield* Effect.all(steps)
      }),
      "The test waits:",
      "  in: yield* Effect.all(steps)",
      "To run it again: "
    )
  )

  it.effect("says that the test waits after its last line", () =>
    prints(
      Effect.gen(function* () {
        yield* Effect.addFinalizer(() => Effect.never)
        yield* Effect.sleep(1)
      }),
      "The test waits outside its lines, for example in a finalizer:",
      "  after: yield* Effect.sleep(1)"
    )
  )

  it.effect("says how to get lines if it has none", () =>
    prints(Effect.never, "The test waits:", "  No line is known.")
  )

  it.effect("of a cluster's program names its line and its seed", () =>
    Effect.gen(function* () {
      const program = Effect.fnUntraced(function* () {
        yield* Effect.never
      })
      const test = cluster.run(layer, { size: 1, seed: "3" }, program, context)
      const { message } = (yield* Effect.catchDefect(test, Effect.succeed)) as Error
      assert.match(message, /\n +in .* yield\* Effect\.never\n[^]*GLOMERS_SEED=3 /)
    })
  )
})

describe("a failure that needs no switch", () => {
  it.effect("names the line at which its fiber has failed, and the lines that the other fiber ran", () => {
    const save = Effect.fn("save")(function* (path: string) {
      const fs = yield* FileSystem.FileSystem
      yield* fs.writeFileString(`${path}.tmp`, "text")
      yield* fs.rename(`${path}.tmp`, path)
    })
    const test = Effect.gen(function* () {
      const path = `${yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()}/settings`
      yield* Effect.forEach([path, path], save, { concurrency: 2 })
    })
    return prints(
      Effect.provide(test, NodeFileSystem.layer),
      "It also fails without any switch between fibers.",
      "A fiber fails in save:",
      "  in: yield* fs.rename(",
      "  forked at: yield* Effect.forEach(",
      "  meanwhile: yield* fs.writeFileString(",
      "  meanwhile: yield* fs.rename(",
      "To run it again: "
    )
  })

  it.effect("names neither a finalizer nor an equal error that was caught", () =>
    prints(
      Effect.gen(function* () {
        const tidy = Effect.gen(function* () {
          yield* Effect.sleep(1)
        })
        const early = Effect.gen(function* () {
          yield* Effect.fail("full")
        })
        const late = Effect.gen(function* () {
          yield* Fiber.await(yield* Effect.forkChild(early))
          yield* Effect.fail(["full"][0])
        })
        yield* Effect.ensuring(late, tidy)
      }),
      "The test fails:",
      '  in: yield* Effect.fail(["full"][0])'
    )
  )

  it.effect("names the lines of a lost update before a failed assertion", () =>
    prints(
      Effect.gen(function* () {
        const count = yield* Ref.make(0)
        const increment = Effect.gen(function* () {
          const seen = yield* Ref.get(count)
          yield* Effect.sleep(1)
          yield* Ref.set(count, seen + 1)
        })
        yield* Effect.all([increment, increment], { concurrency: 2 })
        assert.strictEqual(yield* Ref.get(count), 2)
      }),
      "It also fails without any switch between fibers.",
      "The test fails:",
      "  in: assert.strictEqual(",
      "  meanwhile: const seen = ",
      "  meanwhile: yield* Effect.sleep(1)",
      "  meanwhile: yield* Ref.set("
    )
  )
})

it.effect("a failure that its seed does not repeat says that the command may pass", () => {
  let runs = 0
  return prints(
    Effect.sync(() => assert.notStrictEqual(++runs, 1)),
    "This seed did not fail in the same way a second time, so its command may pass."
  )
})

describe("a switch", () => {
  it.effect("within a line names that line", () =>
    prints(
      Effect.gen(function* () {
        const [rack, inHand] = [yield* TxQueue.unbounded<string>(), yield* TxRef.make(0)]
        yield* TxQueue.offer(rack, "plate")
        const wash = Effect.gen(function* () {
          yield* Effect.yieldNow
          yield* TxQueue.take(rack)
          yield* TxRef.set(inHand, 1)
        })
        const count = Effect.gen(function* () {
          yield* Effect.yieldNow
          return yield* Effect.tx(Effect.zipWith(TxQueue.size(rack), TxRef.get(inHand), (a, b) => a + b))
        })
        const [, plates] = yield* Effect.all([wash, count], { concurrency: 2 })
        assert.strictEqual(plates, 1)
      }),
      "A fiber yields:",
      "  in or after: yield* TxQueue.take(rack)",
      "  before: yield* TxRef.set(inHand, 1)",
      "  meanwhile: return yield* Effect.tx("
    )
  )

  it.effect("in a fiber without a generator names the lines that have built its effects", () =>
    prints(
      Effect.flatMap(Ref.make(0), (count) => {
        const write = (value: number) => Ref.set(count, value + 1)
        const increment = Ref.get(count).pipe(Effect.flatMap(write))
        return Effect.all([increment, increment], { concurrency: 2 }).pipe(
          Effect.map(() => assert.strictEqual(Ref.getUnsafe(count), 2))
        )
      }),
      "A fiber yields:",
      "  after: const increment = Ref.get(count)",
      "  before: const write = "
    )
  )

  it.effect("that delays a fiber without lines names its fork, and advises waiting for it", () =>
    prints(
      Effect.gen(function* () {
        const bell = yield* PubSub.unbounded<string>()
        const listener = yield* Effect.forkChild(Stream.runHead(Stream.fromPubSub(bell)))
        yield* Effect.yieldNow
        yield* PubSub.publish(bell, "ding")
        yield* Fiber.join(listener)
      }),
      "A fiber yields:",
      "  forked at: const listener = ",
      "  meanwhile: yield* PubSub.publish(",
      "  meanwhile: yield* Fiber.join(listener)",
      "The fiber that line # forked has not got far enough when line # runs.",
      "If the program relies on that fiber's first steps, wait until it is ready",
      "completes",
      "A fiber waits:",
      "  forked at: const listener = ",
      "The test waits:",
      "  in: yield* Fiber.join(listener)"
    )
  )

  it.effect("names the interruption in its gap", () =>
    prints(
      racy["permit is returned"],
      "An interruption reaches it in this gap:",
      "  from: yield* Fiber.interrupt(fiber)"
    )
  )

  it.effect("in a fiber that is being interrupted names the line that interrupts it", () =>
    prints(
      Effect.gen(function* () {
        const job = yield* Effect.forkChild(Effect.ensuring(Effect.never, Effect.void), { startImmediately: true })
        const slot = yield* Ref.make("old")
        const clear = Effect.gen(function* () {
          yield* Fiber.interrupt(job)
          yield* Ref.set(slot, "empty")
        })
        yield* Effect.forkChild(clear, { startImmediately: true })
        yield* Ref.set(slot, "new")
        yield* Effect.sleep(1)
        assert.strictEqual(yield* Ref.get(slot), "new")
      }),
      "An interruption reaches it before this gap:",
      "  from: yield* Fiber.interrupt(job)"
    )
  )

  it.effect("of a timer names the timeout, and the line at which it interrupts a fiber", () =>
    prints(
      Effect.gen(function* () {
        const [till, inside] = [yield* Semaphore.make(1), yield* Ref.make(0)]
        const leave = Effect.andThen(
          till.release(1),
          Ref.update(inside, (n) => n - 1)
        )
        const visit = Effect.gen(function* () {
          yield* Ref.update(inside, (n) => n + 1)
          yield* till.take(1)
          yield* Effect.ensuring(Effect.sleep(100), leave)
        })
        yield* Effect.all([visit, Effect.timeoutOption(visit, 100)], { concurrency: 2 })
        assert.strictEqual(yield* Ref.get(inside), 0)
      }),
      "A timer or message overtakes ready fibers:",
      "  timer: yield* Effect.all([visit, Effect.timeoutOption(",
      "  due with: yield* Effect.ensuring(Effect.sleep(100)",
      "A timeout of 100ms interrupts a fiber:",
      "  timeout: yield* Effect.all([visit, Effect.timeoutOption(",
      "  waits in: yield* till.take(1)"
    )
  )

  it.effect("is not said to be needed by a test that fails in another way without it", () =>
    Effect.gen(function* () {
      const test = Effect.andThen(racy["cache loads once"], Effect.never)
      const errors = yield* Effect.forEach(
        Array.from({ length: 30 }, (_, index) => String(index + 1)),
        (seed) => Effect.catchDefect(run(test, seed, context), Effect.succeed)
      )
      const messages = errors.map((error) => (error as Error).message).join()
      assert.match(messages, /It fails in another way without the seed's .*, and in this way with 1\./)
      assert.notInclude(messages, "It passes")
    })
  )
})
