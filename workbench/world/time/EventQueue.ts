/**
 * A priority queue of pending events, earliest first, as a binary heap.
 *
 * Effect's `TxPriorityQueue` is transactional, which is too slow here: this is the hottest path of a simulation.
 */

export interface Event {
  readonly atNanos: number
  /** Events of the same instant happen in the order in which they were added. */
  readonly order: number
  /** Undefined once the event is cancelled. */
  run: (() => void) | undefined
}

export type EventQueue = ReturnType<typeof make>

/** Adding and taking an event cost O(log n). */
export const make = () => {
  const heap: Array<Event> = []
  let added = 0

  /** Removes the root, and sifts the last event down from its place. */
  const takeAny = (): Event | undefined => {
    const first = heap[0]
    const last = heap.pop()!
    const { length } = heap
    if (length === 0) {
      return first
    }
    let index = 0
    for (let child = 1; child < length; child = 2 * index + 1) {
      if (child + 1 < length && isBefore(heap[child + 1]!, heap[child]!)) {
        child += 1
      }
      if (!isBefore(heap[child]!, last)) {
        break
      }
      heap[index] = heap[child]!
      index = child
    }
    heap[index] = last
    return first
  }

  /** The time of the earliest event that is not cancelled. */
  const nextNanos = (): number | undefined => {
    while (heap[0] !== undefined && heap[0].run === undefined) {
      takeAny()
    }
    return heap[0]?.atNanos
  }

  return {
    nextNanos,
    /** Removes and returns the earliest event that is not cancelled. */
    take: (): Event | undefined => {
      nextNanos()
      return takeAny()
    },
    add: (atNanos: number, run: () => void): Event => {
      const event = { atNanos, order: added++, run }
      let index = heap.push(event) - 1
      while (index > 0 && isBefore(event, heap[(index - 1) >> 1]!)) {
        heap[index] = heap[(index - 1) >> 1]!
        index = (index - 1) >> 1
      }
      heap[index] = event
      return event
    }
  }
}

const isBefore = (a: Event, b: Event) => a.atNanos < b.atNanos || (a.atNanos === b.atNanos && a.order < b.order)
