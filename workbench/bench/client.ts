/** `npm run bench -- client`: the calls of `RpcClient` beside those of `fetch`, against one node of echo. */
import { Array, Clock, Console, Effect } from "effect"
import { Command } from "effect/cli"
import { FetchHttpClient } from "effect/http"
import { ChildProcess } from "effect/process"
import { RpcClient } from "../../src/client.ts"
import { Echo } from "../../src/protocol.ts"
import * as NatsServer from "../testbed/NatsServer.ts"
import { summary } from "./Summary.ts"
import { untilUp } from "./untilUp.ts"

export const client = Command.make("client", {}, () =>
  Effect.gen(function* () {
    const [[port], { url }] = [yield* NatsServer.freePorts(1), yield* NatsServer.NatsServer]
    const flags = ["--nodes", "1", "--transport", url, "--http", String(port)]
    yield* untilUp(yield* ChildProcess.make(process.execPath, ["dist/glomers.mjs", "node", "1", ...flags]))
    const address = `http://127.0.0.1:${port}`
    const request = { echo: "hello" }
    const post = () => fetch(`${address}/echo`, { method: "POST", body: JSON.stringify(request) })
    const calls: ReadonlyArray<Effect.Effect<unknown, unknown>> = [
      (yield* RpcClient.make(Echo, address)).echo(request),
      Effect.promise(() => post().then((response) => response.json()))
    ]
    yield* Console.log("At a time | RpcClient: calls a second, median ms | fetch | Ratio\n--- | --- | --- | ---")
    for (const concurrency of [1, 64]) {
      // The two take turns, and the first round only warms up.
      const round = Effect.forEach(calls, (call) => measure(call, concurrency))
      const rounds = (yield* Effect.replicateEffect(round, 8)).slice(1)
      const median = (of: (pair: ReadonlyArray<Speed>) => number) => summary(rounds.map(of)).median
      const cells = [0, 1].map(
        (at) => `${median((pair) => pair[at]!.rate).toFixed(0)}, ${median((pair) => pair[at]!.millis).toFixed(2)}`
      )
      const ratio = median(([own, plain]) => own!.rate / plain!.rate)
      yield* Console.log([concurrency, ...cells, ratio.toFixed(2)].join(" | "))
    }
  }).pipe(Effect.scoped, Effect.provide([NatsServer.layer(), FetchHttpClient.layer]))
).pipe(Command.withDescription("Compare the typed client with fetch"))

interface Speed {
  readonly rate: number
  readonly millis: number
}

const callsPerRound = 3_200

const measure = Effect.fnUntraced(function* (
  call: Effect.Effect<unknown, unknown>,
  concurrency: number
): Effect.fn.Return<Speed> {
  const timed = Effect.fnUntraced(function* <A>(effect: Effect.Effect<A>) {
    const start = yield* Clock.monotonicTimeNanos
    const result = yield* effect
    return { result, millis: Number((yield* Clock.monotonicTimeNanos) - start) / 1e6 }
  })
  const all = yield* timed(Effect.all(Array.replicate(timed(Effect.orDie(call)), callsPerRound), { concurrency }))
  return { rate: (1000 * callsPerRound) / all.millis, millis: summary(all.result.map(({ millis }) => millis)).median }
})
