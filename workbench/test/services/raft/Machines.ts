/**
 * Bare Raft servers in simulated time, on a network and disks with faults. Checks the invariants of Raft after every
 * step.
 */
import { assert } from "@effect/vitest"
import type { Random } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as Log from "../../../../src/services/raft/Log.ts"
import * as Server from "../../../../src/services/raft/Server.ts"
import * as Draw from "../../../world/time/Draw.ts"
import * as EventQueue from "../../../world/time/EventQueue.ts"
import * as Invariants from "./Invariants.ts"

export interface Machine {
  server: Server.Server
  /** The records written, in order, and how many are certainly on the disk. A list replaces everything before it. */
  disk: ReadonlyArray<Log.Change | ReadonlyArray<Log.Change>>
  synced: number
  readonly timers: Map<Server.Timer, EventQueue.Event>
  /** The commands that were applied, in order. */
  state: Array<string>
  /** The minimum length of the state that each waiting read must see. */
  readonly reads: Map<number, number>
  lastCommand: number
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
  readonly random: Random.Random
  readonly hasLeases?: boolean
  readonly step?: typeof Server.step
}

const none: Faults = { loss: 0, duplicate: 0, delay: 1, syncDelay: 1 }

/** The state that certainly survives a crash. */
const durable = ({ disk, synced }: Machine) => {
  const kept = disk.slice(0, synced)
  return Log.recover(kept.slice(Math.max(0, kept.findLastIndex(Array.isArray))).flat())
}

export const make = ({ hasLeases = false, random, size, step = Server.step }: Setting) => {
  const nodeIds = Array.from({ length: size }, (_, index) => NodeId.make(`n${index}`))
  const invariants = Invariants.make(size)
  const queue = EventQueue.make()
  const cut = new Set<string>()
  let faults = none
  let now = 0
  let lives = 0
  let commands = 0

  const begin = (index: number, persistent: Log.Persistent) =>
    Server.make(
      {
        nodeIds,
        self: nodeIds[index]!,
        electionMillis: 500,
        heartbeatMillis: 120,
        retryMillis: 600,
        maxItems: 3,
        snapshotAfter: 12,
        hasLeases
      },
      persistent,
      1_000 + lives,
      now
    )

  const machines = nodeIds.map((_, index): Machine => ({
    server: begin(index, Log.initial()),
    disk: [],
    synced: 0,
    timers: new Map(),
    state: [],
    reads: new Map(),
    lastCommand: -1,
    life: 0
  }))

  /** Schedules an event, which is dropped if the machine crashes before. */
  const later = (machine: Machine, millis: number, happen: () => void) => {
    const { life } = machine
    return queue.add(now + millis, () => (machine.life === life ? happen() : undefined))
  }

  /** Occasionally much longer than the mean, so later messages arrive first. */
  const delayed = (mean: number) => Draw.exponential(random, mean) * (Draw.chance(random, 0.02) ? 50 : 1)

  const transmit = (from: number, to: number, event: Server.Event) => {
    for (let copies = Draw.chance(random, faults.duplicate) ? 2 : 1; copies > 0; copies--) {
      queue.add(now + delayed(faults.delay), () => {
        if (machines[to]!.life > 0 && !cut.has(`${from} ${to}`) && !Draw.chance(random, faults.loss)) {
          run(to, event)
        }
      })
    }
  }

  const afterSync = (machine: Machine, happen: () => void) => {
    const written = machine.disk.length
    later(machine, machine.synced >= written ? 0 : delayed(faults.syncDelay), () => {
      machine.synced = Math.max(machine.synced, written)
      happen()
    })
  }

  const carryOut = (index: number, action: Server.Action): void => {
    const machine = machines[index]!
    const { server, state, timers } = machine
    switch (action._tag) {
      case "Send": {
        const event: Server.Event = { _tag: "Received", from: nodeIds[index]!, message: action.message }
        const go = () => transmit(index, nodeIds.indexOf(action.to), event)
        return action.afterSync ? afterSync(machine, go) : go()
      }
      case "Store":
        machine.disk = [...machine.disk, action.change]
        return
      case "Compact":
        machine.disk = [...machine.disk, Log.toChanges(server, nodeIds)]
        return
      case "Sync":
        return afterSync(machine, () => run(index, { ...action, _tag: "Synced" }))
      case "Apply":
        invariants.onApply(state.length, action.command as string)
        state.push(action.command as string)
        return action.number === undefined ? undefined : invariants.onShown(state.length)
      case "Restore":
        machine.state = [...(action.elements as ReadonlyArray<string>)]
        return invariants.onRestore(machine.state)
      case "TakeSnapshot":
        return run(index, { _tag: "SnapshotTaken", elements: [...state] })
      case "Readable":
        for (const [read, atLeast] of machine.reads) {
          if (read <= action.upTo) {
            assert.isAtLeast(state.length, atLeast, "a read shows what was known when it began")
            machine.reads.delete(read)
          }
        }
        return invariants.onShown(state.length)
      case "Arm": {
        const running = timers.get(action.timer)
        if (running !== undefined) {
          running.run = undefined
        }
        const fire = () => run(index, { _tag: "TimerFired", timer: action.timer, chance: random.nextDoubleUnsafe() })
        return void timers.set(action.timer, later(machine, action.millis, fire))
      }
      case "Unknown":
      case "Log":
        return
    }
  }

  const run = (index: number, event: Server.Event): void => {
    const { server } = machines[index]!
    const before = invariants.before(server)
    const actions = step(server, event, now)
    const countOnDisks = (place: Log.Place) => machines.filter((machine) => Log.has(durable(machine).log, place)).length
    invariants.after(server, before, countOnDisks)
    for (const action of actions) {
      carryOut(index, action)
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
      queue.add(end, () => undefined)
      while (now < end && !isDone()) {
        const { atNanos, run } = queue.take()!
        now = atNanos
        run!()
      }
      return now - began
    },

    submit: (index: number) => {
      const number = ++machines[index]!.lastCommand
      run(index, { _tag: "Submitted", number, command: `command ${commands++}` })
    },

    giveUp: (index: number) => {
      const [number = -1] = machines[index]!.server.requests.commands.keys()
      run(index, { _tag: "GivenUp", number })
    },

    read: (index: number) => {
      const { reads, server } = machines[index]!
      const read = server.requests.lastRead + 1
      reads.set(read, invariants.shown)
      run(index, { _tag: "ReadWanted", upTo: read })
    },

    /** Crashes a machine. A random part of the unsynced records is on the disk. */
    crash: (index: number) => {
      const machine = machines[index]!
      const { disk, synced } = machine
      machine.disk = disk.slice(0, synced + Draw.integerBelow(random, disk.length - synced + 1))
      machine.synced = machine.disk.length
      machine.timers.clear()
      machine.reads.clear()
      machine.life = 0
    },

    start: (index: number) => {
      const machine = machines[index]!
      machine.life = ++lives
      machine.server = begin(index, durable(machine))
      machine.lastCommand = -1
      machine.state = [...(machine.server.snapshot.elements as ReadonlyArray<string>)]
      run(index, { _tag: "Started", chance: random.nextDoubleUnsafe(), isNew: machine.disk.length === 0 })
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
