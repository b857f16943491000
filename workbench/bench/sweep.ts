/**
 * `npm run bench -- sweep`: how fast workers run seeds on one core and on two, and how many ranges of seeds a second
 * the queue bears.
 */
import { spawn } from "node:child_process"
import { loadavg } from "node:os"
import { Console, Effect, Option } from "effect"
import { Command, Flag } from "effect/cli"
import * as Text from "../plan/Text.ts"
import * as NatsServer from "../test/nats/NatsServer.ts"
import { summary } from "./Summary.ts"
import { scaling } from "./sweep/scaling.ts"
import { answerAtOnce, connection, throughput } from "./sweep/throughput.ts"

export const sweep = Command.make(
  "sweep",
  {
    runs: Flag.Int("runs").pipe(Flag.withDefault(5)),
    ranges: Flag.Int("ranges").pipe(Flag.withDefault(20_000)),
    seeds: Flag.Int("seeds").pipe(Flag.withDefault(400)),
    answer: Flag.String("answer").pipe(
      Flag.withDescription("Be a worker that answers at once, for this server"),
      Flag.optional
    )
  },
  Effect.fn("bench.sweep")(
    function* ({ answer, ranges, runs, seeds }) {
      if (Option.isSome(answer)) {
        return yield* answerAtOnce.pipe(Effect.provide(connection(answer.value)))
      }
      const { pids, url } = yield* NatsServer.NatsServer
      yield* Console.log(`Load ${loadavg()[0]?.toFixed(1)}; ${runs} runs, min / median / max\n`)

      type Scaling = Effect.Success<ReturnType<typeof scaling>>
      const rates: Array<{ readonly one: Scaling; readonly two: Scaling }> = []
      for (let run = 0; run < runs; run++) {
        rates.push({ one: yield* scaling(url, 1, seeds), two: yield* scaling(url, 2, seeds) })
      }
      const busy: Array<Effect.Success<ReturnType<typeof throughput>>> = []
      yield* Effect.acquireRelease(
        Effect.sync(() => spawn(process.execPath, [process.argv[1]!, "sweep", "--answer", url], { stdio: "inherit" })),
        (child) => Effect.sync(() => child.kill())
      )
      for (let run = 0; run < runs; run++) {
        busy.push(yield* Effect.provide(throughput(ranges, pids[0]!), connection(url)))
      }
      yield* Console.log(
        Text.columns([
          row("seeds a second, 1 core", rates, ({ one }) => one.perSecond),
          row("seeds a second, 2 cores", rates, ({ two }) => two.perSecond),
          row("how many times as many", rates, ({ one, two }) => two.perSecond / one.perSecond),
          row("ms of a processor for a seed, 1 core", rates, ({ one }) => one.busyMillis),
          row("ms of a processor for a seed, 2 cores", rates, ({ two }) => two.busyMillis),
          row("how many times as long", rates, ({ one, two }) => two.busyMillis / one.busyMillis),
          row("ranges a second in the queue", busy, ({ perSecond }) => perSecond),
          row("ms of a processor for a range, sweep", busy, ({ sweepMillis }) => sweepMillis),
          row("ms of a processor for a range, server", busy, ({ serverMillis }) => serverMillis)
        ])
      )
    },
    Effect.scoped,
    Effect.provide(NatsServer.layer())
  )
)

const row = <A>(name: string, runs: ReadonlyArray<A>, of: (run: A) => number) => {
  const { max, median, min } = summary(runs.map(of))
  return [name, [min, median, max].map((value) => Number(value.toPrecision(3))).join(" / ")]
}
