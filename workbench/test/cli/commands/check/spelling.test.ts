/** `glomers check` on histories whose keys and times are written as other tools write them. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem, Record } from "effect"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"

const check = Effect.fnUntraced(function* (lines: ReadonlyArray<object | string>, name = "joined.jsonl") {
  const file = `${yield* temporaryDirectory}/${name}`
  const text = lines.map((line) => `${typeof line === "string" ? line : JSON.stringify(line)}\n`).join("")
  yield* (yield* FileSystem.FileSystem).writeFileString(file, text)
  const { code, stderr, stdout } = yield* invoke(["check", "-w", "lin-kv", file])
  return { code, stderr: stderr.replaceAll(file, "FILE"), problems: stdout.split("\nchallenge")[0] }
})

const call = (process: number, f: string, value: number, time: number) =>
  ["invoke", "ok"].map((type, at) => ({ process, type, f, value: ["seat", value], time: time + 250 * at }))

/** The joined logs of two clients, with times in milliseconds. The read is stale only by those times. */
const joined = [call(0, "write", 1, 0), call(0, "read", 1, 2000), call(1, "write", 2, 1000)].flat()

const withTimes = (written: (millis: number) => unknown) =>
  joined.map((each) => Object.assign({}, each, { time: written(each.time) }))
const clean = withTimes((millis) => millis * 1e6)
const withKeys = (written: (key: string) => string) => clean.map((entry) => Record.mapKeys(entry, written))
const epoch = 1_798_600_000_000
const iso = (millis: number) => new Date(epoch + millis).toISOString()

const spellings = {
  "the key Time": withKeys((key) => key.replace("time", "Time")),
  "keys in upper case": withKeys((key) => key.toUpperCase()),
  "seconds, of which some are whole": withTimes((millis) => millis / 1000),
  "Unix seconds": withTimes((millis) => (epoch + millis) / 1000),
  "Unix milliseconds with a fraction": withTimes((millis) => epoch + millis + 0.5),
  "ISO times": withTimes(iso),
  "ISO times with a space, nanoseconds and no zone": withTimes((at) =>
    iso(at).replace("T", " ").replace("Z", "000001")
  ),
  "ISO times in two zones": withTimes((at) => (at < 1000 ? iso(at + 5_400_000).replace("Z", "+01:30") : iso(at)))
}

const edn = (keys: (at: number) => string) =>
  ["invoke", "ok"].map((type, at) => `{:process 0, :type :${type}, :f :write, :value [0 1], ${keys(at)}}`)

layer(NodeServices.layer, { excludeTestServices: true })("glomers check", (it) => {
  it.effect.each(Object.entries(spellings))("prints the same as for the clean file with %s", ([, entries]) =>
    Effect.gen(function* () {
      const expected = yield* check(clean)
      assert.strictEqual(expected.code, 1)
      assert.deepStrictEqual(yield* check(entries), expected)
    })
  )

  it.effect("orders ISO times by their digits beyond milliseconds", () =>
    Effect.gen(function* () {
      const entries = withTimes((at) => `2026-12-30T08:00:00.00000${String(at).padStart(4, "0")}Z`)
      assert.strictEqual((yield* check(entries)).code, 1)
    })
  )

  it.effect("refuses a file that mixes dates and numbers, and an impossible date", () =>
    Effect.gen(function* () {
      assert.deepInclude(yield* check(withTimes((at) => (at < 1000 ? at : iso(at)))), {
        code: 2,
        stderr: "glomers: FILE:3: this time is a date, but the earlier times are not\n"
      })
      assert.match((yield* check(withTimes(() => "2026-13-30T08:00:00Z"))).stderr, /^glomers: FILE:1: .*"time"/)
    })
  )

  it.effect("names the ignored keys in one remark, and says if the lines are judged in their order", () =>
    Effect.gen(function* () {
      const inOrder = 'ignored. Without the key "time", the entries are judged in the order of their lines\n'
      assert.deepInclude(yield* check(withKeys((key) => key.replace("time", "timestamp"))), {
        code: 0,
        stderr: `glomers: FILE: the key "timestamp" is ${inOrder}`
      })
      const unreadable = withKeys((key) => key.replace("time", "Time")).map((each) =>
        Object.assign(each, { Time: "noon" })
      )
      assert.deepInclude(yield* check(unreadable), { code: 0, stderr: `glomers: FILE: the key "Time" is ${inOrder}` })
      const sorted = clean.toSorted((left, right) => left.time - right.time)
      const { stderr } = yield* check(sorted.map((entry) => Object.assign({ key: "a", TIME: 0 }, entry)))
      assert.strictEqual(stderr, 'glomers: FILE: the keys "key" and "TIME" are ignored\n')
    })
  )

  it.effect("makes no remark on the keys of a test of Jepsen, but on those of other files in EDN", () =>
    Effect.gen(function* () {
      const ofJepsen = edn((at) => `:index ${at}, :time ${at}, :node "n1"`)
      assert.deepInclude(yield* check(ofJepsen, "test.edn"), { code: 0, stderr: "" })
      const other = edn((at) => `:timestamp ${at}`)
      assert.include((yield* check(other, "test.edn")).stderr, 'the key "timestamp" is ignored')
    })
  )
})
