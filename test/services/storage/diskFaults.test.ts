import { assert, describe, it } from "@effect/vitest"
import { Effect, Record } from "effect"
import * as LogFormat from "../../../src/services/storage/LogFormat.ts"
import { explore, type Life, reactions } from "../../support/services/storage/faultyLives.ts"

const bytesOf = (header: string, ...rest: ReadonlyArray<Uint8Array>) =>
  Buffer.concat([LogFormat.file([header, "1"]), LogFormat.frame(["2"]), ...rest])

const lives: Record<string, Life> = {
  "a new log": { steps: ["write", "write", "checkpoint", "write", "stops"] },
  "a log with a torn write and no seal": {
    stored: bytesOf(LogFormat.header, LogFormat.frame(["3"]).subarray(0, -2)),
    steps: ["checkpoint", "checkpoint"]
  },
  "a log of version 1": {
    stored: bytesOf(`{"format":{"name":"log","version":1,"since":"0.2.0"}}`),
    steps: ["write"]
  }
}

describe.each(Record.toEntries(lives))("%s", (_, life) => {
  it.effect.each(reactions)(
    "keeps its acknowledged records through any fault of the disk, if its node then %s",
    (reaction) =>
      Effect.map(explore(life, reaction, 1), ({ failures, series }) => {
        assert.deepStrictEqual(failures.slice(0, 5), [], `${failures.length} runs fail`)
        assert.isAbove(series, 100)
      })
  )
})
