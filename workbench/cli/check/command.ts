import { Argument, Command, Flag } from "effect/cli"
import { nodeFlags } from "../../runner/NodeFlags.ts"
import * as CommonFlags from "../flags/CommonFlags.ts"
import { checkFlags, strict } from "../../runner/TestFlags.ts"

export const parameters = {
  run: Argument.String("run").pipe(
    Argument.withDescription("The folder of a run, of ours or of Maelstrom, or its history.jsonl or history.edn")
  ),
  workload: CommonFlags.workload("The workload that the history is of, if the run does not say it").pipe(Flag.optional),
  ...checkFlags,
  strict: strict.pipe(Flag.optional),
  ...nodeFlags,
  json: CommonFlags.json()
}

export const check = Command.make("check", parameters).pipe(
  Command.withDescription("Judge a stored run, of ours or of Maelstrom, as a test would"),
  Command.withExamples([
    { command: "glomers check store/latest", description: "Judge the last run again, as it was judged" },
    {
      command: "glomers check store/latest --consistency-models serializable",
      description: "Judge it by another standard"
    },
    { command: "glomers check maelstrom/store/broadcast/latest", description: "Judge and explain a run of Maelstrom" }
  ])
)
