/**
 * The `unique-ids` workload: the cluster generates ids, and must never return the same id twice.
 *
 * After `maelstrom.workload.unique-ids`.
 */
import { Array as Arrays, Effect, Schema } from "effect"
import { UniqueIds } from "../../src/protocol/WorkloadCalls.ts"
import { Validity } from "../checkers/Verdict.ts"
import * as Verdict from "../checkers/Verdict.ts"
import { accepting, anything } from "../world/clients/Replies.ts"
import { found } from "../checkers/findings/Finding.ts"
import { type ClientOperation, completions, invocations, nodeName } from "../record/History.ts"
import * as JepsenKeys from "../record/JepsenKeys.ts"
import { label, order, ValueIndex } from "../data/JsonValue.ts"
import { withErrors } from "./Completions.ts"
import type { Completion, Generator, Invocation, Workload } from "./Workload.ts"

/** Requests an id, and completes with that id. */
export interface GenerateInvocation extends Invocation {
  readonly f: "generate"
  readonly value: null
}

/** `duplicated`: up to 48 ids with the number of times each was returned. `range`: the least and the greatest id. */
export const Results = JepsenKeys.struct({
  validity: Validity,
  attemptedCount: Schema.Int,
  acknowledgedCount: Schema.Int,
  duplicatedCount: Schema.Int,
  duplicated: Schema.Record(Schema.String, Schema.Int),
  range: Schema.Tuple([Schema.Unknown, Schema.Unknown])
})
export interface Results extends Schema.Schema.Type<typeof Results> {}

/** The calls, with the replies that clients accept. */
export const calls = { generate: accepting(UniqueIds.generate, { id: anything }) }

export const workload: Workload<GenerateInvocation, Generator<GenerateInvocation>, Results> = {
  name: "unique-ids",
  summary: "Every node generates ids, and no id is ever generated twice.",
  rpcs: UniqueIds,
  functions: ["generate"],
  results: Results,

  generator: () => ({ next: () => ({ f: "generate", value: null }) }),

  client: (connection) => ({
    invoke: () => Effect.map(connection.call(calls.generate, {}), ({ id }): Completion => ({ type: "ok", value: id }))
  }),

  onError: withErrors(new Set()),

  /**
   * After `jepsen.checker/unique-ids`. Ids may be of any type, and ids of different types are different. Unlike in
   * Maelstrom, `range` also works for ids of several types.
   */
  check: (history, options) => {
    const attempts = invocations(history).filter(isGenerate)
    const acknowledgements = completions(history).filter(
      (operation) => isGenerate(operation) && operation.type === "ok"
    )
    const ids = new ValueIndex()
    const duplicates = duplicatesOf(acknowledgements, ids).toSorted(byId)
    const nodesOf = (operations: ReadonlyArray<ClientOperation>) => [
      ...new Set(operations.map((operation) => nodeName(operation, options)))
    ]
    return Verdict.make(
      {
        validity: duplicates.length === 0,
        attemptedCount: attempts.length,
        acknowledgedCount: acknowledgements.length,
        duplicatedCount: duplicates.length,
        duplicated: Object.fromEntries(
          mostFrequent(duplicates).map(({ id, operations }) => [label(id), operations.length])
        ),
        range: Arrays.isArrayNonEmpty(ids.values)
          ? [Arrays.min(ids.values, order), Arrays.max(ids.values, order)]
          : [null, null]
      },
      {
        anomalies: duplicates.map(({ id: value, operations: all }) =>
          found({ kind: "duplicated-id", value, count: all.length, nodes: nodesOf(all) }, all.slice(0, 2))
        ),
        // Maelstrom accepts null as an id.
        warnings: acknowledgements
          .filter(({ value }) => value === null)
          .map((operation) => found({ kind: "null-id", node: nodeName(operation, options) }, [operation]))
      }
    )
  }
}

const isGenerate = ({ f }: ClientOperation): boolean => f === "generate"

/** An id with the operations that returned it, in history order. */
interface Duplicate {
  readonly id: unknown
  readonly operations: ReadonlyArray<ClientOperation>
}

/** Finds the ids that were returned more than once, and adds all ids to `ids`. */
const duplicatesOf = (acknowledgements: ReadonlyArray<ClientOperation>, ids: ValueIndex): ReadonlyArray<Duplicate> => {
  const numberOf = ({ value }: ClientOperation): number => ids.add(value)
  const isRepeated = (operation: ClientOperation): boolean => ids.values.length > numberOf(operation)
  // Hardly any id is repeated, so only the operations of repeated ids are grouped.
  const repeated = new Set(acknowledgements.filter(isRepeated).map(numberOf))
  const uses = repeated.size === 0 ? [] : acknowledgements.filter((operation) => repeated.has(numberOf(operation)))
  return Array.from(Map.groupBy(uses, numberOf), ([number, operations]) => ({ id: ids.values[number], operations }))
}

const byId = (left: Duplicate, right: Duplicate) => order(left.id, right.id)

const maxReported = 48

// Of equally frequent ids, Jepsen keeps the greatest. It lists the kept ids in ascending order.
const mostFrequent = (duplicates: ReadonlyArray<Duplicate>): ReadonlyArray<Duplicate> =>
  duplicates
    .toSorted((left, right) => left.operations.length - right.operations.length)
    .slice(-maxReported)
    .toSorted(byId)
