/**
 * Searches all states that a cluster of pure state machines can get into, the nearest first: explicit-state model
 * checking, as TLC and Stateright do it, of the code that runs.
 *
 * Every order of deliveries is tried, though none is run from its beginning: orders that lead to the same state go on
 * together from there.
 */
import * as ClusterStates from "./ClusterStates.ts"
import type { Machine } from "./Machine.ts"
import * as StateTable from "./StateTable.ts"

export interface Bounds extends ClusterStates.Budget {
  /** How many messages may get lost. */
  readonly drops: number
  /** After how many states to give up. */
  readonly atMost: number
  /**
   * Events that happen before the search, so it need not find them. They are named as in a path, such as `n0 operation`
   * and `n2 timer election`. `n0 → n1` delivers all messages from one node to another, and `n0 ↔ n1` all messages
   * between two nodes, until none are left.
   */
  readonly after?: ReadonlyArray<string>
}

export interface Searched {
  readonly states: number
  /** How often a state was reached that was known already. */
  readonly pruned: number
  /** The number of steps that the machines computed. All other steps are looked up. */
  readonly steps: number
  /** Whether all states were visited. If not, the search found a problem or reached its limit. */
  readonly isComplete: boolean
  /** The problem, and the shortest sequence of events that leads to it. */
  readonly found?: { readonly wrong: string; readonly path: ReadonlyArray<string> }
  /** The number of possible orders of all events, if the search is complete. Takes as long as the search. */
  orders(): number
}

/** Searches until something is wrong. */
export const searchStates = <Node, Event, Message, Fact, History>(
  machine: Machine<Node, Event, Message, Fact, History>,
  { after = [], atMost, drops, ...budget }: Bounds
): Searched => {
  const cluster = ClusterStates.make(machine, budget)
  const table = StateTable.make(cluster.width)
  table.add(after.reduce((state, step) => walk(cluster, state, step), cluster.begin()))
  const state = new Int32Array(cluster.width)
  /** The state from which each state was first reached, and how often it was reached. */
  const origins: Array<number> = [-1]
  const arrivals: Array<number> = [0]
  let pruned = 0
  let present = 0
  let found: { wrong: string; path: ReadonlyArray<string> } | undefined

  const pathTo = (place: number): ReadonlyArray<string> => {
    const path: Array<string> = []
    for (let to = place; origins[to]! >= 0; to = origins[to]!) {
      let how = ""
      table.read(origins[to]!, state)
      cluster.follow(state, (next, index, event) => {
        how ||= table.add(next) === to ? cluster.tell(index, event) : ""
      })
      path.unshift(how)
    }
    return [...after, ...path]
  }

  while (found === undefined && present < table.size && table.size < atMost) {
    table.read(present, state)
    // A lost message is a message that has not arrived in the end, so losing it needs no state of its own.
    const wrong = cluster.unfinished(state) <= drops ? cluster.settle(state) : undefined
    if (wrong !== undefined) {
      found = { wrong, path: [...pathTo(present), "all that is still under way is lost"] }
      break
    }
    let broken: { wrong: string; last: string } | undefined
    cluster.follow(state, (next, index, event, wrong) => {
      if (wrong !== undefined) {
        broken ??= { wrong, last: cluster.tell(index, event) }
        return
      }
      const place = table.add(next)
      if (place === origins.length) {
        origins.push(present)
        arrivals.push(1)
      } else {
        arrivals[place]! += 1
        pruned += 1
      }
    })
    if (broken !== undefined) {
      found = { wrong: broken.wrong, path: [...pathTo(present), broken.last] }
    }
    present += 1
  }

  return {
    states: table.size,
    pruned,
    steps: cluster.steps,
    isComplete: found === undefined && present === table.size,
    ...(found !== undefined && { found }),

    orders: () => {
      // Visits each state after all its predecessors, so the number of paths to it is known by then.
      const ways = new Float64Array(table.size)
      ways[0] = 1
      const ready = [0]
      let orders = 0
      for (let place = ready.pop(); place !== undefined; place = ready.pop()) {
        const here = ways[place]!
        let isEnd = true
        table.read(place, state)
        cluster.follow(state, (next) => {
          const to = table.add(next)
          isEnd = false
          ways[to]! += here
          arrivals[to]! -= 1
          if (arrivals[to] === 0) {
            ready.push(to)
          }
        })
        orders += isEnd ? here : 0
      }
      return orders
    }
  }
}

/** The state after a step of {@link Bounds.after}. */
const walk = (cluster: ClusterStates.ClusterStates, state: ClusterStates.State, step: string): ClusterStates.State => {
  const [one, way, other] = step.split(" ")
  const isOfMessages = way === "→" || way === "↔"
  const isMeant = (event: string) =>
    event === step ||
    (isOfMessages && event.startsWith(`${one} → ${other} `)) ||
    (way === "↔" && event.startsWith(`${other} → ${one} `))
  for (let present = state; ;) {
    let next: ClusterStates.State | undefined
    cluster.follow(present, (successor, index, event) => {
      next ??= isMeant(cluster.tell(index, event)) ? successor.slice() : undefined
    })
    if (next === undefined && !isOfMessages) {
      throw new Error(`${step} cannot happen`)
    }
    if (next === undefined || !isOfMessages) {
      return next ?? present
    }
    present = next
  }
}
