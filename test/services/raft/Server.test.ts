import { assert, describe, it } from "@effect/vitest"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Message } from "../../../src/services/raft/Message.ts"
import * as Log from "../../../src/services/raft/Log.ts"
import * as Server from "../../../src/services/raft/Server.ts"

const nodeIds = ["n0", "n1", "n2"].map((id) => NodeId.make(id))

const settings = {
  nodeIds,
  self: nodeIds[0]!,
  electionMillis: 500,
  heartbeatMillis: 120,
  retryMillis: 100,
  maxItems: 3,
  snapshotAfter: 12,
  hasLeases: false
}

/** The messages that a follower in term 6 sends in response to n1. */
const answerTo = (message: Message) => {
  const server = Server.make(settings, { ...Log.initial(), term: 6 }, 1, 0)
  const actions = Server.step(server, { _tag: "Received", from: nodeIds[1]!, message }, 0)
  return actions.flatMap((action) => (action._tag === "Send" ? [action.message] : []))
}

describe("Server.step", () => {
  it("does not confirm a leader's round when it answers a message from an earlier term", () => {
    const place = { index: 0, term: 0 }
    const [appended] = answerTo({
      _tag: "AppendEntries",
      term: 5,
      previous: place,
      entries: [],
      commit: 0,
      round: 37
    })
    assert.deepInclude(appended, { _tag: "Appended", term: 6, round: 0 })
    const snapshot = { place, sessions: [], elements: [] }
    const [received] = answerTo({ _tag: "InstallSnapshot", term: 5, snapshot, first: 0, size: 0, round: 37 })
    assert.deepInclude(received, { _tag: "SnapshotReceived", term: 6, round: 0 })
  })

  it("makes a single node the leader at once, even after a restart", () => {
    for (const isNew of [true, false]) {
      const alone = { ...settings, nodeIds: nodeIds.slice(0, 1) }
      const server = Server.make(alone, Log.initial(), 1, 0)
      Server.step(server, { _tag: "Started", chance: 0.5, isNew }, 0)
      assert.strictEqual(server.role._tag, "Leader")
    }
  })
})

/**
 * Runs three servers until n2, which starts empty, has installed the snapshot that the others have. The snapshot has
 * `parts` parts. `delay` returns the latency of a message, or `undefined` to drop it. Returns the first element of each
 * part that was sent.
 */
const sendSnapshot = (parts: number, delay: (message: Message) => number | undefined): ReadonlyArray<number> => {
  const place = { index: 5000, term: 1 }
  const elements = Array.from({ length: parts * settings.maxItems }, (_, element) => element)
  const stored = () => ({ term: 1, vote: null, snapshot: { place, sessions: [], elements }, log: Log.make(place) })
  const servers = nodeIds.map((self, node) =>
    Server.make({ ...settings, self }, node < 2 ? stored() : Log.initial(), 1, 0)
  )
  let pending = nodeIds.map((_, node): { at: number; node: number; event: Server.Event } => ({
    at: 0,
    node,
    event: { _tag: "Started", chance: node / 3, isNew: false }
  }))
  const sent: Array<number> = []
  while (servers[2]!.applied < place.index) {
    pending = pending.toSorted((one, other) => one.at - other.at)
    const { at, event, node } = pending.shift()!
    assert.isBelow(at, 600_000, "the transfer is stuck")
    for (const action of Server.step(servers[node]!, event, at)) {
      if (action._tag === "Send") {
        const { message, to } = action
        const millis = delay(message)
        sent.push(...(message._tag === "InstallSnapshot" ? [message.first] : []))
        if (millis !== undefined) {
          const event = { _tag: "Received", from: nodeIds[node]!, message } as const
          pending.push({ at: at + millis, node: nodeIds.indexOf(to), event })
        }
      } else if (action._tag === "Arm") {
        const { millis, timer } = action
        pending = pending.filter(
          (other) => other.node !== node || other.event._tag !== "TimerFired" || other.event.timer !== timer
        )
        pending.push({ at: at + millis, node, event: { _tag: "TimerFired", timer, chance: node / 3 } })
      } else if (action._tag === "Sync") {
        pending.push({ at, node, event: { ...action, _tag: "Synced" } })
      }
    }
  }
  assert.deepStrictEqual(servers[2]!.snapshot.elements, elements)
  return sent
}

describe("a snapshot for a follower", () => {
  it.each([
    { parts: 40, latency: 1 },
    { parts: 40, latency: 100 },
    { parts: 200, latency: 200 },
    { parts: 40, latency: 300 }
  ])("takes one message for each of $parts parts at a latency of $latency ms", ({ latency, parts }) => {
    assert.strictEqual(sendSnapshot(parts, () => latency).length, parts)
  })

  it.each(["InstallSnapshot", "SnapshotReceived"])("takes one more message for each lost %s", (lost) => {
    let count = 0
    const sent = sendSnapshot(5, ({ _tag }) => (_tag === lost && [1, 4].includes(++count) ? undefined : 100))
    assert.deepStrictEqual(sent, [0, 0, 3, 6, 6, 9, 12])
  })

  it("does not continue from the parts of another snapshot", () => {
    const server = Server.make(settings, Log.initial(), 1, 0)
    const receive = (index: number, first: number) => {
      const snapshot = { place: { index, term: 1 }, sessions: [], elements: [1, 2, 3] }
      const message = { _tag: "InstallSnapshot", term: 1, snapshot, first, size: 9, round: 1 } as const
      return Server.step(server, { _tag: "Received", from: nodeIds[1]!, message }, 0).at(-1)
    }
    receive(200, 0)
    // A delayed part of an older snapshot replaces the parts received so far.
    receive(100, 0)
    assert.nestedInclude(receive(200, 3), { "message.index": 200, "message.received": 0 })
  })
})
