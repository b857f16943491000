import { type Call, type History, invocations, pairs } from "../record/History.ts"

/** The operations that meet a condition. Unlike `calls`, it keeps no object for the others, which may be millions. */
export const callsWhere = (history: History, condition: (call: Call) => boolean): ReadonlyArray<Call> => {
  const counterparts = pairs(history)
  const callOf = (invocation: Call["invocation"]): Call => ({ invocation, completion: counterparts.get(invocation) })
  return invocations(history)
    .filter((invocation) => condition(callOf(invocation)))
    .map(callOf)
}
