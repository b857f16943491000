/** Node's globals and built-in modules for a guest in a browser: a small part of `NodeModules`. */
import { format, inspect } from "node-inspect-extracted"
import { getOrInsert } from "../../data/MultiMap.ts"
import * as BrowserConsole from "./BrowserConsole.ts"
import * as BrowserStreams from "./BrowserStreams.ts"
import { abortSignalOf, dateOf, type EventLoop, hrtimeOf, intlOf, randomnessOf } from "./EventLoop.ts"
import type { Machine } from "./Guest.ts"
import type { Lacks } from "./Lacks.ts"
import * as Locks from "./Locks.ts"
import { hasModule } from "./NamesOnNode.ts"
import { promisedTimersOf } from "./promisedTimersOf.ts"
import { temporalOf } from "./temporalOf.ts"

type Listener = (...args: Array<any>) => void

/** Creates the globals and modules for one start of a guest, given the path of its main module. */
export const make = (machine: Machine, loop: EventLoop, lacks: Lacks, file: string) => {
  const { exit, now, print, timers } = loop
  const { linesOf, PassThrough, stdin, writable } = BrowserStreams.make(lacks)
  loop.endWithoutInput(stdin.isDestroyed)
  const nextTick = (work: Listener, ...args: ReadonlyArray<unknown>) =>
    loop.nextTick(() => work(...args), queueMicrotask)
  const listeners = new Map<string, Array<Listener>>()
  const on = (event: string, listener: Listener): object => {
    getOrInsert(listeners, event, () => []).push(listener)
    return process
  }
  const process = lacks.object(
    "process",
    {
      stdin: stdin.readable,
      stdout: writable("process.stdout", (text) => print("stdout", text), nextTick),
      stderr: writable("process.stderr", (text) => print("stderr", text), nextTick),
      argv: ["node", file],
      env: {},
      pid: machine.pid,
      platform: "linux",
      version: "v26.0.0",
      hrtime: hrtimeOf(loop.clocks),
      uptime: () => loop.performance.now() / 1000,
      exit,
      getBuiltinModule: (name: string) => builtin(name),
      nextTick,
      on
    },
    (key) => restOfProcess.has(key)
  )
  let readsLines = false
  const createInterface = (options: { readonly input?: typeof stdin.readable }) => {
    readsLines = true
    return linesOf(options === stdin.readable ? stdin.readable : options.input!)
  }
  const crypto = lacks.object("crypto", randomnessOf(machine))
  const performance = lacks.object("performance", { ...loop.performance })
  const promises = promisedTimersOf(timers)
  const modules: Readonly<Record<string, object>> = {
    crypto: { ...crypto, webcrypto: crypto },
    perf_hooks: { performance },
    readline: { createInterface },
    "readline/promises": { createInterface },
    stream: { PassThrough },
    timers: { ...timers, promises },
    "timers/promises": promises,
    util: { format, inspect }
  }
  const builtins = new Map<string, object>([["process", process]])
  /** Returns a built-in module, or undefined if Node has none of this name. Refuses a module that a browser lacks. */
  const builtin = (specifier: string): object | undefined => {
    const name = specifier.replace(/^node:/, "")
    return Object.hasOwn(modules, name)
      ? getOrInsert(builtins, name, () => lacks.module(name, modules[name]!))
      : (builtins.get(name) ?? (hasModule(name) ? lacks.refuse(specifier) : undefined))
  }
  return {
    builtin,
    globals: {
      ...timers,
      ...temporalOf(globalThis, loop.clocks),
      AbortSignal: abortSignalOf(timers),
      Date: dateOf(Date, now),
      Intl: intlOf(Intl, now),
      Math: Object.create(Math, { random: { value: machine.random, writable: true } }) as typeof Math,
      console: lacks.object("console", BrowserConsole.make(print)),
      crypto,
      localStorage: undefined,
      navigator: Locks.navigatorWith(Locks.make(machine.pid)),
      performance,
      process
    },
    /** The listeners of `process` for an event. */
    listenersOf: (event: string): ReadonlyArray<Listener> => listeners.get(event) ?? [],
    readsChunks: (): boolean => !readsLines,
    writeToStdin: stdin.push
  }
}

/** The other members of Node's `process`. A program may add members of its own to that object. */
const restOfProcess: ReadonlySet<string> = new Set(
  (
    "abort addListener allowedNodeEnvironmentFlags arch argv0 availableMemory chdir config constrainedMemory cpuUsage " +
    "cwd emit emitWarning eventNames execArgv execPath features getMaxListeners getegid geteuid getgid getgroups getuid " +
    "hasUncaughtExceptionCaptureCallback kill listenerCount listeners loadEnvFile memoryUsage off once openStdin " +
    "ppid prependListener prependOnceListener rawListeners reallyExit release removeAllListeners " +
    "removeListener resourceUsage setMaxListeners setSourceMapsEnabled title umask versions " +
    "addUncaughtExceptionCaptureCallback binding debugPort dlopen domain execve finalization getActiveResourcesInfo " +
    "initgroups moduleLoadList ref report setUncaughtExceptionCaptureCallback setegid seteuid setgid setgroups setuid " +
    "sourceMapsEnabled threadCpuUsage unref"
  ).split(" ")
)
