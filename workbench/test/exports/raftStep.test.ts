import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { TestClock } from "effect/testing"
import { withTime } from "../../../test/support/services/settle.ts"
import * as TestCluster from "../../../test/support/services/TestCluster.ts"
import { Raft } from "../../../src/raft.ts"
import { observing, snapshotsWithoutSessions, staleReads } from "./released/raftStep.ts"

/** Three nodes that replicate a sum, and run a step that was written against 0.2.0. */
const start = Effect.fnUntraced(function* (step) {
  const nodes = {}
  const join = Effect.fnUntraced(function* (id) {
    let sum = 0
    const { submit, upToDate } = yield* Raft.make({
      name: "sum",
      command: Schema.Int,
      apply: (delta) => (sum += delta),
      element: Schema.Int,
      take: () => [sum],
      restore: ([taken = 0]) => void (sum = taken)
    })
    nodes[id] = { add: (delta) => withTime(submit(delta)), read: withTime(Effect.map(upToDate, () => sum)) }
  })
  const layer = (id) => Layer.provide(Layer.effectDiscard(join(id)), Layer.succeed(Raft.StepOfServer, step))
  const cluster = yield* TestCluster.start(layer, { nodes: 3, durability: "synced" })
  yield* TestClock.adjust("200 millis")
  return { cluster, nodes }
})

const standard = Raft.StepOfServer.defaultValue()

/** The times between the first firings of one timer of a node. `step` may change what the standard step does. */
const delaysOf = Effect.fnUntraced(function* (node: number, timer: string, step: typeof standard, cutOff?: string) {
  const times: Array<number> = []
  const { cluster } = yield* start((server, event, now) => {
    if (server.self === node && event._tag === "TimerFired" && event.timer === timer) {
      times.push(now)
    }
    return step(server, event, now)
  })
  yield* cutOff === undefined ? Effect.void : cluster.isolate(cutOff)
  yield* TestClock.adjust("5 seconds")
  return times.slice(-3).map((time, index) => Math.round(time - times.at(index - 4)!))
})

describe("the delays of a replacement of Raft.StepOfServer", () => {
  it.effect("are those of its actions, each time that a timer fires", () =>
    Effect.gen(function* () {
      const slowBeats: typeof standard = (server, event, now) =>
        standard(server, event, now).map((action) =>
          action._tag === "Arm" && action.timer === "heartbeat"
            ? { _tag: "Arm", timer: "heartbeat", millis: 2 * action.millis }
            : action
        )
      assert.deepStrictEqual(yield* delaysOf(0, "heartbeat", slowBeats), [240, 240, 240])
    })
  )

  it.effect("follow the settings of the server", () =>
    Effect.gen(function* () {
      const quickBeats: typeof standard = (server, event, now) => {
        server.settings = { ...server.settings, heartbeatMillis: 50 }
        return standard(server, event, now)
      }
      assert.deepStrictEqual(yield* delaysOf(0, "heartbeat", quickBeats), [50, 50, 50])
    })
  )

  it.effect("follow the chance of an event, which is random unless the step changes it", () =>
    Effect.gen(function* () {
      const fixed: typeof standard = (server, event, now) =>
        standard(server, "chance" in event ? { ...event, chance: 0.5 } : event, now)
      assert.deepStrictEqual(yield* delaysOf(2, "election", fixed, "n2"), [750, 750, 750])
      assert.isAbove(new Set(yield* delaysOf(2, "election", standard, "n2")).size, 1)
    })
  )

  it.effect("follow the time that the step sets for an election", () =>
    Effect.gen(function* () {
      const { cluster } = yield* start((server, event, now) => {
        server.electionAt = 3_000
        return standard(server, event, now)
      })
      const hasAskedForVotes = () => cluster.sent.some(({ body }) => body.type === "sum RequestVote")
      yield* TestClock.adjust("2700 millis")
      assert.isFalse(hasAskedForVotes())
      yield* TestClock.adjust("200 millis")
      assert.isTrue(hasAskedForVotes())
    })
  )
})

describe("a replacement of Raft.StepOfServer", () => {
  it.effect("sees the released events, actions and fields of a server, and no others", () =>
    Effect.gen(function* () {
      const seen = new Set()
      const { cluster, nodes } = yield* start(observing(seen))
      assert.strictEqual(yield* nodes.n1.add(7), 7)
      assert.strictEqual(yield* nodes.n2.read, 7)
      assert.includeMembers(
        [...seen],
        [
          "Started new",
          "Arm heartbeat 120",
          "waits for 1 commands from n0",
          "Committed 2",
          "ReadWanted 1",
          "Readable 1",
          "leads with heartbeat every 120 ms after 0, told 2,2, 0 reads"
        ]
      )
      yield* cluster.isolate("n1")
      assert.strictEqual((yield* Effect.flip(nodes.n1.add(1)))._tag, "Timeout")
    })
  )

  it.effect("changes the server, so a planted bug shows", () =>
    Effect.gen(function* () {
      const { cluster, nodes } = yield* start(staleReads)
      yield* nodes.n0.add(7)
      yield* cluster.isolate("n0")
      assert.strictEqual(yield* nodes.n0.read, 7)
    })
  )

  it.effect("passes snapshots to a peer and to the disk", () =>
    Effect.gen(function* () {
      const { cluster, nodes } = yield* start(snapshotsWithoutSessions)
      yield* cluster.crash("n2")
      // The leader keeps the entries for a follower until it has been silent for a while.
      yield* TestClock.adjust("5 seconds")
      yield* Effect.forEach([1, 2, 3, 4, 5, 6, 7, 8], nodes.n0.add)
      yield* cluster.restart("n2")
      assert.strictEqual(yield* nodes.n2.read, 36)
      const parts = cluster.sent.filter(({ body }) => body.type === "sum InstallSnapshot")
      assert.deepStrictEqual(parts.at(-1)?.body.snapshot.sessions, [])
      yield* Effect.forEach(cluster.nodeIds, (id) => cluster.restart(id))
      assert.strictEqual(yield* nodes.n2.read, 36)
    })
  )
})
