import { type History, type Operation, pairs } from "../record/History.ts"

/**
 * In a history of transactions, gives each invocation the steps of its completion. Another tool may run interactive
 * transactions, whose invocations have only the steps and values that were known at their beginning.
 */
export const withFinalSteps = (history: History): History => {
  const counterparts = pairs(history)
  return history.map((entry) => {
    const completion = entry.type === "invoke" ? counterparts.get(entry) : undefined
    const steps = stepsOf(completion)
    // After a broken connection, a tool may list only the confirmed steps, although the others have taken effect too.
    const unconfirmed = completion?.type === "info" ? stepsOf(entry).slice(steps.length) : []
    return steps.length === 0 ? entry : { ...entry, value: [...steps, ...unconfirmed].map(asRequested) }
  })
}

type Step = ReadonlyArray<unknown>

/** Empty if the transaction has no completion, or if the tool has left out its steps. */
const stepsOf = (operation: Operation | undefined): ReadonlyArray<Step> =>
  Array.isArray(operation?.value) && operation.value.every(Array.isArray) ? operation.value : []

const asRequested = (step: Step): Step => (step[0] === "r" ? ["r", step[1], null] : step)
