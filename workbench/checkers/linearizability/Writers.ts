/** Answers the question that a misfit raises: the value was written, so why can the operation not find it? */
import type { Call } from "../../record/History.ts"
import type { Content, Input, ObjectOperation, Output } from "./SequentialObject.ts"

type RegisterOperation = ObjectOperation<Input, Output> & { readonly call: Call }

/**
 * - `source`: the last write of the value that the misfit found. An acknowledged write is preferred.
 * - `latest`: the last acknowledged write of another value. A write that ended before the misfit began is preferred.
 * - `order`: why `source` must have come before `latest`, if that is simple. It either ended before `latest` began, or
 *   is a cas that found a value which cannot have been written after `latest`.
 * - `pending`: a write of the same value as `source` that began after `latest`, and was never acknowledged.
 * - `seen`: the reads that show when a write had taken effect, if its acknowledgement came too late for that or never.
 */
export interface Writers<Operation> {
  readonly source: Operation | undefined
  readonly latest: Operation | undefined
  readonly order: "time" | "found" | undefined
  readonly pending: Operation | undefined
  readonly seen: ReadonlyArray<Operation>
}

export const of = <Operation extends RegisterOperation>(
  misfit: Operation,
  operations: ReadonlyArray<Operation>
): Writers<Operation> => {
  const found = foundBy(misfit)
  const writes = operations.filter(
    (each) =>
      each !== misfit && each.began < endOf(misfit) && writtenBy(each) !== undefined && each.ended?.output !== "refused"
  )
  const acknowledged = writes
    .filter(({ ended }) => ended !== undefined)
    .toSorted((left, right) => endOf(left) - endOf(right))
  const isSource = (each: Operation) => writtenBy(each) === found
  const source = acknowledged.findLast(isSource) ?? writes.findLast(isSource)
  const others = acknowledged.filter((each) => !isSource(each))
  const latest =
    others.findLast((each) => endOf(each) < misfit.began) ?? others.findLast((each) => endOf(each) < endOf(misfit))
  const order = source?.ended && latest && orderOf(source, latest, writes)
  const pending = writes.findLast((each) => isSource(each) && !each.ended && each.began > (latest?.began ?? -1))
  const isReplaced = source === undefined ? found !== undefined : order !== undefined && pending === undefined
  const isProved = isReplaced && latest !== undefined && endOf(latest) < misfit.began
  return { source, latest, order, pending, seen: isProved ? [] : decidingReads(misfit, operations, pending ?? source) }
}

/**
 * The reads among two operations: the last one that shows another value before the misfit, and the last one before it
 * that shows the misfit's value. The second is needed only if `source` had not been acknowledged by then.
 */
const decidingReads = <Operation extends RegisterOperation>(
  misfit: Operation,
  operations: ReadonlyArray<Operation>,
  source: Operation | undefined
): ReadonlyArray<Operation> => {
  const found = foundBy(misfit)
  const before = ({ began }: Operation): ReadonlyArray<Operation> =>
    operations.filter((each) => endOf(each) < began && each.ended!.output !== "refused")
  const other = before(misfit).findLast((each) => (writtenBy(each) ?? foundBy(each)) !== found)
  if (other === undefined || (source !== undefined && endOf(other) < source.began)) {
    return []
  }
  const isSourceOpen = source !== undefined && endOf(source) > other.began
  const own = isSourceOpen ? before(other).findLast((each) => foundBy(each) === found) : undefined
  return [own !== undefined && endOf(own) > source!.began ? own : undefined, other].filter(
    (each): each is Operation => each?.input.f === "read"
  )
}

const orderOf = (source: RegisterOperation, latest: RegisterOperation, writes: ReadonlyArray<RegisterOperation>) => {
  if (endOf(source) < latest.began) {
    return "time"
  }
  const needed = foundBy(source)
  const mayFollow = (each: RegisterOperation) =>
    each !== source && writtenBy(each) === needed && endOf(each) > latest.began && each.began < endOf(source)
  return needed === undefined || writes.some(mayFollow) ? undefined : "found"
}

const endOf = ({ ended }: RegisterOperation): number => ended?.at ?? Number.POSITIVE_INFINITY

/** The content that a read or a successful cas found. */
export const foundBy = ({ ended, input }: RegisterOperation): Content | undefined =>
  input.f === "read"
    ? (ended?.output as Content)
    : input.f === "cas" && ended?.output === "done"
      ? input.from
      : undefined

export const writtenBy = ({ input }: Pick<RegisterOperation, "input">): Content | undefined =>
  input.f === "write" ? input.value : input.f === "cas" ? input.to : undefined
