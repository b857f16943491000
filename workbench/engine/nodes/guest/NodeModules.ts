/**
 * The globals and built-in modules of Node for guests in JavaScript: `process`, timers, clocks, randomness and files
 * are those of the guest's machine. What would reach out of the simulation fails with a line that says what to do
 * instead.
 */
import { Function } from "effect"
import { AsyncLocalStorage } from "node:async_hooks"
import { Buffer } from "node:buffer"
import { Console } from "node:console"
import * as Crypto from "node:crypto"
import { EventEmitter } from "node:events"
import { realpathSync } from "node:fs"
import { createRequire, isBuiltin } from "node:module"
import { constants } from "node:os"
import { relative, resolve } from "node:path"
import { Readable, type Transform, Writable } from "node:stream"
import { callbackify, promisify, types } from "node:util"
import { getOrInsert } from "../../collections/MultiMap.ts"
import { abortSignalOf, dateOf, type EventLoop, randomnessOf } from "./EventLoop.ts"
import type { Machine } from "./Guest.ts"
import * as NodeFiles from "./NodeFiles.ts"
import { type AnyFunction, mapFunctions } from "./NodeFiles.ts"

type Exports = Readonly<Record<string, unknown>>

export type NodeModules = ReturnType<typeof make>

/** Makes all of them for a guest that starts now, with the program's main module and its arguments. */
export const make = (machine: Machine, loop: EventLoop, file: string, args: ReadonlyArray<string>) => {
  const { timers } = loop
  const performance = { ...loop.performance, ...measuresOf(loop.performance.now) }
  // Not the folder of the program, whose files exist before it starts.
  const [home, temporary] = [resolve("/home", machine.id), resolve("/tmp")]
  const stdin = Object.assign(new Readable({ read() {} }), { fd: 0, isTTY: false })
  let isIterated = false
  stdin[Symbol.asyncIterator] = () => {
    isIterated = true
    return stdin.iterator()
  }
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
    const nanos = loop.preciseNanos() - BigInt(before[0]) * 1_000_000_000n - BigInt(before[1])
    return [Number(nanos / 1_000_000_000n), Number(nanos % 1_000_000_000n)]
  }
  const exit = (code?: number | string | null) => {
    simulatedProcess.exitCode = code ?? simulatedProcess.exitCode
    simulatedProcess.emit("exit", simulatedProcess.exitCode ?? 0)
    return loop.exit(simulatedProcess.exitCode ?? 0)
  }
  const env = { ...process.env, HOME: home }
  const simulatedProcess = Object.assign(new EventEmitter(), {
    ...Object.fromEntries(sharedOfProcess.map((name) => [name, process[name]])),
    stdin,
    stdout,
    stderr,
    argv: [process.execPath, file, ...args],
    argv0: "node",
    execArgv: [],
    execPath: process.execPath,
    env: new Proxy(env, { set: (_, name, value) => Reflect.set(env, name, String(value)) }),
    exitCode: undefined as number | string | undefined,
    pid: machine.pid,
    ppid: 1,
    title: "node",
    exit,
    getBuiltinModule: (name: string) => (isBuiltin(name) ? builtin(name, createRequire) : undefined),
    reallyExit: exit,
    abort: () => exit(134),
    kill: (pid: number, signal: string | number = "SIGTERM") => {
      if (pid !== machine.pid) {
        throw Object.assign(new Error("kill ESRCH"), { errno: -3, code: "ESRCH", syscall: "kill" })
      }
      if (signal !== 0 && !simulatedProcess.emit(String(signal), signal, constants.signals[signal as "SIGTERM"])) {
        exit(143)
      }
      return true
    },
    nextTick: (work: AnyFunction, ...args: ReadonlyArray<unknown>) =>
      loop.nextTick(AsyncLocalStorage.bind(work).bind(undefined, ...args), process.nextTick),
    openStdin: () => stdin.resume(),
    cwd: () => home,
    chdir: refusal("process.chdir", "a node stays in its working directory: use a path"),
    cpuUsage: () => ({ user: 0, system: 0 }),
    hrtime: Object.assign(hrtime, { bigint: loop.preciseNanos }),
    uptime: () => performance.now() / 1000,
    emitWarning: (text: unknown, given: string | { readonly type?: string } = {}) => {
      const { type = "Warning", ...details } = typeof given === "string" ? { type: given } : given
      const warning = types.isNativeError(text) ? text : Object.assign(new Error(String(text)), details, { name: type })
      stderr.write(`(node:${machine.pid}) ${String(warning)}\n`)
      process.nextTick(() => simulatedProcess.emit("warning", warning))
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
      work(...args.slice(0, -1), (...results: ReadonlyArray<unknown>) => {
        release()
        callback(...results)
      })
      const release = loop.hold()
      return undefined
    }
  /** Keeps time still while Node's own threads work on a chunk of a zlib stream. */
  const awaitedStream = (stream: Transform): Transform => {
    const [push, transform] = [stream.push.bind(stream), stream._transform.bind(stream)]
    // A chunk must not wait for a slow reader, since that may wait for a timer.
    stream.push = (...args) => push(...args) || true
    stream._transform = (chunk, encoding, done) => {
      const { promise, resolve } = Promise.withResolvers<void>()
      void promise.then(() => stream.off("close", resolve)).then(loop.hold())
      // After an error, zlib closes the stream and does not call back.
      stream.once("close", resolve)
      transform(chunk, encoding, (error) => {
        resolve()
        done(error)
      })
    }
    return stream
  }
  const subtle = globalThis.crypto.subtle as unknown as Readonly<Record<string, AnyFunction>>
  const webCrypto = {
    // Node refuses what is no array of integers, or too long.
    getRandomValues: <A extends Uint8Array>(view: A): A =>
      /Int|Uint/.test(toString.call(view)) && view.byteLength <= 65_536
        ? getRandomValues(view)
        : globalThis.crypto.getRandomValues(view as Uint8Array<ArrayBuffer> & A),
    randomUUID,
    subtle: mapFunctions(
      SubtleCrypto.prototype,
      (_, name): AnyFunction =>
        (...args) =>
          subtle[name]!(...args).finally(loop.hold())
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
  // `promisify(setTimeout)` asks for this.
  Object.assign(timers.setTimeout, { [promisify.custom]: promisedTimers.setTimeout })
  const files = NodeFiles.make({
    machine,
    loop,
    home,
    temporary,
    program: realpathSync(file),
    stdin,
    adopt: (value) => adopt(value),
    print: (fd, bytes) => void (fd === 1 ? stdout : stderr).write(bytes)
  })
  /** Gives arrays and plain objects of this realm the prototypes of the guest's. */
  let adopt: NodeFiles.Options["adopt"] = Function.identity

  const paths = {
    resolve: (...parts: ReadonlyArray<string>) => resolve(home, ...parts),
    relative: (from: string, to: string) => relative(resolve(home, from), resolve(home, to))
  }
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
    os: (real) => ({ ...real, homedir: () => home, hostname: () => "localhost", tmpdir: () => temporary }),
    path: (real) => ({ ...real, ...paths, posix: { ...(real["posix"] as Exports), ...paths } }),
    perf_hooks: (real) => ({ ...real, performance }),
    process: () => simulatedProcess as unknown as Exports,
    timers: () => ({ ...timers, promises: promisedTimers }),
    "timers/promises": () => promisedTimers,
    zlib: (real) =>
      mapFunctions(real, (work, name) => {
        const construct = (_: unknown, args: Array<unknown>) => awaitedStream(Reflect.construct(work, args))
        const apply = (_: unknown, _this: unknown, args: Array<unknown>) => awaitedStream(work(...args))
        return /^(create|[A-Z])/.test(name) ? new Proxy(work, { apply, construct }) : awaited(work)
      })
  }
  const builtins = new Map<string, Exports>()
  /** The module of Node with this name. `makeRequire` is for programs that load CommonJS modules themselves. */
  const builtin = (specifier: string, makeRequire: (from: string) => unknown): Exports => {
    const name = specifier.replace(/^node:/, "")
    const load = () => {
      const real = process.getBuiltinModule(specifier) as unknown as Exports
      const instead = outside.find(([names]) => names.includes(name))?.[1]
      // The module `cluster` is an event emitter, and programs may listen to it.
      const emitter = real instanceof EventEmitter ? new EventEmitter() : {}
      return instead === undefined
        ? (simulated[name]?.(real, makeRequire) ?? real)
        : Object.assign(emitter, { ...refused(real, `${name}.`, instead), ...mainThread, ...emitter })
    }
    // What a program loads may depend on the module that loads it only here.
    return name === "module" ? load() : getOrInsert(builtins, name, load)
  }

  return {
    writeToStdin: (text: string): void => {
      const bytes = Buffer.from(text)
      for (let at = 0; at < bytes.length; at += pipeBytes) {
        stdin.push(bytes.subarray(at, at + pipeBytes))
      }
    },
    readsChunks: (): boolean =>
      (isIterated || stdin.readableFlowing === true) && !builtins.has("readline") && !builtins.has("readline/promises"),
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
      // Node's modules return objects of the outer realm. Classes without literals are shared; for the others,
      // `instanceof` accepts both realms. Subclasses inherit this function.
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
      realm.Date.prototype.constructor = realm.Date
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

/** The capacity of a pipe on Linux. Longer input arrives in several chunks. */
const pipeBytes = 65_536

/** The marks and measures of `performance`. */
const measuresOf = (now: () => number) => {
  type Time = string | number | undefined
  let entries: Array<{ name: string; entryType: string; startTime: number; duration: number }> = []
  const add = (name: string, entryType: string, startTime: number, duration: number) =>
    entries[entries.push({ name, entryType, startTime, duration }) - 1]
  const getEntriesByName = (name: string) => entries.filter((entry) => entry.name === name)
  const timeOf = (time: Time) => (typeof time === "string" ? getEntriesByName(time).at(-1)!.startTime : time)
  const clear = (type: string) => (name?: string) => {
    entries = entries.filter((entry) => entry.entryType !== type || entry.name !== (name ?? entry.name))
  }
  return {
    getEntries: () => [...entries],
    getEntriesByName,
    getEntriesByType: (type: string) => entries.filter(({ entryType }) => entryType === type),
    clearMarks: clear("mark"),
    clearMeasures: clear("measure"),
    mark: (name: string) => add(name, "mark", now(), 0),
    measure: (name: string, first?: Time | { readonly start?: Time; readonly end?: Time }, second?: Time) => {
      const { end, start } = typeof first === "object" ? first : { start: first, end: second }
      const from = timeOf(start) ?? 0
      return add(name, "measure", from, (timeOf(end) ?? now()) - from)
    }
  }
}

/** With a callback as the last argument, the result goes to that. */
const orLater =
  (work: AnyFunction) =>
  (...args: ReadonlyArray<unknown>): unknown =>
    typeof args.at(-1) === "function"
      ? (callbackify(async (...rest) => work(...rest)) as AnyFunction)(...args)
      : work(...args)

const { toString } = Object.prototype

/** Node's own console, except that it measures simulated time. */
const consoleOf = (stdout: Writable, stderr: Writable, now: () => number): Console => {
  // Without these options, each line would cost a check for colours and a listener for errors.
  const real = new Console({ stdout, stderr, colorMode: false, ignoreErrors: false })
  const { log } = real
  const began = new Map<string, number>()
  const timeLog = (label = "default", ...words: ReadonlyArray<unknown>) => {
    const since = began.get(label)
    return since === undefined
      ? process.emitWarning(`No such label '${label}' for console.timeLog()`)
      : log(`${label}: ${Number((now() - since).toFixed(3))}ms`, ...words)
  }
  const time = (label = "default") => void began.set(label, now())
  const timeEnd = (label = "default") => {
    timeLog(label)
    began.delete(label)
  }
  return Object.assign(real, { Console, time, timeEnd, timeLog })
}

/** What `process` has of this process. */
const sharedOfProcess = [
  ...(["arch", "config", "features", "getegid", "geteuid", "getgid", "getgroups", "getuid", "memoryUsage"] as const),
  ...(["platform", "release", "resourceUsage", "umask", "version", "versions"] as const)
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
  "TextEncoder TextEncoderStream TransformStream URL URLSearchParams WritableStream atob btoa navigator queueMicrotask " +
  "ByteLengthQueuingStrategy CloseEvent CountQueuingStrategy Crypto CryptoKey MessagePort Navigator PerformanceEntry " +
  "PerformanceObserver ReadableStreamDefaultReader SubtleCrypto URLPattern WritableStreamDefaultWriter"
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
const promisedOf = ({ clearTimeout, setImmediate, setInterval, setTimeout }: EventLoop["timers"]) => {
  type Options = { readonly signal?: AbortSignal }
  const wait = <A>(begin: (done: () => void) => unknown, value: A, { signal }: Options = {}): Promise<A> =>
    new Promise((resolve, reject) => {
      const timer = begin(() => resolve(value))
      const abort = () => {
        clearTimeout(timer)
        const error = new Error("The operation was aborted", { cause: signal?.reason })
        reject(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }))
      }
      return signal?.aborted === true ? abort() : signal?.addEventListener("abort", abort, { once: true })
    })
  const promised = {
    setTimeout: <A>(millis?: number, value?: A, options?: Options) =>
      wait((done) => setTimeout(done, millis), value, options),
    setImmediate: <A>(value?: A, options?: Options) => wait(setImmediate, value, options),
    /** The interval keeps running while the loop's body does, and the loop then catches up. */
    async *setInterval<A>(millis?: number, value?: A, options?: Options) {
      let due = 0
      let wake = Function.constVoid
      const timer = setInterval(() => (due++ === 0 ? wake() : undefined), millis)
      try {
        for (; ; due--) {
          yield due > 0 && !options?.signal?.aborted ? value : wait((done) => void (wake = done), value, options)
        }
      } finally {
        timer.close()
      }
    },
    scheduler: {
      wait: (millis: number, options?: Options) => promised.setTimeout(millis, undefined, options),
      yield: () => promised.setImmediate()
    }
  }
  return promised
}
