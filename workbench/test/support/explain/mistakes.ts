import { Effect } from "effect"
import { readFileSync } from "node:fs"
import * as Evidence from "../../../explain/Evidence.ts"
import * as InProcessTest from "../../../run/InProcessTest.ts"
import * as TestOptions from "../../../run/TestOptions.ts"
import { judge } from "../../../run/TestResult.ts"
import { type WorkloadName, workloads } from "../../../workloads/Workloads.ts"
import * as Watch from "../../../world/guests/Watch.ts"
import { programNamed } from "../nodes/programs.ts"
import { premiseOf } from "./claims.ts"

/** The member of the family `mistakes.mjs` with this name, or else the program of the catalogue with its arguments. */
const programOf = ([mistake = "", ...args]: ReadonlyArray<string>) =>
  readFileSync(programNamed("mistakes"), "utf8").includes(`\n  "${mistake}":`)
    ? { program: programNamed("mistakes"), args: [mistake] }
    : { program: programNamed(mistake), args }

export type Settings = Parameters<typeof TestOptions.make>[0] & { readonly isWatched?: boolean }

/** Runs a node with one mistake without shrinking, and explains all its problems. */
export const explain = Effect.fnUntraced(function* (mistake: string, name: WorkloadName, settings: Settings = {}) {
  const { isWatched = false, ...own } = settings
  const usual = { nodeCount: 3, concurrency: 6, rate: 50, timeLimit: "1 second", recovery: "1 second" } as const
  const options = TestOptions.make({ ...usual, nemesisInterval: "400 millis", finalReads: true, seed: "1", ...own })
  const [workload, watching] = [workloads[name], isWatched ? { watch: Watch.make() } : {}]
  const record = yield* InProcessTest.run(programOf(mistake.split(" ")), workload as never, options, watching)
  const { anomalies, warnings } = judge(name, options, record)
  const all = Evidence.select([...anomalies, ...warnings], { ...record, ...options, ...watching, workload })
  return { all, record }
})

/** The premise of the hint for an anomaly. Undefined if it has only a general statement, or nothing. */
export const hintOf = ({ explanation }: Evidence.Evidence) =>
  explanation?.hints.filter((text) => !text.startsWith("In general, ")).map(premiseOf)[0]
