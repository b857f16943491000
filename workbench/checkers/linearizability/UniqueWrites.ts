/**
 * Decides without a search whether a register is linearizable, if every write has a unique value.
 *
 * A read then shows which write it saw. All operations on one value take place in a row, so only the order of the
 * values is open. Value v must come before value w if an operation on v ended before an operation on w began. The
 * register is linearizable unless two values would each have to come before the other (Gibbons, Korach, "Testing
 * Shared Memories", 1997). The only cost is sorting, however many operations are concurrent.
 */
import { firstWhere } from "../../data/Sorted.ts"
import type { Content, Input, ObjectOperation, Output } from "./SequentialObject.ts"

/**
 * Selects the operations that decide whether a register is linearizable: a few contradictory operations, or none if
 * it is linearizable. If a value was written twice, or set by a compare-and-set, the result is all operations, since
 * only a search can decide then.
 */
export const decisive = <Operation extends ObjectOperation<Input, Output>>(
  operations: ReadonlyArray<Operation>
): ReadonlyArray<Operation> => {
  const uses = usesOf(operations)
  if (uses === undefined) {
    return operations
  }
  const impossible = uses.find(
    ({ ended, isInitial, writes: [write] }) => !isInitial && (write === undefined || ended < write.began)
  )
  if (impossible !== undefined) {
    return operationsOf(impossible)
  }
  return (conflictAmong(uses) ?? []).flatMap(operationsOf)
}

/**
 * All operations on one value.
 *
 * - `isInitial`: whether it is the initial content of the register, which was in place before all operations.
 * - `ended`: when the `first` operation ended.
 * - `began`: when the `last` operation began.
 */
interface Use<Operation> {
  readonly isInitial: boolean
  readonly writes: ReadonlyArray<Operation>
  readonly ended: number
  readonly first: Operation | undefined
  readonly began: number
  readonly last: Operation
}

/** The uses of all values, except for those that were certainly not written. Undefined if the values are not unique. */
const usesOf = <Operation extends ObjectOperation<Input, Output>>(
  operations: ReadonlyArray<Operation>
): ReadonlyArray<Use<Operation>> | undefined => {
  const byValue = Map.groupBy(operations, ({ ended, input }) =>
    input.f === "write" ? input.value : (ended?.output as Content)
  )
  const uses = Array.from(byValue, ([value, ofValue]): Use<Operation> => {
    const isInitial = value === "nothing"
    const byEnd = ofValue.toSorted((left, right) => endOf(left) - endOf(right))
    const last = ofValue.reduce((latest, next) => (next.began > latest.began ? next : latest))
    return {
      isInitial,
      writes: ofValue.filter(({ input }) => input.f === "write"),
      ended: isInitial ? -Infinity : endOf(byEnd[0]!),
      first: isInitial ? undefined : byEnd[0],
      began: last.began,
      last
    }
  })
  // A write of unknown outcome that no read returned may not have taken place.
  return operations.some(({ input }) => input.f === "cas") || uses.some(({ writes }) => writes.length > 1)
    ? undefined
    : uses.filter(({ ended }) => ended < Infinity)
}

const endOf = ({ ended }: ObjectOperation<Input, Output>): number => ended?.at ?? Infinity

/** Two values each of which would have to come before the other. */
const conflictAmong = <Operation>(uses: ReadonlyArray<Use<Operation>>): ReadonlyArray<Use<Operation>> | undefined => {
  // The time between the first end and the last beginning, in which the register must have held the value throughout.
  const held = uses.filter(({ began, ended }) => ended < began).toSorted((left, right) => left.ended - right.ended)
  const overlapping = held.findIndex((use, index) => index > 0 && use.ended < held[index - 1]!.began)
  if (overlapping !== -1) {
    return held.slice(overlapping - 1, overlapping + 1)
  }
  // All operations on any other value are concurrent, so that value needs a moment between the last beginning and the
  // first end.
  for (const use of uses.filter(({ began, ended }) => began < ended)) {
    const around = held[firstWhere(held, ({ ended }) => ended >= use.began) - 1]
    if (around !== undefined && use.ended < around.began) {
      return [around, use]
    }
  }
  return undefined
}

const operationsOf = <Operation>({ first, last, writes }: Use<Operation>): ReadonlyArray<Operation> =>
  [...new Set([...writes, first, last])].filter((operation) => operation !== undefined)
