import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Schema } from "effect"
import { vi } from "vitest"
import * as Rpc from "../../../../src/protocol/Rpc.ts"
import { type Machine, type Program, splitLines } from "../../../world/guests/Guest.ts"
import * as Limits from "../../../world/guests/Limits.ts"
import * as Simulation from "../../../run/Simulation.ts"

const Ask = Rpc.make("ask", { request: { how: Schema.String }, reply: { atMillis: Schema.Finite } })

const millisOf = (machine: Machine) => Number(machine.monotonicNanos()) / 1e6 - 1000

/** A guest that runs an action before it replies, and passes it the time of the request. */
const guest =
  (ways: Readonly<Record<string, (machine: Machine) => void>> = {}): Program =>
  (machine) => ({
    deliver: splitLines((line) => {
      const { body, dest, src } = JSON.parse(line)
      machine.busy()
      const atMillis = millisOf(machine)
      try {
        ways[body.how]?.(machine)
        const reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id, atMillis }
        machine.stdout(`${JSON.stringify({ src: dest, dest: src, body: reply })}\n`)
      } catch (error) {
        machine.end((error as Error).message)
      }
      machine.idle()
    }),
    kill: () => {}
  })

const waitByClock = (millis: number) => (machine: Machine) => {
  for (const began = millisOf(machine); millisOf(machine) < began + millis;) {
    // Reads the clock again.
  }
}

describe("a guest", () => {
  it.effect("sees time pass while it polls the clock, and receives the messages of that time afterwards", () =>
    Simulation.run(guest({ wait: waitByClock(20) }), { size: 1 }, ({ nodes: [node] }) =>
      Effect.gen(function* () {
        const began = yield* node.call(Ask, { how: "" })
        const waiting = yield* Effect.forkChild(node.call(Ask, { how: "wait" }), { startImmediately: true })
        yield* Effect.sleep("5 millis")
        const next = yield* node.call(Ask, { how: "" })
        const waited = yield* Fiber.join(waiting)
        assert.strictEqual(waited.atMillis, began.atMillis)
        assert.isAtLeast(next.atMillis, waited.atMillis + 20)
        assert.isBelow(next.atMillis, waited.atMillis + 21)
      })
    )
  )

  it.effect("fails if it polls the clock forever", () =>
    Effect.gen(function* () {
      const program = guest({ wait: waitByClock(3_600_000) })
      const error = yield* Simulation.run(program, { size: 2 }, ({ nodes: [, node] }) =>
        node.call(Ask, { how: "wait" })
      ).pipe(Effect.flip)
      assert.strictEqual(
        error.message,
        "n1 has read the clock 5 million times without ever waiting, expected it to run until the test is over"
      )
    })
  )

  it.effect("keeps the last thousand lines of its log", () =>
    Simulation.run(
      guest({ log: ({ stderr }) => Array.from({ length: 5000 }, (_, line) => stderr(`line ${line}\n`)) }),
      { size: 1 },
      ({ nodes: [node] }) =>
        Effect.gen(function* () {
          yield* node.call(Ask, { how: "log" })
          const log = yield* node.log
          assert.strictEqual(log.length, 1000)
          assert.deepStrictEqual([log[0], log.at(-1)], ["line 4000", "line 4999"])
        })
    )
  )

  it.effect("fails if it prints a line that is not a message", () =>
    Effect.gen(function* () {
      const program = guest({ greet: ({ stdout }) => stdout("hello\n") })
      const error = yield* Simulation.run(program, { size: 1 }, ({ nodes: [node] }) =>
        node.call(Ask, { how: "greet" })
      ).pipe(Effect.flip)
      assert.match(error.message, /^n0 printed a line on stdout that is not JSON .*: hello$/)
    })
  )
})

/** The accounts of two nodes, and how they ended. */
const open = () => {
  const limits = Limits.make({ nowNanos: () => 0, after: () => {} })
  const ended: Array<string> = []
  const accounts = ["n0", "n1"].map((id) =>
    limits.open(
      id,
      (how) => ended.push(`${id} ${how}`),
      () => {}
    )
  )
  return { accounts, ended }
}

/** Runs an effect in which guests use CPU time only by calling `compute` with a number of seconds. */
const withCpuTime = <A, E>(use: (compute: (seconds: number) => void) => Effect.Effect<A, E>) =>
  Effect.suspend(() => {
    let used = 0
    vi.spyOn(performance, "now").mockImplementation(() => used * 1000)
    vi.spyOn(process, "threadCpuUsage").mockImplementation(() => ({ user: used * 1e6, system: 0 }))
    return use((seconds) => void (used += seconds))
  }).pipe(Effect.ensuring(Effect.sync(() => vi.restoreAllMocks())))

/** Keeps a guest busy for no CPU time once in every millisecond. */
const tick = (machine: Machine) =>
  void machine.after(1e6, () => {
    machine.busy()
    machine.idle()
    tick(machine)
  })

describe("the guests of a run", () => {
  it.each([
    { cpuSeconds: 59, ends: [] },
    {
      cpuSeconds: 61,
      ends: [
        "n0 has computed for 61 s in the first 0.0 s of the test, so hardly any simulated time has passed. If it waits " +
          "in a loop, sleep in that loop, or run the program as processes. Otherwise, the nodes may pass the same message on for ever"
      ]
    }
  ])("may compute for a minute of CPU time, however busy the computer is: $cpuSeconds s", ({ cpuSeconds, ends }) => {
    let seconds = 0
    vi.spyOn(performance, "now").mockImplementation(() => seconds * 1000)
    vi.spyOn(process, "threadCpuUsage").mockImplementation(() => ({
      user: seconds === 0 ? 0 : cpuSeconds * 1e6,
      system: 0
    }))
    const { accounts, ended } = open()
    accounts[0]!.begin()
    seconds = 600
    accounts[0]!.done()
    vi.restoreAllMocks()
    assert.deepStrictEqual(ended, ends)
  })

  it.effect.each([
    { pause: "0 seconds", text: /^n1 has computed for 200 s in the first 0.0 s .* sleep in that loop, or run the/ },
    { pause: "3 seconds", text: /^n1 has computed for 200 s in the first 3.0 s of the test: does it do more work/ }
  ] as const)("fail in the name of the node that computed the most, after $pause", ({ pause, text }) =>
    withCpuTime((compute) =>
      Simulation.run(guest({ tick, work: () => compute(200) }), { size: 2 }, ({ nodes: [idle, busy] }) =>
        Effect.gen(function* () {
          yield* idle.call(Ask, { how: "tick" })
          yield* Effect.sleep(pause)
          yield* busy.call(Ask, { how: "work" })
          return yield* Effect.never
        })
      )
    ).pipe(
      Effect.flip,
      Effect.map(({ message }) => assert.match(message, text))
    )
  )

  it.effect("are charged for the CPU time of their node's earlier starts", () =>
    withCpuTime((compute) =>
      Simulation.run(guest({ much: () => compute(50), some: () => compute(20) }), { size: 2 }, ({ nodes: [n0, n1] }) =>
        Effect.all([n1.call(Ask, { how: "much" }), n1.restart, n0.call(Ask, { how: "some" }), Effect.never])
      )
    ).pipe(
      Effect.flip,
      Effect.map(({ message }) => assert.match(message, /^n1 has computed for 50 s /))
    )
  )

  it.effect.each([
    { when: "starts after the limit was reached", hasEnded: false, events: ["n1 fails", "n0 stops"] },
    { when: "runs after the node that computed the most has ended", hasEnded: true, events: [] }
  ])("include no further failure of a node that $when", ({ events, hasEnded }) =>
    withCpuTime((compute) =>
      Effect.sync(() => {
        const limits = Limits.make({ nowNanos: () => 0, after: () => {} })
        const seen: Array<string> = []
        for (const [id, seconds] of [
          ["n1", 70],
          ["n0", 0.3]
        ] as const) {
          const account = limits.open(
            id,
            () => seen.push(`${id} fails`),
            () => seen.push(`${id} stops`)
          )
          account.begin()
          compute(seconds)
          if (id === "n1" && hasEnded) {
            account.close()
          }
          account.done()
          account.close()
        }
        assert.deepStrictEqual(seen, events)
      })
    )
  )

  it("may use 2 GiB of memory together, after which the largest guest fails", () => {
    const { accounts, ended } = open()
    accounts[1]!.allocated(1.5 * 2 ** 30)
    accounts[0]!.allocated(0.5 * 2 ** 30)
    assert.deepStrictEqual(ended, [])
    accounts[0]!.allocated(0.75 * 2 ** 30)
    assert.deepStrictEqual(ended, ["n1 uses 1536 MiB of memory, expected all nodes together to use at most 2048"])
  })

  it("may reuse the memory of crashed guests", () => {
    const { accounts, ended } = open()
    accounts[1]!.allocated(1.5 * 2 ** 30)
    accounts[1]!.close()
    accounts[0]!.allocated(1.5 * 2 ** 30)
    assert.deepStrictEqual(ended, [])
  })
})
