/**
 * The variants of a strict search in a program for `lin-kv`. Its bugs need faults that outlast its timeouts, and others
 * that last a few round trips. Timeouts differ between programs, so all times are multiples of the program's _silence_,
 * see `search/silenceOf`.
 */
import { Effect, Option } from "effect"
import type { AnyWorkload } from "../workloads/Workload.ts"
import { workloads } from "../workloads/Workloads.ts"
import { targetsOf } from "../world/faults/Nemesis.ts"
import type { Target } from "../world/faults/Targets.ts"
import type { TestPlan } from "./TestPlan.ts"
import * as TestRequest from "./TestRequest.ts"

/** Whether the seeds of a plan get variants. A guided search chooses its own faults. */
export const areWanted = ({ isSearch, search = Option.none() }: TestRequest.Request, plan: TestPlan): boolean =>
  isSearch === true && canHave(plan) && !Option.contains(search, "guided")

/** Whether a plan is of the kind that gets variants in a search. */
export const canHave = ({ nodes, strict, workload }: TestPlan): boolean =>
  strict && (workloads[workload] as AnyWorkload).needsLeader === true && nodes.kind === "guest"

/** The plan with its variants, for a program with this silence in seconds. Flags of the request hold in all of them. */
export const add = Effect.fn("Variants.add")(function* (request: TestRequest.Request, plan: TestPlan, silence: number) {
  const unit = silence === 0 ? usualSilence : Math.max(silence, minSilence)
  const hasTargets = plan.options.nemesis.some((kind) => targetsOf[kind].length > 0)
  const hasLatencies = !Option.contains(request.search ?? Option.none(), "pct")
  const variants = yield* Effect.forEach(table, ({ interval, length, nodeCount, operations, targets }) => {
    const flags = {
      nodeCount,
      search: "random",
      nemesisInterval: rounded(interval * unit),
      timeLimit: rounded(length * unit),
      rate: rounded(operations / unit),
      recovery: rounded(Math.max(minRecovery, recoverySilences * unit)),
      ...(hasTargets && { nemesisTargets: targets }),
      ...(hasLatencies && { latency: rounded(Math.min(latency * unit * 1000, maxLatencyMillis)) })
    }
    const free = Object.entries(flags).filter(([name]) =>
      Option.isNone<unknown>(request[name as keyof typeof flags] ?? Option.none())
    )
    const chosen = Object.fromEntries(free.map(([name, value]) => [name, Option.some(value)]))
    return Effect.map(TestRequest.plans({ ...request, ...chosen }), ([variant]) => variant!.options)
  })
  const varied: TestPlan = { ...plan, options: variants[0]!, variants }
  return varied
})

/** The `interval` of faults and the `length` of the run are in silences, and so many `operations` begin in each. */
interface Row extends Readonly<Record<"nodeCount" | "interval" | "length" | "operations", number>> {
  readonly targets: ReadonlyArray<Target>
}

/** Each election is disturbed at once. Mistakes in votes need many such elections, and writes between them. */
const elections: Row = { nodeCount: 3, targets: ["new-primary", "replier"], interval: 0.7, length: 50, operations: 12 }

/** Seeds take these rows in turn. */
const table: ReadonlyArray<Row> = [
  { nodeCount: 3, targets: ["primaries", "one"], interval: 0.1, length: 30, operations: 16 },
  { nodeCount: 3, targets: ["primaries"], interval: 1, length: 50, operations: 8 },
  elections,
  {
    nodeCount: 5,
    targets: ["primaries", "one", "majority", "majorities-ring"],
    interval: 2,
    length: 40,
    operations: 8
  },
  elections,
  { nodeCount: 3, targets: ["primaries", "one"], interval: 3, length: 50, operations: 8 },
  elections,
  { nodeCount: 3, targets: ["primaries"], interval: 1, length: 50, operations: 8 },
  elections,
  { ...elections, nodeCount: 5, length: 30 }
]

/** In silences. With less, candidates seldom compete, and an endless exchange costs far more messages. */
const latency = 0.04

/** In seconds: the unit for nodes that send nothing by themselves, and the smallest unit. */
const usualSilence = 1
const minSilence = 0.25

/** The quiet time before the final reads is long enough for several elections. */
const minRecovery = 3
const recoverySilences = 5

/** A request that takes several round trips must still be answered before its client gives up. */
const maxLatencyMillis = 50

/** Two digits keep the command that repeats a run readable. */
const rounded = (value: number): number => Number(value.toPrecision(2))
