/**
 * The states of single nodes, and their transitions. Each step of a machine is computed once, however many states of
 * the cluster contain it.
 */
import type { Machine, Own } from "./Machine.ts"
import type * as Multisets from "./Multisets.ts"
import type { Names } from "./Names.ts"

/** The result of an event in a node's state. */
export interface Step {
  readonly next: number
  /** For each node, the messages that are sent to it. */
  readonly sent: ReadonlyArray<number>
  readonly facts: ReadonlyArray<unknown>
}

export interface LocalStates {
  readonly size: number
  /** How many steps were taken. */
  readonly steps: number
  /** The state of a node that has started, and its first actions. */
  start(index: number): Step
  /** The events other than messages that may happen at a node in a state, by their numbers. */
  own(state: number): ReadonlyArray<{ readonly event: number; readonly what: Own<unknown>["what"] }>
  /** All ways in which an event may turn out. */
  after(state: number, event: number): ReadonlyArray<Step>
  show(state: number): unknown
}

interface Local {
  readonly index: number
  /** The path that first reached the state. Nodes change in place, so they are rebuilt by replaying their events. */
  readonly before: number
  readonly event: number
  readonly way: number
  readonly own: ReadonlyArray<{ readonly event: number; readonly what: Own<unknown>["what"] }>
  readonly after: Map<number, ReadonlyArray<Step>>
  readonly shown: unknown
}

export const make = <Node, Event, Message, Fact, History>(
  machine: Machine<Node, Event, Message, Fact, History>,
  events: Names<Event>,
  multisets: Multisets.Multisets
): LocalStates => {
  const locals: Array<Local> = []
  const known = new Map<string, number>()
  let steps = 0
  /** The node that was made last, and its state. */
  let last: { state: number; node: Node } | undefined

  const rebuild = (state: number): Node => {
    if (last?.state === state) {
      const { node } = last
      last = undefined
      return node
    }
    const path: Array<Local> = []
    for (let local = locals[state]; local !== undefined; local = locals[local.before]) {
      path.push(local)
    }
    const node = machine.make(path[0]!.index)
    for (const { event, way } of path.toReversed()) {
      machine.step(node, events.of(event), way)
    }
    return node
  }

  const take = (index: number, before: number, event: number): ReadonlyArray<Step> => {
    const found: Array<Step> = []
    for (let way = 0, ways = 1; way < ways; way++) {
      const node = before < 0 ? machine.make(index) : rebuild(before)
      const outcome = machine.step(node, events.of(event), way)
      steps += 1
      ways = outcome.ways
      const key = `${index} ${JSON.stringify(machine.key(node))}`
      let next = known.get(key)
      if (next === undefined) {
        next = locals.length
        known.set(key, next)
        const own = machine.own(node).map(({ event, what }) => ({ event: events.add(event), what }))
        locals.push({ index, before, event, way, own, after: new Map(), shown: machine.show(node) })
        last = { state: next, node }
      }
      const to = Array.from({ length: machine.size }, (): Array<number> => [])
      for (const { message, to: dest } of outcome.sent) {
        to[dest]!.push(events.add(machine.receive(index, message)))
      }
      found.push({ next, sent: to.map(multisets.of), facts: outcome.facts })
    }
    return found
  }

  return {
    get size() {
      return locals.length
    },
    get steps() {
      return steps
    },
    start: (index) => take(index, -1, events.add(machine.start))[0]!,
    own: (state) => locals[state]!.own,
    after: (state, event) => {
      const { after, index } = locals[state]!
      let found = after.get(event)
      if (found === undefined) {
        found = take(index, state, event)
        after.set(event, found)
      }
      return found
    },
    show: (state) => locals[state]!.shown
  }
}
