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
import { makeShortener } from "../../hosts/ProgramLog.ts"
import type { Workplace } from "../../hosts/Workplace.ts"
import type { Machine, Program } from "../Guest.ts"
import * as Connection from "./Connection.ts"
import type { Library } from "./Library.ts"
import * as Refusal from "./Refusal.ts"
import * as Usage from "./Usage.ts"
import * as Watchdog from "./Watchdog.ts"

/** The nodes of a program take their turns one after another, so their output has the same order in every run. */
export const program = (library: Library, command: ReadonlyArray<string>, workplace: Workplace = {}): Program => {
  let queue = Promise.resolve()
  const enqueue = (step: () => Promise<void>) => void (queue = queue.then(step))
  const threaded = new Map<number, boolean>()
  const startNode = (machine: Machine) => start(machine, { library, command, workplace }, enqueue, threaded)
  const missedRaces: Program["missedRaces"] = () => ([...threaded.values()].includes(true) ? "threads" : undefined)
  return Object.assign(startNode, { missedRaces, hasRealFiles: workplace.isIsolated !== true })
}

const start = (
  machine: Machine,
  launch: Pick<Connection.Start, "command" | "library" | "workplace">,
  enqueue: (step: () => Promise<void>) => void,
  /** Whether each node has started threads, by its simulated process id. */
  threaded: Map<number, boolean>
) => {
  let connection: Connection.Connection | undefined
  let isAlive = true
  /** The real id of the process that takes the turns. The commands of a script may do so one after another. */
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
  const refuse = (refusal: Refusal.Refusal) => fail(...Refusal.explain(refusal, meter.read()))

  const measure = () => {
    const usage = meter.read()
    machine.allocated(usage.bytes)
    return usage
  }
  /** Runs until the process ends its turn, and fails the node if it never will. */
  const watchTurn = async (begin: () => void) => {
    const judge = Watchdog.make(launch.library)
    const interval = setInterval(() => {
      const refusal = meter.isDue() ? judge(measure(), () => connection?.readOutput() === true) : undefined
      connection?.readOutput()
      if (refusal !== undefined) {
        refuse(refusal)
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
  const deliver = (chunk: string) => {
    if (input === undefined) {
      takeTurn(() => {
        connection!.send(clocks(), input!)
        input = undefined
      })
    }
    input = (input ?? "") + chunk
  }

  const shorten = makeShortener()
  const listener: Connection.Listener = {
    stdout: machine.stdout,
    stderr: (text) => machine.stderr(shorten(text)),
    waits: (pid, delayNanos, hasThreads) => {
      const isBeside = (pid !== nodePid || meter.isDue()) && hasOtherProcesses(measure(), pid)
      nodePid = pid
      // The threads of an earlier command, such as a compiler, do not count.
      threaded.set(machine.pid, hasThreads)
      if (isBeside) {
        refuse(Refusal.ofChild)
      } else if (isAlive && delayNanos !== undefined) {
        cancelTimer = machine.after(delayNanos, () => deliver(""))
      }
      endTurn()
    },
    refuses: (kind, call) => refuse(Refusal.ofCall(kind, call)),
    ended: fail
  }

  takeTurn(() => {
    // A program's random numbers all follow from this seed, so the replays of `pinpoint` do not vary them.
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
