/**
 * The globals and built-in modules of Node for guests in JavaScript: `process`, timers, clocks, randomness and files
 * are those of the guest's machine. What would reach out of the simulation fails with a line that says what to do
 * instead.
 */
import { Function } from "effect"
import { Buffer } from "node:buffer"
import { Console } from "node:console"
import * as Crypto from "node:crypto"
import { EventEmitter } from "node:events"
import { createRequire, isBuiltin } from "node:module"
import { constants } from "node:os"
import { resolve } from "node:path"
import { Readable, Writable } from "node:stream"
import { callbackify, format, promisify, types } from "node:util"
import { getOrInsert } from "../../collections/MultiMap.ts"
import { abortSignalOf, dateOf, type EventLoop, iterate, randomnessOf } from "./EventLoop.ts"
import type { Machine } from "./Guest.ts"
import * as NodeFiles from "./NodeFiles.ts"
import { mapFunctions } from "./NodeFiles.ts"

type Exports = Readonly<Record<string, unknown>>
type AnyFunction = (...args: Array<any>) => any

export type NodeModules = ReturnType<typeof make>

/** Makes all of them for a guest that starts now, with the program's main module and its arguments. */
export const make = (machine: Machine, loop: EventLoop, file: string, args: ReadonlyArray<string>) => {
  const { timers } = loop
  const performance = { ...loop.performance, ...measuresOf(loop.performance.now) }
  // Not the folder of the program, whose files exist before it starts.
  const [home, temporary] = [resolve("/home", machine.id), resolve("/tmp")]
  const stdin = Object.assign(new Readable({ read() {} }), { fd: 0, isTTY: false })
  const output = (fd: 1 | 2) => {
    const write = (chunk: string | Uint8Array, _encoding: string, done: () => void) => {
      loop.print(fd === 1 ? "stdout" : "stderr", typeof chunk === "string" ? chunk : Buffer.from(chunk).toString())
      done()
    }
    return Object.assign(new Writable({ decodeStrings: false, write }), { fd, isTTY: false })
  }
  const [stdout, stderr] = [output(1), output(2)]
  const simulatedConsole = consoleOf(stdout, stderr, performance.now)

  const hrtime = (before: readonly [number, number] = [0, 0]) => {
    const nanos = machine.monotonicNanos() - BigInt(before[0]) * 1_000_000_000n - BigInt(before[1])
    return [Number(nanos / 1_000_000_000n), Number(nanos % 1_000_000_000n)]
  }
  const exit = (code?: number | string | null) => {
    simulatedProcess.exitCode = code ?? simulatedProcess.exitCode
    simulatedProcess.emit("exit", simulatedProcess.exitCode ?? 0)
    return loop.exit(simulatedProcess.exitCode ?? 0)
  }
  const simulatedProcess = Object.assign(new EventEmitter(), {
    ...Object.fromEntries(sharedOfProcess.map((name) => [name, process[name]])),
    stdin,
    stdout,
    stderr,
    argv: [process.execPath, file, ...args],
    argv0: "node",
    execArgv: [],
    execPath: process.execPath,
    env: new Proxy({ ...process.env }, { set: (env, name, value) => Reflect.set(env, name, String(value)) }),
    exitCode: undefined as number | string | undefined,
    pid: 1,
    ppid: 0,
    title: "node",
    exit,
    getBuiltinModule: (name: string) => (isBuiltin(name) ? builtin(name, createRequire) : undefined),
    reallyExit: exit,
    abort: () => exit(134),
    kill: (pid: number, signal: string | number = "SIGTERM") => {
      if (pid !== 1) {
        throw Object.assign(new Error("kill ESRCH"), { errno: -3, code: "ESRCH", syscall: "kill" })
      }
      if (signal !== 0 && !simulatedProcess.emit(String(signal), signal, constants.signals[signal as "SIGTERM"])) {
        exit(143)
      }
      return true
    },
    cwd: () => home,
    chdir: refusal("process.chdir", "a node stays in its working directory: use a path"),
    cpuUsage: () => ({ user: 0, system: 0 }),
    hrtime: Object.assign(hrtime, { bigint: machine.monotonicNanos }),
    uptime: () => performance.now() / 1000,
    emitWarning: (warning: unknown, type: string | { readonly type?: string } = {}) => {
      const name = typeof type === "string" ? type : (type.type ?? "Warning")
      const shown = types.isNativeError(warning) ? String(warning) : `${name}: ${String(warning)}`
      stderr.write(`(node:1) ${shown}\n`)
    }
  })

  const { getRandomValues, randomUUID } = randomnessOf(machine)
  /** Keeps time still while Node's own threads work for a function that takes a callback. */
  const awaited =
    (work: AnyFunction) =>
    (...args: ReadonlyArray<unknown>): unknown => {
      const callback = args.at(-1)
      if (typeof callback !== "function") {
        return work(...args)
      }
      const done = () =>
        new Promise<void>((resolve) => {
          work(...args.slice(0, -1), (...results: ReadonlyArray<unknown>) => {
            resolve()
            callback(...results)
          })
        })
      return void loop.during(done)
    }
  const { subtle } = globalThis.crypto
  const webCrypto = {
    // Node refuses what is no array of integers, or too long.
    getRandomValues: <A extends Uint8Array>(view: A): A =>
      /Int|Uint/.test(toString.call(view)) && view.byteLength <= 65_536
        ? getRandomValues(view)
        : globalThis.crypto.getRandomValues(view as Uint8Array<ArrayBuffer> & A),
    randomUUID,
    subtle: Object.fromEntries(
      Object.getOwnPropertyNames(SubtleCrypto.prototype)
        .filter((name) => name !== "constructor")
        .map((name) => [
          name,
          (...args: ReadonlyArray<unknown>) =>
            loop.during(() => (subtle as unknown as Record<string, AnyFunction>)[name]!(...args))
        ])
    )
  }
  const randomBytes = (size: number) => getRandomValues(Buffer.alloc(size))
  const randomInt = (first: number, second?: number) => {
    const [low, high] = second === undefined ? [0, first] : [first, second]
    // Node refuses other ranges.
    return low < high ? low + Math.floor(machine.random() * (high - low)) : Crypto.randomInt(low, high)
  }
  const randomFill = <A extends ArrayBufferView>(view: A, offset = 0, size?: number): A => {
    const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
    getRandomValues(bytes.subarray(offset, size === undefined ? undefined : offset + size))
    return view
  }
  const promisedTimers = promisedOf(timers)
  const simulatedTimers = {
    ...timers,
    // `promisify(setTimeout)` asks for this.
    setTimeout: Object.assign(timers.setTimeout, { [promisify.custom]: promisedTimers.setTimeout }),
    promises: promisedTimers
  }
  const files = NodeFiles.make({
    machine,
    loop,
    home,
    temporary,
    adopt: (value) => adopt(value),
    print: (fd, bytes) => void (fd === 1 ? stdout : stderr).write(bytes)
  })
  /** Gives arrays and plain objects of this realm the prototypes of the guest's. */
  let adopt: NodeFiles.Options["adopt"] = Function.identity

  const simulated: Readonly<Record<string, (real: Exports, makeRequire: (from: string) => unknown) => Exports>> = {
    console: () => simulatedConsole as unknown as Exports,
    crypto: (real) => ({
      ...mapFunctions(real, (work, name) => (asynchronousCrypto.test(name) ? awaited(work) : work)),
      getRandomValues: webCrypto.getRandomValues,
      randomUUID,
      randomBytes: orLater(randomBytes),
      randomInt: orLater(randomInt),
      randomFillSync: randomFill,
      randomFill: orLater(randomFill),
      webcrypto: webCrypto,
      subtle: webCrypto.subtle
    }),
    fs: () => files,
    "fs/promises": () => files["promises"] as Exports,
    module: (real, makeRequire) => ({ ...real, createRequire: makeRequire }),
    os: (real) => ({ ...real, homedir: () => home, hostname: () => machine.id, tmpdir: () => temporary }),
    path: (real) => ({ ...real, resolve: (...parts: ReadonlyArray<string>) => resolve(home, ...parts) }),
    perf_hooks: (real) => ({ ...real, performance }),
    process: () => simulatedProcess as unknown as Exports,
    timers: () => simulatedTimers,
    "timers/promises": () => promisedTimers,
    zlib: (real) => mapFunctions(real, (work, name) => (/^[a-z]+$/.test(name) ? awaited(work) : work))
  }
  const builtins = new Map<string, Exports>()
  /** The module of Node with this name. `makeRequire` is for programs that load CommonJS modules themselves. */
  const builtin = (specifier: string, makeRequire: (from: string) => unknown): Exports => {
    const name = specifier.replace(/^node:/, "")
    const load = () => {
      const real = process.getBuiltinModule(specifier) as unknown as Exports
      const instead = outside.find(([names]) => names.includes(name))?.[1]
      return instead === undefined
        ? (simulated[name]?.(real, makeRequire) ?? real)
        : { ...refused(real, `${name}.`, instead), ...mainThread }
    }
    // What a program loads may depend on the module that loads it only here.
    return name === "module" ? load() : getOrInsert(builtins, name, load)
  }

  return {
    stdin,
    globals: {
      ...Object.fromEntries(sharedGlobals.map((name) => [name, (globalThis as unknown as Exports)[name]])),
      ...refused({ fetch, BroadcastChannel, MessageChannel, WebSocket: globalThis.WebSocket }, "", noNetwork),
      ...timers,
      AbortSignal: abortSignalOf(timers),
      console: simulatedConsole,
      crypto: webCrypto,
      performance,
      process: simulatedProcess,
      structuredClone: (value: unknown, options?: { readonly transfer?: Array<ArrayBuffer> }) =>
        adopt(structuredClone(value, options))
    },
    /** Passes an error that was not caught to the listeners of `process`, and returns whether there are any. */
    handle: (error: unknown, rejected?: unknown): boolean =>
      rejected === undefined
        ? simulatedProcess.emit("uncaughtException", error, "uncaughtException")
        : simulatedProcess.emit("unhandledRejection", error, rejected) ||
          simulatedProcess.emit("uncaughtException", error, "unhandledRejection"),
    /** Changes the built-ins of the language itself in a new realm. */
    adapt: (realm: typeof globalThis): void => {
      realm.global = realm
      realm.Date = dateOf(realm.Date, loop.now)
      // Values of Node's modules are those of this realm. What has no syntax of its own can be the same class in both;
      // of the others, instances of either count. Classes that extend them inherit this function.
      for (const name of withoutSyntax) {
        Object.assign(realm, { [name]: (globalThis as unknown as Exports)[name] })
      }
      const prototypes = new Map<unknown, object>()
      for (const name of withSyntax) {
        const [own, outer] = [realm, globalThis].map((each) => (each as unknown as Record<string, AnyFunction>)[name]!)
        prototypes.set(outer!.prototype, own!.prototype as object)
        const isInstance = Object[Symbol.hasInstance]
        Object.defineProperty(own, Symbol.hasInstance, {
          value(this: unknown, value: unknown) {
            return isInstance.call(this, value) || (this === own && isInstance.call(outer, value))
          }
        })
      }
      // So that Node's modules take the guest's errors for such.
      Object.setPrototypeOf(realm.Error.prototype, Error.prototype)
      adopt = <A>(value: A): A => {
        const prototype = prototypes.get(typeof value === "object" && value !== null && Object.getPrototypeOf(value))
        if (prototype !== undefined) {
          Object.setPrototypeOf(value, prototype)
          Object.values(value as object).forEach(adopt)
        }
        return value
      }
      realm.Math.random = machine.random
      realm.Atomics.wait = refusal("Atomics.wait", "it would block every node: await a promise or a timer instead")
    },
    builtin
  }
}

/** With a callback as the last argument, the result goes to that. */
const orLater =
  (work: AnyFunction) =>
  (...args: ReadonlyArray<unknown>): unknown => {
    const callback = args.at(-1)
    return typeof callback === "function"
      ? callbackify(async () => work(...args.slice(0, -1)) as unknown)(callback as AnyFunction)
      : work(...args)
  }

/** The marks and measures of `performance`. */
const measuresOf = (now: () => number) => {
  const entries: Array<{ readonly name: string; readonly startTime: number }> = []
  const add = (name: string, entryType: string, startTime: number, duration: number) => {
    const entry = { name, entryType, startTime, duration }
    entries.push(entry)
    return entry
  }
  const getEntriesByName = (name: string) => entries.filter((entry) => entry.name === name)
  const timeOf = (mark: string) => getEntriesByName(mark).at(-1)!.startTime
  return {
    getEntriesByName,
    mark: (name: string) => add(name, "mark", now(), 0),
    measure: (name: string, start?: string, end?: string) => {
      const from = start === undefined ? 0 : timeOf(start)
      return add(name, "measure", from, (end === undefined ? now() : timeOf(end)) - from)
    }
  }
}

const { toString } = Object.prototype

/** Node's own console, but for the time that it measures, and faster where nothing is indented. */
const consoleOf = (stdout: Writable, stderr: Writable, now: () => number): Console => {
  const all = new Console({ stdout, stderr })
  const real = { ...all }
  const began = new Map<string, number>()
  let depth = 0
  const print =
    (stream: Writable, indented: (...words: ReadonlyArray<unknown>) => void) =>
    (...words: ReadonlyArray<unknown>) =>
      depth > 0 ? indented(...words) : void stream.write(`${format(...words)}\n`)
  const group = (...words: ReadonlyArray<unknown>) => {
    real.group(...words)
    depth += 1
  }
  const timeLog = (label = "default", ...words: ReadonlyArray<unknown>) => {
    const since = began.get(label)
    return since === undefined
      ? process.emitWarning(`No such label '${label}' for console.timeLog()`)
      : real.log(`${label}: ${Number((now() - since).toFixed(3))}ms`, ...words)
  }
  const [log, error] = [print(stdout, real.log), print(stderr, real.error)]
  return Object.assign(all, {
    Console,
    log,
    info: log,
    debug: log,
    error,
    warn: error,
    group,
    groupCollapsed: group,
    timeLog,
    groupEnd: () => {
      real.groupEnd()
      depth = Math.max(0, depth - 1)
    },
    time: (label = "default") => void began.set(label, now()),
    timeEnd: (label = "default") => {
      timeLog(label)
      began.delete(label)
    }
  })
}

/** What `process` has of this process. */
const sharedOfProcess = [
  ...(["arch", "config", "features", "getegid", "geteuid", "getgid", "getgroups", "getuid", "memoryUsage"] as const),
  ...(["nextTick", "platform", "release", "resourceUsage", "umask", "version", "versions"] as const)
]

/** Classes that only a constructor makes. */
const withoutSyntax = (
  "ArrayBuffer BigInt64Array BigUint64Array DataView Float32Array Float64Array Int16Array Int32Array Int8Array Map Set " +
  "SharedArrayBuffer Uint16Array Uint32Array Uint8Array Uint8ClampedArray WeakMap WeakRef WeakSet"
).split(" ")

/** Classes of values that syntax makes, or the language itself. */
const withSyntax = (
  "AggregateError Array Date Error EvalError Function Object Promise RangeError ReferenceError RegExp SyntaxError " +
  "TypeError URIError"
).split(" ")

/** Globals of Node that behave alike in simulated time. */
const sharedGlobals = (
  "AbortController Blob Buffer CompressionStream CustomEvent DecompressionStream DOMException Event EventTarget File " +
  "FormData Headers MessageEvent Performance ReadableStream Request Response TextDecoder TextDecoderStream " +
  "TextEncoder TextEncoderStream TransformStream URL URLSearchParams WritableStream atob btoa navigator queueMicrotask"
).split(" ")

/** The functions of `node:crypto` that Node's own threads carry out. */
const asynchronousCrypto = /^(checkPrime|generate(Key|KeyPair|Prime)|hkdf|pbkdf2|scrypt|sign|verify)$/

const noNetwork = "nodes of a simulation have no network but their stdin and stdout: send a message"

/** Modules that reach out of the simulation, and what to do instead. */
const outside: ReadonlyArray<readonly [names: ReadonlyArray<string>, instead: string]> = [
  [["dgram", "dns", "dns/promises", "http", "http2", "https", "inspector", "net", "tls"], noNetwork],
  [
    ["child_process", "cluster", "worker_threads"],
    "a node of a simulation is one process with one thread: do the work in it"
  ],
  [["repl", "sqlite", "wasi"], "it is not simulated: use node:fs, whose files are on the node's disk"]
]

/** What modules say of the thread that loads them: a worker runs the simulation. */
const mainThread = { isMainThread: true, isPrimary: true, parentPort: null, threadId: 0, workerData: null }

/** The same module, whose functions and classes fail when they are used. A program may import them in vain. */
const refused = (real: object, prefix: string, instead: string): Exports =>
  mapFunctions(real, (work, name) => (/^is[A-Z]/.test(name) ? work : refusal(`${prefix}${name}`, instead)))

// No arrow function: programs extend classes, and call them with `new`.
const refusal = (name: string, instead: string) =>
  function refused(): never {
    throw new Error(`${name} reaches out of the simulation. ${instead[0]!.toUpperCase()}${instead.slice(1)}`)
  }

/** `node:timers/promises` */
const promisedOf = ({ clearTimeout, setImmediate, setTimeout }: EventLoop["timers"]) => {
  const wait = <A>(begin: (done: () => void) => unknown, value: A, signal: AbortSignal | undefined): Promise<A> =>
    new Promise((resolve, reject) => {
      const timer = begin(() => resolve(value))
      const abort = () => {
        clearTimeout(timer)
        reject(Object.assign(new Error("The operation was aborted"), { name: "AbortError", code: "ABORT_ERR" }))
      }
      signal?.addEventListener("abort", abort, { once: true })
      if (signal?.aborted === true) {
        abort()
      }
    })
  const promised = {
    setTimeout: <A>(millis?: number, value?: A, { signal }: { readonly signal?: AbortSignal } = {}) =>
      wait((done) => setTimeout(done, millis), value, signal),
    setImmediate: <A>(value?: A, { signal }: { readonly signal?: AbortSignal } = {}) =>
      wait((done) => setImmediate(done), value, signal),
    setInterval: <A>(millis?: number, value?: A, options?: { readonly signal?: AbortSignal }) =>
      iterate(() => promised.setTimeout(millis, value, options)),
    scheduler: {
      wait: (millis: number, options?: { readonly signal?: AbortSignal }) =>
        promised.setTimeout(millis, undefined, options),
      yield: () => promised.setImmediate()
    }
  }
  return promised
}
