/** `glomers check`: judges a stored run and prints the verdict. */
import { Clock, Console, Effect, Option, Path, Record, Struct } from "effect"
import type { NodeId } from "../../../../src/protocol/NodeId.ts"
import type { Validity } from "../../../checkers/Verdict.ts"
import { textOf } from "../../../../src/services/Files.ts"
import * as Evidence from "../../../explain/Evidence.ts"
import { check, workloadNames, workloads } from "../../../workloads/Workloads.ts"
import { nodeNames } from "../../flags/nodeNames.ts"
import * as MaelstromResults from "../../../stored-runs/MaelstromResults.ts"
import * as Computation from "../../process/Computation.ts"
import { cannotRun, Invalid } from "../../../plan/CannotRun.ts"
import { build } from "../../../plan/Version.ts"
import { testOptions } from "../../../plan/flags/TestFlags.ts"
import * as FailureText from "../../../plan/FailureText.ts"
import * as ReportTable from "../../../plan/ReportTable.ts"
import * as TestReport from "../../../plan/TestReport.ts"
import type { Input } from "../../flags/CommonFlags.ts"
import type { parameters } from "./command.ts"
import * as StoredRun from "../../../stored-runs/StoredRun.ts"
import * as HistoryOfWorkload from "../../../stored-runs/HistoryOfWorkload.ts"

/** Judges a history and prints the verdict. Fails with `Invalid` if it is not valid. */
export const checkHistory = Effect.fn("checkHistory")(function* (input: Input<typeof parameters>) {
  const { assumed, history, key, lacking, report } = yield* judge(input.run, input, yield* nodeNames(input))
  yield* requireNoEndedNode(history)
  if (key !== undefined) {
    yield* Console.error(`glomers: ${history} has only the operations on key ${key} of a run`)
  }
  if (assumed !== undefined) {
    yield* Console.error(
      `glomers: ${input.run} ${lacking ?? "does not say with which flags it was run"}: all that are not given are ${assumed}`
    )
  }
  // With other flags, a different verdict is expected.
  const hasOtherFlags = Option.isSome(input.consistencyModels) || Option.isSome(input.availability)
  const other = hasOtherFlags ? undefined : yield* disagreement(history, report.results.validity)
  if (other !== undefined) {
    yield* Console.error(`glomers: ${other}`)
  }
  if (input.json) {
    yield* Console.log(TestReport.encode(report))
  } else {
    const details = FailureText.details(report)
    yield* Console.log([...(details === "" ? [] : [details, ""]), ReportTable.table([report])].join("\n"))
  }
  return yield* report.valid ? Effect.void : new Invalid()
})

/**
 * Judges a stored run, ours or Maelstrom's, with its own settings unless others are given. Also returns the history,
 * and the messages if there are problems. Fails with `CannotRun` if there is no history, or if it belongs to another
 * workload.
 */
export const judge = Effect.fn("checkHistory.judge")(function* (
  folder: string,
  given: Partial<Input<typeof parameters>> = {},
  nodeNames: Option.Option<ReadonlyArray<NodeId>> = Option.none()
) {
  const beganMillis = yield* Clock.currentTimeMillis
  const run = yield* StoredRun.find(folder)
  const {
    initialValue = Option.none(),
    strict: isStrict = Option.none(),
    workload: named = Option.none(),
    ...flags
  } = given
  const workload = yield* known(
    folder,
    Option.getOrElse(named, () => run.workload),
    run.lacking
  )
  const history = yield* HistoryOfWorkload.load(run.history, workload, { isExcerpt: run.key !== undefined })
  const strict = Option.getOrElse(isStrict, () => run.strict)
  const hasCount = flags.nodeCount !== undefined && Option.isSome(flags.nodeCount)
  const names = hasCount ? nodeNames : Option.orElse(nodeNames, () => run.nodeNames)
  const options = Struct.pick(testOptions(flags, run.flags, 0, names), ["nodeNames", ...StoredRun.historyOptions])
  const verdict = yield* Computation.run(() =>
    check(workload, history, { ...options, ...Record.getSomes({ initialValue }) })
  )
  // Messages are many times larger than the history, and only needed to explain problems.
  const isClean = verdict.anomalies.length === 0 && verdict.warnings.length === 0
  const path = yield* Path.Path
  const journal = isClean ? Option.none() : yield* StoredRun.messages(path.dirname(run.history), history)
  const setting = {
    ...options,
    ...(Option.isSome(journal) && { journal: journal.value }),
    history,
    workload: workloads[workload]
  }
  // The history of a run that was stopped does not show why.
  const stored = yield* Effect.orElseSucceed(StoredRun.report(path.dirname(run.history)), Option.none)
  const stopped = Option.getOrUndefined(stored)?.anomalies.find(
    ({ name }) => name === "endless-messages" || name === "failed-after-crash"
  )
  const report: TestReport.TestReport = {
    challenge: null,
    workload,
    strategy: null,
    seed: null,
    valid: stopped === undefined && verdict.validity === true && !(strict && verdict.warnings.length > 0),
    wallMillis: (yield* Clock.currentTimeMillis) - beganMillis,
    results: stopped === undefined ? verdict.results : { ...verdict.results, validity: false },
    limits: [],
    strict,
    warnings: stopped === undefined ? Evidence.select(verdict.warnings, setting) : [],
    anomalies: stopped === undefined ? Evidence.select(verdict.anomalies, setting) : [stopped],
    ...build
  }
  return { report, setting, key: run.key, assumed: run.assumed, lacking: run.lacking, history: run.history }
})

const known = Effect.fnUntraced(function* (
  run: string,
  workload: string | undefined,
  lacking = "does not say which workload it is of"
) {
  const problem = workload === undefined ? lacking : `is of ${workload}, which cannot be judged here`
  const expected = `expected --workload, one of: ${workloadNames.join(", ")}`
  return workloadNames.find((name) => name === workload) ?? (yield* cannotRun(`${run} ${problem}: ${expected}`))
})

/** If a node has ended, Maelstrom writes the history and no results. That history may look valid. */
const requireNoEndedNode = Effect.fnUntraced(function* (history: string) {
  const folder = (yield* Path.Path).dirname(history)
  const log = Option.isSome(yield* MaelstromResults.load(folder))
    ? Option.none()
    : yield* textOf(`${folder}/jepsen.log`)
  const [, node, code] = /Node (\S+) crashed with exit status (-?\d+)/.exec(Option.getOrElse(log, () => "")) ?? []
  if (node !== undefined) {
    yield* cannotRun(`${node} exited with code ${code} during the run, so it has no verdict: see ${folder}/jepsen.log`)
  }
})

/**
 * Compares the verdict with the verdict in Maelstrom's `results.edn` beside the history. Undefined if they agree, or if
 * the file is missing.
 */
const disagreement = Effect.fnUntraced(function* (history: string, validity: Validity) {
  const path = yield* Path.Path
  const folder = path.dirname(history)
  const theirs = Option.map(yield* MaelstromResults.load(folder), MaelstromResults.verdict)
  const ours = MaelstromResults.verdictOf(validity)
  return Option.isNone(theirs) || theirs.value === ours
    ? undefined
    : `${path.join(folder, "results.edn")} says ${theirs.value}, and this check ${ours}`
})
