/**
 * Raft as a machine whose states can be searched, with the invariants of Ongaro's thesis (figure 3.2), and linearizable
 * answers to clients.
 *
 * Disks store every write at once. Reads go by read index, which trusts no clock, or by leases.
 */
import { Result } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Persistent from "../../../src/services/raft/Persistent.ts"
import type * as RaftEvent from "../../../src/services/raft/RaftEvent.ts"
import * as RaftLog from "../../../src/services/raft/RaftLog.ts"
import type { RaftMessage } from "../../../src/services/raft/RaftMessage.ts"
import * as Server from "../../../src/services/raft/Server.ts"
import * as ServerState from "../../../src/services/raft/ServerState.ts"
import * as Sessions from "../../../src/services/raft/Sessions.ts"
import type { Machine } from "./Machine.ts"
import * as RaftHistory from "./RaftHistory.ts"
import { tellEvent } from "./tellEvent.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"

interface Node {
  server: ServerState.Server
  readonly disk: Array<Persistent.Change>
  now: number
  life: number
  /** How many operations clients have begun here. */
  begun: number
  /** The commands that were applied, in order. */
  applied: ReadonlyArray<number>
  /** The operations that wait for an answer: commands by their number, and reads by theirs. */
  readonly commands: Map<number, number>
  readonly reads: Map<number, number>
}

type Event = "start" | "time passes" | "crash" | "operation" | RaftEvent.Event

/** The state that a node reports. */
interface Shown {
  readonly applied: number
  readonly leader: string | undefined
  readonly isLeader: boolean
  readonly isWaiting: boolean
}

export interface Setting {
  readonly size: number
  /** The clients' operations, in order at each node: the first goes to the first node, the second to the second. */
  readonly operations: ReadonlyArray<"write" | "read">
  readonly step?: typeof Server.step
  readonly hasLeases?: boolean
  /** After how many entries a server takes a snapshot. Never by default. */
  readonly snapshotAfter?: number
}

const electionMillis = 500

export const make = ({
  hasLeases = false,
  operations,
  size,
  snapshotAfter = 1_000,
  step = Server.step
}: Setting): Machine<Node, Event, RaftMessage, RaftHistory.Fact, RaftHistory.History> => {
  const nodeIds = Array.from({ length: size }, (_, index) => NodeId.make(`n${index}`))
  const operationsAt = nodeIds.map((_, index) => [...operations.keys()].filter((number) => number % size === index))

  const begin = (index: number, life: number, persistent: Persistent.Persistent) => {
    const self = nodeIds[index]!
    const settings = {
      nodeIds,
      self,
      electionMillis,
      maxItems: 500,
      maxUncommitted: 500,
      snapshotAfter,
      hasLeases,
      limits: defaultLimits
    }
    return ServerState.make(settings, persistent, life)
  }

  return {
    size,
    start: "start",
    pass: "time passes",
    receive: (from, message) => ({ _tag: "Received", from: nodeIds[from]!, message }),

    make: (index) => ({
      server: begin(index, 0, Persistent.initial()),
      disk: [],
      now: 0,
      life: 0,
      begun: 0,
      applied: [],
      commands: new Map(),
      reads: new Map()
    }),

    own: ({ begun, server: { self, timers } }) => [
      ...(begun < operationsAt[self]!.length ? [{ what: "operation" as const, event: "operation" as const }] : []),
      ...Array.from(timers, (timer) => ({
        what: "timer" as const,
        event: { _tag: "TimerFired" as const, timer }
      })),
      { what: "crash", event: "crash" }
    ],

    step: (node, event) => {
      const sent: Array<{ to: number; message: RaftMessage }> = []
      const facts: Array<RaftHistory.Fact> = []

      const run = (event: RaftEvent.Event): void => {
        const { server } = node
        const before = server.role._tag === "Leader" ? server.term : -1
        const stepped = Result.try(() => step(server, [event], node.now))
        if (Result.isFailure(stepped)) {
          return void facts.push({ stops: String(stepped.failure) })
        }
        if (server.role._tag === "Leader" && server.term !== before) {
          const { log, snapshot } = server
          const entries = RaftLog.from(log, snapshot.lastIncluded.index + 1)
          const commands = [...snapshot.elements, ...entries.flatMap(({ command }) => command ?? [])]
          facts.push({ leads: server.term, commands })
        }
        stepped.success.forEach(perform)
      }

      const answer = (waiting: Map<number, number>, number: number) => {
        const operation = waiting.get(number)
        if (operation !== undefined) {
          waiting.delete(number)
          facts.push({ answered: operation, shows: node.applied.length })
        }
      }

      const perform = (action: RaftEvent.Action): void => {
        switch (action._tag) {
          case "Send":
            sent.push({ to: nodeIds.indexOf(action.to), message: action.message })
            return
          case "Store":
            node.disk.push(action.change)
            if ("entries" in action.change && action.change.entries.length > 0) {
              const { first, entries } = action.change
              const previous = RaftLog.termAt(node.server.log, first - 1)!
              facts.push({ first, previous, entries: entries.map(({ command, term }) => [term, command]) })
            }
            return
          case "Sync":
            return run({ ...action, _tag: "Synced" })
          case "Apply":
            facts.push({ applies: action.command as number, as: node.applied.length })
            node.applied = [...node.applied, action.command as number]
            return action.number === undefined ? undefined : answer(node.commands, action.number)
          case "TakeSnapshot":
            return run({ _tag: "SnapshotTaken", elements: node.applied })
          case "Checkpoint":
            node.disk.splice(0, Number.POSITIVE_INFINITY, ...action.changes)
            return
          case "Restore":
            node.applied = action.elements as ReadonlyArray<number>
            return
          case "Fail":
            return void node.commands.delete(action.number)
          case "Readable":
            return [...node.reads.keys()]
              .filter((read) => action.first <= read && read <= action.last)
              .forEach((read) => answer(node.reads, read))
          default:
            return
        }
      }

      const { self } = node.server
      if (event === "start") {
        run({ _tag: "Started" })
      } else if (event === "time passes") {
        node.now += electionMillis
      } else if (event === "crash") {
        node.life += 1
        node.server = begin(self, node.life, Persistent.recover(node.disk))
        node.applied = node.server.snapshot.elements as ReadonlyArray<number>
        node.commands.clear()
        node.reads.clear()
        run({ _tag: "Started" })
      } else if (event === "operation") {
        const operation = operationsAt[self]![node.begun++]!
        facts.push({ begins: operation })
        if (operations[operation] === "write") {
          node.commands.set(operation, operation)
          run({ _tag: "Submitted", number: operation, command: operation })
        } else {
          const read = node.server.reads.last + 1
          node.reads.set(read, operation)
          run({ _tag: "ReadWanted", number: read })
        }
      } else {
        node.now += event._tag === "TimerFired" ? electionMillis : 0
        run(event)
      }
      return { sent, facts, ways: 1 }
    },

    key: ({ now, server, ...node }) => {
      const { pending, role, sessions, settings, timers } = server
      /** Each step of time is longer than the timeouts, and all expired timeouts are equivalent. */
      const left = (until: number) => Math.max(0, until - now)
      return {
        ...node,
        waitingCommands: [...node.commands],
        waitingReads: [...node.reads],
        ...server,
        // Fields that are constant, redundant, or without effect on later steps.
        disk: undefined,
        actions: undefined,
        now: undefined,
        peers: undefined,
        settings: undefined,
        timers: [...timers].toSorted(),
        sessions: Sessions.take(sessions),
        // A search is too short to fill a window, to use up the copies of a command, or to give up on a peer.
        outgoing: [...server.outgoing.queued],
        pending: Array.from(pending.values(), ({ command, isSent, request }) => [request, command, isSent]),
        preVotes: [...server.preVotes].toSorted(),
        leaderSeenAt: left(server.leaderSeenAt + electionMillis),
        role: role._tag,
        ...(role._tag === "Candidate" && { votes: [...role.votes].toSorted() }),
        ...(role._tag === "Leader" && {
          leader: {
            ...role,
            confirmedAt: hasLeases ? left(role.confirmedAt + settings.electionMillis) : 0,
            roundsAt: Array.from(role.roundsAt, ([round, at]) => [round, at - now]),
            answeredAt: Math.max(role.answeredAt, role.roundsAt.values().next().value ?? now) - now,
            progress: Array.from(role.progress.values(), (one) => ({
              ...one,
              inFlight: 0,
              inFlightCharacters: 0,
              answeredAt: 0
            }))
          }
        })
      }
    },

    tell: (index, event) => tellEvent(nodeIds[index]!, event),

    history: RaftHistory.empty,
    learn: RaftHistory.learn,

    show: ({ applied, commands, reads, server }): Shown => ({
      applied: applied.length,
      leader: server.leader,
      isLeader: server.role._tag === "Leader",
      isWaiting: commands.size + reads.size > 0
    }),

    lacking: (shown: ReadonlyArray<Shown>) => {
      if (shown.some(({ isWaiting }) => isWaiting)) {
        return "a client never gets an answer"
      }
      const isSame = new Set(shown.map(({ applied, leader }) => `${applied} ${leader}`)).size === 1
      return isSame && shown.some(({ isLeader }) => isLeader) ? undefined : "not all follow one leader"
    },

    // Nodes start no election while there is a leader.
    isDue: (event, shown: ReadonlyArray<Shown>) =>
      typeof event === "string" ||
      event._tag !== "TimerFired" ||
      event.timer !== "election" ||
      shown.every(({ isLeader }) => !isLeader)
  }
}
