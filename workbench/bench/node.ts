/**
 * `npm run bench -- node`: how much a node answers, how soon, and with how much memory.
 *
 * For comparison, where they are given: `MAELSTROM_JS_ECHO`, the path of Maelstrom's `demo/js/echo.js`, and
 * `MAELSTROM_GO_ECHO`, the path of an echo node that is built on Maelstrom's Go library.
 */
import { cpus, loadavg } from "node:os"
import { Array, Console, Duration, Effect } from "effect"
import { Command, Flag } from "effect/cli"
import * as Text from "../plan/Text.ts"
import { latency, perSecond } from "./node/latency.ts"
import { loneRequests } from "./node/loneRequests.ts"
import { startAndEnd, type StartAndEnd } from "./node/startAndEnd.ts"
import { clients, storeReads } from "./node/storeReads.ts"
import { absentSubjects, storeReaders, subjects, transactional } from "./node/subjects.ts"
import { type Cost, echo, throughput, transaction, withRequests } from "./node/throughput.ts"
import { summary } from "./Summary.ts"

export const node = Command.make(
  "node",
  {
    requests: Flag.Int("requests").pipe(Flag.withDefault(200_000)),
    runs: Flag.Int("runs").pipe(Flag.withDescription("Of the throughput"), Flag.withDefault(5)),
    seconds: Flag.Int("seconds").pipe(Flag.withDescription("Of the latencies"), Flag.withDefault(5)),
    starts: Flag.Int("starts").pipe(Flag.withDescription("Of the start-up"), Flag.withDefault(15))
  },
  Effect.fn("bench.node")(function* ({ requests, runs, seconds, starts }) {
    const contestants = yield* subjects
    const absent = (yield* absentSubjects).map((name) => [name, "not present"])
    yield* Console.log(
      `${cpus()[0]?.model ?? "unknown CPU"}, ${cpus().length} cores, load ${loadavg()[0]?.toFixed(1)}\n`
    )

    const times = yield* withRequests(echo, requests, (file) =>
      takeTurns(runs, contestants, (subject) => throughput(subject, file, requests))
    )
    const first = summary(wallSeconds(times[0]!)).median
    yield* Console.log(`${requests} echo requests: whole process, file in, pipe out, ${runs} runs\n`)
    yield* Console.log(
      Text.table(
        ["", "s: min/median/max", "requests/s", "CPU s: min/median/max", "times the first"],
        times.map((times, i) => [contestants[i]!.name].concat(describeTimes(times, requests, first))).concat(absent)
      )
    )

    const [transactions] = yield* withRequests(transaction, requests, (file) =>
      takeTurns(runs, [transactional], (subject) => throughput(subject, file, requests))
    )
    const { median } = summary(wallSeconds(transactions!))
    yield* Console.log(`\n${requests} transactions of a read and a write, in the same way\n`)
    yield* Console.log(
      Text.table(
        ["", "s: min/median/max", "transactions/s", "CPU s: min/median/max"],
        [[transactional.name, ...describeTimes(transactions!, requests, median).slice(0, 3)]]
      )
    )

    const lone = Math.ceil(requests / 20)
    const loneSubjects = [...contestants, transactional]
    const micros = yield* takeTurns(runs, loneSubjects, (subject) =>
      loneRequests(subject, subject === transactional ? transaction : echo, lone)
    )
    yield* Console.log(`\n${lone} lone requests: one client waits for each reply, and then for a millisecond\n`)
    yield* Console.log(
      Text.table(
        ["", "CPU µs a request: min/median/max"],
        micros.map((each, i) => [loneSubjects[i]!.name, spread(each, 0)])
      )
    )

    const reads = yield* takeTurns(runs, storeReaders, (subject) => storeReads(subject, requests))
    const ours = summary(wallSeconds(reads[0]!)).median
    yield* Console.log(`\n${requests} requests that each read a store, from ${clients} clients that wait for replies\n`)
    yield* Console.log(
      Text.table(
        ["", "s: min/median/max", "requests/s", "CPU s: min/median/max", "times the first"],
        reads.map((times, i) => [storeReaders[i]!.name].concat(describeTimes(times, requests, ours)))
      )
    )

    const latencies = yield* takeTurns(1, contestants, (subject) => latency(subject, seconds))
    yield* Console.log(`\n${perSecond} echo requests a second for ${seconds} s: from when each was due to its answer\n`)
    yield* Console.log(
      Text.table(
        ["", "p50 ms", "p99 ms", "p99.9 ms"],
        latencies.map(([quantiles], i) =>
          [contestants[i]!.name].concat(
            [quantiles!.p50, quantiles!.p99, quantiles!.p999].map((millis) => millis.toFixed(2))
          )
        )
      )
    )

    const measured = yield* takeTurns(starts, contestants, startAndEnd)
    yield* Console.log(`\nFrom start to init_ok, and from end of stdin or SIGTERM to exit, ${starts} starts\n`)
    yield* Console.log(
      Text.table(
        ["", "init_ok ms: min/median/max", "at rest MB", "end of stdin ms", "SIGTERM ms"],
        measured.map((measured, i) => [contestants[i]!.name].concat(describeStarts(measured))).concat(absent)
      )
    )
  })
).pipe(
  Command.withDescription(
    "CPU time of requests in bulk and alone, for `glomers node 1`, `6a` and reads of a store; latency, start-up and memory of `1`"
  )
)

/**
 * Runs all subjects in each round, so a busy moment of the machine affects all alike. Returns a list of results for
 * each subject.
 */
const takeTurns = <Subject, A, E, R>(
  rounds: number,
  subjects: ReadonlyArray<Subject>,
  measure: (subject: Subject) => Effect.Effect<A, E, R>
) =>
  Effect.map(
    Effect.forEach(Array.range(1, rounds), () => Effect.forEach(subjects, measure)),
    (rounds) => subjects.map((_, i) => rounds.map((results) => results[i]!))
  )

const wallSeconds = (costs: ReadonlyArray<Cost>) => costs.map(({ duration }) => Duration.toSeconds(duration))

const spread = (times: ReadonlyArray<number>, digits = 2): string => {
  const { max, median, min } = summary(times)
  return [min, median, max].map((time) => time.toFixed(digits)).join("/")
}

const describeTimes = (costs: ReadonlyArray<Cost>, requests: number, first: number) => {
  const { median } = summary(wallSeconds(costs))
  return [
    spread(wallSeconds(costs)),
    (requests / median).toFixed(0),
    spread(costs.map(({ cpuSeconds }) => cpuSeconds)),
    (median / first).toFixed(2)
  ]
}

const describeStarts = (measured: ReadonlyArray<StartAndEnd>): ReadonlyArray<string> => {
  const millis = (of: (times: StartAndEnd) => Duration.Duration) =>
    spread(
      measured.map((times) => Duration.toMillis(of(times))),
      0
    )
  const memory = measured.flatMap(({ memoryBytes }) => memoryBytes ?? [])
  return [
    millis(({ startUp }) => startUp),
    memory.length === 0 ? "unknown" : (summary(memory).median / 1e6).toFixed(0),
    millis(({ endOfInput }) => endOfInput),
    millis(({ sigterm }) => sigterm)
  ]
}
