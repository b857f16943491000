/** What is wrong with the total of a counter: the addition that a node forgot, or counts too often. */
import { type Evidence, select, type Setting } from "../../engine/evidence/Evidence.ts"
import { type Call, calls as callsOf, entries, nodeName } from "../../engine/history/History.ts"
import * as FaultsInForce from "../../engine/nemesis/FaultsInForce.ts"

/**
 * The addition that a node forgot, or the one before the first total that is too high, with the total. Undefined if the
 * messages of the problem show more: what happened before the wrong total was read.
 */
export const make = (setting: Setting, problem: Evidence): Evidence | undefined => {
  const began = problem.messages.find(({ message: { src } }) => src.startsWith("c"))
  if (began !== undefined && problem.messages[0] !== began) {
    return undefined
  }
  const found = forgottenAddition(setting, problem) ?? surplus(setting)
  return (
    found && {
      ...select([{ name: "wrong-addition", message: "", operations: found.calls.flatMap(entries) }], setting)[0]!,
      message: found.message
    }
  )
}

interface WrongAddition {
  /** The addition and the total. */
  readonly calls: ReadonlyArray<Call>
  /** What is wrong with the last total. */
  readonly message: string
}

/** What a node has in memory is most likely to be lost just before it crashes. */
const forgottenAddition = (setting: Setting, { operations }: Evidence): WrongAddition | undefined => {
  const done = callsOf(setting.history).filter(({ completion }) => completion?.type === "ok")
  const wrong = done.find(({ completion }) => operations.some(({ index }) => index === completion!.index))
  const sum = done.filter(({ invocation }) => isAdd(invocation)).reduce((sum, call) => sum + deltaOf(call), 0)
  const lack = wrong === undefined ? 0 : sum - totalOf(wrong)
  const crashes = FaultsInForce.crashes(setting.history)
  const forgotten = done.findLast(
    (call) =>
      isAdd(call.invocation) &&
      deltaOf(call) > 0 &&
      deltaOf(call) <= lack &&
      crashes.get(nodeName(call.invocation, setting))?.some((at) => at > call.completion!.time)
  )
  return forgotten && { calls: [forgotten, wrong!], message: `The ${deltaOf(forgotten)} is missing.` }
}

/** In the order of these times, a total comes after all additions that it may contain. */
const possible = ({ completion, invocation }: Call): number => (isAdd(invocation) ? invocation.time : completion!.time)

/**
 * The first total that is higher than all additions until then, and the last addition before it of what is too much.
 */
const surplus = ({ history }: Setting): WrongAddition | undefined => {
  const calls = callsOf(history).filter(({ completion }) => completion?.type !== "fail")
  const added: Array<Call> = []
  let sum = 0
  for (const call of calls
    .filter(({ completion, invocation }) => isAdd(invocation) || completion?.type === "ok")
    .toSorted((left, right) => possible(left) - possible(right))) {
    const surplus = isAdd(call.invocation) ? 0 : totalOf(call) - sum
    if (surplus > 0) {
      const add = added.findLast((each) => deltaOf(each) === surplus) ?? added.at(-1)
      return add && { calls: [add, call], message: `That is ${surplus} too much.` }
    }
    if (isAdd(call.invocation) && deltaOf(call) > 0) {
      added.push(call)
      sum += deltaOf(call)
    }
  }
  return undefined
}

export const deltaOf = ({ invocation }: Call): number => Number(invocation.value)

export const totalOf = ({ completion }: Call): number => Number(completion!.value)

const isAdd = ({ f }: Call["invocation"]): boolean => f === "add"
