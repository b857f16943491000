/**
 * The plan of one run: everything that determines it, as data that is stored with the results and sent to worker
 * threads. A challenge and a strategy are only names here.
 */
import { Schema } from "effect"
import { DurabilityLevel } from "../../src/services/storage/Storage.ts"
import { Limits } from "../run/Figures.ts"
import { nodesOf, TestOptions } from "../run/TestOptions.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"
import { WorkloadName, workloads } from "../workloads/Workloads.ts"
import * as Seeds from "../world/time/Seeds.ts"

/**
 * Our own nodes, in this process.
 *
 * - `strategy`: how they solve the plan's challenge.
 * - `abortRate`: the share of writing transactions that they abort.
 * - `durability`: when they acknowledge a write; `memory` if absent.
 */
export const LayerNodes = Schema.Struct({
  kind: Schema.Literal("layer"),
  strategy: Schema.String,
  abortRate: Schema.optionalKey(Schema.Finite),
  durability: Schema.optionalKey(DurabilityLevel)
})
export interface LayerNodes extends Schema.Schema.Type<typeof LayerNodes> {}

/** A program that is started as one process for each node. */
export const ProcessNodes = Schema.Struct({
  kind: Schema.Literal("process"),
  bin: Schema.String,
  args: Schema.Array(Schema.String),
  /** The working directory of the processes, in a repeat of a test that ran in another folder than the current one. */
  folder: Schema.optionalKey(Schema.String)
})
export interface ProcessNodes extends Schema.Schema.Type<typeof ProcessNodes> {}

/** A program whose nodes run in this process, in simulated time. `digest` identifies its build. */
export const GuestNodes = Schema.Struct({
  ...ProcessNodes.fields,
  kind: Schema.Literal("guest"),
  digest: Schema.String
})
export interface GuestNodes extends Schema.Schema.Type<typeof GuestNodes> {}

/** Nodes of a cluster on a NATS server, started before the test. */
export const ClusterNodes = Schema.Struct({
  kind: Schema.Literal("cluster"),
  /** The server's URL without credentials. */
  server: Schema.String,
  cluster: Schema.String,
  strategy: Schema.String
})
export interface ClusterNodes extends Schema.Schema.Type<typeof ClusterNodes> {}

export type ProgramNodes = GuestNodes | ProcessNodes

/**
 * The folder in which a program was tested: a `digest` of its absolute path, and its `path` from the folder of the
 * stored run or sweep. That path is left out if the two folders have only the root in common.
 */
export const WorkingFolder = Schema.Struct({ digest: Schema.String, path: Schema.optionalKey(Schema.String) })
export type WorkingFolder = typeof WorkingFolder.Type

/** The nodes under test. */
export const Nodes = Schema.Union([LayerNodes, GuestNodes, ProcessNodes, ClusterNodes])
export type Nodes = typeof Nodes.Type

/** The strategy of the nodes; null for a program, whose strategy is unknown. */
export const strategyOf = (nodes: Nodes): string | null => ("strategy" in nodes ? nodes.strategy : null)

/**
 * - `challenge`: its id; null for a workload that is run without a challenge.
 * - `options`: they include the seed, see {@link seedOf}.
 * - `limits`: the official limits; null if the challenge has none, or if the run differs from the official one.
 * - `variesKv`: whether {@link withSeed} gives some seeds the stalest `seq-kv`. A run stores only its own `options.kv`.
 * - `variants`: the options that {@link withSeed} gives to the seeds in turn, see `Variants`.
 */
export const TestPlan = Schema.Struct({
  challenge: Schema.NullOr(Schema.String),
  workload: WorkloadName,
  nodes: Nodes,
  options: TestOptions,
  limits: Schema.NullOr(Limits),
  strict: Schema.Boolean,
  variesKv: Schema.optionalKey(Schema.Boolean),
  variants: Schema.optionalKey(Schema.Array(TestOptions))
})
export interface TestPlan extends Schema.Schema.Type<typeof TestPlan> {}

/** The plans of several runs, possibly computed on demand. */
export interface TestPlans extends Iterable<TestPlan> {
  readonly length: number
}

/** The seed of a plan. Libraries accept any text as a seed, but the seed of a plan is a whole number. */
export const seedOf = ({ options }: Pick<TestPlan, "options">): number => Number(options.seed)

export const withSeed = ({ variants, ...plan }: TestPlan, seed: number): TestPlan => ({
  ...plan,
  options: {
    ...(variants?.at(seed % variants.length) ?? plan.options),
    seed: String(seed),
    ...(plan.variesKv === true && { kv: kvOf(seed) })
  }
})

/** Half of the seeds keep Maelstrom's store, since some bugs need reads that are sometimes fresh. */
const kvOf = (seed: number): TestOptions["kv"] => (seed % 2 === 0 ? "stale" : "maelstrom")

/** Whether the nodes run in simulated time, in which a plan always gives the same run. */
export const isSimulated = ({ kind }: Nodes): boolean => kind === "layer" || kind === "guest"

/** Whether a test ends with a recovery and final operations. Some workloads have those only in a strict test. */
export const hasFinalOperations = ({ options, workload }: TestPlan): boolean => {
  const { finalGenerator, generator }: AnyWorkload = workloads[workload]
  const settings = { ...options, nodeIds: nodesOf(options), topology: {} }
  const random = Seeds.random(options.seed, "remarks")
  return finalGenerator?.(settings, generator(settings, random), random) !== undefined
}

/** The name of what is tested, for messages. */
export const subject = ({ challenge, workload }: Pick<TestPlan, "challenge" | "workload">): string =>
  challenge === null ? `workload ${workload}` : `challenge ${challenge}`
