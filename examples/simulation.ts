/** Runs three nodes in simulated time, without Vitest, and prints what one of them reads. */
import { Console, Effect } from "effect"
import { Broadcast } from "glomers/protocol"
import { Simulation } from "glomers/workbench"
import { layer } from "./gossip.ts"

export const readLater = Simulation.run(layer, { size: 3 }, ({ nodes: [one, two] }) =>
  Effect.gen(function* () {
    yield* one.call(Broadcast.broadcast, { message: 7 })
    yield* Effect.sleep("1 second")
    return yield* two.call(Broadcast.read, {})
  })
)

if (import.meta.main) {
  await Effect.runPromise(Effect.flatMap(readLater, Console.log))
}
