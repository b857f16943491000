import { Effect } from "effect"
import { Broadcast } from "glomers/protocol"
import { Simulation } from "glomers/workbench"
import { layer } from "./gossip.ts"
const program = Simulation.run(layer, { size: 3 }, ({ heal, journal, nodes: [one, two, three], partition }) =>
  Effect.gen(function* () {
    yield* partition([one, two], [three])
    yield* one.call(Broadcast.broadcast, { message: 7 })
    yield* Effect.sleep("1 minute")
    const before = yield* three.call(Broadcast.read, {})
    yield* heal
    yield* Effect.sleep("5 seconds")
    yield* two.crash
    yield* two.restart
    yield* Effect.sleep("5 seconds")
    const after = yield* three.call(Broadcast.read, {})
    const restarted = yield* two.call(Broadcast.read, {})
    return { before, after, restarted, hasJournal: journal !== undefined }
  })
)
console.log(JSON.stringify(await Effect.runPromise(program)))
