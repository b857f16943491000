/**
 * Replicas as bare state machines, and a network between them that the test controls: no fibers, no clock.
 *
 * The items that they replicate name their log and their number, so an item that is missing, comes twice or comes out
 * of order is found at once.
 */
import { assert } from "@effect/vitest"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import type { LogName } from "../../../../src/services/replication/replica/Gossip.ts"
import * as Logs from "../../../../src/services/replication/replica/Logs.ts"
import { ownLog } from "../../../../src/services/replication/replica/Common.ts"
import * as Replica from "../../../../src/services/replication/replica/Replica.ts"
import type * as ReplicaEvent from "../../../../src/services/replication/replica/ReplicaEvent.ts"
import { neighbourhood, neighbours, type Topology } from "../../../../src/services/replication/Topology.ts"
import * as RepairPolicy from "../../../../src/services/replication/RepairPolicy.ts"
import { defaultLimits, type NodeLimits } from "../../../../src/services/shared/NodeLimits.ts"

type Item = readonly [log: string, seq: number]
type State = Map<string, Array<Item>>

export interface Machine {
  replica: Replica.Replica
  /** The items of each log that were delivered, merged or appended here. */
  state: State
  /** The items of this node that were confirmed to it, and the machine that has them. */
  confirmed: Array<{ readonly items: ReadonlyArray<Item>; readonly by: Machine }>
  appended: Array<Item>
  /** Whether the node wants to catch up with its peers, and has done so. */
  catchesUp: boolean
  caughtUp: boolean
  /** The current log of each node when the logs were settled here last. */
  settled: Map<number, number>
  /** The logs that were retired here. */
  retired: Array<LogName>
}

/** The state that a journal returns after a restart. */
interface Stored {
  readonly state: State
  readonly started: Omit<Extract<ReplicaEvent.Event, { _tag: "Started" }>, "_tag">
}

interface Envelope {
  readonly by: Machine
  readonly from: number
  readonly to: number
  readonly event: ReplicaEvent.Event | "fetch"
}

export interface Setting {
  readonly size: number
  readonly topology: Topology
  readonly hasSnapshots?: boolean
  readonly maxItems?: number
  readonly awaitsSettling?: boolean
  readonly limits?: NodeLimits
}

const nodes = (size: number) => Array.from({ length: size }, (_, index) => NodeId.make(`n${index}`))

/** Each node has all others as neighbours, as in Maelstrom's topology `total`. */
export const total = (size: number): Topology => {
  const graph = Object.fromEntries(nodes(size).map((self) => [self, nodes(size).filter((id) => id !== self)]))
  return (cluster) => neighbours(() => neighbourhood(graph, cluster.self))(cluster)
}

const textOf = ([node, incarnation]: LogName) => `${node} ${incarnation}`

export const make = ({
  awaitsSettling = false,
  hasSnapshots = true,
  limits = defaultLimits,
  maxItems = 3,
  size,
  topology
}: Setting) => {
  const nodeIds = nodes(size)
  let now = 0
  let started = 0
  const network: Array<Envelope> = []
  /** The machine that has sent the message which is being received. */
  let sender: Machine | undefined
  const warnings: Array<string> = []
  /** Logs of which a message has arrived from a machine that has restarted since. */
  const forgotten = new Set<string>()
  /** All items that any node has appended. */
  const written: State = new Map()

  const begin = (index: number, clock: number): Machine => ({
    replica: Replica.make(
      {
        nodeIds,
        self: nodeIds[index]!,
        topology,
        maxItems,
        hasSnapshots,
        awaitsSettling,
        wantsConfirmation: false,
        limits,
        millis: RepairPolicy.millisOf(RepairPolicy.standard)
      },
      clock * 2 ** 14 + started,
      started++,
      now
    ),
    state: new Map(),
    confirmed: [],
    appended: [],
    catchesUp: false,
    caughtUp: false,
    settled: new Map(),
    retired: []
  })
  const machines = nodeIds.map((_, index) => begin(index, 1_000))

  const listOf = (state: State, log: string) => {
    const items = state.get(log) ?? []
    state.set(log, items)
    return items
  }

  /**
   * Once the logs are settled, no further item arrives of a log that was closed then; unless a node has lost everything
   * in a restart, and then receives an old message of another node that has lost everything as well.
   */
  const isNotClosed = ({ settled }: Machine, log: LogName) => {
    const [node, incarnation] = log
    const current = settled.get(node)
    if (sender !== undefined && !machines.includes(sender)) {
      forgotten.add(textOf(log))
    }
    if (incarnation < current! && startOf(incarnation) <= startOf(current!)) {
      assert.isTrue(forgotten.has(textOf(log)), `${textOf(log)} is closed`)
    }
  }

  const carryOut = (index: number, action: ReplicaEvent.Action) => {
    const machine = machines[index]!
    const send = (to: NodeId, event: Envelope["event"], by = machine) =>
      void network.push({ by, from: index, to: nodeIds.indexOf(to), event })
    switch (action._tag) {
      case "Send": {
        const { message, to } = action
        const by = message.from === undefined ? machine : sender!
        return send(to, { _tag: "Received", src: nodeIds[index]!, message }, by)
      }
      case "FetchSnapshot":
        return send(action.from, "fetch")
      case "Deliver": {
        isNotClosed(machine, action.log)
        const log = textOf(action.log)
        for (const item of action.items) {
          const items = listOf(machine.state, log)
          assert.deepStrictEqual(item, [log, items.length], `n${index} gets the next item of the log`)
          items.push([log, items.length])
        }
        return
      }
      case "Merge":
        for (const [log, items] of action.elements as unknown as ReadonlyArray<readonly [string, Array<Item>]>) {
          if (items.length > listOf(machine.state, log).length) {
            machine.state.set(log, [...items])
          }
        }
        return
      case "Confirmed": {
        const items = machine.appended.slice(0, action.count)
        for (const [log, seq] of items) {
          assert.isAbove(sender!.state.get(log)?.length ?? 0, seq, "a node that confirms an item has it")
        }
        machine.confirmed.push({ items, by: sender! })
        return
      }
      case "Settled":
        machine.settled = new Map(action.current)
        return
      case "Retired":
        machine.retired.push(action.log)
        return
      case "CaughtUp":
        machine.caughtUp = true
        return
      case "Log":
        if (action.level === "Warn") {
          warnings.push(action.text)
        }
        return
      default:
        return
    }
  }

  const run = (index: number, event: ReplicaEvent.Event): void => {
    for (const action of Replica.step(machines[index]!.replica, event, now)) {
      carryOut(index, action)
    }
  }

  const cluster = {
    nodeIds,
    machines,
    network,
    warnings,
    written,
    run,

    pass: (millis: number) => {
      now += millis
    },

    append: (index: number) => {
      const { appended, replica, state } = machines[index]!
      const log = textOf(Logs.nameOf(ownLog(replica)))
      const item: Item = [log, listOf(written, log).length]
      listOf(written, log).push(item)
      listOf(state, log).push(item)
      appended.push(item)
      run(index, { _tag: "Appended", item })
    },

    /** Delivers one of the messages that are under way. A repeated one is delivered once more later. */
    deliver: (which: number, isRepeated = false) => {
      const envelope = network[which]
      if (envelope === undefined) {
        return
      }
      if (!isRepeated) {
        network.splice(which, 1)
      }
      const { by, event, from, to } = envelope
      if (event === "fetch") {
        const { replica, state } = machines[to]!
        const { incarnation } = ownLog(replica)
        const elements = JSON.parse(JSON.stringify([...state]))
        const fetched = { src: nodeIds[to]!, from: incarnation, includes: Logs.included(replica.logs), elements }
        network.push({ by: machines[to]!, from: to, to: from, event: { _tag: "Fetched", ...fetched } })
      } else {
        sender = by
        run(to, event)
        sender = undefined
      }
    },

    lose: (which: number) => {
      network.splice(which, 1)
    },

    /** Fires the timer with this name, if it is running. */
    fire: (index: number, name: ReplicaEvent.TimerName | undefined) => {
      const timer = name && machines[index]!.replica.timers.get(name)
      if (timer !== undefined) {
        run(index, { _tag: "TimerFired", timer })
      }
    },

    /** Restarts a node at this time of its clock, with empty memory or with the state that its journal had `stored`. */
    restart: (index: number, clock: number, stored?: Stored) => {
      machines[index] = begin(index, clock)
      const { started = { includes: [], runs: [] }, state = new Map() } = stored ?? {}
      machines[index]!.state = state
      run(index, { _tag: "Started", ...started })
    },

    catchUp: (index: number) => {
      machines[index]!.catchesUp = true
      run(index, { _tag: "CatchUpWanted" })
    },

    /** A checkpoint of a node's state, and the items that followed it. */
    store: (index: number): Stored => {
      const { replica, state } = machines[index]!
      return {
        state: new Map(
          replica.logs.all.flatMap((log) => {
            const name = textOf(Logs.nameOf(log))
            const items = state.get(name)?.slice(0, log.start) ?? []
            return items.length > 0 ? [[name, items] as const] : []
          })
        ),
        started: {
          includes: replica.logs.all.map((log) => [Logs.nameOf(log), log.start]),
          runs: replica.logs.all.map((log) => [Logs.nameOf(log), log.start, log.items.slice(0, log.count - log.start)])
        }
      }
    },

    /** Lets all timers fire and all messages arrive, for some rounds. By default nothing is lost. */
    settle: (rounds: number, isLost: (envelope: Envelope) => boolean = () => false) => {
      for (let round = 0; round < rounds; round++) {
        now += 1_000
        for (const [index, { replica }] of machines.entries()) {
          // Fires the timers that are running now, but not the timers that they start.
          for (const timer of Array.from(replica.timers.values())) {
            run(index, { _tag: "TimerFired", timer })
          }
        }
        for (let turn = 0; network.length > 0; turn++) {
          assert.isBelow(turn, 20_000, "messages come to an end")
          cluster[isLost(network[0]!) ? "lose" : "deliver"](0)
        }
      }
    }
  }
  for (const index of machines.keys()) {
    run(index, { _tag: "Started", includes: [], runs: [] })
  }
  return cluster
}

/** The number of the start that opened a log, regardless of the clock. */
const startOf = (incarnation: number) => incarnation % 2 ** 14

export type Machines = ReturnType<typeof make>

/** Invariants: a node appends to its current log, has the items that it counts, and they are a prefix of each log. */
export const isConsistent = ({ machines, written }: Machines): void => {
  for (const [index, { replica, state }] of machines.entries()) {
    assert.isFalse(Logs.isClosed(replica.logs, replica.own.at(-1)!), `n${index} appends to a closed log`)
    for (const [log, items] of state) {
      assert.deepStrictEqual(items, written.get(log)!.slice(0, items.length))
    }
    for (const log of replica.logs.all) {
      const name = textOf(Logs.nameOf(log))
      assert.strictEqual(state.get(name)?.length ?? 0, log.count, `${name} at n${index}`)
    }
  }
}

const stateOf = ({ state }: Machine) =>
  [...state].filter(([, items]) => items.length > 0).toSorted(([a], [b]) => (a < b ? -1 : 1))

/** Holds once nothing has gone wrong for a while. */
export const isWhole = (cluster: Machines): void => {
  const { machines } = cluster
  isConsistent(cluster)
  const [first] = machines
  for (const [index, machine] of machines.entries()) {
    assert.deepStrictEqual(stateOf(machine), stateOf(first!), `n${index} has what n0 has`)
    assert.strictEqual(machine.caughtUp, machine.catchesUp)
    // All nodes have the items of each node that stayed up.
    for (const [log, seq] of machine.appended) {
      assert.isAbove(first!.state.get(log)!.length, seq)
    }
  }
}

/** No confirmed item is lost while the node that confirmed it is up. */
export const keepsConfirmed = ({ machines }: Machines, confirmed: Machine["confirmed"]): void => {
  for (const { by, items } of confirmed) {
    for (const [log, seq] of machines.includes(by) ? items : []) {
      assert.isAbove(machines[0]!.state.get(log)?.length ?? 0, seq, `${log} is not lost`)
    }
  }
}
