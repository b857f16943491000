/**
 * `glomers check`: judges a stored run and prints the verdict.
 *
 * Unlike the steps of `test`, its steps show no variables, and take a `write` on an old state of `seq-kv` for a change.
 */
import { Console, Effect, Option, Path, Struct } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { singleRegister } from "../../../checkers/LinKvChecker.ts"
import type { Validity } from "../../../checkers/Verdict.ts"
import { cannotRun, Invalid } from "../../../plan/CannotRun.ts"
import * as FailureText from "../../../plan/FailureText.ts"
import * as ReportTable from "../../../plan/ReportTable.ts"
import * as TestReport from "../../../plan/TestReport.ts"
import * as MaelstromResults from "../../../stored-runs/MaelstromResults.ts"
import * as StoredRun from "../../../stored-runs/StoredRun.ts"
import type { AnyWorkload } from "../../../workloads/Workload.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import { failureOf } from "../../../world/hosts/NodeFailed.ts"
import type { Input } from "../../command-flags/CommonFlags.ts"
import { nodeNames } from "../../command-flags/nodeNames.ts"
import * as IgnoredFlags from "../../output/IgnoredFlags.ts"
import { judgeStored } from "../../inspecting/judgeStored.ts"
import { openRun } from "../../inspecting/openRun.ts"
import { remark } from "../../output/Output.ts"
import { withErrorLine } from "../../output/withErrorLine.ts"
import type { parameters } from "./command.ts"

/**
 * Judges a history and prints the verdict. Fails with `Invalid` if it is not valid, and with `CannotRun` without a
 * verdict.
 */
export const checkHistory = Effect.fn("checkHistory")(function* (input: Input<typeof parameters>) {
  const run = yield* openRun(input.run).pipe(withErrorLine(input.json))
  const { hasLimits, isText, options, report, settings, uncheckedLimits } = yield* judgeStored(run, {
    ...input,
    nodeNames: yield* nodeNames(input)
  }).pipe(withErrorLine(input.json))
  const { assumed, key, lacking = "does not say with which flags it was run" } = settings
  if (TestReport.verdict(report) === "no verdict") {
    yield* input.json ? Effect.flatMap(lineOfFailure(run, report), Console.log) : Effect.void
    return yield* cannotRun(FailureText.details(report).trimEnd())
  }
  yield* IgnoredFlags.ofCheck({ ...report, hasLimits, areNodesUnknown: options.areNodesUnknown === true })
  // With other flags, a different verdict is expected.
  const hasOtherFlags = Option.isSome(input.consistencyModels) || Option.isSome(input.availability)
  yield* remark([
    ...(key === undefined
      ? aboutInitialValue(report)
      : [`${yield* StoredRun.historyFile(run)} has only the operations on key ${key} of a run`]),
    ...(isText ? aboutText(workloads[report.workload], report.strict) : []),
    ...(assumed === undefined ? [] : [`${run.path} ${lacking}: all that are not given are ${assumed}`]),
    ...(input.limits ? uncheckedLimits : []),
    ...(hasOtherFlags ? [] : yield* disagreement(run, report.results.validity))
  ])
  if (input.json) {
    yield* Console.log(TestReport.encode(report))
  } else {
    const details = FailureText.details(report)
    const table = ReportTable.table([isText ? withoutWorkloadFigures(report) : report])
    yield* Console.log([...(details === "" ? [] : [details, ""]), table].join("\n"))
  }
  return yield* report.valid ? Effect.void : new Invalid()
})

/** The line of JSON that `test` prints for a run whose node has failed. */
const lineOfFailure = Effect.fnUntraced(function* (run: StoredRun.StoredRun, report: TestReport.TestReport) {
  const { finding, message } = report.anomalies.find(({ name }) => name === "node-failed")!
  const [error = ""] = `${message}`.split("\n")
  // Old runs have no findings.
  const failure =
    finding?.kind === "node-failed"
      ? failureOf(NodeId.make(finding.node), finding.problem, yield* StoredRun.endOfLog(run, finding.node))
      : { message: error, log: [] }
  return TestReport.lineWithoutVerdict(failure.message, { ...report, log: failure.log, stored: run.folder })
})

/** The figures of a workload are its latencies, which would all be zero for a `history.txt`, since it has no times. */
const withoutWorkloadFigures = (report: TestReport.TestReport): TestReport.TestReport => ({
  ...report,
  results: Struct.omit(report.results, ["workload"])
})

/**
 * Suggests an initial value for a whole history without keys, which only another tool writes. In the runs of glomers
 * and Maelstrom every key begins absent, so an initial value would hide a bug.
 */
const aboutInitialValue = ({ anomalies }: TestReport.TestReport): ReadonlyArray<string> =>
  anomalies.some(
    ({ finding }) => finding?.kind === "nonlinearizable" && finding.key === singleRegister && finding.isUnwrittenZero
  )
    ? ["no operation wrote 0 before that value was found: if the register begins with 0, add --initial-value 0"]
    : []

/** What a strict verdict about a `history.txt` leaves out. The final reads of a counter follow from its history. */
const aboutText = ({ added, finalGenerator }: AnyWorkload, strict: boolean): ReadonlyArray<string> =>
  added !== undefined || finalGenerator === undefined || !strict
    ? []
    : ["this format does not mark final operations, so --strict cannot check them as such"]

/** A remark if Maelstrom's `results.edn` beside the history has another verdict. */
const disagreement = Effect.fnUntraced(function* ({ folder }: StoredRun.StoredRun, validity: Validity) {
  const path = yield* Path.Path
  const theirs = Option.map(yield* MaelstromResults.load(folder), MaelstromResults.verdict)
  const ours = MaelstromResults.verdictOf(validity)
  return Option.isNone(theirs) || theirs.value === ours
    ? []
    : [`${path.join(folder, "results.edn")} says ${theirs.value}, and this check ${ours}`]
})
