/** `npm run bench -- service`: the requests of real clusters with synced disks, over HTTP, beside those of etcd. */
import { existsSync } from "node:fs"
import { join } from "node:path"
import { Array, Console, Effect, Number, Option } from "effect"
import { Command, Flag } from "effect/cli"
import * as Clusters from "./service/Clusters.ts"
import { type Load, measure, type Speed } from "./service/measure.ts"

const writes = { kind: "write", bytes: 8, at: "leader", concurrency: 64 } as const

/** The loads, and the number of nodes for each. The long values come last, because they stay in the state. */
const loads: Record<string, Load & { readonly nodes: number }> = {
  writes: { ...writes, nodes: 3 },
  "writes at a follower": { ...writes, nodes: 3, at: "follower" },
  "lone writes": { ...writes, nodes: 3, concurrency: 1 },
  reads: { ...writes, nodes: 3, kind: "read" },
  "lone reads": { ...writes, nodes: 3, kind: "read", concurrency: 1 },
  "writes of 10 kB": { ...writes, nodes: 3, bytes: 10_000 },
  "writes on five nodes": { ...writes, nodes: 5 }
}

const flags = {
  services: Flag.Literals("service", Clusters.services).pipe(
    Flag.atLeast(0),
    Flag.withDescription("Measure only this service; etcd must be on the PATH")
  ),
  loads: Flag.Literals("load", Object.keys(loads)).pipe(Flag.atLeast(0), Flag.withDescription("Apply only this load")),
  beside: Flag.Directory("beside", { mustExist: true }).pipe(
    Flag.optional,
    Flag.withDescription("Another checkout, after its npm run build and build:lib, to measure in turn with this one")
  ),
  rounds: Flag.Int("rounds").pipe(Flag.withDefault(12), Flag.withDescription("The number of rounds after the warm-up")),
  seconds: Flag.Finite("seconds").pipe(Flag.withDefault(2), Flag.withDescription("The length of a round"))
}

const hasService = (name: string) => (checkout: string) =>
  checkout === "." || (name !== "etcd" && existsSync(join(checkout, Clusters.programs[name] ?? "")))

export const service = Command.make(
  "service",
  flags,
  Effect.fnUntraced(function* ({ beside, rounds, seconds, ...only }) {
    const checkouts = [".", ...Option.toArray(beside)]
    const subjects = (only.services.length > 0 ? only.services : Clusters.services).flatMap((name) =>
      checkouts.filter(hasService(name)).map((checkout) => ({ name, checkout }))
    )
    const chosen = Object.entries(loads).filter(([name]) => only.loads.length === 0 || only.loads.includes(name))

    const report = Effect.fnUntraced(function* (name: string, load: Load, clusters: ReadonlyArray<Clusters.Cluster>) {
      // V8 optimises a function after a number of calls. A warm-up of equal time would leave some clusters colder.
      const requests = load.concurrency === 1 ? 1_500 : 5_000
      yield* Effect.forEach(clusters, (cluster) => measure(cluster, load, { requests }))
      const round = (order: typeof clusters) => Effect.forEach(order, (cluster) => measure(cluster, load, { seconds }))
      const terms = clusters.map(({ term }) => term())
      // Every other round runs backwards, so no cluster always follows the same one.
      const speeds = yield* Effect.forEach(Array.range(1, rounds), (number) =>
        number % 2 === 0 ? round(clusters) : Effect.map(round(clusters.toReversed()), Array.reverse)
      )
      for (const [at, { checkout, name: subject }] of subjects.entries()) {
        const mean = (figure: keyof Speed, digits: number) => {
          const values = speeds.flatMap((ofRound) => ofRound[at]![figure] ?? [])
          return values.length === 0 ? "-" : (Number.sumAll(values) / values.length).toFixed(digits)
        }
        const elections = terms[at] === undefined ? "-" : clusters[at]!.term()! - terms[at]
        const figures = [mean("rate", 0), mean("millis", 2), mean("messages", 2), mean("cpuMicros", 0), elections]
        yield* Console.log([name, checkout === "." ? subject : `${subject} of ${checkout}`, ...figures].join(" | "))
      }
    })

    yield* Console.log("Load | Service | A second | Median ms | Messages each | CPU µs each | Elections")
    yield* Console.log("--- | --- | --- | --- | --- | --- | ---")
    for (const group of Object.values(Array.groupBy(chosen, ([, { nodes }]) => String(nodes)))) {
      yield* Effect.forEach(subjects, (subject) => Clusters.start(subject, group[0][1].nodes)).pipe(
        Effect.flatMap((clusters) => Effect.forEach(group, ([name, load]) => report(name, load, clusters))),
        Effect.scoped
      )
    }
  })
).pipe(
  Command.withDescription("Compare lin-kv and the bridged examples with etcd; the examples need npm run build:lib")
)
