import { once } from "node:events"
import { readFileSync } from "node:fs"
import { createServer } from "node:net"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Random } from "effect"
import * as NatsServer from "../../testbed/NatsServer.ts"
import * as Ports from "../../testbed/Ports.ts"

/** With the same seed, each call tries the same ports in the same order. */
const reserve = Random.withSeed(Ports.reserve(5), process.pid)

const listen = (port: number) =>
  Effect.acquireDisposable(Effect.sync(() => createServer().listen(port, "127.0.0.1"))).pipe(
    Effect.tap((server) => Effect.promise(() => once(server, "listening")))
  )

describe("a reserved port", () => {
  it.live("goes to no other test while nothing listens on it, and is free again afterwards", () =>
    Effect.gen(function* () {
      const [first, second] = yield* Effect.scoped(Effect.all([reserve, reserve]))
      assert.strictEqual(new Set([...first, ...second]).size, 10)
      assert.isNotEmpty((yield* reserve).filter((port) => first.includes(port)))
    })
  )

  it.live("is none on which another program listens", () =>
    Effect.gen(function* () {
      const taken = yield* Effect.scoped(reserve)
      yield* Effect.forEach(taken, listen)
      assert.isEmpty((yield* reserve).filter((port) => taken.includes(port)))
    })
  )
})

describe.skipIf(!NatsServer.isInstalled)("a NATS server of a test", () => {
  it.live.runIf(process.platform === "linux")("has a port that the system gives to nobody while it is down", () =>
    Effect.gen(function* () {
      const lowest = Number.parseInt(readFileSync("/proc/sys/net/ipv4/ip_local_port_range", "utf8"))
      assert.isBelow(Number(new URL((yield* NatsServer.make()).url).port), lowest)
    })
  )

  it.live("says why it cannot restart", () =>
    Effect.gen(function* () {
      const { kill, start, url } = yield* NatsServer.make()
      yield* kill
      yield* listen(Number(new URL(url).port))
      assert.match(yield* Effect.catchDefect(start, (error) => Effect.succeed(String(error))), /address already in use/)
    })
  )
})
