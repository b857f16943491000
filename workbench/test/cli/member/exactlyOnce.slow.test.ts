import { readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { resolve } from "node:path"
import * as NodeHttpClient from "@effect/platform-node/NodeHttpClient"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Fiber, FileSystem, Schedule } from "effect"
import { HttpClient } from "effect/http"
import { RpcClient } from "../../../../src/client.ts"
import * as NatsServer from "../../../testbed/NatsServer.ts"
import * as Ports from "../../../testbed/Ports.ts"
import { Bundle } from "../../support/cli/Bundle.ts"
import * as Process from "../../support/cli/Process.ts"

const sourceOf = (_, entry = "index") => JSON.stringify(resolve(`src/${entry}.ts`))

/** Copies the example into a folder, where it imports the sources in place of the package. */
const copyExample = (folder: string) => {
  symlinkSync(resolve("node_modules"), `${folder}/node_modules`)
  for (const name of ["transfers.ts", "transfersMain.ts"]) {
    const code = readFileSync(`examples/${name}`, "utf8")
    writeFileSync(`${folder}/${name}`, code.replaceAll(/"glomers(?:\/(\w+))?"/g, sourceOf))
  }
  writeFileSync(`${folder}/package.json`, '{ "type": "module" }')
}

describe.skipIf(!NatsServer.isInstalled)("the example with transfers, as three processes under 16 clients", () => {
  it.live("fails no call, and applies each transfer once, while each node is killed, and frozen for ten seconds", () =>
    Effect.gen(function* () {
      const { url } = yield* NatsServer.NatsServer
      const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
      copyExample(folder)
      const { Bank } = yield* Effect.promise(() => import(`${folder}/transfers.ts`))
      const ports = yield* Ports.reserve(3)
      const urls = ports.map((port) => `http://127.0.0.1:${port}`)
      const start = (at: number) =>
        Process.start(
          `bridge --nodes 3 --node n${at} --transport ${url} --http ${ports[at]} --bin`
            .split(" ")
            .concat(process.execPath, "--", `${folder}/transfersMain.ts`, "--data-dir", `${folder}/data`),
          { env: { XDG_STATE_HOME: folder } }
        )
      const untilHealthy = (at: number) =>
        HttpClient.get(`${urls[at]}/health`).pipe(
          Effect.filterOrFail(({ status }) => status === 200),
          Effect.retry(Schedule.spaced(100))
        )
      const nodes = yield* Effect.forEach([0, 1, 2], start)
      yield* Effect.forEach([0, 1, 2], untilHealthy)

      // Each caller moves 1 into its account from a new account. A second application would leave 98 there.
      const bank: any = yield* RpcClient.make(Bank, urls)
      const counts = Array.replicate(0, 16)
      let isOver = false
      const transfer = Effect.fnUntraced(function* (caller: number) {
        const id = `${caller} ${counts[caller]}`
        const reply = yield* bank.transfer({ id, transfer: { from: id, to: String(caller), amount: 1 } })
        assert.deepStrictEqual(reply, { balance: 99 })
        counts[caller] += 1
      })
      const load = yield* Effect.forEach(
        counts.keys(),
        (caller) => Effect.repeat(transfer(caller), { until: () => isOver, schedule: Schedule.spaced(50) }),
        { concurrency: "unbounded" }
      ).pipe(Effect.forkScoped)
      const moreCalls = Effect.suspend(() => {
        const before = [...counts]
        return Effect.repeat(Effect.sleep(20), { until: () => counts.every((count, at) => count > before[at]! + 3) })
      })

      const faults = Effect.gen(function* () {
        for (const at of [0, 1, 2]) {
          yield* Effect.all([moreCalls, nodes[at]!.signal("SIGKILL"), moreCalls])
          nodes[at] = yield* start(at)
          yield* untilHealthy(at)
        }
        for (const at of [0, 1, 2]) {
          yield* Effect.all([moreCalls, nodes[at]!.signal("SIGSTOP"), Effect.sleep("10 seconds"), moreCalls])
          yield* Effect.andThen(nodes[at]!.signal("SIGCONT"), untilHealthy(at))
        }
        isOver = true
      })
      yield* Effect.all([faults, Fiber.join(load)], { concurrency: 2 })

      for (const [caller, count] of counts.entries()) {
        assert.deepStrictEqual(yield* bank.balance({ account: String(caller) }), { balance: 100 + count })
      }
    }).pipe(
      Effect.scoped,
      Effect.provide([NatsServer.layer(), Bundle.layer, NodeServices.layer, NodeHttpClient.layerUndici])
    )
  )
})
