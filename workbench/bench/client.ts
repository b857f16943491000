/** `npm run bench -- client`: the calls of `RpcClient` beside those of `fetch`, against one node of echo. */
import * as NodeHttpClient from "@effect/platform-node/NodeHttpClient"
import { Array, Clock, Console, Effect, Layer } from "effect"
import { Command } from "effect/cli"
import { FetchHttpClient } from "effect/http"
import { ChildProcess } from "effect/process"
import { RpcClient } from "../../src/client.ts"
import { Echo } from "../../src/protocol.ts"
import * as NatsServer from "../testbed/NatsServer.ts"
import * as Ports from "../testbed/Ports.ts"
import { summary } from "./Summary.ts"
import { untilUp } from "./untilUp.ts"

export const client = Command.make("client", {}, () =>
  Effect.gen(function* () {
    const [[port], { url }] = [yield* Ports.reserve(1), yield* NatsServer.NatsServer]
    const flags = ["--nodes", "1", "--transport", url, "--http", String(port)]
    yield* untilUp(yield* ChildProcess.make(process.execPath, ["dist/glomers.mjs", "node", "1", ...flags]))
    const address = `http://127.0.0.1:${port}`
    const request = { echo: "hello" }
    const post = () => fetch(`${address}/echo`, { method: "POST", body: JSON.stringify(request) })
    const typed = RpcClient.make(Echo, address)
    const [overFetch, overUndici] = [
      yield* typed,
      yield* Effect.provide(typed, yield* Layer.build(NodeHttpClient.layerUndici))
    ]
    const calls: ReadonlyArray<readonly [name: string, call: Effect.Effect<unknown, unknown>]> = [
      ["fetch", Effect.promise(() => post().then((response) => response.json()))],
      ["RpcClient on FetchHttpClient", overFetch.echo(request)],
      ["RpcClient on layerUndici", overUndici.echo(request)]
    ]
    yield* Console.log("Client | At a time | Calls a second | Median ms | Ratio to fetch\n--- | --- | --- | --- | ---")
    for (const concurrency of [1, 64]) {
      // The clients take turns, and the first round only warms up.
      const round = Effect.forEach(calls, ([, call]) => measure(call, concurrency))
      const rounds = (yield* Effect.replicateEffect(round, 8)).slice(1)
      const median = (of: (speeds: ReadonlyArray<Speed>) => number) => summary(rounds.map(of)).median
      for (const [at, [name]] of calls.entries()) {
        const rate = median((speeds) => speeds[at]!.rate).toFixed(0)
        const millis = median((speeds) => speeds[at]!.millis).toFixed(2)
        const ratio = median((speeds) => speeds[at]!.rate / speeds[0]!.rate).toFixed(2)
        yield* Console.log([name, concurrency, rate, millis, ratio].join(" | "))
      }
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
