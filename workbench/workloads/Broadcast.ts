/**
 * The `broadcast` and `g-set` workloads: a value sent to one node must eventually reach every node.
 *
 * They differ in their calls; both are checked as a set that only grows, see `SetChecker.ts`. After
 * `maelstrom.workload.broadcast` and `maelstrom.workload.g-set`.
 */
import { Effect, type Random } from "effect"
import { Broadcast, GrowOnlySet } from "../../src/protocol/WorkloadCalls.ts"
import { accepting, list } from "../world/clients/Replies.ts"
import type { Operation } from "../record/History.ts"
import * as Draw from "../world/time/Draw.ts"
import * as EarlierData from "./EarlierData.ts"
import { exceptions, withErrors } from "./Completions.ts"
import { finalRead, type Read } from "./Generators.ts"
import { checker, Results } from "../checkers/SetChecker.ts"
import { type Completion, type Generator, type Invocation, setup, type Workload } from "./Workload.ts"

/** Sends an integer: 0, 1, 2, … in the order in which clients begin. `F` is the workload's name for this operation. */
export interface Add<F extends string> extends Invocation {
  readonly f: F
  readonly value: number
}

/** The calls, with the replies that clients accept. */
export const calls = {
  topology: accepting(Broadcast.topology, {}),
  broadcast: accepting(Broadcast.broadcast, {}),
  read: accepting(Broadcast.read, { messages: list }),
  addToSet: accepting(GrowOnlySet.add, {}),
  readSet: accepting(GrowOnlySet.read, { value: list })
}

/** The common part of both workloads. A read completes with the node's values. Adds and reads are equally likely. */
const growingSet = <const F extends string>(add: F) => ({
  functions: [add, "read"],
  misfit: ({ f, type, value }: Operation) =>
    f === "read" && type === "ok" && value !== null && !Array.isArray(value) ? "a list" : undefined,
  argumentOf: ({ f, value }: Operation) => (f === add ? value : undefined),
  results: Results,
  check: checker(add),
  stableLatency: ({ stableLatencies }: Partial<Results>) => stableLatencies,
  earlierData: EarlierData.ofSets,
  written: ({ f, value }: Invocation) => (f === add ? [{ value }] : []),

  generator: (_options: unknown, random: Random.Random): Generator<Add<F> | Read> => {
    let nextValue = 0
    return {
      next: () =>
        Draw.pick(random, [add, "read"]) === add ? { f: add, value: nextValue++ } : { f: "read", value: null }
    }
  },

  finalGenerator: finalRead
})

export const broadcast: Workload<Add<"broadcast"> | Read, Generator<Add<"broadcast"> | Read>, Results> = {
  ...growingSet("broadcast"),
  name: "broadcast",
  summary: "A value that is sent to one node eventually reaches every node.",
  rpcs: Broadcast,

  specialOptions: ["topology"],
  setup: setup(calls.topology, ({ topology }) => ({ topology })),

  client: (connection) => ({
    invoke: (operation) =>
      operation.f === "broadcast"
        ? Effect.as(connection.call(calls.broadcast, { message: operation.value }), { type: "ok" as const })
        : Effect.map(connection.call(calls.read, {}), ({ messages }) => listed(messages))
  }),

  onError: withErrors(new Set(["read"]))
}

export const gSet: Workload<Add<"add"> | Read, Generator<Add<"add"> | Read>, Results> = {
  ...growingSet("add"),
  name: "g-set",
  summary: "A set that only grows: an element that is added at one node eventually reaches every node.",
  rpcs: GrowOnlySet,

  client: (connection) => ({
    invoke: (operation) =>
      operation.f === "add"
        ? Effect.as(connection.call(calls.addToSet, { element: operation.value }), { type: "ok" as const })
        : Effect.map(connection.call(calls.readSet, {}), ({ value }) => listed(value))
  }),

  onError: exceptions
}

const listed = (values: ReadonlyArray<unknown> | null): Completion => ({ type: "ok", value: values ?? [] })
