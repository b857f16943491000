/**
 * `npm run bench -- pinpoint`: whether `glomers pinpoint` marks the cause of bugs that need bad luck. The table is in
 * workbench/docs/measurements.md.
 */
import { Clock, Console, Effect, Option } from "effect"
import { Command, Flag } from "effect/cli"
import * as Text from "../plan/Text.ts"
import { bugs, causesOf } from "../testbed/timing/bugs.ts"
import { firstFailure } from "../testbed/timing/firstFailure.ts"
import * as ProcessorClock from "./ProcessorClock.ts"

/** The share of a run that the stretch may take. */
const shortest = 0.01

export const pinpoint = Command.make(
  "pinpoint",
  {
    only: Flag.String("only").pipe(
      Flag.withDescription("A part of the language and the name of the bugs, such as Go"),
      Flag.optional
    )
  },
  Effect.fn("bench.pinpoint")(function* ({ only }) {
    const rows: Array<ReadonlyArray<string>> = []
    for (const bug of bugs.filter(({ language, name }) =>
      `${language} ${name}`.includes(Option.getOrElse(only, () => ""))
    )) {
      const beganMillis = yield* Clock.currentTimeMillis
      const { point, record } = yield* firstFailure(bug)
      const { failure, from, shares, text, to, verdict } = point
      const length = record.journal.at(-1)!.timeNanos
      const causes = causesOf(bug, record, failure.about).map((cause) => ({
        from: cause.from - record.originNanos,
        to: cause.to - record.originNanos
      }))
      const isHit = causes.some((cause) => cause.to >= from && cause.from <= to) && to - from < shortest * length
      const row = [
        bug.workload,
        bug.language,
        bug.name,
        bug.kind,
        verdict,
        `${((to - from) / 1e6).toFixed(1)} ms`,
        isHit ? "yes" : "no",
        String(shares.slice(0, -1).reduce((sum, { of }) => sum + of, 0)),
        (((yield* Clock.currentTimeMillis) - beganMillis) / 1000).toFixed(1)
      ]
      rows.push(row)
      yield* Console.error(
        `${row.join(", ")}; causes ${causes.map((cause) => (cause.from / 1e9).toFixed(4)).join(" ")}\n  ${text.join("\n  ")}`
      )
    }
    const header = ["workload", "nodes", "bug", "cause", "verdict", "stretch", "marked", "runs", "s"]
    yield* Console.log(Text.table(header, rows))
  }, ProcessorClock.provide)
).pipe(Command.withDescription("Count the planted bugs whose cause `glomers pinpoint` marks"))
