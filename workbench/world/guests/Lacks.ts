/**
 * The parts of Node that a browser lacks. A node that uses one is ended at once, with an error that names that part.
 * If the node could go on, its run might get another verdict than it gets on Node.
 */
import { mayHave } from "./NamesOnNode.ts"

export class Lack extends Error {}

export type Lacks = ReturnType<typeof make>

/** `end` ends the node with an error, whether the program catches that error or not. */
export const make = (end: (error: Lack) => void) => {
  const errorFor = (part: string): Lack => {
    const error = new Lack(
      `${part} is not in the browser: glomers test runs the saved file with all of Node. Here the run has no verdict`
    )
    end(error)
    return error
  }
  const refuse = (part: string): never => {
    throw errorFor(part)
  }

  /** An object that refuses the reading of the other members that it has on Node. */
  const object = <A extends object>(
    name: string,
    members: A,
    isOnNode = (key: string): boolean => mayHave(name, key)
  ): A => completed(members, (key) => (isOnNode(key) ? refuse(`${name}.${key}`) : undefined))

  /** A function or a class that refuses every use. An unused import of it does no harm. */
  const absent = (name: string): unknown =>
    object(name, function refused(): never {
      return refuse(name)
    })

  return {
    absent,
    errorFor,
    object,
    refuse,
    /** A module whose other exports on Node are {@link absent}. */
    module: <A extends object>(name: string, exports: A): A =>
      completed(exports, (key) => (mayHave(`node:${name}`, key) ? absent(`${name}.${key}`) : undefined))
  }
}

/** Lets `missing` answer for the members that an object lacks. Its other members are read at their usual speed. */
const completed = <A extends object>(members: A, missing: (key: string) => unknown): A =>
  Object.setPrototypeOf(
    members,
    new Proxy(Object.create(Object.getPrototypeOf(members)) as object, {
      get: (inherited, key, receiver) =>
        typeof key === "symbol" || key in inherited || probes.has(key)
          ? Reflect.get(inherited, key, receiver)
          : missing(key)
    })
  )

/** Promises, JSON, imports and `inspect` look for these members in any object. */
const probes: ReadonlySet<string> = new Set(["then", "toJSON", "default", "__esModule", "href", "length"])
