/**
 * Runs real processes in simulated time. A library inside each process replaces its clocks, waits and randomness, and
 * lets one thread run at a time; `native/lockstep.h` explains how.
 *
 * The simulator and a process take turns. The process receives the time and its input, runs until all of its threads
 * wait, and names its next deadline. Simulated time stands still meanwhile.
 */
import { Function } from "effect"
import { clearInterval, setInterval } from "node:timers"
import { addCpuMillis } from "../../time/CpuTime.ts"
import { makeShortener, timeStandsStill } from "../../hosts/NodeHost.ts"
import type { Machine, Program } from "../Guest.ts"
import * as Connection from "./Connection.ts"
import type { Library } from "./Library.ts"
import * as Usage from "./Usage.ts"

/** The nodes of a program take their turns one after another, so their output has the same order in every run. */
export const program = (library: Library, command: ReadonlyArray<string>): Program => {
  let queue = Promise.resolve()
  const enqueue = (step: () => Promise<void>) => void (queue = queue.then(step))
  return (machine) => start(machine, { library, command }, enqueue)
}

const start = (
  machine: Machine,
  launch: Pick<Connection.Start, "command" | "library">,
  enqueue: (step: () => Promise<void>) => void
) => {
  let connection: Connection.Connection | undefined
  let isAlive = true
  /** The real id of the process that takes the turns. It is known after the first turn. */
  let nodePid: number | undefined
  /** The input for the turn that is queued. Messages that arrive before it begins share it. */
  let input: string | undefined
  let cancelTimer = Function.constVoid
  let endTurn = Function.constVoid

  const meter = makeMeter(() => connection?.launcherPid)
  const clocks = () => ({ monotonicNanos: machine.monotonicNanos(), wallNanos: machine.wallNanos() })

  const kill = () => {
    if (isAlive) {
      isAlive = false
      cancelTimer()
      meter.read()
      const gone = connection?.close()
      // A restarted node must not find its files locked by its predecessor.
      enqueue(async () => gone)
      endTurn()
    }
  }
  const fail = (how: string, wayOut?: string) => {
    if (isAlive) {
      machine.end(how, wayOut)
      kill()
    }
  }

  const measure = () => {
    const usage = meter.read()
    machine.allocated(usage.bytes)
    return usage
  }
  /** Runs until the process ends its turn, and fails the node if it never will. */
  const watchTurn = async (begin: () => void) => {
    const watchdog = makeWatchdog()
    const interval = setInterval(() => {
      if (connection?.readOutput()) {
        watchdog.noteOutput()
      }
      const problem = meter.isDue() ? watchdog.judge(measure()) : undefined
      if (problem !== undefined) {
        fail(...problem)
      }
    }, readIntervalMillis)
    await new Promise<void>((resolve) => {
      endTurn = resolve
      cancelTimer()
      begin()
    }).catch((error: Error) => fail(`could not be started: ${error.message}`))
    clearInterval(interval)
  }
  const takeTurn = (begin: () => void) => {
    machine.busy()
    enqueue(async () => {
      if (isAlive) {
        await watchTurn(begin)
      }
      machine.idle()
    })
  }
  const deliver = (lines: string) => {
    if (input === undefined) {
      takeTurn(() => {
        connection!.send(clocks(), input!)
        input = undefined
      })
    }
    input = (input ?? "") + lines
  }

  const shorten = makeShortener()
  const listener: Connection.Listener = {
    stdout: machine.stdout,
    stderr: (text) => machine.stderr(shorten(text)),
    waits: (pid, delayNanos) => {
      const isFirst = nodePid === undefined
      nodePid ??= pid
      const usage = isFirst || meter.isDue() ? measure() : undefined
      if (pid !== nodePid || (isFirst && hasOtherProcesses(usage!, pid))) {
        fail(...refusalOf("fork"))
      } else if (isAlive && delayNanos !== undefined) {
        cancelTimer = machine.after(delayNanos, () => deliver(""))
      }
      endTurn()
    },
    refuses: (call) => fail(...refusalOf(call)),
    ended: fail
  }

  takeTurn(() => {
    const seed = Math.floor(machine.random() * 2 ** 32)
    connection = Connection.open({ ...launch, ...clocks(), seed, pid: aboveRealPids + machine.pid }, listener)
  })
  return { deliver, kill }
}

/** Linux has no process id above 2 ** 22. */
const aboveRealPids = 5_000_000

const readIntervalMillis = 2
const measureIntervalMillis = 200

/** Reads the usage of a node, and counts its CPU time towards the limits of runs and searches. */
const makeMeter = (launcherPid: () => number | undefined) => {
  let readAtMillis = performance.now()
  let countedMillis = 0
  return {
    /** Reading is too slow to do at every turn. */
    isDue: () => performance.now() - readAtMillis >= measureIntervalMillis,
    read: (): Usage.Usage => {
      const usage = Usage.below(launcherPid() ?? 0)
      addCpuMillis(Math.max(0, usage.cpuMillis - countedMillis))
      countedMillis = Math.max(countedMillis, usage.cpuMillis)
      readAtMillis = performance.now()
      return usage
    }
  }
}

/** Whether the node has processes besides the one that takes the turns and the scripts that wait for its end. */
const hasOtherProcesses = ({ processes }: Usage.Usage, nodePid: number): boolean =>
  processes.some(({ children, pid }) => children !== (pid === nodePid ? 0 : 1))

/** The end of a sentence about a node, and what to do. */
type Problem = readonly [how: string, wayOut: string]

const asProcesses = "run it without --simulated"

const refusalOf = (call: string): Problem => {
  switch (call) {
    case "fork":
      return ["started a child process, which would run in real time", `use a thread instead, or ${asProcesses}`]
    case "thrd_create":
      return ["called thrd_create, whose thread would run in real time", `use pthread_create, or ${asProcesses}`]
    default:
      return [`called ${call}, whose timer would run in real time`, `sleep in a thread instead, or ${asProcesses}`]
  }
}

/**
 * Judges the readings of one turn. It goes by CPU time and by the states of threads, not by real time, so a busy
 * machine fails no node.
 */
const makeWatchdog = () => {
  let first: Usage.Usage | undefined
  let last: Usage.Usage | undefined
  let asleep = 0
  const judge = (usage: Usage.Usage): Problem | undefined => {
    asleep = usage.cpuMillis === last?.cpuMillis && usage.isAsleep ? asleep + 1 : 0
    first ??= usage
    last = usage
    if (asleep >= maxReadingsAsleep) {
      return [
        `is blocked in a call that is not simulated, ${timeStandsStill}`,
        `the usual causes are a socket, a lock on a file and a static program that a script starts: ${asProcesses}`
      ]
    }
    return usage.cpuMillis - first.cpuMillis > maxComputingMillis
      ? [
          `has computed for ${maxComputingMillis / 1000} s without waiting, ${timeStandsStill}`,
          `the usual cause is a loop that polls a variable or a channel: wait or sleep in it, or ${asProcesses}`
        ]
      : undefined
  }
  // A process also sleeps while it waits for room in a pipe.
  return { judge, noteOutput: () => void (asleep = 0) }
}

const maxReadingsAsleep = 10
const maxComputingMillis = 5000
