/** `glomers check` on histories whose lines are not in the order of their times, or that have Jepsen's faults. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"

const check = Effect.fnUntraced(function* (entries: ReadonlyArray<object>, workload = "lin-kv") {
  const file = `${yield* temporaryDirectory}/history.jsonl`
  const lines = entries.map((entry) => `${JSON.stringify(entry)}\n`)
  yield* (yield* FileSystem.FileSystem).writeFileString(file, lines.join(""))
  return yield* invoke(["check", "-w", workload, file])
})

/** The entries of an operation on the register 0, with times in milliseconds. */
const call = (process: number, f: string, value: number, from: number, to: number) => [
  { time: from * 1e6, type: "invoke", process, f, value: [0, f === "read" ? null : value] },
  { time: to * 1e6, type: "ok", process, f, value: [0, value] }
]

/** Process 1 writes 2 between the write and the read of process 0. */
const operations = (read: number) => [call(0, "write", 1, 1, 2), call(0, "read", read, 7, 8), call(1, "write", 2, 3, 4)]

const entryAt = (seconds: number, type: string, process: unknown, f: string, value: unknown, error?: string) => ({
  time: Math.round(seconds * 1e9),
  type,
  process,
  f,
  value,
  error
})

type Entries = ReturnType<typeof call>

/** Ways to write the same history. */
const arrangements: Record<string, (calls: ReadonlyArray<Entries>) => ReadonlyArray<object>> = {
  "by client": (calls) => calls.flat(),
  "by client, with indexes": (calls) => calls.flat().map((entry, index) => Object.assign({ index }, entry)),
  "by client, the last first": ([write, read, other]) => [other, write, read].flat() as Entries,
  "reads first": ([write, read, other]) => [read, write, other].flat() as Entries,
  "invocations first": (calls) => [0, 1].flatMap((at) => calls.map((each) => each[at]!)),
  "the latest first": (calls) => calls.flat().toSorted((left, right) => right.time - left.time),
  "by client, in Unix time": ([write, read, other]) =>
    ([other, write, read].flat() as Entries).map((entry) =>
      Object.assign({}, entry, { time: JSON.rawJSON(String(17n * 10n ** 17n + BigInt(entry.time))) })
    )
}

layer(NodeServices.layer, { excludeTestServices: true })("glomers check", (it) => {
  it.effect.each(Object.keys(arrangements))("judges a history in the order of its times: %s", (name) =>
    Effect.gen(function* () {
      const stale = yield* check(arrangements[name]!(operations(1)))
      assert.strictEqual(stale.code, 1, stale.stderr)
      assert.match(stale.stdout, /nonlinearizable: On key 0, a read of 1 fits nowhere \(5\)/)
      assert.notMatch(stale.stdout, /-\d\.\d{3} s/)
      assert.match(stale.stderr, /history\.jsonl:\d: the time goes back, so .* in the order of their times/)
      assert.notInclude(stale.stderr, "ambiguous")
      assert.strictEqual((yield* check(arrangements[name]!(operations(2)))).code, 0)
    })
  )

  it.effect("counts operations of two logs as concurrent if their times are equal, and says so", () =>
    Effect.gen(function* () {
      const [own, other] = [[call(0, "write", 1, 1, 2), call(0, "read", 1, 4, 8)].flat(), call(1, "write", 2, 3, 4)]
      for (const logs of [own.concat(other), other.concat(own)]) {
        const { code, stderr } = yield* check(logs)
        assert.strictEqual(code, 0)
        assert.match(stderr, /order is ambiguous: line \d ends an operation at the time at which line \d begins one/)
      }
    })
  )

  it.effect("keeps the order of lines with equal times that follow one another", () =>
    Effect.gen(function* () {
      const stale = [call(0, "write", 1, 5, 5), call(1, "write", 2, 5, 5), call(2, "read", 1, 5, 5)].flat()
      const [plain, joined] = [yield* check(stale), yield* check([...stale, ...call(3, "write", 3, 1, 2)])]
      assert.deepStrictEqual([plain.code, joined.code], [1, 1])
      assert.notMatch(plain.stderr + joined.stderr, /ambiguous/)
    })
  )

  it.effect("keeps the order of the lines if a clock was set back during an operation, and says so", () =>
    Effect.gen(function* () {
      for (const [read, expected] of [2, 1].map((value, code) => [value, code] as const)) {
        const entries = [call(0, "write", 1, 11, 12), call(1, "write", 2, 13, 4), call(0, "read", read, 7, 8)].flat()
        const { code, stderr } = yield* check(entries)
        assert.strictEqual(code, expected)
        assert.match(stderr, /:4: the time goes back, and the order is ambiguous: .* in the order of their lines/)
      }
    })
  )

  it.effect.each([
    { flaw: "an operation ends before it begins", change: { time: 0 } },
    { flaw: "an entry has no time", change: { time: undefined } }
  ])("refuses joined logs if $flaw", ({ change }) =>
    Effect.gen(function* () {
      const entries = operations(1).flat()
      const { code, stderr } = yield* check(entries.with(5, { ...entries[5]!, ...change } as never))
      assert.strictEqual(code, 2)
      assert.match(stderr, /:5: the time goes back, .*ambiguous/)
    })
  )

  it.effect("does not take a missing time for one that goes back", () =>
    Effect.gen(function* () {
      const [write, read, other] = operations(1) as [Entries, Entries, Entries]
      const { code, stderr } = yield* check([...write, ...other, { ...read[0], time: undefined }, read[1]!])
      assert.strictEqual(code, 1)
      assert.notInclude(stderr, "goes back")
    })
  )

  it.effect.each([
    { begin: "kill", end: "start", listed: "n0 had crashed" },
    { begin: "pause", end: "resume", listed: "n0 was paused" }
  ])("lists Jepsen's $begin as a fault, and does not hold the silence during it against a node", (fault) =>
    Effect.gen(function* () {
      const history = (hasFault: boolean) =>
        [
          entryAt(0, "invoke", 2, "broadcast", 7),
          // These faults are over before the first operation of the proof.
          ...[1, 2, 3, 4, 5, 6].flatMap((tenth) => [
            entryAt(tenth / 10, "info", "nemesis", fault.begin, { n1: "done" }),
            entryAt(tenth / 10, "info", "nemesis", fault.end, { n1: "done" })
          ]),
          entryAt(2, "ok", 2, "broadcast", 7),
          entryAt(3, "info", "nemesis", fault.begin, "one"),
          entryAt(4, "info", "nemesis", fault.begin, { n0: "done" }),
          ...[5, 10].flatMap((at) => [
            entryAt(at, "invoke", 1, "read", null),
            entryAt(at + 5, "fail", 1, "read", null, "net-timeout")
          ]),
          entryAt(16, "info", "nemesis", fault.end, "all"),
          entryAt(17, "info", "nemesis", fault.end, { n0: "done", n1: "already-running" }),
          entryAt(18, "invoke", 0, "read", null),
          entryAt(19, "ok", 0, "read", [])
        ].filter(({ process }) => hasFault || process !== "nemesis")
      const [struck, calm] = [yield* check(history(true), "broadcast"), yield* check(history(false), "broadcast")]
      assert.include(struck.stdout, `Faults in force meanwhile:\n        3.000 s to  17.000 s  ${fault.listed}\n`)
      assert.notMatch(struck.stdout, /was answered|unknown-outcome/)
      assert.include(calm.stdout, "No read was answered")
    })
  )
})
