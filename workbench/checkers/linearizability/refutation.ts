/** Completes the excerpt that is shown as a proof, so that it is not linearizable by itself. */
import { linearize } from "./Linearizability.ts"
import type { ObjectOperation, SequentialObject } from "./SequentialObject.ts"

/** The operation that fits nowhere among all `operations`, and the `shown` operations, which include it. */
interface Excerpt<Operation> {
  readonly misfit: Operation
  readonly shown: ReadonlyArray<Operation>
  readonly operations: ReadonlyArray<Operation>
}

/**
 * Returns `shown` if it is not linearizable. Otherwise it adds recent operations until `misfit` is again the first
 * operation that fits nowhere, and keeps only those that are needed for that. Undefined if no short search finds any.
 */
export const refutation = <State, Input, Output, Operation extends ObjectOperation<Input, Output>>(
  object: SequentialObject<State, Input, Output>,
  { misfit, operations, shown }: Excerpt<Operation & ObjectOperation<Input, Output>>
): ReadonlyArray<Operation> | undefined => {
  const misfitWith = (more: ReadonlyArray<Operation>): Operation | undefined => {
    const result = linearize(object, [...shown, ...more], { maxBytes })
    return result.verdict === "not-linearizable" ? result.misfit : undefined
  }
  if (misfitWith([]) !== undefined) {
    return shown
  }
  // If another operation fits nowhere, the excerpt merely lacks the operation that explains its result.
  const suffices = (more: ReadonlyArray<Operation>): boolean => misfitWith(more) === misfit
  const others = operations
    .filter((each) => each.began < misfit.ended!.at && !shown.includes(each))
    .toSorted((left, right) => (left.ended?.at ?? left.began) - (right.ended?.at ?? right.began))
  for (let count = 1; count < 2 * others.length; count *= 2) {
    if (suffices(others.slice(-count))) {
      return [...shown, ...reduced(others.slice(-count), count, suffices)]
    }
  }
  return undefined
}

/** Removes runs of `length` elements while the rest `suffices`, and then shorter runs, until each element is needed. */
const reduced = <A>(
  all: ReadonlyArray<A>,
  length: number,
  suffices: (some: ReadonlyArray<A>) => boolean
): ReadonlyArray<A> => {
  let kept = all
  for (let at = 0; at < kept.length;) {
    const fewer = kept.toSpliced(at, length)
    if (suffices(fewer)) {
      kept = fewer
    } else {
      at += length
    }
  }
  return length === 1 && kept === all ? kept : reduced(kept, Math.ceil(length / 2), suffices)
}

/** 1 MiB, which takes a search less than a tenth of a second. */
const maxBytes = 2 ** 20
