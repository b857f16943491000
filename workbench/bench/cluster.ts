/**
 * `npm run bench -- cluster`: the cost of a network between nodes. Three nodes of 5b accept records, first as processes
 * on a `nats-server` of this machine, and then all in one process.
 */
import { cpus, loadavg } from "node:os"
import { Array, Console, Effect, Layer } from "effect"
import { Command, Flag } from "effect/cli"
import * as Text from "../plan/Text.ts"
import * as NatsServer from "../test/nats/NatsServer.ts"
import { inOneProcess } from "./cluster/inOneProcess.ts"
import { onNats } from "./cluster/onNats.ts"
import { measure, type Round } from "./cluster/sends.ts"
import { summary } from "./Summary.ts"

export const cluster = Command.make(
  "cluster",
  {
    rounds: Flag.Int("rounds").pipe(Flag.withDescription("Of each cluster, in turns"), Flag.withDefault(5)),
    seconds: Flag.Int("seconds").pipe(Flag.withDescription("Of each round"), Flag.withDefault(2)),
    clients: Flag.Int("clients").pipe(Flag.withDescription("How many send at once"), Flag.withDefault(64))
  },
  Effect.fn("bench.cluster")(
    function* ({ clients, rounds, seconds }) {
      const clusters = [
        ["one process", yield* inOneProcess],
        ["three processes on NATS", yield* onNats]
      ] as const
      yield* Console.log(
        `${cpus()[0]?.model ?? "unknown CPU"}, ${cpus().length} cores, load ${loadavg()[0]?.toFixed(1)} before\n`
      )
      // The subjects take turns, so a busy moment of the machine affects all alike. The first round warms up.
      const measured = yield* Effect.forEach(Array.range(0, rounds), () =>
        Effect.forEach(clusters, ([, cluster]) => measure(cluster, clients, seconds))
      )
      const rows = clusters.map(([name], i) =>
        described(
          name,
          measured.slice(1).map((round) => round[i]!)
        )
      )
      yield* Console.log(
        Text.table(
          ["min/median/max", `sends/s, ${clients} clients`, "processor ms a send", "p50 ms, one client", "p99 ms"],
          rows
        )
      )
    },
    Effect.scoped,
    Effect.provide(Layer.fresh(NatsServer.layerConnected))
  )
).pipe(Command.withDescription("Sends per second and their latency, on three processes and in one"))

const described = (name: string, rounds: ReadonlyArray<Round>): ReadonlyArray<string> => {
  const of = (figure: (round: Round) => number, digits: number) => {
    const { max, median, min } = summary(rounds.map(figure))
    return [min, median, max].map((value) => value.toFixed(digits)).join("/")
  }
  return [
    name,
    of((round) => round.perSecond, 0),
    of((round) => round.busyMillis, 2),
    of((round) => round.p50Millis, 2),
    of((round) => round.p99Millis, 2)
  ]
}
