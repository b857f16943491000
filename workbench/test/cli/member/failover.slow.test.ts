import * as NodeHttpClient from "@effect/platform-node/NodeHttpClient"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Fiber, FileSystem, Schedule } from "effect"
import { RpcClient } from "../../../../src/client.ts"
import { ListAppend } from "../../../../src/protocol.ts"
import * as NatsServer from "../../../testbed/NatsServer.ts"
import * as Ports from "../../../testbed/Ports.ts"
import { Bundle } from "../../support/cli/Bundle.ts"
import * as Process from "../../support/cli/Process.ts"

type Outcome = "acknowledged" | "refused" | "unknown"

const lostIn = (outcomes: ReadonlyArray<Outcome>) => outcomes.filter((outcome) => outcome !== "acknowledged").length

describe.skipIf(!NatsServer.isInstalled)("a client of three nodes on Raft", () => {
  it.live("loses at most one call of each caller for each killed or frozen node, and loses or repeats no write", () =>
    Effect.gen(function* () {
      const { url } = yield* NatsServer.NatsServer
      const data = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
      const ports = yield* Ports.reserve(3)
      const urls = ports.map((port) => `http://127.0.0.1:${port}`)
      const start = (at: number) =>
        Process.start(
          `node append --nodes 3 --node n${at} --transport ${url} --http ${ports[at]}`
            .split(" ")
            .concat("--data-dir", data),
          { env: { XDG_STATE_HOME: data } }
        )
      /** Reads a list at one node, as soon as that node answers. */
      const read = Effect.fnUntraced(function* (at: number, key: number) {
        const node = yield* RpcClient.make(ListAppend, urls[at]!)
        const { txn } = yield* Effect.retry(node.txn({ txn: [["r", key, null]] }), Schedule.spaced(100))
        return (txn[0]![2] ?? []) as ReadonlyArray<number>
      })
      const nodes = yield* Effect.forEach([0, 1, 2], start)
      yield* Effect.forEach([0, 1, 2], (at) => read(at, 0))

      // Each caller appends the numbers of its calls to a list of its own. All callers share one client.
      const client = yield* RpcClient.make(ListAppend, urls)
      const callers = Array.makeBy(8, (): Array<Outcome> => [])
      let isOver = false
      const load = yield* Effect.forEach(
        callers,
        (outcomes, key) =>
          Effect.suspend(() => client.txn({ txn: [["append", key, outcomes.length]] })).pipe(
            Effect.match({
              onSuccess: () => outcomes.push("acknowledged"),
              onFailure: ({ definite }) => outcomes.push(definite ? "refused" : "unknown")
            }),
            Effect.repeat({ until: () => isOver, schedule: Schedule.spaced(10) })
          ),
        { concurrency: "unbounded" }
      ).pipe(Effect.forkScoped)
      const moreCalls = Effect.suspend(() => {
        const before = callers.map(({ length }) => length)
        const isDone = () => callers.every(({ length }, key) => length > before[key]! + 20)
        return Effect.repeat(Effect.sleep(20), { until: isDone })
      })

      for (const signal of ["SIGKILL", "SIGSTOP"] as const) {
        const lostBefore = lostIn(callers.flat())
        for (const at of [0, 1, 2]) {
          yield* moreCalls
          const before = callers.map(({ length }) => length)
          yield* Effect.andThen(nodes[at]!.signal(signal), moreCalls)
          if (signal === "SIGKILL") {
            nodes[at] = yield* start(at)
          } else {
            yield* nodes[at]!.signal("SIGCONT")
          }
          yield* Effect.andThen(read(at, 0), moreCalls)
          const lost = callers.map((outcomes, key) => lostIn(outcomes.slice(before[key])))
          assert.isAtMost(Math.max(...lost), 1, `${signal} of n${at}: ${lost.join()}`)
        }
        if (signal === "SIGSTOP") {
          assert.isAtLeast(lostIn(callers.flat()) - lostBefore, callers.length, "the client has met a frozen node")
        }
      }
      isOver = true
      yield* Fiber.join(load)

      for (const [key, outcomes] of callers.entries()) {
        const list = yield* read(key % 3, key)
        assert.strictEqual(new Set(list).size, list.length)
        assert.deepStrictEqual(
          list.filter((call) => outcomes[call] !== "unknown"),
          [...outcomes.keys()].filter((call) => outcomes[call] === "acknowledged")
        )
      }
    }).pipe(
      Effect.scoped,
      Effect.provide([NatsServer.layer(), Bundle.layer, NodeServices.layer, NodeHttpClient.layerUndici])
    )
  )
})
