import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber, FileSystem, Latch, Option, Schedule, Scope } from "effect"
import { ChildProcess } from "effect/process"
import { keepNode } from "../../../../cli/commands/cluster/startCluster.ts"
import { ClusterName, subject } from "../../../../nats/NatsCluster.ts"
import { acquireWhenReady, Nats } from "../../../../nats/Nats.ts"
import { Refused } from "../../../../nats/NatsError.ts"
import * as NatsFaults from "../../../../nats/NatsFaults.ts"
import * as NatsNode from "../../../../nats/NatsNode.ts"
import { NodeId } from "../../../../../src/protocol/NodeId.ts"
import * as NatsServer from "../../../../testbed/NatsServer.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { run } from "../../../support/cli/Process.ts"

const cluster = ClusterName.make("test")
const node = NodeId.make("n0")

/** Keeps n0 running, which is a shell script here. */
const keep = (program: string) =>
  keepNode({ cluster, node, directory: Option.none(), commandOf: () => ChildProcess.make("sh", ["-c", program]) })

/** Takes the name n0 as a starting node does, which waits for a slow server. */
const takeName = acquireWhenReady(
  NatsNode.join({ cluster, node, candidate: { challenge: "1", strategy: "echo", build: "1", size: 1 } })
)

describe.skipIf(!NatsServer.isInstalled)("a supervised node", () => {
  it.live("is restarted if it exited because the server was down, but not if it was stopped", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const server = yield* NatsServer.NatsServer
      const { isConnected } = yield* Nats
      const folder = yield* fileSystem.makeTempDirectoryScoped({ prefix: "glomers-keep-" })
      const starts = Effect.map(fileSystem.readFileString(`${folder}/starts`), (text) => text.length)
      // Exits on command: first like a node that finds no server, then like a node that was asked to stop.
      const program = `
        printf . >> ${folder}/starts
        while [ ! -e ${folder}/end ]; do sleep 0.02; done
        [ $(wc -c < ${folder}/starts) = 2 ]`
      const kept = yield* Effect.forkScoped(keep(program))
      yield* Effect.retry(starts, Schedule.spaced("20 millis"))
      yield* server.kill
      yield* Effect.repeat(Effect.sync(isConnected), { while: (is) => is, schedule: Schedule.spaced("20 millis") })
      yield* fileSystem.writeFileString(`${folder}/end`, "")
      yield* Effect.sleep("300 millis")
      assert.strictEqual(yield* starts, 1, "it waits for the server")
      yield* server.start
      assert.isTrue(yield* Fiber.join(kept))
      assert.strictEqual(yield* starts, 2)
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layerConnected, NodeServices.layer]))
  )

  it.live("is restarted after it was killed, even if that fails at first and JetStream has no leader", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped({ prefix: "glomers-keep-" })
      // The node is killed, then finds its disk full, and then is asked to stop.
      const program = `printf . >> ${folder}/starts; case $(wc -c < ${folder}/starts) in 1) kill -9 $$;; 2) exit 2;; esac`
      const nats = yield* Nats
      // The supervisor asks once after each start, and again after the failure.
      let requests = 0
      const request: typeof nats.connection.request = (...args) =>
        ++requests <= 3 ? Promise.reject(new Error("timeout")) : nats.connection.request(...args)
      const connection = Object.create(nats.connection, { request: { value: request } }) as typeof nats.connection
      assert.isTrue(yield* Effect.provideService(keep(program), Nats, { ...nats, connection }))
      assert.strictEqual(yield* fileSystem.readFileString(`${folder}/starts`), "...")
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layerConnected, NodeServices.layer]))
  )

  it.live(
    "is restarted if it exits with an error after it has claimed its name, even if one check of that failed",
    () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const nats = yield* Nats
        const folder = yield* fileSystem.makeTempDirectoryScoped({ prefix: "glomers-keep-" })
        const program = `
        printf . >> ${folder}/starts
        while [ ! -e ${folder}/end ]; do sleep 0.02; done
        [ $(wc -c < ${folder}/starts) = 2 ]`
        const name = yield* Scope.fork(yield* Effect.scope)
        yield* Scope.provide(takeName, name)

        // The supervisor's first request asks whether the name is taken. It asks again after a second.
        const hasFailed = Latch.makeUnsafe()
        const request: typeof nats.request = (ask) =>
          Effect.flatMap(hasFailed.open, (isFirst) =>
            isFirst ? new Refused({ code: 10008, text: "temporarily unavailable" }) : nats.request(ask)
          )
        const kept = yield* Effect.forkScoped(Effect.provideService(keep(program), Nats, { ...nats, request }))
        yield* Effect.andThen(hasFailed.await, Effect.sleep("4 seconds"))

        yield* Scope.close(name, Exit.void)
        yield* fileSystem.writeFileString(`${folder}/end`, "")
        assert.isTrue(yield* Fiber.join(kept))
        assert.strictEqual(yield* fileSystem.readFileString(`${folder}/starts`), "..")
      }).pipe(Effect.scoped, Effect.provide([NatsServer.layerConnected, NodeServices.layer]))
  )

  it.live.each([
    { how: "is killed", end: "kill -9 $$", isCutOff: false },
    { how: "exits before its supervisor has reconnected", end: "exit 2", isCutOff: true }
  ])("is not restarted if it $how after another process has taken its name", ({ end, isCutOff }) =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const nats = yield* Nats
      const folder = yield* fileSystem.makeTempDirectoryScoped({ prefix: "glomers-keep-" })
      const program = `
        printf . >> ${folder}/starts
        while [ ! -e ${folder}/end ]; do sleep 0.02; done
        if [ $(wc -c < ${folder}/starts) = 1 ]; then ${end}; fi`
      // The connection returns once the supervisor has noticed its absence.
      let isAway = false
      const isConnected = () => {
        const wasAway = isAway
        isAway = false
        return !wasAway
      }
      const kept = yield* Effect.forkScoped(Effect.provideService(keep(program), Nats, { ...nats, isConnected }))
      yield* Effect.retry(fileSystem.stat(`${folder}/starts`), Schedule.spaced("20 millis"))
      yield* takeName
      isAway = isCutOff
      yield* fileSystem.writeFileString(`${folder}/end`, "")
      assert.isTrue(yield* Fiber.join(kept))
      assert.strictEqual(yield* fileSystem.readFileString(`${folder}/starts`), ".")
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layerConnected, NodeServices.layer]))
  )

  it.live("is restarted after a test has crashed it, even if a spare process has taken its name", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped({ prefix: "glomers-keep-" })
      // Like a node, the program has no child. The supervisor would wait a second for an orphan that is not reaped.
      const program = `
        printf . >> ${folder}/starts
        if [ ! -e ${folder}/up ]; then exec sleep 600 > ${folder}/up; fi`
      const kept = yield* Effect.forkScoped(keep(program))
      yield* Effect.retry(fileSystem.stat(`${folder}/up`), Schedule.spaced("20 millis"))
      const address = subject(cluster, "process", node)
      yield* NatsFaults.set(address, NatsFaults.condition, "a test", { is: "down" })
      yield* takeName
      yield* NatsFaults.set(address, NatsFaults.condition, "a test", { is: "running" })
      assert.isTrue(yield* Fiber.join(kept))
      assert.strictEqual(yield* fileSystem.readFileString(`${folder}/starts`), "..")
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layerConnected, NodeServices.layer]))
  )

  it.live("is abandoned if it cannot start at all, and a cluster without nodes fails", () =>
    Effect.gen(function* () {
      assert.isFalse(yield* keep("exit 2"))
      const { url } = yield* NatsServer.NatsServer
      const flags = ["--nodes", "1", "--transport", url, "--durability", "synced", "--data-dir", "/dev/null/data"]
      const { code, stderr } = yield* run(["cluster", "up", "3c", ...flags])
      assert.strictEqual(code, 2)
      assert.match(stderr, /the disk failed: .*not a directory \(ENOTDIR\)[^]*no node of glomers could start/)
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layerConnected, NodeServices.layer, Bundle.layer]))
  )
})
