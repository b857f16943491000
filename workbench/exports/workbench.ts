/**
 * Tests clusters in simulated time: a network with faults, clients, workloads, and checkers.
 *
 * `Simulation` runs a cluster that the test controls. `InProcessTest` runs a workload with random faults, and
 * `TestResult` judges the run.
 *
 * {@includeCode ../../examples/lock.ts}
 *
 * @module glomers/workbench
 */
export * as Verdict from "../engine/checkers/Verdict.ts"
export type { CheckOptions, Checker } from "../engine/checkers/Verdict.ts"
export { type CallError, type Connection, MalformedReply } from "../engine/clients/Client.ts"
export * as Evidence from "../engine/evidence/Evidence.ts"
export * as History from "../engine/history/History.ts"
export { Operation } from "../engine/history/History.ts"
export * as Linearizability from "../engine/linearizability/Linearizability.ts"
export type { ObjectOperation, SequentialObject } from "../engine/linearizability/SequentialObject.ts"
export * as Nemesis from "../engine/nemesis/Nemesis.ts"
export type { Journal, JournalEntry } from "../engine/network/Journal.ts"
export * as Network from "../engine/network/Network.ts"
export { NodeFailed, type NodeHost, type RunningNode } from "../engine/nodes/NodeHost.ts"
export * as InProcessTest from "../engine/run/InProcessTest.ts"
export * as ProcessTest from "../engine/run/ProcessTest.ts"
export * as JudgedTest from "../engine/run/JudgedTest.ts"
export * as Simulation from "../engine/run/Simulation.ts"
export * as TestOptions from "../engine/run/TestOptions.ts"
export type { Progress, TestRecord } from "../engine/run/TestProgram.ts"
export * as TestResult from "../engine/run/TestResult.ts"
export type { FaultyDisk } from "../engine/disk/SimulatedDisk.ts"
export * as Draw from "../engine/simulation/Draw.ts"
export * as Completions from "../engine/workloads/Completions.ts"
export {
  type AnyWorkload,
  type Completion,
  type Generator,
  type Invocation,
  type Setup,
  setup,
  type Workload,
  type WorkloadClient,
  type WorkloadOptions,
  type Written
} from "../engine/workloads/Workload.ts"
export type { Results as CustomResults } from "../engine/workloads/CustomWorkload.ts"
export * as CustomWorkload from "../engine/workloads/CustomWorkload.ts"
export * as ObjectWorkload from "../engine/workloads/ObjectWorkload.ts"
export { workloads } from "../engine/workloads/Workloads.ts"
