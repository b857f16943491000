/**
 * State table: a set of states that are short lists of numbers, in the order in which they were added; a hash table
 * with open addressing, so that tens of millions fit into memory.
 */

export interface StateTable {
  readonly size: number
  /** The place of a state; adds it if it is new. */
  add(state: ArrayLike<number>): number
  /** Copies the state at a place. */
  read(place: number, into: Int32Array): void
}

/** An empty table of states with `width` numbers each. */
export const make = (width: number): StateTable => {
  let words = new Int32Array(width * 2 ** 12)
  let slots = new Int32Array(2 ** 13).fill(-1)
  let size = 0

  const slotOf = (state: ArrayLike<number>, offset: number): number => {
    let hash = 0
    for (let index = 0; index < width; index++) {
      hash = Math.imul(hash ^ state[offset + index]!, 0x9e3779b1)
      hash ^= hash >>> 15
    }
    return hash & (slots.length - 1)
  }

  const isAt = (place: number, state: ArrayLike<number>): boolean => {
    const first = place * width
    for (let index = 0; index < width; index++) {
      if (words[first + index] !== state[index]) {
        return false
      }
    }
    return true
  }

  const grow = () => {
    const larger = new Int32Array(words.length * 2)
    larger.set(words)
    words = larger
    slots = new Int32Array(slots.length * 2).fill(-1)
    for (let place = 0; place < size; place++) {
      let slot = slotOf(words, place * width)
      while (slots[slot] !== -1) {
        slot = (slot + 1) & (slots.length - 1)
      }
      slots[slot] = place
    }
  }

  return {
    get size() {
      return size
    },

    add: (state) => {
      if ((size + 1) * width > words.length) {
        grow()
      }
      let slot = slotOf(state, 0)
      for (let place = slots[slot]!; place !== -1; place = slots[slot]!) {
        if (isAt(place, state)) {
          return place
        }
        slot = (slot + 1) & (slots.length - 1)
      }
      words.set(state, size * width)
      slots[slot] = size
      return size++
    },

    read: (place, into) => into.set(words.subarray(place * width, (place + 1) * width))
  }
}
