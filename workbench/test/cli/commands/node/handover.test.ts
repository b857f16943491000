import { globSync } from "node:fs"
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem, Queue, Schedule } from "effect"
import { ClusterName, subject } from "../../../../nats/NatsCluster.ts"
import { testEnvironment } from "../../../../nats/ClusterUse.ts"
import { Nats } from "../../../../nats/Nats.ts"
import { NodeId } from "../../../../../src/protocol/NodeId.ts"
import * as LogFormat from "../../../../../src/services/storage/LogFormat.ts"
import * as NatsServer from "../../../../testbed/NatsServer.ts"
import * as Ports from "../../../../testbed/Ports.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { start } from "../../../support/cli/Process.ts"

const cluster = ClusterName.make("test")
const [client, n0] = [NodeId.make("c1"), NodeId.make("n0")]

/** Starts a process that takes the name of n0. */
const startNodeWith = Effect.fnUntraced(function* (...flags: ReadonlyArray<string>) {
  const { url } = yield* NatsServer.NatsServer
  return yield* start(["node", "1", "--nodes", "1", "--node", n0, "--cluster", cluster, "--transport", url, ...flags])
})
const startNode = startNodeWith()

/** Sends requests to n0 without a pause. Returns the effect that waits for the reply to a new one, and all replies. */
const ask = Effect.gen(function* () {
  const { connection, subscribe } = yield* Nats
  const incoming = yield* subscribe(subject(cluster, "to", client))
  const replies: Array<number> = []
  let asked = 0
  const request = Effect.sync(() => {
    const body = { type: "echo", msg_id: ++asked, echo: asked }
    connection.publish(subject(cluster, "to", n0), JSON.stringify({ src: client, dest: n0, body }))
  })
  yield* Effect.forkScoped(Effect.repeat(request, Schedule.spaced("1 millis")))
  const reply = Effect.map(Queue.take(incoming), (message) => {
    const { body } = message.json<{ readonly body: { readonly in_reply_to: number } }>()
    replies.push(body.in_reply_to)
    return body.in_reply_to
  })
  const answer = Effect.suspend(() => {
    const last = asked
    return Effect.repeat(reply, { until: (id) => id > last })
  })
  return { answer, replies }
})

describe.skipIf(!NatsServer.isInstalled)("a node whose name another process takes", () => {
  it.live("exits first, so no request is handled twice", () =>
    Effect.gen(function* () {
      const former = yield* startNode
      yield* former.errorOutput(/(n0 is up)/)
      const { answer, replies } = yield* ask
      yield* answer
      const next = yield* startNode
      yield* next.errorOutput(/(n0 is up)/)
      yield* answer
      assert.strictEqual(new Set(replies).size, replies.length)
      assert.match((yield* former.ending).stderr, /another process is n0/)
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layerConnected, Bundle.layer]))
  )

  it.live.each([
    { what: "folder", reason: /n0 waits for its folder: (.* is in use by process \d+)/ },
    { what: "port", reason: /n0 waits for its port, .*: (port \d+ of 127.0.0.1 is in use)/ }
  ])("exits on resuming if it was paused, while the new process waits for its $what", ({ reason, what }) =>
    Effect.gen(function* () {
      const folder = yield* FileSystem.FileSystem.use((fileSystem) => fileSystem.makeTempDirectoryScoped())
      const flags = what === "folder" ? ["--data-dir", folder] : []
      const [port] = yield* Ports.reserve(1)
      const former = yield* startNodeWith(...flags, "--http", String(port))
      yield* former.errorOutput(/(n0 is up)/)
      const { answer, replies } = yield* ask
      yield* answer
      yield* former.signal("SIGSTOP")
      const next = yield* startNodeWith(...flags, "--http", String(port))
      yield* next.errorOutput(reason)
      yield* former.signal("SIGCONT")
      assert.match((yield* former.ending).stderr, /another process is n0/)
      yield* next.errorOutput(/(n0 is up)/)
      yield* answer
      assert.strictEqual(new Set(replies).size, replies.length)
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layerConnected, Bundle.layer, NodeFileSystem.layer]))
  )

  it.live("keeps running if the other process cannot use its folder", () =>
    Effect.gen(function* () {
      const former = yield* startNode
      yield* former.errorOutput(/(n0 is up)/)
      const { answer } = yield* ask
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped()
      yield* fileSystem.makeDirectory(`${folder}/n0`)
      const frames = [[1], [2], [3]].map((records) => LogFormat.frame(records.map(String)))
      frames[1]![12]! ^= 1
      yield* fileSystem.writeFile(`${folder}/n0/log.log`, Buffer.concat(frames))
      for (const [unusable, reason] of [
        ["/dev/null/data", /dev\/null/],
        [folder, /log\.log is damaged: record 2/]
      ] as const) {
        const { code, stderr } = yield* (yield* startNodeWith("--data-dir", unusable)).ending
        assert.strictEqual(code, 2)
        assert.match(stderr, reason)
        yield* answer
      }
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layerConnected, Bundle.layer, NodeFileSystem.layer]))
  )

  it.live("reports where its data was if it starts in a new, outdated or removed folder, but not in a copy", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped()
      const { url } = yield* NatsServer.NatsServer
      const startIn = Effect.fnUntraced(function* (data: string) {
        const env = data.includes("test") ? testEnvironment : {}
        const flags = ["--node", n0, "--cluster", "moved", "--transport", url, "--durability", "synced"]
        const node = yield* start(["node", "6c", "--nodes", "2", ...flags, "--data-dir", `${folder}/${data}`], { env })
        yield* node.errorOutput(/(n0 is up)/)
        return node
      })
      const reported = /n0 starts without the data that it had in [^:]+:(.*?):/
      const started = yield* Effect.forEach(["usual", "usual/of a test", "other", "usual"], startIn)
      yield* fileSystem.makeDirectory(`${folder}/copy/n0`, { recursive: true })
      for (const name of ["node.json", "journals.json", ...globSync("*.log", { cwd: `${folder}/usual/n0` })]) {
        yield* fileSystem.copyFile(`${folder}/usual/n0/${name}`, `${folder}/copy/n0/${name}`)
      }
      started.push(yield* startIn("copy"))
      yield* fileSystem.remove(`${folder}/copy`, { recursive: true })
      const last = yield* startIn("copy")
      const logs = yield* Effect.forEach(started, ({ ending }) => Effect.map(ending, ({ stderr }) => stderr))
      assert.deepStrictEqual(
        logs.map((text) => reported.exec(text)?.[1]),
        [undefined, undefined, `${folder}/usual`, `${folder}/other`, undefined]
      )
      // A node that returns from a mistyped folder must not be sent back there.
      assert.include(logs[2], "To restore them")
      assert.include(logs[3], "If that folder was a mistake")
      assert.notInclude(logs[3], "To restore them")
      assert.strictEqual(yield* last.errorOutput(reported), `${folder}/copy`)
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layerConnected, Bundle.layer, NodeFileSystem.layer]))
  )
})
