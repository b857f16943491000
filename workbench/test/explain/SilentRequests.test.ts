import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import * as SilentRequests from "../../explain/SilentRequests.ts"
import * as JudgedTest from "../../run/JudgedTest.ts"
import { workloads } from "../../workloads/Workloads.ts"
import { programNamed } from "../support/nodes/programs.ts"

it.effect("a node that replies after its clients have given up is only said not to have answered in time", () =>
  Effect.gen(function* () {
    const settings = { workload: "broadcast", nodeCount: 1, concurrency: 3, timeLimit: "2 seconds" } as const
    const { options, record, workload } = yield* JudgedTest.run({ program: programNamed("replies-late") }, settings)
    assert.match(
      SilentRequests.describe({ ...record, ...options, workload }).remarks.join(),
      /^No broadcast was answered in time from 0 s to the end at n0/
    )
  })
)

it.effect.each([
  { args: ["commit_offsets"], says: "No commit_offsets was answered" },
  { args: ["commit_offsets", "5001"], says: "No commit_offsets was answered in time" },
  { args: ["poll"], says: "No poll was answered" },
  { args: ["send"], says: "No send was answered" }
])("the note names only the request that hung, and counts all its timeouts: $args", ({ args, says }) =>
  Effect.gen(function* () {
    for (const [nodeCount, concurrency] of [
      [1, 2],
      [1, 6],
      [2, 8]
    ]) {
      const settings = { workload: "kafka", nodeCount, concurrency, rate: 20, timeLimit: "20 seconds" } as const
      const { options, record } = yield* JudgedTest.run({ program: programNamed("ignores-a-request"), args }, settings)
      const timeouts = record.history.filter(({ error }) => error === "net-timeout").length
      const nodes = nodeCount === 1 ? "n0" : "n0 and n1"
      assert.match(
        SilentRequests.describe({ ...record, ...options, workload: workloads.kafka }).remarks.join(),
        new RegExp(`^${says} from [\\d.]+ s to the end at ${nodes}: ${timeouts} timed out\\.$`)
      )
    }
  })
)

/**
 * The remarks on polls that time out, ten seconds apart. Each sends these requests a second apart, of which the last
 * one hangs, or is answered `lateNanos` after the timeout.
 */
const remarksOnPolls = (polls: ReadonlyArray<ReadonlyArray<string>>, lateNanos?: number) => {
  const [history, journal] = [[], []]
  const send = (timeNanos, src, dest, body) => {
    const message = { id: journal.length / 2, src, dest, body }
    journal.push(...["send", "recv"].map((event) => ({ event, message, size: 1, timeNanos })))
  }
  polls.forEach((types, process) => {
    const [begin, poll] = [(process + 1) * 1e10, { f: "poll", process, value: null }]
    const end = begin + (types.length - 1) * 1e9 + 5e9
    history.push({ ...poll, index: history.length, type: "invoke", time: begin })
    types.forEach((type, at) => {
      send(begin + at * 1e9, `c${process}`, "n0", { type, msg_id: at })
      const repliedAt = at < types.length - 1 ? begin + (at + 1) * 1e9 : lateNanos && end + lateNanos
      if (repliedAt !== undefined) {
        send(repliedAt, "n0", `c${process}`, { type: `${type}_ok`, in_reply_to: at })
      }
    })
    history.push({ ...poll, index: history.length, type: "info", time: end, error: "net-timeout" })
  })
  return SilentRequests.describe({ history, journal, nodeCount: 1, concurrency: 1, workload: {} }).remarks
}

const [poll, commit] = [["poll"], ["poll", "commit_offsets"]]

it("a reply is late by the time of its own request, however long the earlier requests took", () =>
  assert.deepStrictEqual(remarksOnPolls([commit, commit, commit], 1e8), [
    "No commit_offsets was answered in time from 10 s to the end at n0: 3 timed out."
  ]))

it("an operation keeps its name if it has no request of that name, since other operations may share its request", () =>
  assert.deepStrictEqual(remarksOnPolls([["command"], ["command"]]), [
    "No poll was answered from 10 s to the end at n0: 2 timed out."
  ]))

it("requests that hang one after the other each have their own time", () => {
  const commits = "No commit_offsets was answered from 10 s to the end at n0: 2 timed out."
  assert.deepStrictEqual(remarksOnPolls([commit, commit, poll, poll, poll]), [
    commits,
    "No poll was answered from 21 s to the end at n0: 3 timed out."
  ])
  // These polls were only lost, since a later poll was answered.
  assert.deepStrictEqual(remarksOnPolls([commit, poll, poll, commit]), [commits])
})

it("a silence without an earlier answer begins with its first unanswered request", () => {
  const write = { f: "write", value: 1 }
  const history = [
    { ...write, index: 0, type: "invoke", process: 0, time: 1.75e9 },
    { ...write, index: 1, type: "invoke", process: 1, time: 2e9 },
    { ...write, index: 2, type: "info", process: 0, time: 7e9, error: "net-timeout" },
    { ...write, index: 3, type: "info", process: 1, time: 7e9, error: "net-timeout" }
  ] as const
  assert.deepStrictEqual(SilentRequests.describe({ history, nodeCount: 1, concurrency: 2, workload: {} }).remarks, [
    "No write was answered from 1.7 s to the end at n0: 2 timed out."
  ])
})
