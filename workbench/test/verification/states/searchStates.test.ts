import { assert, describe, it } from "@effect/vitest"
import * as raftMachine from "../../../verification/states/raftMachine.ts"
import * as replicationMachine from "../../../verification/states/replicationMachine.ts"
import { step } from "../../../../src/services/replication/replica/Replica.ts"
import * as Server from "../../../../src/services/raft/Server.ts"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import type { Machine } from "../../../verification/states/Machine.ts"
import { type Bounds, searchStates } from "../../../verification/states/searchStates.ts"
import { mistakes } from "../../../../test/support/services/raft/mistakes.ts"

const atMost = 200_000
const replicas = { size: 2, operations: 2, topology: Topology.direct, hasSnapshots: true }

/** The same machine, but two nodes count as equal only if they have seen the same events. */
const withHistories = <Node extends object, Event, Message, Fact, History>(
  machine: Machine<Node, Event, Message, Fact, History>
): Machine<Node, Event, Message, Fact, History> => {
  const histories = new WeakMap<Node, ReadonlyArray<unknown>>()
  return {
    ...machine,
    step: (node, event, way) => {
      histories.set(node, [...(histories.get(node) ?? []), event, way])
      return machine.step(node, event, way)
    },
    key: (node) => histories.get(node)
  }
}

/** Whether nodes that count as equal also behave alike. Otherwise the number of orders would differ. */
const isAlike = <N extends object, E, M, F, H>(machine: Machine<N, E, M, F, H>, bounds: Omit<Bounds, "atMost">) => {
  const few = searchStates(machine, { ...bounds, atMost })
  const many = searchStates(withHistories(machine), { ...bounds, atMost })
  assert.isTrue(few.isComplete && many.isComplete)
  assert.isBelow(few.states, many.states)
  assert.strictEqual(few.orders(), many.orders())
}

describe("searching all states", () => {
  it("merges only equivalent states: the number of orders is the same without merging", () => {
    const replicated = replicationMachine.make(replicas)
    const raft = raftMachine.make({ size: 2, operations: ["write", "read"] })
    isAlike(replicated, { drops: 0, crashes: 1, timers: 0 })
    isAlike(replicated, { drops: 0, crashes: 0, timers: 1 })
    isAlike(raft, { drops: 0, crashes: 1, timers: 0 })
  })

  it("finds no bug in replication, whichever message is lost and whichever node crashes", () => {
    const searched = searchStates(replicationMachine.make(replicas), { drops: 1, crashes: 1, timers: 0, atMost })
    assert.isUndefined(searched.found)
    assert.isTrue(searched.isComplete)
    assert.isAbove(searched.orders(), searched.states)
  })

  it("finds no bug in Raft, whichever message is lost and whichever node crashes", () => {
    const machine = raftMachine.make({ size: 3, operations: ["write", "read"] })
    const searched = searchStates(machine, { drops: 1, crashes: 1, timers: 0, atMost })
    assert.isUndefined(searched.found)
    assert.isTrue(searched.isComplete)
  })

  it.each([
    ["a vote that is not persisted", "leader completeness", 1],
    ["an answer before commit", "leader completeness", 0]
  ] as const)("finds %s in Raft: %s", (mistake, reason, crashes) => {
    const machine = raftMachine.make({ size: 3, operations: ["write", "read"], step: mistakes[mistake]! })
    const { found } = searchStates(machine, { drops: 0, crashes, timers: 1, atMost })
    assert.include(found!.wrong, reason)
  })

  /**
   * Mistakes that take many steps to show. The first steps come from the figures in the papers, and the search
   * continues from there. It finds no problem in the correct server within as many states.
   */
  const figures: ReadonlyArray<{
    readonly mistake: keyof typeof mistakes
    readonly reason: string
    readonly setting: raftMachine.Setting
    readonly bounds: Omit<Bounds, "atMost">
  }> = [
    {
      mistake: "a vote that is forgotten",
      reason: "election safety: n1 and n2 lead in term 2",
      setting: { size: 3, operations: [] },
      bounds: { drops: 0, crashes: 2, timers: 2, after: ["n0 crash", "n1 timer election", "n2 timer election"] }
    },
    {
      // Figure 3.7 of Ongaro's thesis, and figure 8 of the paper on Raft.
      mistake: "a commit from an older term",
      reason: "leader completeness: n2 leads in term 4",
      setting: { size: 3, operations: ["write"] },
      bounds: {
        drops: 0,
        crashes: 2,
        timers: 5,
        // The first time, n0 only learns the term.
        after: (
          "n0 operation, n0 crash, n2 timer election, n1 ↔ n2, n2 crash, " +
          "n0 timer election, n0 ↔ n1, n0 timer election, n0 ↔ n1, n2 timer election, n1 ↔ n2"
        ).split(", ")
      }
    },
    {
      mistake: "a lease from the answer on",
      reason: "linearizability: an answer shows 0 commands, and 1 had been shown",
      setting: { size: 3, operations: ["read", "write"], hasLeases: true },
      bounds: {
        drops: 0,
        crashes: 0,
        timers: 2,
        after: ["n0 timer heartbeat", "n0 → n1", "n2 timer election", "n2 → n1", "n1 → n2", "n2 → n1", "n1 → n2"]
      }
    },
    {
      mistake: "a vote for the longer log",
      reason: "leader completeness: n0 leads in term 3",
      setting: { size: 3, operations: ["write", "write", "write", "write"] },
      bounds: {
        drops: 0,
        crashes: 1,
        timers: 2,
        after: ["n0 operation", "n0 operation", "n0 crash", "n1 timer election", "n1 ↔ n2", "n1 operation", "n1 ↔ n2"]
      }
    },
    {
      mistake: "a snapshot without sessions",
      reason: "state machine safety: n0 applies 1 to a state of 1, after 1",
      setting: { size: 2, operations: ["read", "write"], snapshotAfter: 2 },
      bounds: { drops: 0, crashes: 1, timers: 2, after: ["n1 operation", "n1 timer retry"] }
    }
  ]

  it.each(figures)("finds $mistake in Raft: $reason", ({ bounds, mistake, reason, setting }) => {
    const search = (step: typeof Server.step, states: number) =>
      searchStates(raftMachine.make({ ...setting, step }), { ...bounds, atMost: states })
    const { found, states } = search(mistakes[mistake]!, atMost)
    assert.include(found?.wrong, reason)
    assert.isUndefined(search(Server.step, states).found)
  })

  it("finds the message that must not be lost if replicas never compare their items", () => {
    const machine = replicationMachine.make({
      ...replicas,
      step: (replica, event, now) =>
        step(replica, event, now).filter(
          (action) => event._tag !== "TimerFired" || action._tag !== "Send" || action.message.ask === undefined
        )
    })
    assert.isUndefined(searchStates(machine, { drops: 0, crashes: 0, timers: 0, atMost }).found)
    const { found } = searchStates(machine, { drops: 1, crashes: 0, timers: 0, atMost })
    assert.strictEqual(found!.wrong, "not every item is everywhere")
  })

  it("finds the loss of an item that was confirmed before any peer had it", () => {
    const machine = replicationMachine.make({
      ...replicas,
      step: (replica, event, now) =>
        event._tag === "Appended"
          ? [...step(replica, event, now), { _tag: "Confirmed", count: 1 }]
          : step(replica, event, now)
    })
    const { found } = searchStates(machine, { drops: 1, crashes: 1, timers: 0, atMost })
    assert.match(found!.wrong, /is lost that was confirmed/)
  })
})
