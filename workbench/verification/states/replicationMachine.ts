/**
 * Replication as a machine whose states can be searched. An item is the number of the items before it in its log, so a
 * missing, repeated or misplaced item is found at once.
 *
 * New items are pushed at once. Nodes lose everything when they crash.
 */
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Logs from "../../../src/services/replication/replica/Logs.ts"
import type { LogName } from "../../../src/services/replication/replica/Gossip.ts"
import { murmurMix } from "../../../src/services/shared/hash.ts"
import { ownLog } from "../../../src/services/replication/replica/Common.ts"
import * as Replica from "../../../src/services/replication/replica/Replica.ts"
import * as ReplicaEvent from "../../../src/services/replication/replica/ReplicaEvent.ts"
import type { Topology } from "../../../src/services/replication/Topology.ts"
import { type Machine, Wrong } from "./Machine.ts"
import { tellEvent } from "./tellEvent.ts"
import * as RepairPolicy from "../../../src/services/replication/RepairPolicy.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"

interface Node {
  replica: Replica.Replica
  now: number
  life: number
  /** How many operations clients have begun here. */
  begun: number
  /** The number of items that the node has of each log. */
  readonly state: Map<string, number>
}

type WithoutSender<E> = E extends { readonly src: NodeId } ? Omit<E, "src"> : never
/** A peer's event, or its request for a snapshot. */
type Message = WithoutSender<ReplicaEvent.Event> | { readonly _tag: "FetchSnapshot" }
type Event =
  | "start"
  | "time passes"
  | "crash"
  | "operation"
  | ReplicaEvent.Event
  | { readonly _tag: "FetchSnapshot"; readonly src: NodeId }

/**
 * A problem with a delivered item, or the number of a log's items that were confirmed to the node that appended them.
 */
type Fact = { readonly wrong: string } | { readonly log: string; readonly confirmed: number }
type History = { readonly [log: string]: number }

interface Shown {
  readonly life: number
  readonly state: History
}

export interface Setting {
  readonly size: number
  /** How many items are appended: the first at the first node, the second at the second. */
  readonly operations: number
  readonly topology: Topology
  /** Whether items are truncated that all nodes have, and nodes that restart get snapshots. */
  readonly hasSnapshots: boolean
  readonly step?: typeof Replica.step
}

/** Milliseconds: longer than all delays of the machine. */
const passing = 10_000

export const make = ({
  hasSnapshots,
  operations,
  size,
  step = Replica.step,
  topology
}: Setting): Machine<Node, Event, Message, Fact, History> => {
  const nodeIds = Array.from({ length: size }, (_, index) => NodeId.make(`n${index}`))
  const operationsAt = nodeIds.map((_, index) => Math.ceil((operations - index) / size))
  const seeds = seedsOf(size - 1)

  const begin = (index: number, life: number, now: number) => {
    const settings = {
      nodeIds,
      self: nodeIds[index]!,
      topology,
      maxItems: 1_000,
      hasSnapshots,
      wantsConfirmation: false,
      limits: defaultLimits,
      millis: RepairPolicy.millisOf(RepairPolicy.standard)
    }
    return Replica.make(settings, (life + 1) * 2 ** 14 + index, 0, now)
  }

  return {
    size,
    start: "start",
    pass: "time passes",
    receive: (from, message) => ({ ...message, src: nodeIds[from]! }),

    make: (index) => ({ replica: begin(index, 0, 0), now: 0, life: 0, begun: 0, state: new Map() }),

    own: ({ begun, replica: { settings, timers } }) => [
      ...(begun < operationsAt[nodeIds.indexOf(settings.self)]!
        ? [{ what: "operation" as const, event: "operation" as const }]
        : []),
      ...Array.from(timers.values(), (timer) => ({
        what: "timer" as const,
        event: { _tag: "TimerFired" as const, timer }
      })),
      { what: "crash", event: "crash" }
    ],

    step: (node, event, way) => {
      const sent: Array<{ to: number; message: Message }> = []
      const facts: Array<Fact> = []
      const { state } = node
      const index = nodeIds.indexOf(node.replica.settings.self)

      const send = (to: NodeId, message: Message) => void sent.push({ to: nodeIds.indexOf(to), message })
      const textOf = ([node, incarnation]: LogName) => `${nodeIds[node]} ${incarnation}`
      const ownName = () => textOf(Logs.nameOf(ownLog(node.replica)))
      const run = (event: ReplicaEvent.Event) => step(node.replica, event, node.now).forEach(carryOut)

      const carryOut = (action: ReplicaEvent.Action): void => {
        switch (action._tag) {
          case "Send": {
            const { stable, ...rest } = action.message
            const message = { ...rest, ...(hasSnapshots && stable !== undefined && { stable }) }
            return send(action.to, { _tag: "Received", message })
          }
          case "FetchSnapshot":
            return send(action.from, { _tag: "FetchSnapshot" })
          case "Deliver": {
            const log = textOf(action.log)
            for (const item of action.items) {
              const next = state.get(log) ?? 0
              if (item !== next) {
                facts.push({ wrong: `receives item ${item} of ${log}, but item ${next} is the next one` })
              }
              state.set(log, next + 1)
            }
            return
          }
          case "Merge":
            for (const [log, count] of action.elements as ReadonlyArray<readonly [string, number]>) {
              state.set(log, Math.max(count, state.get(log) ?? 0))
            }
            return
          case "Confirmed":
            facts.push({ log: ownName(), confirmed: action.count })
            return
          case "Flush":
            return run({ _tag: "TimerFired", timer: { _tag: "flush" } })
          default:
            return
        }
      }

      const seed = seeds[way]!
      if (event === "crash") {
        node.life += 1
        node.replica = begin(index, node.life, node.now)
        state.clear()
      }
      node.replica.random = seed
      if (event === "start" || event === "crash") {
        run({ _tag: "Started", includes: [], runs: [] })
      } else if (event === "time passes") {
        node.now += passing
      } else if (event === "operation") {
        node.begun += 1
        const item = state.get(ownName()) ?? 0
        state.set(ownName(), item + 1)
        run({ _tag: "Appended", item })
      } else if (event._tag === "FetchSnapshot") {
        const from = ownLog(node.replica).incarnation
        send(event.src, { _tag: "Fetched", from, includes: Logs.included(node.replica.logs), elements: [...state] })
      } else {
        node.now += event._tag === "TimerFired" ? passing : 0
        run(event)
      }
      return { sent, facts, ways: node.replica.random === seed ? 1 : seeds.length }
    },

    key: ({ now, replica, state, ...node }) => {
      const isRecent = (at: number) => now - at < passing
      return {
        ...node,
        state: [...state].toSorted(),
        ...replica,
        // Constant, or without effect on later steps.
        actions: undefined,
        now: undefined,
        flushedView: undefined,
        confirmation: { ...replica.confirmation, confirmer: undefined },
        logs: [replica.logs.all.map((log) => ({ ...log, earlyCharacters: undefined })), replica.logs.reported],
        random: undefined,
        settings: undefined,
        timers: [...replica.timers.keys()].toSorted(),
        peers: [...replica.peers.values()],
        repair: { ...replica.repair, quietSince: isRecent(replica.repair.quietSince) },
        reports: {
          ...replica.reports,
          links: replica.reports.links.map((link) => ({
            ...link,
            sentStableAt: hasSnapshots && isRecent(link.sentStableAt)
          })),
          collectedAt: isRecent(replica.reports.collectedAt)
        },
        truncation: { ...replica.truncation, truncatedAt: hasSnapshots && isRecent(replica.truncation.truncatedAt) }
      }
    },

    tell: (index, event) => {
      const node = nodeIds[index]!
      if (typeof event === "object" && event._tag === "TimerFired") {
        return tellEvent(node, { ...event, timer: ReplicaEvent.nameOf(event.timer) })
      }
      const isMessage = typeof event === "object" && "src" in event
      return tellEvent(node, isMessage ? { ...event, from: event.src, message: event } : event)
    },

    history: {},
    learn: (history, index, fact) =>
      "wrong" in fact
        ? new Wrong(`n${index} ${fact.wrong}`)
        : { ...history, [fact.log]: Math.max(fact.confirmed, history[fact.log] ?? 0) },

    show: ({ life, state }): Shown => ({ life, state: Object.fromEntries([...state].toSorted()) }),

    lacking: (shown: ReadonlyArray<Shown>, confirmed) => {
      const [first] = shown
      if (shown.some(({ state }) => JSON.stringify(state) !== JSON.stringify(first!.state))) {
        return "not every item is everywhere"
      }
      // Two nodes had the item, and one of them has not crashed.
      const isKept = shown.reduce((sum, { life }) => sum + life, 0) <= 1
      const lost = Object.entries(confirmed).find(([log, count]) => (first!.state[log] ?? 0) < count)
      return isKept && lost !== undefined ? `an item of ${lost[0]} is lost that was confirmed` : undefined
    }
  }
}

/** Random numbers that produce each outcome of the next two choices among `choices` nodes. */
const seedsOf = (choices: number): ReadonlyArray<number> => {
  const seeds = new Map<string, number>()
  for (let seed = 0; seeds.size < choices ** 2; seed++) {
    const drawn = [1, 2].map((draw) => murmurMix((seed + draw * 0x9e3779b9) | 0) % choices)
    seeds.set(drawn.join(), seeds.get(drawn.join()) ?? seed)
  }
  return [...seeds.values()]
}
