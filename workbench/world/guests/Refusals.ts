/** The parts of Node that would leave the simulation. They throw an error that names an alternative. */
import { EventEmitter } from "node:events"
import { type Machine, refusalOf } from "./Guest.ts"
import { mapFunctions } from "./NodeFiles.ts"

type Exports = Readonly<Record<string, unknown>>

export const make = (machine: Machine) => {
  // Not an arrow function, because programs extend classes and call them with `new`.
  const call = (name: string, instead: string) =>
    function refused(): never {
      throw refusalOf(machine, textOf(name, instead))
    }

  /** Copies an object with functions and classes that throw when called, so an unused import does no harm. */
  const all = (real: object, prefix: string, instead: string): Exports =>
    mapFunctions(real, (work, name) => (/^is[A-Z]/.test(name) ? work : call(`${prefix}${name}`, instead)))

  /** The refused forms of some members of a module. */
  const some = (prefix: string, names: ReadonlyArray<string>, instead: string = notSimulated): Exports =>
    Object.fromEntries(names.map((name) => [name, call(`${prefix}${name}`, instead)]))

  return {
    call,
    all,
    some,

    /** A class whose static methods are refused too. */
    class: (name: string, real: Function, instead: string): Function => {
      const methods = Object.getOwnPropertyNames(real).filter((key) => typeof Reflect.get(real, key) === "function")
      return Object.assign(call(name, instead), some(`${name}.`, methods, instead))
    },

    /** An object that refuses the reading of its members. It can still be printed and converted to JSON. */
    object: (name: string): object => {
      const refuse = call(name, notSimulated)
      const get = (empty: object, key: string | symbol): unknown =>
        typeof key === "symbol" || key in empty || key === "toJSON" ? Reflect.get(empty, key) : refuse()
      return new Proxy({}, { get })
    },

    /** Makes members undefined, so that a program can probe for them. Reading one counts as a refusal. */
    missing: (owner: object, prefix: string, names: ReadonlyArray<string>): void => {
      for (const name of names) {
        Object.defineProperty(owner, name, {
          configurable: true,
          get: () => void machine.noteRefusal?.(`found no ${prefix}${name}, which is not simulated`, "Do without it"),
          set: (value: unknown) => {
            Object.defineProperty(owner, name, { value, writable: true })
          }
        })
      }
    },

    /** Refuses a whole module. */
    module: (name: string, real: Exports): Exports => {
      const instead = alternatives.find(([names]) => names.includes(name))?.[1] ?? notSimulated
      // The module `cluster` is an event emitter, and programs may listen to it.
      const emitter = real instanceof EventEmitter ? new EventEmitter() : {}
      return Object.assign(emitter, { ...all(real, `${name}.`, instead), ...mainThread, ...emitter })
    }
  }
}

/**
 * `node:net` as our own library looks it up. The library learns that it is simulated from the refusal of `createServer`
 * without arguments, see `LockOwner`. That refusal is not reported, so the run keeps its verdict.
 */
export const withProbe = (net: Exports): Exports => ({
  ...net,
  createServer: (...args: ReadonlyArray<unknown>): unknown => {
    if (args.length === 0) {
      throw new Error(textOf("net.createServer", noNetwork))
    }
    return (net["createServer"] as () => never)()
  }
})

const textOf = (name: string, instead: string): string =>
  `${name} reaches out of the simulation. ${instead[0]!.toUpperCase()}${instead.slice(1)}`

export const noNetwork = "nodes of a simulation have no network but their stdin and stdout: send a message"

export const realTime = "it would wait in real time: use setTimeout"

export const notSimulated = "it is not simulated: do without it, or run the program as processes"

const alternatives: ReadonlyArray<readonly [modules: ReadonlyArray<string>, instead: string]> = [
  [["dgram", "dns", "dns/promises", "http", "http2", "https", "inspector", "net", "tls"], noNetwork],
  [
    ["child_process", "cluster", "worker_threads"],
    "a node of a simulation is one process with one thread: do the work in it"
  ],
  [["repl", "sqlite", "wasi"], "it is not simulated: use node:fs, whose files are on the node's disk"]
]

/** A guest appears to be on the main thread, although a worker runs the simulation. */
const mainThread = { isMainThread: true, isPrimary: true, parentPort: null, threadId: 0, workerData: null }
