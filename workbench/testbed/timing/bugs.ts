/** Bugs that need bad luck, with a test that shows them now and then, and the moment of their cause. */
import { copyFileSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import * as Trace from "../../record/Trace.ts"
import { crashes } from "../../record/FaultsInForce.ts"
import * as BrowserScript from "../../world/guests/BrowserScript.ts"
import type { Nodes } from "../../run/Simulation.ts"
import type { Settings } from "../../run/TestOptions.ts"
import type { TestRecord } from "../../run/TestProgram.ts"
import { epochMillis } from "../../world/time/VirtualTime.ts"
import type { WorkloadName } from "../../workloads/Workloads.ts"
import * as Toolchains from "../Toolchains.ts"
import * as wrong from "./layers.ts"

export interface Bug {
  readonly name: string
  readonly language: "Effect" | "JavaScript" | "Go"
  /** The kind of event that must happen at the wrong time. */
  readonly kind: "message" | "timer" | "fault" | "restart"
  readonly workload: WorkloadName
  readonly nodes: () => Nodes
  readonly options: Settings
  /** When a run went wrong. By default, as the nodes logged it. */
  readonly causes?: (record: TestRecord, about: ReadonlyArray<string>) => ReadonlyArray<Cause>
}

/** In nanoseconds of the journal. */
export interface Cause {
  readonly from: number
  readonly to: number
}

const at = (time: number): Cause => ({ from: time, to: time })

/** The causes that the nodes logged for one value, or for all values. Log lines have whole milliseconds. */
export const causesOf = (bug: Bug, record: TestRecord, about: ReadonlyArray<string>): ReadonlyArray<Cause> =>
  bug.causes?.(record, about) ??
  Object.values(record.logs).flatMap((lines) =>
    lines.flatMap((line) => {
      const [, value, millis, took = 0] = /cause (\S+) (\d+)(?: (\d+))?/.exec(line.replaceAll("\\", "")) ?? []
      const to = Number(millis) - epochMillis
      return value === '"*"' || about.includes(value!) ? [{ from: (to - Number(took)) * 1e6, to: (to + 1) * 1e6 }] : []
    })
  )

const ofCrashes: Bug["causes"] = ({ history, originNanos }) =>
  [...crashes(history).values()].flat().map((time) => at(time + originNanos))

/** The first messages that carried the value, if they were lost. */
const ofLosses: Bug["causes"] = ({ journal, originNanos }, about) =>
  Trace.make({ journal, originNanos })
    .messages.filter((each) => {
      const values = each.received === undefined && Trace.isBetweenServers(each) && Trace.bodyOf(each).at("values")
      return Array.isArray(values) && values.some((value) => about.includes(String(value)))
    })
    .map(({ sent }) => at(sent + originNanos))

const usual: Settings = {
  nodeCount: 3,
  concurrency: 3,
  rate: 10,
  timeLimit: "15 seconds",
  latency: "10 millis",
  latencyDist: "exponential",
  recovery: "3 seconds"
}
const one: Settings = { ...usual, nodeCount: 1, concurrency: 4 }
const crashing: Settings = { ...usual, nemesis: ["crash"], nemesisInterval: "4 seconds" }

const effect = (name: string, nodes: Nodes) => ({ name, language: "Effect" as const, nodes: () => nodes })

const root = fileURLToPath(new URL("../../..", import.meta.url))
const text = (file: string) => readFileSync(join(root, file), "utf8")

const javaScript = (name: string) => ({
  name,
  language: "JavaScript" as const,
  nodes: () =>
    BrowserScript.program({
      "node.mjs": text("workbench/testbed/timing/programs.mjs")
        .replace(/"[^"]*maelstrom.mjs"/, '"./maelstrom.mjs"')
        .replace("process.argv[2]", JSON.stringify(name)),
      "maelstrom.mjs": text("workbench/cli/commands/init/templates/js/maelstrom.mjs")
    })
})

let built: string | undefined
const build = () => {
  const folder = mkdtempSync(join(tmpdir(), "glomers-pinpoint-"))
  copyFileSync(join(root, "workbench/cli/commands/init/templates/go/maelstrom.go"), join(folder, "maelstrom.go"))
  copyFileSync(join(root, "workbench/testbed/timing/programs.go"), join(folder, "main.go"))
  writeFileSync(join(folder, "go.mod"), "module node\n\ngo 1.21\n")
  Toolchains.buildGo(folder)
  return join(folder, "node.wasm")
}
const go = (name: string) => ({
  name,
  language: "Go" as const,
  nodes: () => ({ program: (built ??= build()), args: [name] })
})

export const bugs: ReadonlyArray<Bug> = [
  { ...javaScript("broadcast-reply"), kind: "message", workload: "broadcast", options: { ...usual, rate: 5 } },
  {
    ...javaScript("broadcast-reply"),
    kind: "message",
    workload: "broadcast",
    options: { ...usual, rate: 5, changePoints: 3 }
  },
  {
    ...javaScript("broadcast-overtaken"),
    kind: "message",
    workload: "broadcast",
    options: { ...usual, rate: 10, network: "ideal" }
  },
  { ...javaScript("counter-twice"), kind: "message", workload: "g-counter", options: { ...usual, rate: 15 } },
  { ...javaScript("counter-timer"), kind: "timer", workload: "g-counter", options: { ...usual, rate: 15 } },
  { ...javaScript("log-offset"), kind: "message", workload: "kafka", options: { ...one, rate: 20 } },
  { ...javaScript("txn-half"), kind: "message", workload: "txn-rw-register", options: one },
  { ...javaScript("kv-cas"), kind: "message", workload: "lin-kv", options: { ...usual, rate: 20, concurrency: 6 } },

  {
    ...effect("broadcast-once", wrong.broadcast("0 millis")),
    kind: "fault",
    workload: "broadcast",
    options: { ...usual, rate: 2, nemesis: ["partition"], nemesisInterval: "5 seconds" },
    causes: ofLosses
  },
  {
    ...effect("broadcast-deaf", wrong.broadcast("0 millis")),
    kind: "fault",
    workload: "broadcast",
    options: { ...usual, rate: 1, nemesis: ["partition-one-way"], nemesisInterval: "6 seconds" },
    causes: ofLosses
  },
  {
    ...effect("broadcast-loss", wrong.broadcast("0 millis")),
    kind: "fault",
    workload: "broadcast",
    options: { ...usual, rate: 5, faults: { loss: 0.005, duplicate: 0, reorder: 0 } },
    causes: ofLosses
  },
  {
    ...effect("broadcast-restart", wrong.broadcast("1 second")),
    kind: "restart",
    workload: "broadcast",
    options: { ...crashing, rate: 2 },
    causes: ofCrashes
  },
  {
    ...effect("counter-restart", wrong.counter),
    kind: "restart",
    workload: "g-counter",
    options: { ...crashing, rate: 4 },
    causes: ofCrashes
  },
  { ...effect("log-compaction", wrong.log), kind: "timer", workload: "kafka", options: one },
  { ...effect("txn-compaction", wrong.transactions), kind: "timer", workload: "txn-rw-register", options: one },
  { ...effect("kv-late", wrong.store), kind: "timer", workload: "lin-kv", options: { ...usual, concurrency: 6 } },
  {
    ...effect("kv-paused", wrong.store),
    kind: "fault",
    workload: "lin-kv",
    options: {
      ...usual,
      concurrency: 6,
      latencyDist: "constant",
      nemesis: ["pause"],
      nemesisTargets: ["one"],
      nemesisInterval: "3 seconds"
    }
  },

  {
    ...go("broadcast-reply"),
    kind: "message",
    workload: "broadcast",
    options: { ...usual, rate: 5, nodeCount: 2, concurrency: 2 }
  },
  { ...go("counter-timer"), kind: "timer", workload: "g-counter", options: { ...one, rate: 15 } },
  { ...go("log-offset"), kind: "message", workload: "kafka", options: { ...one, rate: 20 } },
  { ...go("kv-cas"), kind: "message", workload: "lin-kv", options: { ...usual, rate: 20, concurrency: 6 } }
]
