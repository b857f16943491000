import { type History, type Operation, pairs } from "../record/History.ts"

/**
 * In a history of transactions, gives each invocation the steps of its completion. Another tool may run interactive
 * transactions, whose invocations have only the steps and values that were known at their beginning.
 */
export const withFinalSteps = (history: History): History => {
  const counterparts = pairs(history)
  return history.map((entry) => {
    const steps = entry.type === "invoke" ? stepsOf(counterparts.get(entry)) : []
    return steps.length === 0 ? entry : { ...entry, value: steps.map(asRequested) }
  })
}

/** Empty if the transaction has no completion, or if the tool has left out its value. */
const stepsOf = (completion: Operation | undefined): ReadonlyArray<unknown> =>
  Array.isArray(completion?.value) ? completion.value : []

const asRequested = (step: unknown): unknown => (Array.isArray(step) && step[0] === "r" ? ["r", step[1], null] : step)
