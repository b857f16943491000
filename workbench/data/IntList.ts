/** Collections of 32-bit integers in typed arrays, for histories with millions of entries. */

export class IntList {
  #items: Int32Array
  #length = 0

  /** A list that stays within its `capacity` is never copied. */
  constructor(capacity = 0) {
    this.#items = new Int32Array(Math.max(capacity, 16))
  }

  get length(): number {
    return this.#length
  }

  get items(): Int32Array {
    return this.#items.subarray(0, this.#length)
  }

  /** Adds an item and returns the new length. */
  push(item: number): number {
    if (this.#length === this.#items.length) {
      const larger = new Int32Array(2 * this.#length)
      larger.set(this.#items)
      this.#items = larger
    }
    this.#items[this.#length++] = item
    return this.#length
  }

  /** Replaces the item at an existing index and returns the new one. */
  set(index: number, item: number): number {
    this.#items[index] = item
    return item
  }

  at(index: number): number {
    return this.#items[index]!
  }
}

/** Groups of integers, like `Map.groupBy`. Each group keeps the order in which its members were given. */
export class Groups {
  /** The members of group g are at `offsets[g]` to `offsets[g + 1] - 1`. */
  readonly offsets: Int32Array
  readonly members: Int32Array

  /**
   * `groupOf` holds the group of each member, from 0 to `count - 1`. Without `members`, the members are the indexes of
   * `groupOf`.
   */
  constructor(count: number, groupOf: IntList | Int32Array, members?: IntList) {
    const groups = groupOf instanceof Int32Array ? groupOf : groupOf.items
    const items = members?.items
    const offsets = new Int32Array(count + 2)
    for (let index = 0; index < groups.length; index++) {
      offsets[groups[index]! + 2]!++
    }
    for (let group = 2; group < offsets.length; group++) {
      offsets[group]! += offsets[group - 1]!
    }
    // The start of each group advances while it is filled, up to the start of the next group.
    this.members = new Int32Array(groups.length)
    for (let index = 0; index < groups.length; index++) {
      this.members[offsets[groups[index]! + 1]!++] = items === undefined ? index : items[index]!
    }
    this.offsets = offsets
  }

  of(group: number): Int32Array {
    return this.members.subarray(this.offsets[group], this.offsets[group + 1])
  }
}

/**
 * Numbers pairs of integers from 0 in the order in which they are added, such as a key with each of its values. It is a
 * hash table with open addressing.
 */
export class PairIndex {
  readonly #firsts = new IntList()
  readonly #seconds = new IntList()
  /** The number of each pair plus one, or 0 for a free slot. At most half of the slots are taken. */
  #slots = new Int32Array(64)

  get size(): number {
    return this.#firsts.length
  }

  first(pair: number): number {
    return this.#firsts.at(pair)
  }

  second(pair: number): number {
    return this.#seconds.at(pair)
  }

  /** Returns the number of a pair, and adds the pair if it is new. */
  add(first: number, second: number): number {
    const slot = this.#slotOf(first, second)
    const known = this.#slots[slot]!
    if (known !== 0) {
      return known - 1
    }
    this.#firsts.push(first)
    this.#seconds.push(second)
    this.#slots[slot] = this.size
    if (2 * this.size > this.#slots.length) {
      this.#grow()
    }
    return this.size - 1
  }

  #grow(): void {
    this.#slots = new Int32Array(2 * this.#slots.length)
    for (let pair = 0; pair < this.size; pair++) {
      this.#slots[this.#slotOf(this.first(pair), this.second(pair))] = pair + 1
    }
  }

  /** The slot of a pair, or the free slot for it. The factors are large and odd, to spread neighbouring pairs. */
  #slotOf(first: number, second: number): number {
    const mask = this.#slots.length - 1
    const mixed = Math.imul(first, 0x9e3779b1) + Math.imul(second, 0x85ebca77)
    let slot = (mixed ^ (mixed >>> 15)) & mask
    for (;;) {
      const pair = this.#slots[slot]! - 1
      if (pair === -1 || (this.first(pair) === first && this.second(pair) === second)) {
        return slot
      }
      slot = (slot + 1) & mask
    }
  }
}
