import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Layer } from "effect"
import { Timeout } from "../../../../src/protocol/RpcError.ts"
import { RpcServer } from "../../../../src/protocol/Rpcs.ts"
import * as Availability from "../../../verification/swarm/Availability.ts"
import { type Plant, runUnder } from "../../../verification/swarm/run.ts"
import * as Finds from "../../support/verification/Finds.ts"

/** Reads that arrive between these seconds after the trouble time out, in slightly less than ten hops of 100 ms. */
const failingSlowly =
  (from: number, to: number): Plant =>
  ({ strategy }, { load }) => {
    let firstMillis: number | undefined
    const failure = Effect.delay(Effect.fail(new Timeout({ text: "a mistake" })), "900 millis")
    const server = Effect.map(RpcServer, ({ handle }) =>
      RpcServer.of({
        handle: (rpc, handler) =>
          handle(rpc, (request, message) =>
            Effect.flatMap(Clock.currentTimeMillis, (now) => {
              const since = rpc.type === "read" ? (now - (firstMillis ??= now)) / 1000 - load.seconds : -Infinity
              return from <= since && since < to ? failure : handler(request, message)
            })
          )
      })
    )
    return Layer.provide(strategy.layer, Layer.effect(RpcServer, server))
  }

describe("a run whose requests fail just after the cluster has looked well", () => {
  const { conditions, seed, subject } = Finds.kept().find(({ file }) => file === "lin-kv-raft-485606480.json")!
  const due = Availability.succeedWithinSeconds

  for (const from of [1.2, 1.6]) {
    it.effect.each([
      { to: 2, checks: [] },
      { to: due - 0.5, checks: [] },
      { to: due + 0.5, checks: ["availability"] }
    ])(`fails only if they go on past the time of recovery: from ${from} s to $to s`, ({ checks, to }) =>
      Effect.gen(function* () {
        const outcome = yield* runUnder(subject, seed, conditions, failingSlowly(from, to))
        assert.isTrue(outcome.requests.some(({ kind, outcome }) => kind === "read" && outcome !== "answered"))
        assert.deepStrictEqual(
          Availability.problems(outcome).map(({ check }) => check),
          checks
        )
      })
    )
  }
})
