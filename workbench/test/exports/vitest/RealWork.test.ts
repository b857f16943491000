import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { TestClock } from "effect/testing"
import { pbkdf2, randomBytes } from "node:crypto"
import { readdir } from "node:fs/promises"
import { type AddressInfo, connect, createServer } from "node:net"
import { gzip } from "node:zlib"
import { layer } from "../../../../examples/gossip.ts"
import * as cluster from "../../../exports/vitest/cluster.ts"
import { Patience } from "../../../exports/vitest/RealWork.ts"
import { context, firstMessage } from "../../support/exports/vitest/firstError.ts"
import { racy } from "../../support/exports/vitest/races.ts"

const timer = (millis: number) =>
  Effect.callback<void>((resume) => {
    const started = setTimeout(() => resume(Effect.void), millis)
    return Effect.sync(() => clearTimeout(started))
  })

const calledBack = (start: (done: () => void) => unknown) =>
  Effect.callback<void>((resume) => void start(() => resume(Effect.void)))

const list = Effect.promise(() => readdir("."))

const waits = {
  "a timer": timer(5),
  "the promise of a timer": Effect.promise(() => new Promise((resolve) => setTimeout(resolve, 1))),
  "a folder": list,
  "Effect's file system": Effect.provide(
    FileSystem.FileSystem.use((fileSystem) => fileSystem.makeTempDirectoryScoped()),
    NodeServices.layer
  ),
  "a socket": calledBack((done) => {
    const server = createServer((socket) => socket.end()).listen(0, "127.0.0.1", () =>
      connect((server.address() as AddressInfo).port, "127.0.0.1").on("close", () => server.close(done))
    )
  }),
  "a job of node:crypto": calledBack((done) => pbkdf2("secret", randomBytes(8), 1000, 8, "sha256", done)),
  "a job of node:zlib": calledBack((done) => gzip("text", done)),
  "the next tick": calledBack((done) => process.nextTick(done)),
  "a fiber on the real clock": Effect.promise(() => Effect.runPromise(Effect.sleep(2)))
}

/** A busy machine must not exhaust the patience. */
const patiently = Effect.provideService(Patience, 60_000)
const impatiently = Effect.provideService(Patience, 20)

it.effect.each(Object.entries(waits))("a test may wait for %s, with or without a timeout", ([, wait]) =>
  Effect.gen(function* () {
    assert.strictEqual(yield* firstMessage(wait, 3), "passes")
    assert.strictEqual(yield* firstMessage(Effect.timeout(wait, "1 minute"), 3), "passes")
  }).pipe(patiently)
)

it.effect("the program of a cluster may wait for a real timer", () =>
  patiently(cluster.run(layer, { size: 1, seed: "1" }, () => Effect.timeout(timer(20), "1 minute"), context))
)

it.effect("a test does not wait for real work that it does not need", () =>
  Effect.gen(function* () {
    const never = Effect.promise(() => new Promise(() => {}))
    const test = Effect.gen(function* () {
      yield* Effect.forkScoped(timer(1e9))
      yield* Effect.flip(Effect.timeout(timer(1e9), "1 day"))
      yield* Effect.flip(Effect.timeout(never, "1 day"))
      yield* TestClock.adjust(Infinity)
    })
    assert.strictEqual(yield* Effect.provideService(firstMessage(test, 3), Patience, Infinity), "passes")
  })
)

it.effect("a timeout that is shorter than a real timer still fails the test", () =>
  Effect.map(patiently(firstMessage(Effect.timeout(timer(30_000), 5))), (message) =>
    assert.match(message, /^Operation timed out after '5ms'\n\n(?![^]*real time)/)
  )
)

it.effect("fibers continue in the order of their age, whichever request ends first", () =>
  Effect.gen(function* () {
    const test = Effect.gen(function* () {
      const seen: Array<number> = []
      const hash = (rounds: number) =>
        Effect.map(
          calledBack((done) => pbkdf2("secret", "salt", rounds, 8, "sha256", done)),
          () => seen.push(rounds)
        )
      yield* Effect.forkChild(hash(50_000), { startImmediately: true })
      yield* Effect.forkChild(hash(1), { startImmediately: true })
      yield* Effect.sleep(1)
      assert.deepStrictEqual(seen, [50_000, 1])
    })
    assert.strictEqual(yield* patiently(firstMessage(test, 1)), "passes")
  })
)

it.effect.each([timer(1e9), Effect.timeout(timer(1e9), "1 day")])(
  "a test that waits too long for a real timer names that timer and the remedy: %#",
  (test) =>
    Effect.map(impatiently(firstMessage(test)), (message) =>
      assert.match(message, /stopped waiting for a real timer .*\n +started: .*setTimeout[^]*TestClock\.withLive/)
    )
)

it.effect("the remedy works", () =>
  Effect.map(impatiently(firstMessage(Effect.timeout(TestClock.withLive(timer(50)), 1), 1)), (message) =>
    assert.strictEqual(message, "passes")
  )
)

it.effect("a race after real work is explained like any other", () =>
  Effect.map(patiently(firstMessage(Effect.andThen(list, racy["cache loads once"]))), (message) =>
    assert.match(message, /\n\nIt passes without .*\nA fiber yields:\n +after: .*Ref\.get\(slot\)/)
  )
)
