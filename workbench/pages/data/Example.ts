/**
 * The example that a run without anomalies shows: the early value that took longest to reach all nodes, or else a write
 * and a later request at another node.
 */
import { type Evidence, select, type Setting } from "../../explain/Evidence.ts"
import { type Call, calls as callsOf, entries, nodeName } from "../../record/History.ts"

/** The first `atMost` writes of values without a key, each with the time in nanoseconds at which a node received it. */
export const spreads = (setting: Setting, atMost = Number.POSITIVE_INFINITY) => {
  const isSpread = ({ invocation }: Call) => {
    const written = isWrite(invocation.f) ? (setting.workload.written?.(invocation) ?? []) : []
    return written.length === 1 && written[0]!.key === undefined
  }
  const writes = callsOf(setting.history).filter(isSpread).slice(0, atMost)
  // Each write gets a proof with its own name, because `select` merges similar proofs.
  const proofs = writes.map((call, index) => proof(String(index), [call]))
  return select(proofs, setting).flatMap(({ life, name }) =>
    life === undefined || life.key !== undefined ? [] : [{ write: writes[Number(name)]!, had: life.had }]
  )
}

/** The messages of the example, in the form of a proof. Undefined if the run has no successful operation. */
export const make = (run: Setting): Evidence | undefined => {
  const beginning = beginningOf(run)
  const early = spreads(beginning, maxExamined)
  const whole = early.filter(({ had }) => had.length === run.nodeCount)
  // All values may take longer than the beginning to spread. Then the example is the first value of the whole run.
  const isSlow = early.length > 0 && whole.length === 0
  const setting = isSlow ? run : beginning
  const done = callsOf(setting.history).filter(({ completion }) => completion?.type === "ok")
  const arrivals = (isSlow ? spreads(run, 1) : whole)
    .filter(({ write }) => write.completion?.type === "ok")
    .map(({ had, write }) => {
      const [node, at] = had.reduce((last, next) => (next[1] > last[1] ? next : last))
      return { write, node, took: at - write.invocation.time }
    })
  const slowest = arrivals.toSorted((left, right) => right.took - left.took)[0]
  if (slowest !== undefined) {
    const read = done.findLast(
      ({ invocation }) => !isWrite(invocation.f) && nodeName(invocation, setting) === slowest.node
    )
    return select([proof("spread", read === undefined ? [slowest.write] : [slowest.write, read])], setting)[0]
  }
  const first = done.find(({ invocation }) => isWrite(invocation.f)) ?? done[0]
  if (first === undefined) {
    return undefined
  }
  const node = nodeName(first.invocation, setting)
  const others = done.filter((call) => call !== first && call.invocation.time >= first.completion!.time)
  const isElsewhere = ({ invocation }: Call) => nodeName(invocation, setting) !== node
  const second =
    others.find((call) => isElsewhere(call) && call.invocation.f !== first.invocation.f) ??
    others.find(isElsewhere) ??
    others[0]
  return select([proof("exchange", second === undefined ? [first] : [first, second])], setting)[0]
}

/** Every run has a report, and finding the slowest of thousands of values would take longer than the run itself. */
const maxExamined = 20

/** The beginning of a long run, which is enough for an example. */
const beginningOf = (run: Setting): Setting => {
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

const proof = (name: string, calls: ReadonlyArray<Call>) => ({
  name,
  message: "",
  operations: calls.flatMap(entries)
})

const isWrite = (f: string): boolean => !/^(read|poll|list)/.test(f)
