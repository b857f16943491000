/** The recorded runs of Maelstrom have no messages, so these tests derive a journal from each history. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import { copyFileSync, writeFileSync } from "node:fs"
import { judgeStored } from "../../../../cli/inspecting/judgeStored.ts"
import * as IndexedRun from "../../../../explain/IndexedRun.ts"
import { type Call, calls, type ClientBinding, nodeName, threadIndex } from "../../../../record/History.ts"
import * as StoredRun from "../../../../stored-runs/StoredRun.ts"
import { workloads } from "../../../../workloads/Workloads.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { tinyHistory } from "../../../support/record/tinyHistory.ts"
import { loadRun, recordedHistory } from "../../../support/stored-runs/recordedRuns.ts"
import { type Transit, writeNetJournal } from "../../../support/stored-runs/writeNetJournal.ts"

/** In these workloads, Maelstrom keeps a thread's client after an unknown outcome. */
const reusingClients = new Set(["lin-kv", "txn-list-append", "txn-rw-register", "unique-ids"])

const sendsRequest = ({ invocation: { f } }: Call): boolean => f !== "assign" && f !== "crash"

/** An operation's request and reply. Each is delayed by a varying share of the operation, the first request most. */
const messagesOf = (
  { completion, invocation }: Call,
  position: number,
  workload: string,
  binding: ClientBinding
): ReadonlyArray<Transit> => {
  const { f, index, process, time } = invocation
  const client = `c${reusingClients.has(workload) ? threadIndex(invocation, binding) : process}`
  const node = nodeName(invocation, binding)
  const delay = (completion!.time - time) * (position === 0 ? 0.49 : 0.1 + (position % 7) / 20)
  const [asked, answered] = [time + delay, completion!.time - delay]
  const reply = completion!.type === "ok" ? { type: `${f}_ok` } : { type: "error", code: 13 }
  return [
    { src: client, dest: node, body: { type: f, msg_id: index }, sent: asked, received: asked },
    { src: node, dest: client, body: { ...reply, in_reply_to: index }, sent: answered, received: answered }
  ]
}

/** Judges a recorded run in a folder of Maelstrom, whose journal has `others` beside the messages of the clients. */
const judge = Effect.fnUntraced(function* (name: string, others: ReadonlyArray<Transit> = []) {
  const { expected, flags, history, options, workload } = yield* loadRun(name)
  const folder = yield* temporaryDirectory
  copyFileSync(recordedHistory(name), `${folder}/history.jsonl.gz`)
  writeFileSync(`${folder}/jepsen.log`, `Command line:\nlein run test -w ${workload} ${flags.join(" ")}\n`)
  const ofClients = calls(history)
    .filter(sendsRequest)
    .flatMap((call, position) => messagesOf(call, position, workload, options))
  writeNetJournal(folder, [...others, ...ofClients])
  const { messages, report } = yield* judgeStored(yield* StoredRun.open(folder))
  assert.strictEqual(report.results.validity, expected.valid)
  const run = IndexedRun.index({
    ...options,
    history,
    journal: (yield* messages)!,
    workload: workloads[report.workload]
  })
  return { report, run }
})

const gossip = (src: string, dest: string, sent: number): Transit => ({ src, dest, body: { type: "gossip" }, sent })

layer(NodeServices.layer)("a run of Maelstrom with its journal", (it) => {
  it.effect.each([
    "bc-lose-1",
    "echo-wrong-1",
    "gc-double-1",
    "kafka-overwrite-2",
    "la-stale-1",
    "lin-stale-2",
    "lin-indef-1",
    "rw-indef-1",
    "uid-dup-1"
  ])("has the request of every operation, and steps if it is invalid: %s", (name) =>
    Effect.map(judge(name), ({ report, run }) => {
      // The final polls come from new clients at the same moment, so their times do not tell those clients apart.
      const isFinalPoll = (call: Call) => call.invocation.f === "poll" && run.isFinal(call)
      for (const call of run.calls.filter((each) => sendsRequest(each) && !isFinalPoll(each))) {
        const requests = run.requestsOf(call)
        assert.deepStrictEqual<unknown>(
          requests.map(({ message }) => message.body.msg_id),
          [call.invocation.index]
        )
        assert.isDefined(run.trace.replyTo(requests[0]!))
      }
      if (!report.valid) {
        assert.isNotEmpty(report.anomalies[0]!.explanation?.steps)
      }
    })
  )

  it.effect("has the request of an operation that overtook another operation", () =>
    Effect.gen(function* () {
      const folder = yield* temporaryDirectory
      const history = tinyHistory(
        [0, "invoke", "read"],
        [1, "invoke", "read"],
        [0, "ok", "read", 0],
        [1, "ok", "read", 0]
      ).map((entry) => Object.assign({}, entry, { time: [0, 1e5, 1e6, 1e6][entry.index]! }))
      const messages = [4e5, 2e5].flatMap((sent, process): ReadonlyArray<Transit> => [
        { src: `c${process}`, dest: `n${process}`, body: { type: "read" }, sent, received: sent },
        { src: `n${process}`, dest: `c${process}`, body: { type: "read_ok" }, sent: 8e5, received: 9e5 }
      ])
      writeNetJournal(folder, messages)
      const journal = (yield* StoredRun.messages(yield* StoredRun.open(folder), history))!
      const run = IndexedRun.index({ nodeCount: 2, concurrency: 2, history, journal, workload: workloads["g-counter"] })
      assert.deepStrictEqual(
        run.calls.map((call) => run.requestsOf(call).length),
        [1, 1]
      )
    })
  )

  it.effect("has lost a message only if a partition dropped that message", () =>
    Effect.gen(function* () {
      // From 3.9 s to 5 s, n0 drops the messages of n1.
      const missing = [gossip("n1", "n0", 4.5e9), gossip("n0", "n1", 4.5e9), gossip("n1", "n0", 6e9)]
      const { trace } = (yield* judge("gc-goA4-partition-1", missing)).run
      assert.deepStrictEqual(
        missing.map((_, id) => trace.fateOf(trace.byId(id)!).kind),
        ["lost", "in-flight", "in-flight"]
      )
    })
  )
})
