/**
 * The states of a cluster as short lists of numbers, and the successors of each state.
 *
 * - Messages have no order: those in flight to a node are a multiset.
 * - When a timer fires, more time than any timeout has passed for all nodes. So the age of an event does not matter,
 *   only whether a timer has fired since. The search also covers nodes that act too late: real nodes can be slow, and
 *   the algorithms must be correct without a clock.
 */
import * as LocalStates from "./LocalStates.ts"
import { type Machine, Wrong } from "./Machine.ts"
import * as Multisets from "./Multisets.ts"
import { names } from "./Names.ts"

/** The maximum number of faults on the way to any state. */
export interface Budget {
  readonly crashes: number
  /** How many timers may fire before all operations are complete and all messages are delivered. */
  readonly timers: number
}

/** A state as numbers. Equal states have equal numbers. */
export type State = Int32Array

/**
 * Receives a successor and the event that leads to it. `wrong` is the guarantee that the event violates. `next` is
 * overwritten afterwards.
 */
type Visit = (next: State, index: number, event: number, wrong: string | undefined) => void

export interface ClusterStates {
  /** The length of a state. */
  readonly width: number
  /** The number of steps that the machines have computed. Repeated steps are looked up. */
  readonly steps: number
  /** The state of a cluster that has started without faults. */
  begin(): State
  follow(state: State, visit: Visit): void
  /** The number of messages in flight, or infinity if clients have yet to begin operations. */
  unfinished(state: State): number
  /** The problem that remains at the end if exactly the messages in flight are lost. */
  settle(state: State): string | undefined
  tell(index: number, event: number): string
}

export const make = <Node, Event, Message, Fact, History>(
  machine: Machine<Node, Event, Message, Fact, History>,
  budget: Budget
): ClusterStates => {
  const { size } = machine
  const events = names<Event>()
  const histories = names<History>()
  const multisets = Multisets.make()
  const locals = LocalStates.make(machine, events, multisets)
  const pass = events.add(machine.pass)
  const learned = new Map<string, number | Wrong>()

  // For each node, a state has two numbers: of its local state, and of the messages to it. These fields follow:
  const history = 2 * size
  const crashes = history + 1
  const timers = history + 2
  const width = history + 3

  /** The successor under construction, and the guarantee that its event violates. */
  const next = new Int32Array(width)
  let wrong: string | undefined

  const learn = (index: number, fact: unknown) => {
    const key = `${next[history]} ${index} ${JSON.stringify(fact)}`
    let after = learned.get(key)
    if (after === undefined) {
      const result = machine.learn(histories.of(next[history]!), index, fact as Fact)
      after = result instanceof Wrong ? result : histories.add(result)
      learned.set(key, after)
    }
    if (after instanceof Wrong) {
      wrong ??= after.text
    } else {
      next[history] = after
    }
  }

  const apply = (index: number, step: LocalStates.Step) => {
    next[2 * index] = step.next
    for (let to = 0; to < size; to++) {
      next[2 * to + 1] = multisets.union(next[2 * to + 1]!, step.sent[to]!)
    }
    for (const fact of step.facts) {
      learn(index, fact)
    }
  }

  /** Fires a timer at a node. Time then passes for the others as well. */
  const fire = (index: number, step: LocalStates.Step) => {
    for (let other = 0; other < size; other++) {
      if (other !== index) {
        next[2 * other] = locals.after(next[2 * other]!, pass)[0]!.next
      }
    }
    apply(index, step)
  }

  const deliverAll = () => {
    for (let index = 0, quiet = 0; quiet < size; index = (index + 1) % size) {
      const [message] = multisets.elements(next[2 * index + 1]!)
      quiet = message === undefined ? quiet + 1 : 0
      if (message !== undefined) {
        next[2 * index + 1] = multisets.without(next[2 * index + 1]!, message)
        apply(index, locals.after(next[2 * index]!, message)[0]!)
      }
    }
  }

  const shown = () => Array.from({ length: size }, (_, index) => locals.show(next[2 * index]!))
  const lacking = () => machine.lacking(shown(), histories.of(next[history]!))

  /** Fires timers repeatedly, until nothing is lacking. */
  const settle = (): string | undefined => {
    deliverAll()
    for (let round = 0; round < maxRounds && lacking() !== undefined; round++) {
      for (let index = 0; index < size; index++) {
        for (const { event, what } of locals.own(next[2 * index]!)) {
          if (what === "timer" && machine.isDue?.(events.of(event), shown()) !== false) {
            fire(index, locals.after(next[2 * index]!, event)[0]!)
            deliverAll()
          }
        }
      }
    }
    return wrong ?? lacking()
  }

  return {
    width,
    get steps() {
      return locals.steps
    },

    begin: () => {
      next.fill(0)
      next[history] = histories.add(machine.history)
      for (let index = 0; index < size; index++) {
        apply(index, locals.start(index))
      }
      settle()
      next[crashes] = budget.crashes
      next[timers] = budget.timers
      return next.slice()
    },

    follow: (state, visit) => {
      for (let index = 0; index < size; index++) {
        const local = state[2 * index]!
        const inbox = state[2 * index + 1]!
        let last = -1
        for (const message of multisets.elements(inbox)) {
          // Two equal messages lead to the same state.
          for (const step of message === last ? [] : locals.after(local, message)) {
            next.set(state)
            wrong = undefined
            next[2 * index + 1] = multisets.without(inbox, message)
            apply(index, step)
            visit(next, index, message, wrong)
          }
          last = message
        }
        for (const { event, what } of locals.own(local)) {
          const left = what === "crash" ? crashes : timers
          if (what !== "operation" && state[left] === 0) {
            continue
          }
          for (const step of locals.after(local, event)) {
            next.set(state)
            wrong = undefined
            next[left]! -= what === "operation" ? 0 : 1
            const happen = what === "timer" ? fire : apply
            happen(index, step)
            visit(next, index, event, wrong)
          }
        }
      }
    },

    unfinished: (state) => {
      let count = 0
      for (let index = 0; index < size; index++) {
        if (locals.own(state[2 * index]!).some(({ what }) => what === "operation")) {
          return Number.POSITIVE_INFINITY
        }
        count += multisets.elements(state[2 * index + 1]!).length
      }
      return count
    },

    settle: (state) => {
      next.set(state)
      wrong = undefined
      for (let index = 0; index < size; index++) {
        next[2 * index + 1] = 0
      }
      return settle()
    },

    tell: (index, event) => machine.tell(index, events.of(event))
  }
}

/** How often all timers fire before a cluster without further faults must have recovered. */
const maxRounds = 40
