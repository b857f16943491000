import { assert, expect, it } from "@effect/vitest"
import { Cause, Config, Effect, Exit, Layer, Logger, Schedule, Schema, type Scope } from "effect"
import { TestClock } from "effect/testing"
import * as NodeAssert from "node:assert"
import { Abort } from "../../../src/protocol/RpcError.ts"
import { Echo } from "../../../src/protocol/WorkloadCalls.ts"
import { LinTso } from "../../../src/services/kv/LinTso.ts"
import { Node } from "../../../src/services/Node.ts"
import * as TestNode from "../../../src/services/testing/TestNode.ts"
import { haltOnDefect } from "../../../src/services/shared/Halt.ts"
import { Storage } from "../../../src/services/storage/Storage.ts"
import { Timers } from "../../../src/services/Timers.ts"
import type { TestBody, TestPeer } from "../../../src/services/transport/TestTransport.ts"
import { settle } from "../../support/services/settle.ts"
import { warnings } from "../../support/warnings.ts"

const forwarding = Echo.toLayer({
  echo: (request) => Node.use((node) => node.call(Echo.echo, node.peers[0]!, request))
})

const everySecond = <E>(work: Effect.Effect<unknown, E, Node>) =>
  Layer.effectDiscard(Timers.use((timers) => timers.recur("work", Schedule.spaced("1 second"), work)))

const pinging = everySecond(Node.use((node) => node.call(Echo.echo, node.peers[0]!, { echo: 1 })))

const broken = Echo.toLayer({ echo: () => Effect.die(new Error("the handler is broken")) })

const nodeIds = ["n1", "n2"]
const request = { type: "echo", msg_id: 1, echo: 1 }

/** The text of the failure of a test, which is empty if the test passes. */
const failureOf = <E>(
  start: Effect.Effect<TestNode.TestNode<E>, never, Scope.Scope>,
  use: (node: TestNode.TestNode<E>) => Effect.Effect<unknown>
) =>
  Effect.map(Effect.exit(Effect.scoped(Effect.flatMap(start, use))), (exit) =>
    Exit.isFailure(exit) ? Cause.pretty(exit.cause) : ""
  )

const deliver = (node: TestNode.TestNode) => node.deliver("c1", "n1", request)
const wait = () => TestClock.adjust("30 seconds")

const strict = true

const asking = (reply: TestBody) => (options: TestNode.Options) =>
  TestNode.start(pinging, { ...options, nodeIds, peers: { n2: () => Effect.succeed(reply) } })

it.effect.each([
  ["a reply that breaks its schema", asking({ type: "echo_ok" }), "malformed echo_ok from n2"],
  ["a reply of another type", asking({ type: "pong" }), "expected echo_ok from n2, got pong"],
  [
    "a timer that dies",
    (options: TestNode.Options) => TestNode.start(everySecond(Effect.die("no list")), options),
    "no list"
  ],
  [
    "a handler that dies on a delivered message",
    (options: TestNode.Options) => Effect.tap(TestNode.start(broken, options), deliver),
    "the handler is broken"
  ]
] as const)("%s prints one warning, and fails only a strict test", ([, start, text]) =>
  Effect.gen(function* () {
    const printed = yield* warnings
    assert.include(yield* failureOf(start({ strict }), wait), text)
    assert.include(yield* failureOf(start({ strict }), (node) => Effect.andThen(wait(), node.ask(request))), text)
    assert.isEmpty(printed)
    assert.strictEqual(yield* failureOf(start({}), wait), "")
    assert.lengthOf(printed, 1)
    assert.include(printed[0]![0], text)
    assert.include(printed[0]![0], "strict: true")
  })
)

it.effect.each([
  ["assert", () => assert.fail("a planted failure")],
  ["expect", () => expect(1, "a planted failure").toBe(2)],
  ["node:assert", () => NodeAssert.fail("a planted failure")]
] as const)("a failed assertion of %s fails the test in a timer and in a handler", ([, check]) =>
  Effect.gen(function* () {
    const handling = TestNode.start(Echo.toLayer({ echo: (echo) => Effect.as(Effect.sync(check), echo) }))
    assert.include(yield* failureOf(TestNode.start(everySecond(Effect.sync(check))), wait), "a planted failure")
    assert.include(yield* failureOf(handling, (node) => Effect.andThen(deliver(node), settle)), "a planted failure")
    assert.include(yield* failureOf(handling, (node) => node.ask(request)), "a planted failure")
  })
)

it.effect("a state machine that dies fails the test, because the node stops", () =>
  Effect.gen(function* () {
    const halting = Layer.effectDiscard(Effect.forkScoped(Effect.delay(haltOnDefect(Effect.die("no step")), 1000)))
    assert.include(yield* failureOf(TestNode.start(halting), wait), "no step")
  })
)

// Vitest does not check types, so a test can pass any of these peers.
it.effect.each([
  ["returns a plain reply", () => ({ type: "echo_ok", echo: 1 }), "The peer n2 must return an Effect"],
  ["fails an assertion", () => Effect.sync(() => assert.strictEqual(1, 2)), "expected 1 to equal 2"],
  ["throws", () => assert.strictEqual(1, 3), "expected 1 to equal 3"],
  ["fails", () => Effect.fail(new Error("no such key")), "no such key"],
  ["breaks the reply's schema", () => Effect.succeed({ type: "echo_ok" }), "malformed echo_ok from n2", strict],
  ["replies with another type", () => Effect.succeed({ type: "pong" }), "expected echo_ok from n2, got pong", strict]
] as const)("a peer that %s fails the test, whatever the test waits for", ([, peer, text, strict = false]) =>
  Effect.gen(function* () {
    const options = { nodeIds, peers: { n2: peer as unknown as TestPeer }, strict }
    const start = TestNode.start(forwarding, options)
    assert.include(yield* failureOf(start, (node) => node.ask(request)), text)
    assert.include(yield* failureOf(start, (node) => Effect.andThen(deliver(node), settle)), text)
    assert.include(yield* failureOf(start, (node) => Effect.andThen(deliver(node), Effect.forever(node.take))), text)
    assert.include(yield* failureOf(TestNode.start(pinging, options), wait), text)
  })
)

it.effect("a timer whose call times out does not fail a strict test", () =>
  Effect.gen(function* () {
    assert.strictEqual(yield* failureOf(TestNode.start(pinging, { nodeIds, strict }), wait), "")
  })
)

it.effect("an assertion that fails later names the first failure", () =>
  Effect.gen(function* () {
    const exit = yield* TestNode.start(everySecond(Effect.die("no list")), { strict }).pipe(
      Effect.andThen(wait),
      Effect.map(() => assert.fail("too few rounds")),
      Effect.scoped,
      Effect.exit
    )
    assert.match(String(Exit.isFailure(exit) && Cause.squash(exit.cause)), /no list\n.*too few rounds/)
  })
)

it.effect("a handler that dies fails a strict test, unless the test receives the error as its reply", () =>
  Effect.gen(function* () {
    const start = TestNode.start(broken, { strict })
    const unheard = yield* failureOf(start, (node) => Effect.andThen(node.deliver("n2", "n1", request), settle))
    assert.include(unheard, "the handler is broken")
    assert.strictEqual((yield* (yield* start).ask(request)).code, 13)
  })
)

it.effect("a test that expects failures receives them in onFailure", () =>
  Effect.gen(function* () {
    const defects: Array<unknown> = []
    yield* TestNode.start(everySecond(Effect.die("no list")), {
      strict,
      onFailure: (cause) => Effect.sync(() => defects.push(Cause.squash(cause)))
    })
    yield* TestClock.adjust("2 seconds")
    assert.deepStrictEqual(defects, ["no list", "no list"])
  })
)

it.effect("a test ends while a handler waits, and the request gets an error", () =>
  Effect.gen(function* () {
    const node = yield* TestNode.start(forwarding, { nodeIds }).pipe(
      Effect.tap((node) => Effect.andThen(node.deliver("c1", "n1", request), settle)),
      Effect.scoped
    )
    assert.deepInclude<unknown>(node.sent.at(-1)?.body, { in_reply_to: 1, code: 13 })
  })
)

it.effect("a test fails with the reason if a finalizer of its node waits for the clock", () =>
  Effect.gen(function* () {
    const lingering = Layer.effectDiscard(Effect.addFinalizer(() => Effect.sleep("1 second")))
    // The test clock warns that nobody advances it. That is intended here, and would look like a fault in `npm test`.
    const start = TestNode.start(lingering, { settings: Logger.layer([]) })
    assert.include(yield* failureOf(start, () => Effect.void), "n1 did not stop")
  })
)

it.effect("a restart keeps the default stores and the synced records, and loses the others", () =>
  Effect.gen(function* () {
    const storing = Echo.toLayer(
      Effect.gen(function* () {
        const { log, recovered } = yield* (yield* Storage).open("timestamps", Schema.Int)
        const timestamps = yield* LinTso
        return {
          echo: Effect.fnUntraced(function* ({ echo }) {
            log.append(yield* timestamps.next)
            yield* echo === "sync" ? Effect.orDie(log.sync) : Effect.void
            return { echo: recovered }
          })
        }
      })
    )
    let node = yield* TestNode.start(storing, { durability: "synced", strict: true })
    for (const echo of ["sync", "lose", "sync"]) {
      yield* node.call(Echo.echo, { echo })
      node = yield* node.restart
    }
    assert.deepStrictEqual(yield* node.call(Echo.echo, { echo: "" }), { echo: [0, 2] })
  })
)

const loadSettings = () => [][0].length

it.effect("fails with the very exception of a layer that cannot start, so that Vitest shows its line", () =>
  Effect.gen(function* () {
    const start = TestNode.start(Layer.effectDiscard(Effect.sync(loadSettings)))
    const defect = yield* Effect.catchDefect(start, Effect.succeed)
    assert.match(Object(defect).stack, /^TypeError: .*\n +at .*loadSettings .*TestNode\.test\.ts\S*:\d+/)
  })
)

it.effect("shows the whole error of a layer that cannot start, and leaves an RpcError as it is", () =>
  Effect.gen(function* () {
    const unset = TestNode.start(Layer.effectDiscard(Config.String("SHOP_NAME")))
    assert.include(yield* failureOf(unset, wait), "SHOP_NAME")
    assert.include(
      yield* failureOf(TestNode.start(Layer.effectDiscard(Effect.sync(loadSettings))), wait),
      "loadSettings"
    )
    const refusal = new Abort({ text: "closed" })
    const refused = TestNode.start(Layer.effectDiscard(Effect.fail(refusal)))
    NodeAssert.deepStrictEqual(yield* Effect.catchDefect(refused, Effect.succeed), refusal)
  })
)
