import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { adviceOn } from "../../../../pages/apps/workshop/advice.ts"
import { officialTests } from "../../../../pages/apps/workshop/Answer.ts"
import * as NodeRun from "../../../../pages/apps/workshop/NodeRun.ts"
import { tasks } from "../../../../pages/apps/workshop/tasks.ts"
import { fixture, programOf } from "../../../support/pages/programs.ts"

const lost = /Until when does the sender keep trying\?$/

/** Programs as beginners write them, each after its challenge, and the page's verdict on each. */
const programs: { readonly [name: string]: RegExp | "valid" } = {
  "1 echo-with-log": "valid",
  "2 draws-short-ids": /^In general, an id has to differ/,
  "2 uses-milliseconds": /^In general, .* even in the same instant/,
  "3a broadcast-in-array": "valid",
  "3b broadcast-to-all": "valid",
  "3b tells-only-neighbours": /^No message with the write of step \d+ was sent to n\d/,
  "3c floods-once": lost,
  "3c retries-once": lost,
  "3c broadcast-until-answered": "valid",
  "3d broadcast-by-rows": "valid",
  "3d broadcast-by-star": "valid",
  "3e broadcast-in-batches": "valid",
  "4 gives-up-after-conflict": /^Requests fail with “current value \d+ is not \d+”/,
  "4 syncs-with-same-value": "valid",
  "4 reads-stale-totals": /What makes sure that the store answers with its latest value\?/,
  "4 sends-delta-once": /^In general, .* every acknowledged addition reaches the answering node/,
  "4 repeats-delta": /^In general, .* counts there exactly once/,
  "5a log-in-memory": "valid",
  "5b polls-empty-follower": /^No message with the write of step \d+ was sent to n1/,
  "5b lowers-commits": /^In general, a committed offset must never go back/,
  "5b interleaves-offsets": /^In general, .* still on its way/,
  // The program misses the workshop's limit, and in some runs an earlier commit replaces a later commit.
  "5c asks-store-for-each-record": /^A message between the nodes can carry many requests\./,
  "6a registers-in-memory": "valid",
  "6b sends-writes-once": lost,
  "6b sends-timestamps-once": lost,
  "6b ties-between-nodes": /^In general, .* a version that no other write has/,
  "6b ties-within-a-node": /^In general, .* keep the same one of two writes/,
  "6b sends-versions-once": lost,
  "6c sends-writes-separately": /^In general, only the last write of a transaction/,
  "6c registers-by-gossip": "valid"
}

/** The failure that the page finds: in its short test, or else in the official ones. */
const failureOf = Effect.fnUntraced(function* (name: string, tests: number) {
  const [id = "", file = ""] = name.split(" ")
  const code = fixture(file)
  const program = programOf(code)
  const { seed = 0, timeLimit } = tasks[id]!
  const flags = { strict: "true", seed: String(seed), ...(timeLimit && { "time-limit": String(timeLimit) }) }
  const short = yield* NodeRun.run({ challenge: id, flags }, program)
  const failed = short.conclusion.isValid ? yield* NodeRun.confirm(id, program, () => {}, tests) : short
  return failed && adviceOn(id, failed, code)
})

describe("the verdict of the workshop", () => {
  it.effect.each(Object.entries(programs))("on %s is the official one, with advice that fits", ([name, said]) =>
    Effect.gen(function* () {
      const found = yield* failureOf(name, said === "valid" ? 0 : officialTests)
      if (said === "valid") {
        assert.isUndefined(found)
      } else {
        assert.match(found ?? "valid", said)
      }
    })
  )
})
