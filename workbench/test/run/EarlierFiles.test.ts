import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { isClient } from "../../record/isClient.ts"
import * as InProcessTest from "../../run/InProcessTest.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import type { TestRecord } from "../../run/TestProgram.ts"
import { judge } from "../../run/TestResult.ts"
import { type WorkloadName, workloads } from "../../workloads/Workloads.ts"
import { programNamed } from "../support/nodes/programs.ts"
import { removeAll, write } from "../support/world/guests/programs.ts"

afterAll(removeAll)

const optionsOf = (seed: number, timeLimit = "2 seconds") =>
  TestOptions.make({ nodeCount: 1, concurrency: 2, rate: 200, timeLimit, seed: String(seed) })

const right = readFileSync(programNamed("single-node"), "utf8").replace(
  'from "../',
  `from "${programNamed("single-node")}/../../`
)

/** Runs the right node after some `earlier` requests. An `edit` of its source makes it wrong. */
const run = (
  workload: WorkloadName,
  seed: number,
  earlier: ReadonlyArray<unknown>,
  [old, edited] = ["", ""],
  timeLimit?: string
) => {
  assert.include(right, old)
  const source = `${right.replace(old, edited)}\nserve("${workload}", () => {}, ${JSON.stringify(earlier)})`
  return InProcessTest.run({ program: write({ "node.mjs": source }) }, workloads[workload], optionsOf(seed, timeLimit))
}

const requestsOf = ({ journal }: TestRecord) =>
  journal.flatMap(({ event, message }) => (event === "send" && isClient(message.src) ? [message.body] : [])).slice(1)

const outcomeOf = (
  workload: WorkloadName,
  options: TestOptions.TestOptions,
  record: TestRecord,
  hasRealFiles = true
) => {
  const { anomalies, valid } = judge(workload, options, { ...record, hasRealFiles })
  const isWithheld = /^n\d seems to have started with the files of an earlier test/.test(`${anomalies[0]?.message}`)
  return valid ? "valid" : isWithheld ? "no verdict" : "invalid"
}

/** The outcomes of some seeds, with real files and without. A seed is valid if a write hides the mistake. */
const outcomesOf = (
  workload: WorkloadName,
  seeds: Array<number>,
  earlier: ReadonlyArray<unknown>,
  edit?: [string, string]
) =>
  Effect.map(
    Effect.forEach(seeds, (seed) => run(workload, seed, earlier, edit)),
    (records) =>
      [true, false].map((isReal) =>
        records.map((record, at) => outcomeOf(workload, optionsOf(seeds[at]!), record, isReal))
      )
  )

const stateful = "broadcast g-set g-counter pn-counter kafka txn-rw-register txn-list-append lin-kv".split(" ")

describe("a right node that starts with the data of an earlier run", () => {
  it.effect.each(stateful as ReadonlyArray<WorkloadName>)("has no verdict in %s, if its files are real", (workload) =>
    Effect.gen(function* () {
      // A single register that was left at 0 looks like a placeholder, see below. Seed 1 leaves it so.
      const earlier = requestsOf(yield* run(workload, workload === "lin-kv" ? 2 : 1, []))
      const [onRealFiles, usual] = yield* outcomesOf(workload, [1, 2], earlier)
      assert.include(usual, "invalid")
      assert.deepStrictEqual(
        onRealFiles,
        usual!.map((outcome) => (outcome === "invalid" ? "no verdict" : outcome))
      )
    })
  )
})

describe.each(["g-counter", "pn-counter"] as const)("five nodes of %s with late first reads", (workload) => {
  /** Each node sends its additions to its peers, and reads the expression `total` of all additions and its `own`. */
  const outcomesWith = Effect.fnUntraced(function* (total: string) {
    const program = write({
      "node.mjs": `import { createInterface } from "node:readline"
        let [ids, sum, own] = [[], 0, 0]
        for await (const line of createInterface({ input: process.stdin })) {
          const { src, dest: id, body: { type, delta = 0, msg_id, node_ids = ids } } = JSON.parse(line)
          const send = (dest, body) => console.log(JSON.stringify({ src: id, dest, body }))
          ids = node_ids
          sum += delta
          own += type === "add" ? delta : 0
          for (const peer of ids) if (type === "add" && peer !== id) send(peer, { type: "plus", delta })
          if (msg_id) send(src, { type: type + "_ok", in_reply_to: msg_id, ...(type === "read" && { value: ${total} }) })
        }`
    })
    const outcomes = new Set<string>()
    for (let seed = 1; seed <= 8; seed++) {
      const options = TestOptions.make({ nodeCount: 5, rate: 5, timeLimit: "10 seconds", seed: String(seed) })
      const record = yield* InProcessTest.run({ program }, workloads[workload], options)
      outcomes.add(outcomeOf(workload, options, record))
    }
    return [...outcomes]
  })

  it.effect.each([
    ["have an old total", "sum + 50", "no verdict"],
    ["have an old total, except for two new nodes", `sum + (id < "n3" ? 50 : 0)`, "no verdict"],
    ["count each addition twice", "2 * sum", "invalid"],
    ["count each addition five times", "5 * sum", "invalid"],
    ["count the additions of their peers four times", "4 * sum - 3 * own", "invalid"]
  ] as const)("that %s", ([, total, outcome]) =>
    Effect.map(outcomesWith(total), (outcomes) => assert.deepStrictEqual(outcomes, [outcome]))
  )
})

type Case = readonly [mistake: string, WorkloadName, old: string, edited: string]

const lists = "[[], [], new Map(), {}]"

describe("a wrong node on real files", () => {
  it.effect.each(["g-counter", "pn-counter"].flatMap((workload) => [2, 4, 20].map((times) => ({ times, workload }))))(
    "keeps its verdict in a short $workload if it counts each addition $times times",
    ({ times, workload }) =>
      Effect.gen(function* () {
        for (let seed = 1; seed <= 20; seed++) {
          const record = yield* run(workload, seed, [], ["sum += delta", `sum += ${times} * delta`], "30 millis")
          assert.notStrictEqual(outcomeOf(workload, optionsOf(seed), record), "no verdict", `seed ${seed}`)
        }
      })
  )

  it.effect.each<Case>([
    ["begins with placeholders", "broadcast", lists, "[Array(10).fill(1000), [], new Map(), {}]"],
    ["begins with negative placeholders", "g-set", lists, "[[], [-1, -2], new Map(), {}]"],
    ["returns a constant list", "broadcast", "? { messages }", "? { messages: [1, 8, 72, 25] }"],
    ["invents values later", "broadcast", "push(message)", "push(message, ...(message > 20 ? [message + 1000] : []))"],
    ["invents a value for each value", "broadcast", "push(message)", "push(message, message + 1000)"],
    ["counts from one", "g-counter", "[0, 0]", "[0, 1]"],
    ["returns a constant total", "g-counter", "elements : sum", "elements : 1000"],
    ["counts each addition many times", "g-counter", "sum += delta", "sum += 20 * delta"],
    ["reads zero from a missing register", "txn-rw-register", "values.get(key) ?? null", "values.get(key) ?? 0"],
    ["reads its key from a missing register", "txn-rw-register", "values.get(key) ?? null", "values.get(key) ?? key"],
    ["returns a constant value", "txn-rw-register", "values.get(key) ?? null", "77"],
    ["garbles writes", "txn-rw-register", 'f === "w" ? value :', 'f === "w" ? value + 1000 :'],
    ["confuses registers", "txn-rw-register", "values.get(key) ?? null", "values.get(key ^ 1) ?? null"],
    ["garbles records", "kafka", "push(msg)", "push(msg + 1000)"],
    [
      "has one log for all keys",
      "kafka",
      "const logs = {}",
      "const all = [], logs = new Proxy({}, { get: () => all })"
    ],
    [
      "has one log and one commit for all keys",
      "kafka",
      "const logs = {}",
      `const all = [], logs = new Proxy({}, { get: () => all })
      Object.fromEntries = ((plain) => (entries) => plain([...entries].map(([key, value]) =>
        [key, typeof value === "number" ? Math.max(...Object.values(committed)) : value])))(Object.fromEntries)`
    ],
    ["creates a missing key in a cas", "lin-kv", "valueOf(key) !== from", "values.has(key) && valueOf(key) !== from"],
    ["reads zero from a missing key", "lin-kv", 'throw new MaelstromError(20, "no such key")', "return 0"],
    ["returns a constant value", "lin-kv", "{ value: valueOf(key) }", "{ value: 7 }"]
  ])("stays invalid if it %s in %s", ([, workload, ...edit]) =>
    Effect.gen(function* () {
      const [onRealFiles, usual] = yield* outcomesOf(workload, [1, 2, 3], [], edit)
      assert.include(usual, "invalid")
      assert.deepStrictEqual(onRealFiles, usual)
    })
  )

  it.effect.each<Case>([
    ["loses a value", "broadcast", "void messages.push(message)", "void (message === 100 || messages.push(message))"],
    ["invents a value", "broadcast", "push(message)", "push(message, ...(messages.length === 20 ? [1000] : []))"],
    ["loses additions", "g-counter", "sum += delta", "sum += 0"],
    ["garbles records", "kafka", "push(msg)", "push(msg + 1000)"]
  ])("stays invalid if it has old data and also %s in %s", ([, workload, ...edit]) =>
    Effect.gen(function* () {
      const earlier = requestsOf(yield* run(workload, 1, [])).slice(0, workload === "broadcast" ? 20 : 400)
      const record = yield* run(workload, 1, earlier, edit)
      assert.strictEqual(outcomeOf(workload, optionsOf(1), record), "invalid")
    })
  )
})
