/**
 * Makes a workload from a model: clients use a distributed object, and their results must be linearizable.
 *
 * For a service that must behave like a single object in one place: a lock, a queue, a counter that is never stale. For
 * a weaker promise, state an invariant with `CustomWorkload`.
 */
import type * as Verdict from "../checkers/Verdict.ts"
import { append } from "../collections/MultiMap.ts"
import { canonical } from "../json/JsonValue.ts"
import { linearize, type Outcome } from "../linearizability/Linearizability.ts"
import type { SequentialObject } from "../linearizability/SequentialObject.ts"
import * as CustomWorkload from "./CustomWorkload.ts"
import type { Generator, Invocation, Workload } from "./Workload.ts"

/** The operations of the clients, and the object that they should see. */
export interface Options<State, Op extends CustomWorkload.CustomInvocation, Output> extends CustomWorkload.Clients<
  Op,
  Output
> {
  /** How a single object answers one operation after the other. */
  readonly object: SequentialObject<State, Op, Output>

  /** The name of the object that an operation uses, if there are several. Each is checked separately. */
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
    check: (operations) => {
      const byObject = new Map<string, Array<CustomWorkload.CustomOperation<Op, Output>>>()
      for (const operation of operations) {
        append(byObject, key(operation.input), operation)
      }
      return Array.from(byObject, ([name, all]) => explain(name, linearize(object, all))).flat()
    }
  })

/** Names the operation that fits nowhere, and for each possible state of the object the operation that led to it. */
const explain = <State, Op extends CustomWorkload.CustomInvocation, Output>(
  name: string,
  outcome: Outcome<State, CustomWorkload.CustomOperation<Op, Output>>
): ReadonlyArray<Verdict.Anomaly> => {
  if (outcome.verdict === "linearizable") {
    return []
  }
  const of = name === "" ? "" : ` of ${name}`
  if (outcome.verdict === "unknown") {
    const message = `The operations${of} have too many possible orders to search through. Fewer clients would help.`
    return [{ name: CustomWorkload.undecided, message, operations: [] }]
  }
  const { misfit, possible } = outcome
  const { ended, input } = misfit
  const states = possible.map(({ state }) => canonical(state)).join(" or ")
  const shown = [...possible.slice(0, 3).flatMap(({ order }) => order.slice(-1)), misfit]
  return [
    {
      name: "nonlinearizable",
      message:
        `${input.f}${of} with ${canonical(input.value)}, answered with ${canonical(ended?.output)}, fits nowhere ` +
        `(${ended?.at}): the state before it was ${states}.`,
      operations: [...new Set(shown.flatMap(({ entries }) => entries))].toSorted((a, b) => a.index - b.index)
    }
  ]
}
