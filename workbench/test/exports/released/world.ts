import { Effect, Random } from "effect"
import { RpcError } from "glomers"
import { Simulation, TestOptions, Verdict, type Generator, type RunningNode, type TestRecord } from "glomers/workbench"
import { layer } from "./gossip.ts"
const world = await Effect.runPromise(
  Effect.map(Simulation.load(layer), (behaviour) =>
    Simulation.make(behaviour, { seed: "1", latency: 10, latencyDistribution: "constant" })
  )
)
const random: (typeof Random.Random)["Service"] = world.random("mine")
const restartAll = (nodes: ReadonlyArray<RunningNode>) =>
  Effect.forEach(nodes, (n) => Effect.andThen(n.crash, n.restart))
const summary = (record: TestRecord) => record.history.length
const generator: Generator = { next: () => undefined }
console.log(
  JSON.stringify({
    draws: typeof random.nextIntUnsafe(),
    errors: RpcError.catalogue().length,
    worst: Verdict.worst([true, "unknown"]),
    nodes: TestOptions.nodeIds(2),
    functions: [restartAll, summary].length,
    none: generator.next(0) === undefined
  })
)
