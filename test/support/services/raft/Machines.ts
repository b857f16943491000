/**
 * Bare Raft servers in simulated time, on a network and disks with faults. Checks the invariants of Raft after every
 * step.
 */
import { assert } from "@effect/vitest"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as Persistent from "../../../../src/services/raft/Persistent.ts"
import type { Action, Event, Timer } from "../../../../src/services/raft/RaftEvent.ts"
import * as RaftLog from "../../../../src/services/raft/RaftLog.ts"
import * as Server from "../../../../src/services/raft/Server.ts"
import * as ServerState from "../../../../src/services/raft/ServerState.ts"
import type { Chance } from "./Chance.ts"
import * as Invariants from "./Invariants.ts"
import { defaultLimits, type NodeLimits } from "../../../../src/services/shared/NodeLimits.ts"

export interface Machine {
  server: ServerState.Server
  /** The records written, in order, and how many are certainly on the disk. A list replaces everything before it. */
  disk: ReadonlyArray<Persistent.Change | ReadonlyArray<Persistent.Change>>
  synced: number
  readonly timers: Map<Timer, Task>
  /** The commands that were applied, in order. */
  state: Array<string>
  /** The minimum length of the state that each waiting read must see. */
  readonly reads: Map<number, number>
  /** The commands for which clients wait, by number. */
  readonly pending: Map<number, string>
  lastCommand: number
  lastRead: number
  /** The events of the next batch. */
  readonly queue: Array<Event>
  /** The incarnation, or 0 while the machine is down. */
  life: number
}

/** The faults of network and disks. Delays are means in milliseconds. */
export interface Faults {
  readonly loss: number
  readonly duplicate: number
  readonly delay: number
  readonly syncDelay: number
}

export interface Setting {
  readonly size: number
  readonly chance: Chance
  readonly hasLeases?: boolean
  readonly limits?: NodeLimits
  readonly step?: typeof Server.step
  /** The mean time for which a machine collects events for one step. By default each event has a step of its own. */
  readonly turnMillis?: number
}

interface Task {
  readonly at: number
  readonly run: () => void
}

const none: Faults = { loss: 0, duplicate: 0, delay: 1, syncDelay: 1 }

/** The state that certainly survives a crash. */
const durable = ({ disk, synced }: Machine) => {
  const kept = disk.slice(0, synced)
  return Persistent.recover(kept.slice(Math.max(0, kept.findLastIndex(Array.isArray))).flat())
}

export const make = ({
  hasLeases = false,
  chance,
  limits = defaultLimits,
  size,
  step = Server.step,
  turnMillis = 0
}: Setting) => {
  const nodeIds = Array.from({ length: size }, (_, index) => NodeId.make(`n${index}`))
  const invariants = Invariants.make(size)
  /** The pending tasks, the latest first. */
  const tasks: Array<Task> = []
  const cut = new Set<string>()
  let faults = none
  let now = 0
  let lives = 0
  let commands = 0

  /** The clock of some incarnations has been set back. */
  const begin = (index: number, persistent: Persistent.Persistent) =>
    ServerState.make(
      {
        nodeIds,
        self: nodeIds[index]!,
        electionMillis: 500,
        maxItems: 3,
        maxUncommitted: 8,
        snapshotAfter: 12,
        limits,
        hasLeases
      },
      persistent,
      1_000 + (chance.happens(0.1) ? -lives : lives) * 2 ** 15 + lives
    )

  const machines = nodeIds.map((_, index): Machine => ({
    server: begin(index, Persistent.initial()),
    disk: [],
    synced: 0,
    timers: new Map(),
    state: [],
    reads: new Map(),
    pending: new Map(),
    lastCommand: 0,
    lastRead: 0,
    queue: [],
    life: 0
  }))

  const schedule = (at: number, run: () => void): Task => {
    const task = { at, run }
    tasks.splice(tasks.findLastIndex((other) => other.at > at) + 1, 0, task)
    return task
  }

  const cancel = (task: Task | undefined) => {
    if (task !== undefined && tasks.includes(task)) {
      tasks.splice(tasks.indexOf(task), 1)
    }
  }

  /** Schedules a task, which is dropped if the machine crashes before. */
  const later = (machine: Machine, millis: number, task: () => void) => {
    const { life } = machine
    return schedule(now + millis, () => (machine.life === life ? task() : undefined))
  }

  /** Occasionally much longer than the mean, so later messages arrive first. */
  const delayed = (mean: number) => chance.exponential(mean) * (chance.happens(0.02) ? 50 : 1)

  const transmit = (from: number, to: number, event: Event) => {
    for (let copies = chance.happens(faults.duplicate) ? 2 : 1; copies > 0; copies--) {
      schedule(now + delayed(faults.delay), () => {
        if (machines[to]!.life > 0 && !cut.has(`${from} ${to}`) && !chance.happens(faults.loss)) {
          run(to, event)
        }
      })
    }
  }

  const afterSync = (machine: Machine, task: () => void) => {
    const written = machine.disk.length
    later(machine, machine.synced >= written ? 0 : delayed(faults.syncDelay), () => {
      machine.synced = Math.max(machine.synced, written)
      task()
    })
  }

  const perform = (index: number, action: Action): void => {
    const machine = machines[index]!
    const { pending, state, timers } = machine
    switch (action._tag) {
      case "Send": {
        const event: Event = { _tag: "Received", from: nodeIds[index]!, message: action.message }
        const go = () => transmit(index, nodeIds.indexOf(action.to), event)
        // A pre-vote makes no promise, so the invariants must hold even if it ignores the disk. That splits more votes.
        return action.afterSync && !action.unlessSyncing ? afterSync(machine, go) : go()
      }
      case "Store":
        machine.disk = [...machine.disk, action.change]
        return
      case "Checkpoint":
        machine.disk = [...machine.disk, action.changes]
        return
      case "Sync":
        return afterSync(machine, () => run(index, { ...action, _tag: "Synced" }))
      case "Apply":
        invariants.onApply(state.length, action.command as string)
        state.push(action.command as string)
        if (action.number !== undefined) {
          assert.strictEqual(action.command, pending.get(action.number), "a client gets the result of its own command")
          pending.delete(action.number)
          invariants.onShown(state.length)
        }
        return
      case "Fail":
        invariants.onFail(pending.get(action.number)!, action.reason)
        return void pending.delete(action.number)
      case "Restore":
        machine.state = [...(action.elements as ReadonlyArray<string>)]
        return invariants.onRestore(machine.state)
      case "TakeSnapshot":
        return handle(index, [{ _tag: "SnapshotTaken", elements: [...state] }])
      case "Readable":
        for (const [read, atLeast] of machine.reads) {
          if (action.first <= read && read <= action.last) {
            assert.isAtLeast(state.length, atLeast, "a read shows what was known when it began")
            machine.reads.delete(read)
          }
        }
        return invariants.onShown(state.length)
      case "StartTimer": {
        const { isEager, timer } = action
        const delay = () => ({ election: 500 + chance.below(500), heartbeat: 120, retry: 600 })[timer]
        const fire = () => {
          timers.set(timer, later(machine, delay(), fire))
          run(index, { _tag: "TimerFired", timer })
        }
        cancel(timers.get(timer))
        return void timers.set(timer, later(machine, isEager ? 20 : delay(), fire))
      }
      case "StopTimer":
        return cancel(timers.get(action.timer))
      case "Log":
        return
    }
  }

  /** Queues an event. Its batch is handled at once, or after `turnMillis` on average. */
  const run = (index: number, event: Event): void => {
    const machine = machines[index]!
    if (turnMillis === 0) {
      handle(index, [event])
    } else if (machine.queue.push(event) === 1) {
      later(machine, chance.exponential(turnMillis), () => handle(index, machine.queue.splice(0)))
    }
  }

  const handle = (index: number, events: ReadonlyArray<Event>): void => {
    const { server } = machines[index]!
    const before = invariants.before(server)
    const actions = step(server, events, now)
    const countOnDisks = (position: RaftLog.Position) =>
      machines.filter((machine) => RaftLog.has(durable(machine).log, position)).length
    invariants.after(server, before, countOnDisks)
    for (const action of actions) {
      perform(index, action)
    }
  }

  const cluster = {
    machines,
    invariants,

    setFaults: (next: Faults) => {
      faults = next
    },

    /** Advances the time, at most until a condition holds. Returns the time that has passed. */
    pass: (millis: number, isDone = () => false): number => {
      const [began, end] = [now, now + millis]
      schedule(end, () => undefined)
      while (now < end && !isDone()) {
        const { at, run } = tasks.pop()!
        now = at
        run()
      }
      return now - began
    },

    submit: (index: number) => {
      const number = ++machines[index]!.lastCommand
      const command = `command ${commands++}`
      machines[index]!.pending.set(number, command)
      run(index, { _tag: "Submitted", number, command })
    },

    giveUp: (index: number) => {
      const [number = -1] = machines[index]!.pending.keys()
      run(index, { _tag: "GivenUp", number })
    },

    read: (index: number) => {
      const read = ++machines[index]!.lastRead
      machines[index]!.reads.set(read, invariants.shown)
      run(index, { _tag: "ReadWanted", number: read })
    },

    /** Crashes a machine. A random part of the unsynced records is on the disk. */
    crash: (index: number) => {
      const machine = machines[index]!
      const { disk, synced } = machine
      machine.disk = disk.slice(0, synced + chance.integerBelow(disk.length - synced + 1))
      machine.synced = machine.disk.length
      machine.timers.clear()
      machine.queue.length = 0
      machine.reads.clear()
      machine.pending.clear()
      machine.life = 0
    },

    start: (index: number) => {
      const machine = machines[index]!
      machine.life = ++lives
      machine.server = begin(index, durable(machine))
      machine.lastCommand = 0
      machine.lastRead = 0
      machine.state = [...(machine.server.snapshot.elements as ReadonlyArray<string>)]
      run(index, { _tag: "Started" })
    },

    /** Cuts the links from some machines to others, in this direction only. */
    cutLinks: (from: ReadonlyArray<number>, to: ReadonlyArray<number>) => {
      for (const one of from) {
        to.forEach((other) => cut.add(`${one} ${other}`))
      }
    },

    /** Ends all faults, and starts machines that are down. */
    heal: () => {
      cut.clear()
      faults = none
      for (const [index, { life }] of machines.entries()) {
        if (life === 0) {
          cluster.start(index)
        }
      }
    },

    /** Whether all machines follow the same leader. */
    isLed: () => {
      const leaders = new Set(machines.map(({ server }) => server.leader))
      const [leader] = leaders
      return (
        leaders.size === 1 && machines.some(({ server }) => server.role._tag === "Leader" && server.leader === leader)
      )
    }
  }
  cluster.heal()
  return cluster
}

export type Machines = ReturnType<typeof make>
