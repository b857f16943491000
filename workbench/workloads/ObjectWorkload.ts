/**
 * Makes a workload from a model: clients use a distributed object, and their results must be linearizable.
 *
 * For a service that must behave like a single object in one place: a lock, a queue, a counter that is never stale. For
 * a weaker promise, state an invariant with `CustomWorkload`.
 */
import type * as Verdict from "../checkers/Verdict.ts"
import { found } from "../checkers/findings/Finding.ts"
import { linearize } from "../checkers/linearizability/Linearizability.ts"
import { refutation } from "../checkers/linearizability/refutation.ts"
import type { SequentialObject } from "../checkers/linearizability/SequentialObject.ts"
import * as CustomWorkload from "./CustomWorkload.ts"
import type { Generator, Invocation, Workload } from "./Workload.ts"

/** The operations of the clients, and the object that they should see. */
export interface Options<State, Op extends CustomWorkload.CustomInvocation, Output> extends CustomWorkload.Clients<
  Op,
  Output
> {
  /** How a single object answers one operation after the other. */
  readonly object: SequentialObject<State, Op, Output>

  /** The name of the object that an operation uses, if there are several. Each object is checked separately. */
  readonly key?: (operation: Op) => string
}

/** Makes the workload. */
export const make = <State, Op extends CustomWorkload.CustomInvocation, Output>({
  key = () => "",
  object,
  ...clients
}: Options<State, Op, Output>): Workload<Invocation, Generator, CustomWorkload.Results> =>
  CustomWorkload.make({
    ...clients,
    check: (operations) =>
      [...Map.groupBy(operations, ({ input }) => key(input))].flatMap(([name, all]) => judge(name, object, all))
  })

/**
 * Judges one object. The proof has the operation that fits nowhere, the operation that led to each possible state, and
 * those without which the rest would be linearizable.
 */
const judge = <State, Op extends CustomWorkload.CustomInvocation, Output>(
  name: string,
  object: SequentialObject<State, Op, Output>,
  all: ReadonlyArray<CustomWorkload.CustomOperation<Op, Output>>
): ReadonlyArray<Verdict.Anomaly> => {
  const outcome = linearize(object, all)
  if (outcome.verdict === "linearizable") {
    return []
  }
  if (outcome.verdict === "unknown") {
    return [found({ kind: "undecided-object", object: name })]
  }
  const { misfit, possible } = outcome
  const { ended, input } = misfit
  const states = possible.map(({ state }) => state)
  const last = [...new Set(possible.slice(0, 3).flatMap(({ order }) => order.slice(-1))), misfit]
  const shown =
    refutation(object, { misfit, shown: last, operations: all }) ?? all.filter(({ began }) => began < ended!.at)
  const facts = { object: name, f: input.f, input: input.value, output: ended?.output, entry: ended!.at, states }
  const operations = [...new Set(shown.flatMap(({ entries }) => entries))].toSorted((a, b) => a.index - b.index)
  return [found({ kind: "nonlinearizable-object", ...facts }, operations)]
}
