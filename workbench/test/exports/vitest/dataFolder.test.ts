/** A program on our library keeps its data folder on the simulated disk. */
import { basename } from "node:path"
import { Duration, Effect, Fiber } from "effect"
import { Broadcast } from "glomers/protocol"
import { assert, it } from "glomers/vitest"
import * as LockOwner from "../../../../src/services/storage/LockOwner.ts"
import * as JudgedTest from "../../../run/JudgedTest.ts"

const programWith = (...args: ReadonlyArray<string>) => ({
  program: `${import.meta.dirname}/../../fixtures/nodes/onDisk.ts`,
  args: [...args, "--durability", "synced", "--data-dir", "data"]
})

const faults = {
  workload: "broadcast",
  nodeCount: 1,
  concurrency: 50,
  rate: 100,
  timeLimit: "3 seconds",
  nemesis: ["crash", "disk"],
  nemesisInterval: "300 millis",
  recovery: "1 second"
} as const

it.simulate("a program with a data folder survives crashes and faults of its disk", programWith(), {
  ...faults,
  seeds: 2
})

it.live("a program that acknowledges before its sync is caught, and the seed repeats that run", () =>
  Effect.gen(function* () {
    const run = JudgedTest.run(programWith("acknowledges values before they are on its disk"), { ...faults, seed: "1" })
    const [first, second] = [yield* run, yield* run]
    assert.include(
      first.anomalies.map(({ name }) => name),
      "lost"
    )
    assert.deepStrictEqual(second.record.history, first.record.history)
  })
)

it.cluster(
  "the lock of a program's data folder holds nothing of the real machine",
  programWith(),
  { size: 1, seeds: 1 },
  ({ nodes: [node] }) =>
    Effect.gen(function* () {
      yield* node.crash
      const entry = node.disk.crashes[0].left.find(({ file }) => /lock\.owner\/./.test(file))
      assert.include(LockOwner.fromName(basename(entry.file)), { pidSpace: "", socketSpace: "" })
    })
)

it.cluster(
  "a program goes on after its disk has failed at any moment of a checkpoint",
  programWith(),
  { size: 1, seeds: 1 },
  ({ nodes: [node] }) =>
    Effect.gen(function* () {
      const write = node.call(Broadcast.broadcast, { message: 1 })
      for (let micros = 0n; micros < 5_000n; micros += 25n) {
        // The node's twentieth write is a checkpoint.
        yield* Effect.replicateEffect(write, 19, { concurrency: "unbounded" })
        const checkpoint = yield* Effect.forkChild(Effect.ignore(write))
        yield* Effect.sleep(Duration.micros(micros))
        node.disk.setFault("failing")
        yield* Fiber.join(checkpoint)
        node.disk.setFault(undefined)
      }
      assert.notInclude((yield* node.log).join("\n"), "A handler died")
      yield* Effect.andThen(node.crash, node.restart)
      assert.deepStrictEqual(yield* node.call(Broadcast.read, {}), { messages: [1] })
    })
)
