/** The example that a run without anomalies shows: a write, and a later request at another node. */
import * as Evidence from "../../explain/Evidence.ts"
import * as Spread from "../../explain/Spread.ts"
import { type Call, calls, nodeName } from "../../record/History.ts"

/** Undefined if no operation succeeds in the beginning of the run. */
export const make = (run: Evidence.Setting): Evidence.Evidence | undefined => {
  const setting = beginningOf(run)
  const done = calls(setting.history).filter(({ completion }) => completion?.type === "ok")
  const [spread] = Spread.of(setting, 1)
  const first = spread?.write ?? done.find(({ invocation }) => !/^(read|poll|list)/.test(invocation.f)) ?? done[0]
  if (first === undefined) {
    return undefined
  }
  // A value that spreads is read at the node that it reached last.
  const [last, since = first.completion?.time ?? 0] = spread?.had.toSorted(([, a], [, b]) => a - b).at(-1) ?? []
  const later = done.filter((call) => call !== first && call.invocation.time >= since)
  const nodeOf = ({ invocation }: Call) => nodeName(invocation, setting)
  const elsewhere = later.filter((call) => (last ? nodeOf(call) === last : nodeOf(call) !== nodeOf(first)))
  const second = elsewhere.find(({ invocation }) => invocation.f !== first.invocation.f) ?? elsewhere[0] ?? later[0]
  return Evidence.example(second === undefined ? [first] : [first, second], setting)
}

/** The beginning of a long run, which is enough for an example. Every run has a report, so this has to be quick. */
const beginningOf = (run: Evidence.Setting): Evidence.Setting => {
  const { history, journal = [], originNanos = 0 } = run
  const end = history[entriesOfBeginning]
  return end === undefined
    ? run
    : {
        ...run,
        history: history.slice(0, entriesOfBeginning),
        journal: journal.filter(({ timeNanos }) => timeNanos - originNanos < end.time)
      }
}

/** The number of entries of a history that count as its beginning. */
const entriesOfBeginning = 500
