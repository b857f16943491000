/** The reader depends on texts in `src`, so real nodes log all entries of these tests. */
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Layer, Schedule } from "effect"
import { Timers } from "../../../src/index.ts"
import * as LibraryLog from "../../data/LibraryLog.ts"
import * as Simulation from "../../run/Simulation.ts"
import { keepLast } from "../../world/hosts/ProgramLog.ts"
import { bug, exception, layerOf } from "../fixtures/nodes/buggy.ts"

const logOf = (layer) =>
  Simulation.run(layer, { size: 1 }, ({ nodes: [node] }) =>
    Effect.andThen(Effect.delay(node.stop, "100 millis"), Effect.delay(node.log, "10 millis"))
  ).pipe(Effect.catchTag("NodeFailed", ({ log }) => Effect.succeed(log)))

const timer = (name, work) => Layer.effectDiscard(Timers.use((timers) => timers.recur(name, Schedule.spaced(60), work)))

describe("LibraryLog", () => {
  it.effect.each([
    { place: "timer", owner: "the timer round" },
    { place: "schedule", owner: "the timer round" },
    { place: "handler", owner: "the handler of put" },
    { place: "receiver", owner: "the handler of tell" },
    { place: "fold", owner: "a state machine" },
    { place: "finalizer", owner: "a finalizer" }
  ])("names the exception and the line of a $place, once for all nodes", ({ owner, place }) =>
    Effect.map(logOf(layerOf(place)), (log) =>
      assert.deepStrictEqual(LibraryLog.remarks({ n0: [], n1: log, n2: log }), [
        `n1 had a defect: ${exception} (in ${owner})`
      ])
    )
  )

  it.effect("names the earliest defect, because a later defect may follow from it", () =>
    Effect.gen(function* () {
      const logs = { n0: yield* logOf(layerOf("finalizer")), n1: yield* logOf(layerOf("timer")) }
      assert.deepStrictEqual(LibraryLog.remarks(logs), [`n1 had a defect: ${exception} (in the timer round)`])
    })
  )

  it.effect.each([
    { error: "that another error wraps", work: Effect.orDie(Effect.try(bug)) },
    {
      error: "at the end of a long chain of errors",
      work: Effect.catch(Effect.try(bug), (error) =>
        Effect.die(["a", "b", "c"].reduce((cause, text) => new Error(text, { cause }), error))
      )
    },
    { error: "in the clean-up after an error", work: Effect.ensuring(Effect.fail(new Error("a")), Effect.sync(bug)) }
  ])("names an exception $error", ({ work }) =>
    Effect.map(logOf(timer("round", work)), (log) =>
      assert.include(LibraryLog.remarks({ n0: log })[0].replace("[cause]: ", ""), `; ${exception} (in the timer round)`)
    )
  )

  it.effect("reports a mistaken result once, after a defect", () =>
    Effect.gen(function* () {
      const log = yield* logOf(layerOf("result"))
      assert.deepStrictEqual(LibraryLog.remarks({ n0: log, n1: log, n2: yield* logOf(layerOf("timer")) }), [
        `n2 had a defect: ${exception} (in the timer round)`,
        "The handler of put replied ok, but returned an error: fail with `yield*`, or else return {}"
      ])
    })
  )

  it.effect.each([
    { entry: "an expected error of a timer", layer: layerOf("timeout") },
    { entry: "a cause that the node logs", layer: timer("t", Effect.logError("defect", Cause.die(new Error("own")))) }
  ])("leaves $entry alone", ({ layer }) =>
    Effect.map(logOf(layer), (log) => {
      assert.include(log.join("\n"), "cause=")
      assert.deepStrictEqual([LibraryLog.remarks({ log }), log.map(LibraryLog.readable)], [[], log])
    })
  )

  it.effect("restores the quotes and backslashes of an exception, and joins its lines", () =>
    Effect.map(logOf(timer("a round", Effect.die(new Error('no "a\\n"\n\ttype=b')))), (log) =>
      assert.match(LibraryLog.remarks({ n0: log })[0], /: Error: no "a\\n" type=b \(in the timer a round\)$/)
    )
  )

  it.effect("shortens a long exception, even if the host of a program has cut its entry", () =>
    Effect.map(logOf(timer("round", Effect.die(new Error("x".repeat(100_000))))), (log) => {
      const cut = []
      log.forEach(keepLast(cut))
      assert.match(LibraryLog.remarks({ n0: log })[0], /: Error: x{250,300}[^x]* \(in the timer round\)$/)
      assert.match(LibraryLog.remarks({ n0: cut })[0], /: Error: x{250,300}[^x]* \(in a timer\)$/)
    })
  )
})
