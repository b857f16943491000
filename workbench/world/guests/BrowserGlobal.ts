/**
 * The `globalThis` of a node in a browser. A worker cannot make a realm for each node, so this is an ordinary object,
 * in which the node's modules look up every name that they do not declare.
 */
import type { Lacks } from "./Lacks.ts"

export type Global = Record<string, unknown>

/** Makes a global object of the built-in classes, which all nodes share, and of the node's `own` globals. */
export const make = (own: Readonly<Global>, lacks: Lacks): Global => {
  const global: Global = {}
  for (const name of [...ofLanguage, ...ofWeb]) {
    global[name] = name in real ? real[name] : lacks.absent(name)
  }
  for (const name of unavailable) {
    global[name] = lacks.absent(name)
  }
  // A browser lets only its own global object call these.
  for (const name of ["atob", "btoa", "queueMicrotask", "structuredClone"]) {
    global[name] = (real[name] as () => unknown).bind(real)
  }
  return Object.assign(global, own, { global, globalThis: global })
}

/**
 * The `object` of a `with` statement around a module. It claims every name, so that none reaches the worker's own
 * globals. The module `mayCreate` some variables by an assignment, and has to call `typeOf` around each `typeof`.
 */
export const scopeOf = (global: Global, mayCreate: ReadonlySet<string>) => {
  let isProbing = false
  const get = (_: unknown, name: string | symbol): unknown =>
    typeof name === "symbol" ? undefined : name in global || isProbing ? global[name] : undeclared(name, get)
  const set = (_: unknown, name: string, value: unknown): boolean =>
    name in global || mayCreate.has(name) ? Reflect.set(global, name, value) : undeclared(name, set)
  return {
    object: new Proxy(global, { has: () => true, get, set }),
    typeOf: (probe: () => string): string => {
      isProbing = true
      try {
        return probe()
      } finally {
        isProbing = false
      }
    }
  }
}

const undeclared = (name: string, trap: Function): never => {
  const error = new ReferenceError(`${name} is not defined`)
  // The stack trace begins in the program, as that of the engine's own error does.
  Error.captureStackTrace?.(error, trap)
  throw error
}

/**
 * Watches the classes that all nodes share for members that programs add to them. A method does no harm if it can be
 * replaced. Data would be shared by all nodes, and a second node could not define a fixed member again.
 */
export const watchClasses = () => {
  const owners = [...ofLanguage, ...ofWeb, "globalThis"]
    .flatMap((name) => [
      { name, owner: real[name] },
      { name: `${name}.prototype`, owner: (real[name] as Global | undefined)?.["prototype"] }
    ])
    .flatMap(({ name, owner }) =>
      owner instanceof Object || owner === Object.prototype
        ? { name, owner: owner as object, known: new Set(Object.getOwnPropertyNames(owner)) }
        : []
    )
  const added = () =>
    owners.flatMap(({ known, name, owner }) => {
      const keys = Object.getOwnPropertyNames(owner)
      // Effect sets the limit of stack traces, even in an engine that has none.
      const others =
        keys.length === known.size ? [] : keys.filter((key) => !known.has(key) && key !== "stackTraceLimit")
      return others.map((key) => ({ key, name, owner }))
    })
  return {
    /** The name of the first added member that each node would need for itself. */
    firstShared: (): string | undefined => {
      const shared = added().find(({ key, owner }) => {
        const { configurable, value = () => {} } = Object.getOwnPropertyDescriptor(owner, key)!
        return !configurable || (typeof value !== "function" && typeof value !== "symbol")
      })
      return shared && `${shared.name}.${shared.key}`
    },
    /** Deletes the added members, so that no later run finds them. */
    restore: (): void => added().forEach(({ key, owner }) => Reflect.deleteProperty(owner, key))
  }
}

const real = globalThis as unknown as Global

/** The globals of the language. */
export const ofLanguage: ReadonlyArray<string> = (
  "AggregateError Array ArrayBuffer AsyncDisposableStack BigInt BigInt64Array BigUint64Array Boolean DataView Date " +
  "DisposableStack Error EvalError FinalizationRegistry Float16Array Float32Array Float64Array Function Infinity " +
  "Int16Array Int32Array Int8Array Intl Iterator JSON Map Math NaN Number Object Promise Proxy RangeError " +
  "ReferenceError Reflect RegExp Set SharedArrayBuffer String SuppressedError Symbol SyntaxError TypeError URIError " +
  "Uint16Array Uint32Array Uint8Array Uint8ClampedArray WeakMap WeakRef WeakSet decodeURI decodeURIComponent " +
  "encodeURI encodeURIComponent escape eval isFinite isNaN parseFloat parseInt undefined unescape"
).split(" ")

/** The classes that browsers have in common with Node, and that never wait in real time. */
const ofWeb = (
  "AbortController AbortSignal ByteLengthQueuingStrategy CloseEvent CountQueuingStrategy CustomEvent DOMException " +
  "Event EventTarget Headers MessageEvent ReadableStream ReadableStreamDefaultReader TextDecoder TextDecoderStream " +
  "TextEncoder TextEncoderStream TransformStream URL URLPattern URLSearchParams WritableStream " +
  "WritableStreamDefaultWriter"
).split(" ")

/**
 * The other globals of a simulated node. A browser lacks them, or would run them outside the simulation. A node has its
 * own `Temporal` if the browser has one.
 */
const unavailable = (
  "Atomics Blob BroadcastChannel Buffer CompressionStream Crypto CryptoKey DecompressionStream File FormData " +
  "MessageChannel MessagePort Navigator Performance PerformanceEntry PerformanceObserver Request Response " +
  "SubtleCrypto Temporal WebAssembly WebSocket fetch ErrorEvent PerformanceMark PerformanceMeasure " +
  "PerformanceObserverEntryList PerformanceResourceTiming QuotaExceededError ReadableByteStreamController " +
  "ReadableStreamBYOBReader ReadableStreamBYOBRequest ReadableStreamDefaultController Storage " +
  "TransformStreamDefaultController WritableStreamDefaultController sessionStorage"
).split(" ")
