import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { connect } from "@nats-io/transport-node"
import { Effect, FileSystem, Layer, Schedule, Stream } from "effect"
import * as NatsServer from "../../../../testbed/NatsServer.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { run, start } from "../../../support/cli/Process.ts"

const services = Layer.mergeAll(NatsServer.layer(), Bundle.layer, NodeServices.layer)

/** Starts a cluster of three processes with disks, and returns a function that runs `glomers` on it. */
const up = Effect.fnUntraced(function* (challenge: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const { url } = yield* NatsServer.NatsServer
  const folder = yield* fileSystem.makeTempDirectoryScoped({ prefix: "glomers-cluster-" })
  const kept = ["--data-dir", `${folder}/data`]
  const there = ["--cluster", "demo", "--transport", url]
  const cluster = yield* start(["cluster", "up", challenge, "--nodes", "3", ...there, ...kept])
  // SIGTERM lets it end its nodes.
  yield* Effect.addFinalizer(() => Effect.andThen(cluster.signal("SIGTERM"), cluster.ending))
  yield* Effect.forEach(["n0", "n1", "n2"], (node) => cluster.errorOutput(new RegExp(`"(${node} is up)"`)))
  return {
    cluster,
    glomers: (...args: ReadonlyArray<string>) => [...args, ...there],
    test: ["test", challenge, "--out", `${folder}/store`, ...there]
  }
})

/** Raft needs a majority of its nodes, and a run in which nothing succeeds is invalid. */
const faultsOf: { readonly [challenge: string]: ReadonlyArray<string> } = {
  "3c": ["partition,loss,pause,crash"],
  "4": ["partition,loss,pause,crash"],
  "5b": ["partition,loss,pause,crash"],
  "6c": ["partition,loss,pause,crash"],
  "lin-kv": ["partition", "crash"]
}

describe.skipIf(!NatsServer.isInstalled)("three processes on NATS", () => {
  for (const [challenge, faults] of Object.entries(faultsOf)) {
    it.live(`pass ${challenge} with ${faults.join(" and with ")}, one test after another`, () =>
      Effect.gen(function* () {
        const { test } = yield* up(challenge)
        for (const nemesis of faults) {
          const load = ["--rate", "100", "--time-limit", "6", "--recovery", "5", "--availability", "0"]
          const { code, stderr, stdout } = yield* run([
            ...test,
            ...load,
            "--nemesis",
            nemesis,
            "--nemesis-interval",
            "2"
          ])
          assert.strictEqual(code, 0, `${stdout}\n${stderr}`)
        }
      }).pipe(Effect.scoped, Effect.provide(services))
    )
  }

  it.live("lose no acknowledged record when the server is killed and restarted", () =>
    Effect.gen(function* () {
      const server = yield* NatsServer.NatsServer
      const { test } = yield* up("5b")
      const load = ["--rate", "100", "--time-limit", "8", "--recovery", "3", "--availability", "0"]
      const listener = yield* Effect.promise(() => connect({ servers: server.url }))
      const messages = Stream.fromAsyncIterable(listener.subscribe(">"), String)
      const tester = yield* start([...test, ...load])
      // The test has begun once it has acknowledged records, however long its program took to start.
      yield* messages.pipe(
        Stream.filter((message) => message.string().includes('"send_ok"')),
        Stream.take(20),
        Stream.runDrain,
        Effect.timeout("2 minutes"),
        Effect.ensuring(Effect.promise(() => listener.close()))
      )
      yield* server.kill
      yield* Effect.sleep("2 seconds")
      yield* server.start
      const { code, stderr } = yield* Effect.raceFirst(tester.ending, Effect.andThen(tester.output, Effect.never))
      assert.strictEqual(code, 0, stderr)
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("keep no data after a test", () =>
    Effect.gen(function* () {
      const { glomers, test } = yield* up("4")
      const read = run(glomers("call", "n0", "read"))
      const { code, stderr } = yield* run([...test, "--time-limit", "2", "--recovery", "4", "--nemesis", ""])
      assert.strictEqual(code, 0, stderr)
      const answer = Effect.filterOrFail(read, (answer) => answer.code === 0)
      const { stdout } = yield* Effect.retry(answer, { times: 30, schedule: Schedule.spaced("500 millis") })
      assert.strictEqual(stdout, '{"value":0}')
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("recover from the faults of a test that is killed", () =>
    Effect.gen(function* () {
      const { cluster, glomers, test } = yield* up("5b")
      const poll = run(glomers("call", "n0", "poll", '{"offsets":{"k":0}}'))
      const faults = ["--nemesis", "pause,crash,partition", "--nemesis-targets", "all"]
      const tester = yield* start([...test, "--time-limit", "60", ...faults])
      // The test has begun once it has restarted a node, however long its program took to start.
      yield* cluster.errorOutput(/n0 is up[^]*(n0 is up)/)
      yield* Effect.sleep("4 seconds")
      yield* tester.signal("SIGKILL")
      yield* poll.pipe(
        Effect.filterOrFail(({ stdout }) => stdout === '{"msgs":{}}'),
        Effect.retry({ times: 30, schedule: Schedule.spaced("500 millis") })
      )
    }).pipe(Effect.scoped, Effect.provide(services))
  )
})
