/** `glomers check` on histories that come without a run: what it reads, and that it invents nothing. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import * as HistoryFile from "../../../../stored-runs/HistoryFile.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { withoutThreads } from "../../../support/cli/withoutThreads.ts"

const check = Effect.fnUntraced(function* (name: string, text: string, ...args: ReadonlyArray<string>) {
  const file = `${yield* temporaryDirectory}/${name}`
  yield* (yield* FileSystem.FileSystem).writeFileString(file, text)
  return yield* invoke(["check", file, ...args])
})

/** A history of a counter in EDN, from operations such as `7 fail add 5`. */
const counter = (...operations: ReadonlyArray<string>): string =>
  operations
    .map((operation) => operation.split(" "))
    .flatMap(([process, type, f, value, final = "false"]) => [
      `{:process ${process} :type :invoke :f :${f} :value ${f === "add" ? value : "nil"}}`,
      `{:process ${process} :type :${type} :f :${f} :value ${value} :final? ${final}}`
    ])
    .join("\n")

const sum = "0\t:invoke\t:add\t125\n0\t:ok\t:add\t125\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t125\n"

const strictly = (text: string, ...args: ReadonlyArray<string>) =>
  check("counter.edn", text, "-w", "g-counter", "--strict", ...args)

type Steps = ReadonlyArray<readonly [string, number, unknown]>

/** What an invocation may say of the steps of an interactive transaction. */
const beginnings: Record<string, (steps: Steps) => Steps> = {
  "no step": () => [],
  "the first step": (steps) => steps.slice(0, 1),
  "a zero for each value": (steps) => steps.map(([f, key]) => [f, key, 0]),
  "the value of another transaction": (steps) => steps.map(([f, key]) => [f, key, 1]),
  "a step that is then omitted": (steps) => [...steps, [steps[1]![0], 2, 1]],
  "another key": (steps) => steps.map(([f, , value]) => [f, 2, value])
}

/** Checks four serial transactions that each read and write a key. `states` are the numbers of writes that they see. */
const interactive = (
  workload: string,
  begin: (steps: Steps) => Steps,
  states: ReadonlyArray<number>,
  second = "ok"
) => {
  const isList = workload === "txn-list-append"
  const entries = states.flatMap((state, at) => {
    const steps: Steps = [
      ["r", 1, isList ? [1, 2, 3].slice(0, state) : state || null],
      [isList ? "append" : "w", 1, at + 1]
    ]
    return [
      { type: "invoke", process: at, f: "txn", value: begin(steps) },
      { type: at === 1 ? second : "ok", process: at, f: "txn", value: steps }
    ]
  })
  const flags = ["-w", workload, "--strict", "--consistency-models", "strict-serializable"]
  return check("history.json", JSON.stringify(entries), ...flags)
}

const both = (f: string, value: unknown) => [1, 2].map((key) => [f, key, value])

layer(NodeServices.layer, { excludeTestServices: true })("glomers check", (it) => {
  it.effect.each(Object.keys(beginnings))("judges the final steps of transactions whose invocations have %s", (known) =>
    Effect.forEach(["txn-rw-register", "txn-list-append"], (workload) =>
      Effect.gen(function* () {
        for (const second of ["ok", "info"]) {
          const serial = yield* interactive(workload, beginnings[known]!, [0, 1, 2, 3], second)
          assert.strictEqual(serial.code, 0, serial.stdout + serial.stderr)
        }
        const stale = yield* interactive(workload, beginnings[known]!, [0, 1, 1, 1])
        assert.strictEqual(stale.code, 1)
        assert.notMatch(stale.stdout, /changed-|garbage-read/)
      })
    )
  )

  it.effect.each([[[["w", 1, 1]]], [[]], [["timeout"]], [["timeout", "after", 5]]])(
    "keeps the writes of an invocation whose unknown outcome has only %j",
    ([confirmed]) =>
      Effect.forEach(["txn-rw-register", "txn-list-append"], (workload) =>
        Effect.gen(function* () {
          const [write, read] = workload === "txn-list-append" ? ["append", [1]] : ["w", 1]
          const entries = [
            { type: "invoke", process: 0, f: "txn", value: both(write, 1) },
            { type: "info", process: 0, f: "txn", value: confirmed },
            { type: "invoke", process: 1, f: "txn", value: both("r", null) },
            { type: "ok", process: 1, f: "txn", value: both("r", read) }
          ]
          const text = JSON.stringify(entries).replaceAll('"w"', `"${write}"`)
          const { stderr, stdout } = yield* check("history.json", text, "-w", workload, "--json")
          assert.notInclude(stdout, "garbage-read")
          assert.notStrictEqual(JSON.parse(stdout).results["valid?"], false, stderr)
        })
      )
  )

  it.effect("takes the confirmed steps of an unknown outcome in place of their placeholders", () =>
    Effect.gen(function* () {
      const entries = [
        { type: "invoke", process: 0, f: "txn", value: both("append", 0) },
        { type: "info", process: 0, f: "txn", value: [["append", 1, 7]] },
        { type: "invoke", process: 1, f: "txn", value: [["r", 1, null]] },
        { type: "ok", process: 1, f: "txn", value: [["r", 1, [7]]] }
      ]
      const { code, stdout } = yield* check("history.json", JSON.stringify(entries), "-w", "txn-list-append")
      assert.strictEqual(code, 0, stdout)
    })
  )

  it.effect("names the process and the failed addition that explains its read", () =>
    Effect.gen(function* () {
      const { code, stdout } = yield* strictly(counter("7 ok add 10", "7 fail add 2", "7 fail add 5", "8 ok read 15"))
      assert.strictEqual(code, 1)
      assert.match(stdout, /process 8 returned 15, .* the addition of 5 \(5\) took place, which is recorded as failed/)
      assert.match(stdout, /\[5\] .* fail +add 5/)
      assert.notMatch(stdout, /\bn\d/)
    })
  )

  it.effect("names several failed additions that explain a final read, and none if they do not", () =>
    Effect.gen(function* () {
      const additions = ["1 ok add 10", "1 fail add 2", "1 fail add 100", "1 fail add 5"]
      const explained = yield* strictly(counter(...additions, "1 ok read 17 true"))
      assert.match(explained.stdout, /expected 10\. .* the additions of 2 \(3\) and 5 \(7\) took place/)
      assert.notInclude((yield* strictly(counter(...additions, "1 ok read 18 true"))).stdout, "fits if")
      assert.notInclude((yield* strictly(counter("1 ok read 5", "1 fail add 5"))).stdout, "fits if")
    })
  )

  it.effect("concludes that two processes used one node only if the nodes are given", () =>
    Effect.gen(function* () {
      const history = counter("1 ok add 3", "0 ok read 3", "5 ok read 0", "1 ok read 3 true")
      assert.notInclude((yield* strictly(history)).stdout, "went-back")
      assert.include((yield* strictly(history, "--node-count", "5")).stdout, "went-back: n0 returned 0 after")
    })
  )

  it.effect.each(["1", "2", "3a", "4", "5a", "6a", "lin-kv", "append"])("reads the history.txt of challenge %s", (id) =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const load = ["--time-limit", "1", "--rate", "40", "--recovery", "4"]
      const tested = yield* withoutThreads(out)(invoke(["test", id, ...load, "--out", out, "--json"]))
      const { options, workload } = JSON.parse(tested.stdout)
      const text = yield* (yield* FileSystem.FileSystem).readFileString(`${out}/latest/history.txt`)
      const models = workload.startsWith("txn") ? ["--consistency-models", options.consistencyModels.join()] : []
      const checked = yield* check("history.txt", text, "-w", workload, ...models)
      assert.deepStrictEqual(
        [checked.code, checked.stdout.includes("warning")],
        [0, false],
        checked.stdout + checked.stderr
      )
      const [fromText, whole] = yield* Effect.forEach(["txt", "jsonl"], (ending) =>
        Effect.map(HistoryFile.load(`${out}/latest/history.${ending}`), (history) =>
          history.map(({ f, process, type, value }) => [process, type, f, value])
        )
      )
      assert.deepStrictEqual(fromText, whole)
    })
  )

  it.effect("reads such lines under any name, with spaces for tabs, errors and faults", () =>
    Effect.gen(function* () {
      const lines = [
        "0 :invoke :write [1 2]",
        "0 :ok :write [1 2]",
        "0 :invoke :write [1 3]",
        "0   :info  :write  [1 3]  [:timeout no reply]",
        ":nemesis\t:info\t:start\t#object[Thread 0x1]",
        "1\t:invoke\t:read\t[1 nil]",
        "1\t:ok\t:read\t[1 3]"
      ].join("\n")
      assert.strictEqual((yield* check("pasted", lines, "-w", "lin-kv")).code, 0)
      assert.strictEqual((yield* check("pasted", lines.replace(":info", ":fail"), "-w", "lin-kv")).code, 1)
      const cut = yield* check("pasted", lines.slice(0, -1), "-w", "lin-kv")
      assert.match(cut.stderr, /pasted:7: expected a value in EDN/)
    })
  )

  it.effect("judges a history.txt that is named, and the history.jsonl beside it if the folder is named", () =>
    Effect.gen(function* () {
      const [fileSystem, out] = [yield* FileSystem.FileSystem, yield* temporaryDirectory]
      yield* invoke(["test", "1", "--time-limit", "1", "--out", out])
      const file = `${out}/latest/history.txt`
      const text = yield* fileSystem.readFileString(file)
      assert.strictEqual((yield* invoke(["check", file])).code, 0)
      yield* fileSystem.writeFileString(file, text.replace("Please", "Wrong"))
      assert.strictEqual((yield* invoke(["check", file])).code, 1)
      assert.strictEqual((yield* invoke(["check", `${out}/latest`])).code, 0)
    })
  )

  it.effect("applies no limit of latency to a history.txt, which has no times, and says so", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      yield* invoke(["test", "3d", "--time-limit", "1", "--out", out])
      const { stderr, stdout } = yield* invoke(["check", `${out}/latest/history.txt`, "--json"])
      assert.deepStrictEqual(
        JSON.parse(stdout).limits.map(({ id }) => id),
        ["serverMessagesPerOperation"]
      )
      assert.include(stderr, "has no times")
    })
  )

  it.effect("shows no latencies for a history.txt, instead of latencies of zero", () =>
    Effect.gen(function* () {
      const lines = "0\t:invoke\t:broadcast\t7\n0\t:ok\t:broadcast\t7\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t[7]\n"
      const { stdout } = yield* check("history.txt", lines, "-w", "broadcast")
      assert.match(stdout, /^broadcast +- +valid +- +- +- +1 /m)
    })
  )

  it.effect("shows the operations of a proof, and no steps, if a history with faults has no messages", () =>
    Effect.gen(function* () {
      const lines = [
        ":nemesis\t:info\t:start-partition\tnil",
        ':nemesis\t:info\t:start-partition\t[:isolated {"n0" #{"n1"}, "n1" #{"n0"}}]',
        "0\t:invoke\t:txn\t[[:r 1 nil]]",
        "0\t:ok\t:txn\t[[:r 1 5]]\n"
      ]
      const { stdout } = yield* check("history.txt", lines.join("\n"), "-w", "txn-rw-register", "--strict")
      assert.notInclude(stdout, "The steps")
      assert.include(stdout, 'txn [["r",1,5]]')
    })
  )

  it.effect.each(["history.jsonl", "history.edn", "history.txt"])("says that an empty %s is empty", (name) =>
    Effect.gen(function* () {
      const { code, stderr } = yield* check(name, "", "-w", "echo")
      assert.strictEqual(code, 2)
      assert.match(stderr, /history\.\w+ is empty: /)
    })
  )

  it.effect.each([
    { operations: ["0 add 2", "1 read 0"], code: 1 },
    { operations: ["0 add 2", "1 read 2"], code: 0 },
    { operations: ["0 add 2", "1 read 0", "1 read 2"], code: 0 },
    { operations: ["0 add 2", "1 read 2", "2 read 0"], code: 1 },
    { operations: ["0 add 2", "1 read 0", "0 add 1"], code: 0 }
  ])("judges the last reads of a counter as final in every format, and says so: $operations", ({ code, operations }) =>
    Effect.gen(function* () {
      const entries = operations
        .map((operation) => operation.split(" "))
        .flatMap(([process, f, value]) => [
          { process, type: "invoke", f, value: f === "add" ? value : undefined },
          { process, type: "ok", f, value }
        ])
      const formats: Record<string, (entry: (typeof entries)[number]) => string> = {
        "history.txt": ({ f, process, type, value = "nil" }) => `${process}\t:${type}\t:${f}\t${value}\n`,
        "history.edn": ({ f, process, type, value = "nil" }) =>
          `{:process ${process} :type :${type} :f :${f} :value ${value}}\n`,
        "history.jsonl": ({ f, process, type, value = "null" }) =>
          `{"process":${process},"type":"${type}","f":"${f}","value":${value}}\n`
      }
      for (const [name, line] of Object.entries(formats)) {
        for (const workload of ["g-counter", "pn-counter"]) {
          const checked = yield* check(name, entries.map(line).join(""), "-w", workload)
          assert.strictEqual(checked.code, code, name)
          assert.include(checked.stderr, "marks no read as final", name)
        }
      }
    })
  )

  it.effect("judges no further read of a counter as final if the history marks one", () =>
    Effect.gen(function* () {
      const history = counter("0 ok add 2", "1 ok read 0", "2 ok read 2 true")
      assert.deepInclude(yield* check("counter.edn", history, "-w", "g-counter"), { code: 0, stderr: "" })
    })
  )

  it.effect("judges no read of a counter as final in a run of glomers that had no final reads", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const operations = [
        { time: 500_000_000, client: 0, f: "add", value: 2 },
        { time: 600_000_000, client: 1, f: "read", value: null }
      ]
      const faults = [
        "--interventions",
        "0 cut n0 n1, 1 crash-for-good n0, 1 crash-for-good n1",
        "--operations",
        JSON.stringify(operations)
      ]
      const flags = ["--strategy", "crdt", "--node-count", "2", "--time-limit", "2", "--no-shrink", "--out", out]
      const tested = yield* withoutThreads(out)(invoke(["test", "4", ...flags, ...faults, "--json"]))
      const checked = yield* invoke(["check", `${out}/latest`, "--json"])
      assert.deepStrictEqual(JSON.parse(tested.stdout).results.workload["final-reads"], [])
      assert.deepStrictEqual(JSON.parse(checked.stdout).results, JSON.parse(tested.stdout).results)
    })
  )

  it.effect("reads an error of several lines whole, and takes no damaged entry for a part of it", () =>
    Effect.gen(function* () {
      const file = `${yield* temporaryDirectory}/history.txt`
      const stack = 'boom\n\n{:type "add", :delta 2}\n\tat add (node.js:3:9)'
      const lines = `0\t:invoke\t:add\t2\n0\t:info\t:add\t2\t[:crash ${stack}]\n`
      const fault = ":nemesis\t:info\t:kill\t#error {\n :cause nil}\n"
      yield* (yield* FileSystem.FileSystem).writeFileString(file, `${lines}${fault}${sum}`)
      const errors = (yield* HistoryFile.load(file)).map(({ error }) => error)
      assert.deepStrictEqual(errors, [undefined, ["crash", stack], ...Array.from({ length: 5 })])
      for (const damaged of [
        "1\t:invok\t:read\tnil",
        ":invoke\t:read\tnil",
        "1,:invoke,:read,nil",
        "> 1\t:invoke\t:read\tnil"
      ]) {
        const { code, stderr } = yield* check("history.txt", `${lines}${damaged}\n`, "-w", "g-counter")
        assert.deepStrictEqual([code, stderr.includes("history.txt:6: ")], [2, true], stderr)
      }
    })
  )

  it.effect("names the last line of history.txt wherever that line is cut, and only then", () =>
    Effect.gen(function* () {
      assert.notInclude((yield* check("history.txt", sum, "-w", "g-counter")).stderr, "cut")
      const cuts = Array.from("1\t:ok\t:read\t125", (_, index) => sum.slice(0, -1 - index))
      for (const text of [...cuts, `${sum.slice(0, -4)}\n`]) {
        const { stderr } = yield* check("history.txt", text, "-w", "g-counter")
        assert.match(stderr, /history\.txt:4: |line 4 may have been cut/, text)
      }
    })
  )

  it.effect("skips a code fence, and names a title or the prefix of a log, in text and in EDN", () =>
    Effect.gen(function* () {
      for (const text of [sum, counter("0 ok add 1", "0 ok read 1 true")]) {
        const checked = (pasted: string) => check("pasted", pasted, "-w", "g-counter")
        const fenced = yield* checked(`\`\`\`clojure\n${text}\n\`\`\``)
        assert.deepStrictEqual([fenced.code, fenced.stderr.includes("cut")], [0, false])
        assert.match((yield* checked(`# Run 3\n${text}`)).stderr, /pasted:1: .* got # Run 3: .* a title/)
        for (const prefix of ["INFO [10:00:00,123] jepsen worker 0 - jepsen.util", "[10:00]"]) {
          const { stderr } = yield* checked(text.replaceAll(/^(?=.)/gm, `${prefix} `))
          assert.include(stderr, `pasted:1: this entry has a prefix, as in a log: remove "${prefix}"`)
        }
      }
    })
  )

  it.effect("does not say that a lost value is everywhere if the nodes are unknown", () =>
    Effect.gen(function* () {
      const lines =
        "0 :invoke :broadcast 7\n0 :ok :broadcast 7\n0 :invoke :read nil\n0 :ok :read [7]\n1 :invoke :read nil\n1 :ok :read []\n"
      const { stdout } = yield* check("history.txt", lines, "-w", "broadcast", "--json")
      assert.deepNestedInclude(JSON.parse(stdout).anomalies[0], { name: "lost", "life.fate": "partial" })
    })
  )

  it.effect("shows a race that a node of another tool's run has logged", () =>
    Effect.gen(function* () {
      const [fileSystem, folder] = [yield* FileSystem.FileSystem, yield* temporaryDirectory]
      const access = "Write at 0x1 by goroutine 9:\n  main.add()\n      /app/main.go:7 +0x4\n\n"
      yield* fileSystem.makeDirectory(`${folder}/node-logs`)
      yield* fileSystem.writeFileString(`${folder}/node-logs/n1.log`, `WARNING: DATA RACE\n${access}${access}`)
      yield* fileSystem.writeFileString(`${folder}/history.edn`, counter("0 ok add 1", "0 ok read 1 true"))
      const { code, stdout } = yield* invoke(["check", folder, "-w", "g-counter", "--strict"])
      assert.strictEqual(code, 1)
      assert.include(stdout, "in n1, a write at main.go:7 races with a write at main.go:7")
    })
  )
})
