/** Tests clusters on three simulated hosts, one of which the kernel cuts off for a while. Needs root. */
import { Array, Console, Duration, Effect, Fiber, FileSystem, Result, Schedule, Schema, Stream } from "effect"
import { clientOperations, type History, nodeIndex } from "../record/History.ts"
import * as HistoryFile from "../stored-runs/HistoryFile.ts"
import * as NatsServer from "../testbed/NatsServer.ts"
import { untilUp } from "./untilUp.ts"
import * as Hosts from "./hosts/Hosts.ts"

/** The clusters, and the expected verdicts. `flood` sends each value once, and does not resend lost messages. */
const rows = [
  { challenge: "3b", strategy: "flood", isRight: false },
  { challenge: "3b", strategy: "replicated", isRight: true },
  { challenge: "5b", strategy: "sharded", isRight: true },
  { challenge: "6c", strategy: "replicated", isRight: true },
  { challenge: "lin-kv", strategy: "raft", isRight: true }
]
type Row = (typeof rows)[number]

/** A connection that is silent for 10 seconds is closed, and all its messages in flight are lost. */
const cutSeconds = 20
const endSeconds = 50
const binding = { concurrency: 6, nodeCount: 3 }

/** A cluster was not judged as expected, or the cut had no effect. */
class WrongVerdict extends Schema.TaggedError<WrongVerdict>()("WrongVerdict", { rows: Schema.Array(Schema.String) }) {
  override readonly message = `not as expected: ${this.rows.join(", ")}`
}

/**
 * Prints the verdict for each cluster, and how many operations each node has completed before, during and after the
 * cut. Fails if they are not as expected.
 */
export const cutHosts = Effect.gen(function* () {
  const made = yield* Effect.result(Hosts.make)
  if (Result.isFailure(made) || !NatsServer.isInstalled) {
    const reason = Result.isFailure(made) ? made.failure.message : "there is no nats-server"
    return yield* Console.log(`\nNo host was cut off, which takes root, iproute2 and nats-server: ${reason}`)
  }
  yield* Console.log(
    "\nn0 cut off | verdict | silent for s | n0: before, meanwhile, after | n1 | n2\n--- | --- | --- | --- | --- | ---"
  )
  const wrong = yield* Effect.filter(rows, (row) =>
    Effect.map(test(made.success, row), (isAsExpected) => !isAsExpected)
  )
  return yield* wrong.length === 0 ? Effect.void : new WrongVerdict({ rows: wrong.map(nameOf) })
}).pipe(Effect.scoped)

const nameOf = ({ challenge, strategy }: Row) => `${challenge} ${strategy}`

/** Runs a cluster and its test, and returns whether both went as expected. */
const test = Effect.fnUntraced(function* ({ hosts, hub, setLink }: Hosts.Hosts, row: Row) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* fileSystem.makeTempDirectoryScoped({ prefix: "glomers-hosts-" })
  const there = ["--cluster", "hosts", "--transport", `nats://${hub.address}:4222`]
  yield* hub.command("nats-server", ["-a", hub.address, "-js", "-sd", folder, "--ports_file_dir", folder], quiet)
  // The server writes this file when it accepts connections.
  yield* Effect.repeat(fileSystem.readDirectory(folder), {
    until: (files) => files.some((file) => file.endsWith(".ports")),
    schedule: Schedule.spaced("20 millis")
  })
  yield* Effect.forEach(
    hosts,
    Effect.fnUntraced(function* ({ command }, index) {
      const flags = ["--strategy", row.strategy, "--nodes", "3", "--node", `n${index}`, "--durability", "memory"]
      const node = yield* command("node", [program, "node", row.challenge, ...flags, ...there], { stdin: "ignore" })
      yield* untilUp(node)
    }),
    { concurrency: "unbounded", discard: true }
  )

  const load = ["--rate", "50", "--time-limit", String(endSeconds), "--concurrency", String(binding.concurrency)]
  const flags = [...load, "--availability", "0", "--nemesis", "", "--recovery", "10", "--out", folder, "--json"]
  const tested = yield* hub.command("node", [program, "test", row.challenge, ...flags, ...there], {
    stdin: "ignore",
    stderr: "ignore"
  })
  const output = yield* Effect.forkScoped(Stream.mkString(Stream.decodeText(tested.stdout)))
  yield* Effect.sleep("10 seconds")
  yield* setLink(0, "down")
  yield* Effect.sleep(Duration.seconds(cutSeconds))
  yield* setLink(0, "up")
  const { stored, valid } = yield* decodeReport(yield* Fiber.join(output))

  const history = yield* HistoryFile.load(`${stored}/history.jsonl`)
  const { counts, silence } = aroundSilence(history)
  yield* Console.log(
    [nameOf(row), valid ? "valid" : "invalid", silence.toFixed(1), ...counts.map((of) => of.join(", "))].join(" | ")
  )
  const wasCut = silence > 0.8 * cutSeconds && counts.flat().filter((count) => count === 0).length === 1
  return wasCut && valid === row.isRight
}, Effect.scoped)

/**
 * The longest time in which n0 completed nothing, in seconds, and the number of operations that each node has completed
 * before, during and after it.
 */
const aroundSilence = (history: History) => {
  const done = clientOperations(history)
    .filter(({ time, type }) => type === "ok" && time < endSeconds * 1e9)
    .map((operation) => ({ node: nodeIndex(operation, binding), seconds: operation.time / 1e9 }))
  const times = [0, ...done.filter(({ node }) => node === 0).map(({ seconds }) => seconds), endSeconds]
  const gaps = Array.zip(times, times.slice(1))
  const [from, to] = gaps.reduce((longest, gap) => (gap[1] - gap[0] > longest[1] - longest[0] ? gap : longest))
  const parts = [
    (seconds: number) => seconds <= from,
    (seconds: number) => seconds > from && seconds < to,
    (seconds: number) => seconds >= to
  ]
  const counts = Array.makeBy(binding.nodeCount, (index) =>
    parts.map((isIn) => done.filter(({ node, seconds }) => node === index && isIn(seconds)).length)
  )
  return { counts, silence: to - from }
}

const decodeReport = Schema.decodeUnknownEffect(
  Schema.fromJsonString(Schema.Struct({ valid: Schema.Boolean, stored: Schema.String }))
)

const program = "dist/glomers.mjs"

const quiet = { stdin: "ignore", stdout: "ignore", stderr: "ignore", env: NatsServer.env } as const
