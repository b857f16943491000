/**
 * The `g-counter` and `pn-counter` workloads: clients add to a counter, and every node must eventually return the sum.
 * In `pn-counter` clients also subtract.
 *
 * After `maelstrom.workload.pn-counter` and `maelstrom.workload.g-counter`.
 */
import { Effect, Predicate, Schema } from "effect"
import { Counter } from "../../../src/protocol/WorkloadCalls.ts"
import { isFinalRead, unansweredFinalReads } from "../checkers/FinalReads.ts"
import { type Anomaly, type CheckOptions, Validity } from "../checkers/Verdict.ts"
import * as Verdict from "../checkers/Verdict.ts"
import { accepting, guarded } from "../clients/Replies.ts"
import * as IntegerRanges from "../collections/IntegerRanges.ts"
import { found } from "../findings/Finding.ts"
import {
  type ClientOperation,
  clientOperations,
  type History,
  invocations,
  nodeName,
  type Operation,
  pairs
} from "../history/History.ts"
import { isExactNumber } from "../json/ExactNumber.ts"
import * as Integer from "../json/Integer.ts"
import * as JepsenKeys from "../json/JepsenKeys.ts"
import { canonical } from "../json/JsonValue.ts"
import * as Draw from "../simulation/Draw.ts"
import { exceptions } from "./Completions.ts"
import { finalRead, type Read } from "./Generators.ts"
import type { Completion, Generator, Invocation, Workload } from "./Workload.ts"

/** Adds -5 to 4. */
export interface Add extends Invocation {
  readonly f: "add"
  readonly value: number
}

type CounterInvocation = Add | Read

/** `acceptable`: the sums that are right, as ranges with both ends included. */
export const Results = JepsenKeys.struct({
  validity: Validity,
  errors: Schema.NullOr(Schema.Array(JepsenKeys.JepsenOperation)),
  finalReads: Schema.Array(Schema.Unknown),
  acceptable: Schema.Array(Schema.Tuple([Schema.Number, Schema.Number]))
})
export interface Results extends Schema.Schema.Type<typeof Results> {}

const is64Bits = (value: Integer.Integer) => value >= -(2n ** 63n) && value < 2n ** 63n

/** The calls, with the replies that clients accept. Maelstrom's client throws if the value has more than 64 bits. */
export const calls = {
  add: accepting(Counter.add, {}),
  read: accepting(Counter.read, {
    value: guarded(
      (json): json is Integer.Json => Integer.isInteger(json) && is64Bits(Integer.fromJson(json)),
      "an integer of 64 bits"
    )
  })
}

/** A counter whose clients only send the operations that `accept` lets through. */
const counter = (
  name: string,
  accept: (operation: CounterInvocation) => boolean
): Workload<CounterInvocation, Generator<CounterInvocation>, Results> => ({
  name,
  summary: "A counter: every node eventually returns the sum of all additions.",
  rpcs: Counter,
  functions: ["add", "read"],
  misfit: ({ f, type, value }) =>
    type === (f === "add" ? "invoke" : "ok") && !(Predicate.isNumber(value) || isExactNumber(value))
      ? "a number"
      : undefined,
  results: Results,

  generator: (_options, random) => ({
    next: () => {
      for (;;) {
        const operation: CounterInvocation =
          Draw.pick(random, ["add", "read"]) === "add"
            ? { f: "add", value: Draw.integerBelow(random, 10) - 5 }
            : { f: "read", value: null }
        if (accept(operation)) {
          return operation
        }
      }
    }
  }),

  finalGenerator: finalRead,

  added: ({ f, value }) => (f === "add" ? Number(value) : undefined),

  isUnsettled: (history) => {
    const operations = clientOperations(history)
    const answers = new Set(operations.filter(isFinalRead).map(({ value }) => canonical(value)))
    return answers.size > 1 && operations.some(isUnknownAddition)
  },

  client: (connection) => ({
    invoke: (operation) =>
      operation.f === "add"
        ? Effect.as(connection.call(calls.add, { delta: operation.value }), { type: "ok" as const })
        : Effect.map(connection.call(calls.read, {}), ({ value }): Completion => ({ type: "ok", value }))
  }),

  onError: exceptions,

  /** Every final read must be the sum of all acknowledged additions and any of those with unknown outcome. */
  check: (history, options) => {
    const operations = clientOperations(history)
    const acceptable = possibleSums(operations)
    const finalReads = operations.filter(isFinalRead)
    const errors = finalReads.filter(({ value }) => !IntegerRanges.contains(acceptable, value))
    return Verdict.make(
      {
        validity: errors.length === 0,
        errors: errors.length === 0 ? null : errors,
        finalReads: finalReads.map(({ value }) => value),
        acceptable
      },
      {
        // A proof would need every addition. The read alone shows what is wrong.
        anomalies: errors.map((read) =>
          found({ kind: "final-read-unacceptable", ...totalOf(read, options), expected: acceptable }, [read])
        ),
        warnings: warnings(history, new Set(errors), options)
      }
    )
  }
})

/** Adds and reads are equally likely. */
export const pnCounter = counter("pn-counter", () => true)

/**
 * Like {@link pnCounter}, without negative adds. Maelstrom draws those too and throws them away, so there are two reads
 * for every add.
 */
export const gCounter = counter("g-counter", ({ f, value }) => f === "read" || value >= 0)

/** What an operation adds to the counter: 0 for reads. */
const deltaOf = ({ f, value }: ClientOperation): number => (f === "add" && Predicate.isNumber(value) ? value : 0)

const isUnknownAddition = ({ f, type }: ClientOperation): boolean => f === "add" && type === "info"

const possibleSums = (operations: ReadonlyArray<ClientOperation>): IntegerRanges.IntegerRanges => {
  const acknowledged = operations.filter(({ type }) => type === "ok").reduce((sum, add) => sum + deltaOf(add), 0)
  return operations
    .filter(({ type }) => type === "info")
    .reduce((sums, add) => IntegerRanges.withShifted(sums, deltaOf(add)), IntegerRanges.of(acknowledged))
}

const totalOf = (read: ClientOperation, options: CheckOptions) => ({
  node: nodeName(read, options),
  returned: read.value
})

/** Finds bugs, except for those of reads in `known`, which the verdict already calls wrong. */
type Search = (history: History, known: ReadonlySet<ClientOperation>, options: CheckOptions) => ReadonlyArray<Anomaly>

/** Bugs that the acceptable sums do not show. */
const warnings: Search = (history, known, options) => {
  const onlyGrows = invocations(history).every((operation) => deltaOf(operation) >= 0)
  return [
    ...impossibleReads(history, known, options),
    ...(onlyGrows ? setbacks(history, known, options) : []),
    ...disagreements(history, known, options),
    ...unansweredFinalReads(history, options)
  ]
}

/**
 * With more ranges than this, the sums are approximated by one range, which can only hide a bug. Unusual additions then
 * cost no time.
 */
const maxRanges = 1000

const impossibleReads: Search = (history, known, options) => {
  const counterparts = pairs(history)
  const anomalies: Array<Anomaly> = []
  let possible = IntegerRanges.of(0)
  for (const operation of clientOperations(history)) {
    if (operation.type === "invoke" && counterparts.get(operation)?.type !== "fail") {
      possible = coarsened(IntegerRanges.withShifted(possible, deltaOf(operation)))
    } else if (operation.f === "read" && operation.type === "ok" && !known.has(operation)) {
      if (!IntegerRanges.contains(possible, operation.value)) {
        anomalies.push(found({ kind: "impossible-read", ...totalOf(operation, options) }, [operation]))
      }
    }
  }
  return anomalies
}

const coarsened = (ranges: IntegerRanges.IntegerRanges): IntegerRanges.IntegerRanges => {
  const [first, last] = [ranges[0], ranges.at(-1)]
  return ranges.length > maxRanges && first !== undefined && last !== undefined ? [[first[0], last[1]]] : ranges
}

// A read that began after another one ended must not return less, whatever other reads returned in between.
const setbacks: Search = (history, known, options) => {
  const counterparts = pairs(history)
  const greatest = new Map<string, NumericRead>()
  const before = new Map<Operation, NumericRead>()
  const anomalies = new Map<NumericRead, Anomaly>()
  for (const operation of clientOperations(history).filter(({ f }) => f === "read")) {
    const node = nodeName(operation, options)
    const highest = greatest.get(node)
    if (operation.type === "invoke" && highest !== undefined) {
      before.set(operation, highest)
    }
    if (!isNumericRead(operation) || known.has(operation)) {
      continue
    }
    const invocation = counterparts.get(operation)
    const earlier = invocation && before.get(invocation)
    if (
      invocation !== undefined &&
      earlier !== undefined &&
      operation.value < earlier.value &&
      !anomalies.has(earlier)
    ) {
      const finding = { kind: "went-back", node, returned: operation.value, before: earlier.value } as const
      anomalies.set(earlier, found(finding, [earlier, invocation, operation]))
    }
    if (highest === undefined || operation.value > highest.value) {
      greatest.set(node, operation)
    }
  }
  return [...anomalies.values()]
}

type NumericRead = ClientOperation & { readonly value: number }

const isNumericRead = (operation: ClientOperation): operation is NumericRead =>
  operation.f === "read" && operation.type === "ok" && Predicate.isNumber(operation.value)

// If one total only replaced the other, an addition of unknown outcome may have appeared meanwhile.
const disagreements: Search = (history, known, options) => {
  const counterparts = pairs(history)
  const reads = clientOperations(history).filter((operation) => isFinalRead(operation) && !known.has(operation))
  const values = [...Map.groupBy(reads, ({ value }) => canonical(value)).values()].map((equal) => ({
    first: equal[0]!,
    lastBegan: Math.max(...equal.map((read) => counterparts.get(read)?.index ?? read.index))
  }))
  const operations = values
    .filter((one) =>
      values.some((other) => one.first.index < other.lastBegan && other.first.index < one.lastBegan && one !== other)
    )
    .map(({ first }) => first)
  const totals = operations.map((read) => totalOf(read, options))
  return operations.length === 0 ? [] : [found({ kind: "totals-disagree", reads: totals }, operations)]
}
