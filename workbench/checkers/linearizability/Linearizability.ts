/**
 * Linearizability: whether each of several concurrent operations could have taken place at one instant between its
 * beginning and its end.
 *
 * This is the search of Wing and Gong ("Testing and Verifying Concurrent Objects", 1993), with Lowe's memory of
 * configurations, as in Porcupine. It takes any operation that began before the earliest pending end and that the
 * object could have answered this way, and continues from there. If no operation fits, it backtracks.
 *
 * An operation of unknown outcome has no end. It is tried last, since most histories can do without it. Of several such
 * operations with the same input, only the earliest is tried, since it can replace the others.
 */
import { MutableHashMap, Option } from "effect"
import type { ObjectOperation, SequentialObject } from "./SequentialObject.ts"

/** A state that the object may have been in, with an order of operations that leads to it. */
export interface Possibility<State, Operation> {
  readonly state: State
  readonly order: ReadonlyArray<Operation>
}

/**
 * - `linearizable`: `order` proves it.
 * - `not-linearizable`: `misfit` is the operation with the earliest end that fits into no order. The operations that
 *   ended before it can be ordered, and lead to the `possible` states.
 * - `unknown`: the search would have exceeded its memory.
 */
export type SearchResult<State, Operation> =
  | { readonly verdict: "linearizable"; readonly order: ReadonlyArray<Operation> }
  | {
      readonly verdict: "not-linearizable"
      readonly misfit: Operation
      readonly possible: ReadonlyArray<Possibility<State, Operation>>
    }
  | { readonly verdict: "unknown" }

/**
 * Searches for an order. `maxBytes` limits the memory for configurations and thereby also the time. The result is the
 * same on every machine.
 */
export const linearize = <State, Input, Output, Operation extends ObjectOperation<Input, Output>>(
  object: SequentialObject<State, Input, Output>,
  operations: ReadonlyArray<Operation & ObjectOperation<Input, Output>>,
  { maxBytes = defaultMaxBytes }: { readonly maxBytes?: number } = {}
): SearchResult<State, Operation> => {
  const certain = operations.filter(hasEnded).toSorted(byBeginning)
  const unended = operations.filter((operation) => !hasEnded(operation)).toSorted(byBeginning)
  const inputNumber = numbering<Input>()
  const uncertain = [...Map.groupBy(unended, ({ input }) => inputNumber(input)).values()]
  const events = new EventList(certain.map(({ began, ended }) => ({ began, endedAt: ended.at })))
  const configurations = new Configurations<State>(certain.length)
  const taken = uncertain.map(() => 0)
  let takenKey = ""
  let path: Step<State, Operation> | undefined
  let state = object.initial
  let furthest = 0
  let possible = MutableHashMap.empty<State, typeof path>()

  /** Takes an operation, unless the resulting configuration was visited before. */
  const take = (step: Step<State, Operation>): boolean => {
    change(step, 1)
    const first = events.first === 0 ? certain.length : events.operationOf(events.first)
    if (configurations.add(first, step.last, takenKey, step.after)) {
      return true
    }
    change(step, -1)
    return false
  }
  const change = ({ event, group }: Step<State, Operation>, by: 1 | -1) => {
    if (group !== undefined) {
      taken[group]! += by
      takenKey = taken.flatMap((count, group) => (count === 0 ? [] : [`${group}:${count}`])).join()
      return
    }
    const operation = events.operationOf(event)
    configurations.flip(operation)
    if (by === 1) {
      events.lift(operation)
    } else {
      events.restore(operation)
    }
  }

  // Tries the operations that begin before the earliest end, then the groups of uncertain operations.
  let event = events.first
  let group = 0
  while (events.first !== 0) {
    if (configurations.bytes > maxBytes) {
      return { verdict: "unknown" }
    }
    const atEnd = events.isEnd(event)
    if (atEnd && group === uncertain.length) {
      if (event > furthest) {
        furthest = event
        possible = MutableHashMap.empty()
      }
      if (event === furthest && !MutableHashMap.has(possible, state)) {
        MutableHashMap.set(possible, state, path)
      }
      if (path === undefined) {
        break
      }
      change(path, -1)
      state = path.before
      event = path.group === undefined ? events.after(path.event) : path.event
      group = path.group === undefined ? 0 : path.group + 1
      path = path.earlier
      continue
    }
    const numbered = certain[events.operationOf(event)]!
    const candidate = atEnd ? uncertain[group]![taken[group]!] : numbered
    const isPossible = candidate !== undefined && (!atEnd || candidate.began < numbered.ended.at)
    const after = isPossible ? object.step(state, candidate.input, candidate.ended?.output) : undefined
    if (candidate !== undefined && after !== undefined && !(atEnd && after === state)) {
      const last = Math.max(path?.last ?? 0, atEnd ? 0 : events.operationOf(event))
      const step = {
        operation: candidate,
        before: state,
        after,
        event,
        group: atEnd ? group : undefined,
        last,
        earlier: path
      }
      if (take(step)) {
        path = step
        state = after
        event = events.first
        group = 0
        continue
      }
    }
    if (atEnd) {
      group++
    } else {
      event = events.after(event)
    }
  }
  return events.first === 0
    ? { verdict: "linearizable", order: orderOf(path) }
    : {
        verdict: "not-linearizable",
        misfit: certain[events.operationOf(furthest)]!,
        possible: Array.from(possible, ([state, path]) => ({ state, order: orderOf(path) }))
      }
}

/** 128 MiB: about a million configurations, and a few seconds. */
const defaultMaxBytes = 2 ** 27

/** An operation that was taken, with the state of the search before. */
interface Step<State, Operation> {
  readonly operation: Operation
  readonly before: State
  readonly after: State
  readonly event: number
  /** The group of an operation of unknown outcome. */
  readonly group: number | undefined
  /** The latest beginning of all operations taken so far. */
  readonly last: number
  readonly earlier: Step<State, Operation> | undefined
}

const orderOf = <Operation>(path: Step<unknown, Operation> | undefined): ReadonlyArray<Operation> => {
  const order: Array<Operation> = []
  for (let step = path; step !== undefined; step = step.earlier) {
    order.push(step.operation)
  }
  return order.toReversed()
}

const hasEnded = <Operation extends ObjectOperation<any, any>>(
  operation: Operation
): operation is Operation & { readonly ended: NonNullable<Operation["ended"]> } => operation.ended !== undefined

const byBeginning = (left: ObjectOperation<any, any>, right: ObjectOperation<any, any>) => left.began - right.began

/** Returns a function that numbers values from 0. Values with the same content get the same number. */
const numbering = <A>(): ((value: A) => number) => {
  const numbers = MutableHashMap.empty<A, number>()
  return (value) =>
    Option.getOrElse(MutableHashMap.get(numbers, value), () => {
      const number = MutableHashMap.size(numbers)
      MutableHashMap.set(numbers, value, number)
      return number
    })
}

/**
 * The configurations that the search has visited: the set of operations that have taken place, and the state they led
 * to.
 *
 * This is Lowe's improvement of the search ("Testing for Linearizability", 2017). The future of a configuration does
 * not depend on the order that led to it.
 */
export class Configurations<State> {
  readonly #visited = new Set<string>()
  readonly #numberOf = numbering<State>()
  readonly #linearized: Uint32Array
  #bytes = 0

  /** `count` is the number of operations with a known outcome. They are identified by the order in which they began. */
  constructor(count: number) {
    this.#linearized = new Uint32Array(Math.ceil(count / 32) + 1)
  }

  /** The approximate memory use. */
  get bytes(): number {
    return this.#bytes
  }

  /** Toggles whether an operation has taken place. */
  flip(operation: number): void {
    this.#linearized[operation >>> 5]! ^= 1 << (operation & 31)
  }

  /**
   * Adds the current configuration, and returns whether it is new. All operations before `first` have taken place and
   * none after `last`, so only those in between are compared. `uncertain` identifies the operations of unknown outcome
   * that have taken place.
   */
  add(first: number, last: number, uncertain: string, state: State): boolean {
    let key = `${this.#numberOf(state)} ${first >>> 5} ${uncertain}`
    for (let word = first >>> 5; word <= Math.max(first, last) >>> 5; word++) {
      const bits = this.#linearized[word]!
      key += String.fromCharCode(bits & 0xffff, bits >>> 16)
    }
    if (this.#visited.has(key)) {
      return false
    }
    this.#visited.add(key)
    this.#bytes += 2 * key.length + overhead
    return true
  }
}

/** The memory that a string in a set takes besides its characters. */
const overhead = 48

interface Interval {
  readonly began: number
  readonly endedAt: number
}

/**
 * A doubly linked list of the beginnings and ends of operations. An operation is removed in constant time, and restored
 * in reverse order. It is the list of Wing and Gong's algorithm, with the links of Knuth's "Dancing Links" (2000).
 *
 * Events are numbered from 1 in the order in which they happened. 0 stands for the position before the first and after
 * the last event. Operations are identified by their index in the given list.
 */
export class EventList {
  readonly #next: Int32Array
  readonly #previous: Int32Array
  /** The operation of each event, or its bitwise complement if the event is the end. */
  readonly #operation: Int32Array
  readonly #beginning: Int32Array
  readonly #end: Int32Array

  constructor(intervals: ReadonlyArray<Interval>) {
    const events = intervals
      .flatMap(({ began, endedAt }, index) => [
        { at: began, operation: index },
        { at: endedAt, operation: ~index }
      ])
      .toSorted((left, right) => left.at - right.at)
    const size = events.length + 1
    this.#next = Int32Array.from({ length: size }, (_, event) => (event + 1) % size)
    this.#previous = Int32Array.from({ length: size }, (_, event) => (event + size - 1) % size)
    this.#operation = new Int32Array(size)
    this.#beginning = new Int32Array(intervals.length)
    this.#end = new Int32Array(intervals.length)
    for (const [index, { operation }] of events.entries()) {
      this.#operation[index + 1] = operation
      if (operation >= 0) {
        this.#beginning[operation] = index + 1
      } else {
        this.#end[~operation] = index + 1
      }
    }
  }

  /** The first remaining event, or 0. */
  get first(): number {
    return this.#next[0]!
  }

  /** The event that follows another. */
  after(event: number): number {
    return this.#next[event]!
  }

  isEnd(event: number): boolean {
    return this.#operation[event]! < 0
  }

  /** The operation that begins or ends with an event. */
  operationOf(event: number): number {
    const operation = this.#operation[event]!
    return operation < 0 ? ~operation : operation
  }

  /** Removes both events of an operation. */
  lift(operation: number): void {
    this.#unlink(this.#beginning[operation]!)
    this.#unlink(this.#end[operation]!)
  }

  /** Restores the operation that was removed last. */
  restore(operation: number): void {
    this.#relink(this.#end[operation]!)
    this.#relink(this.#beginning[operation]!)
  }

  #unlink(event: number): void {
    this.#next[this.#previous[event]!] = this.#next[event]!
    this.#previous[this.#next[event]!] = this.#previous[event]!
  }

  #relink(event: number): void {
    this.#next[this.#previous[event]!] = event
    this.#previous[this.#next[event]!] = event
  }
}
