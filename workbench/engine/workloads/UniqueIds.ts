/**
 * The `unique-ids` workload: the cluster generates ids, and must never return the same id twice.
 *
 * After `maelstrom.workload.unique-ids`.
 */
import { Effect, Schema } from "effect"
import { UniqueIds } from "../../../src/protocol/WorkloadCalls.ts"
import { Validity } from "../checkers/Verdict.ts"
import * as Verdict from "../checkers/Verdict.ts"
import { accepting, anything } from "../clients/Replies.ts"
import { found } from "../findings/Finding.ts"
import { type ClientOperation, completions, invocations, nodeName } from "../history/History.ts"
import * as JepsenKeys from "../json/JepsenKeys.ts"
import { label, order } from "../json/JsonValue.ts"
import { ValueIndex } from "../json/JsonValue.ts"
import { withErrors } from "./Completions.ts"
import type { Completion, Generator, Invocation, Workload } from "./Workload.ts"

/** It completes with the id. */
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
   * After `jepsen.checker/unique-ids`. Ids may be of any type, and ids of different types are different. Unlike
   * Maelstrom's checker, this one can also order ids of several types, for `range`.
   */
  check: (history, options) => {
    const attempts = invocations(history).filter(isGenerate)
    const acknowledgements = completions(history)
      .filter(isGenerate)
      .filter(({ type }) => type === "ok")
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
        range: rangeOf(ids.values)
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
  const isRepeated = ({ value }: ClientOperation) => {
    const known = ids.values.length
    ids.add(value)
    return ids.values.length === known
  }
  const repeated = new Set(acknowledgements.filter(isRepeated).map(({ value }) => ids.get(value)))
  // Operations are grouped only if an id is repeated, which hardly ever happens.
  const uses = repeated.size === 0 ? [] : acknowledgements.filter(({ value }) => repeated.has(ids.get(value)))
  return Array.from(
    Map.groupBy(uses, ({ value }) => ids.get(value)!),
    ([id, operations]) => ({ id: ids.values[id], operations })
  )
}

const byId = (left: Duplicate, right: Duplicate) => order(left.id, right.id)

const maxReported = 48

// Of equally frequent ids Jepsen keeps the greatest, and it lists what it keeps by id.
const mostFrequent = (duplicates: ReadonlyArray<Duplicate>): ReadonlyArray<Duplicate> =>
  duplicates
    .toSorted((left, right) => left.operations.length - right.operations.length)
    .slice(-maxReported)
    .toSorted(byId)

const rangeOf = (ids: ReadonlyArray<unknown>): readonly [least: unknown, greatest: unknown] => {
  let least: unknown = ids[0] ?? null
  let greatest = least
  for (const id of ids) {
    least = order(id, least) < 0 ? id : least
    greatest = order(id, greatest) > 0 ? id : greatest
  }
  return [least, greatest]
}
