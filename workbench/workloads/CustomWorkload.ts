/**
 * Makes a custom workload from the operations of clients and a check of their results.
 *
 * For a service whose promise is an invariant: no two clients get the same ticket, no balance is negative. For a
 * service that must behave like a single object in one place, see `ObjectWorkload`.
 */
import { Effect, type Random, Schema } from "effect"
import type { AnyRpcs } from "../../src/protocol/Rpcs.ts"
import { Validity } from "../checkers/Verdict.ts"
import * as Verdict from "../checkers/Verdict.ts"
import type { CallError, Connection } from "../world/clients/Client.ts"
import { calls, entries, type History, type Operation } from "../record/History.ts"
import * as JepsenKeys from "../record/JepsenKeys.ts"
import type { ObjectOperation } from "../checkers/linearizability/SequentialObject.ts"
import { withErrors } from "./Completions.ts"
import type { Generator, Invocation, Workload, WorkloadOptions } from "./Workload.ts"

/** An operation: its function and its argument, as JSON. */
export interface CustomInvocation {
  readonly f: string
  readonly value: unknown
}

/** An operation that took place, or may have, with the entries of the history that show it. */
export interface CustomOperation<Op, Output> extends ObjectOperation<Op, Output> {
  readonly entries: ReadonlyArray<Operation>
}

/** The operations of clients; `Op` is their type. */
export interface Clients<Op extends CustomInvocation, Output> {
  readonly name: string

  /** The calls that nodes must answer. */
  readonly rpcs: AnyRpcs

  /** Every function (`f`) of the operations. Each must succeed at least once. */
  readonly functions: ReadonlyArray<Op["f"]>

  /** The functions that change nothing. If such an operation fails, it certainly did not take place. */
  readonly reads?: ReadonlyArray<Op["f"]>

  /** The operations of all clients. `random` is the only source of chance. */
  readonly generator: (options: WorkloadOptions, random: Random.Random) => { readonly next: (thread: number) => Op }

  /** Sends an operation to a node, and returns the result as JSON. */
  readonly invoke: (operation: Op, connection: Connection) => Effect.Effect<Output, CallError>
}

/** The operations of clients, and the check of their results. */
export interface Options<Op extends CustomInvocation, Output> extends Clients<Op, Output> {
  /**
   * Finds anomalies. Operations are in the order in which they began, without the operations that certainly failed. An
   * anomaly named `undecided` leaves the validity of the test unknown.
   */
  readonly check: (operations: ReadonlyArray<CustomOperation<Op, Output>>) => ReadonlyArray<Verdict.Anomaly>
}

/** The results of a custom workload: its validity and the names of its anomalies. */
export const Results = JepsenKeys.struct({ validity: Validity, anomalyTypes: Schema.Array(Schema.String) })
/** The validity of a run of a custom workload, and the names of its anomalies. */
export interface Results extends Schema.Schema.Type<typeof Results> {}

/**
 * Makes the workload. After a definite error an operation did not take place; after other errors its outcome is
 * unknown.
 *
 * ```ts
 * const Tickets = Rpcs.make(Rpc.make("draw", { reply: { ticket: Schema.Int } }))
 * const workload = CustomWorkload.make({
 *   name: "tickets",
 *   rpcs: Tickets,
 *   functions: ["draw"],
 *   generator: () => ({ next: () => ({ f: "draw", value: null }) }),
 *   invoke: (_operation, { call }) => Effect.map(call(Tickets.draw, {}), ({ ticket }) => ticket),
 *   check: (operations) =>
 *     Array.from(Map.groupBy(operations, ({ ended }) => ended?.output))
 *       .filter(([ticket, drawn]) => ticket !== undefined && drawn.length > 1)
 *       .map(([ticket, drawn]) => ({
 *         name: "drawn-twice",
 *         message: `Ticket ${ticket} was drawn ${drawn.length} times.`,
 *         operations: drawn.flatMap(({ entries }) => entries)
 *       }))
 * })
 * ```
 */
export const make = <Op extends CustomInvocation, Output>(
  options: Options<Op, Output>
): Workload<Invocation, Generator, Results> => ({
  name: options.name,
  rpcs: options.rpcs,
  functions: options.functions,
  isConditional: true,
  results: Results,
  generator: (settings, random) => {
    const { next } = options.generator(settings, random)
    return {
      next: (thread) => {
        const { f, value }: CustomInvocation = next(thread)
        return { f, value }
      }
    }
  },
  client: (connection) => ({
    invoke: (operation) =>
      Effect.map(options.invoke(operation as unknown as Op, connection), (output) => ({
        type: "ok",
        value: [operation.value, output]
      }))
  }),
  onError: withErrors(new Set(options.reads)),
  check: (history) => {
    const anomalies = options.check(operationsOf(history))
    const types = [...new Set(anomalies.map(({ name }) => name))]
    const validity = types.length === 0 || (types.every((name) => name === undecided) ? "unknown" : false)
    return Verdict.make({ validity, anomalyTypes: types }, { anomalies })
  }
})

/** The name of an anomaly that leaves the validity unknown. */
export const undecided = "undecided"

const operationsOf = <Op, Output>(history: History): ReadonlyArray<CustomOperation<Op, Output>> =>
  calls(history).flatMap((call) => {
    const { completion, invocation } = call
    const input = { f: invocation.f, value: invocation.value } as Op
    const ended =
      completion?.type === "ok"
        ? { at: completion.index, output: (completion.value as [unknown, Output])[1] }
        : undefined
    return completion?.type === "fail" ? [] : { input, began: invocation.index, ended, entries: entries(call) }
  })
