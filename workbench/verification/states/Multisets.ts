/** Multisets of numbers, each with a number of its own: the messages that are under way to a node. */

export interface Multisets {
  /** The number of the multiset with these elements; 0 is the empty multiset. */
  readonly of: (elements: ReadonlyArray<number>) => number
  /** Its elements, in ascending order. */
  elements(multiset: number): ReadonlyArray<number>
  union(one: number, other: number): number
  without(multiset: number, element: number): number
}

export const make = (): Multisets => {
  const all: Array<{
    readonly elements: ReadonlyArray<number>
    readonly plus: Map<number, number>
    readonly minus: Map<number, number>
  }> = []
  const numbers = new Map<string, number>()

  const of = (elements: ReadonlyArray<number>): number => {
    const sorted = elements.toSorted((a, b) => a - b)
    const text = sorted.join()
    let number = numbers.get(text)
    if (number === undefined) {
      number = all.push({ elements: sorted, plus: new Map(), minus: new Map() }) - 1
      numbers.set(text, number)
    }
    return number
  }
  of([])

  return {
    of,
    elements: (multiset) => all[multiset]!.elements,
    union: (one, other) => {
      if (other === 0) {
        return one
      }
      const { elements, plus } = all[one]!
      let union = plus.get(other)
      if (union === undefined) {
        union = of([...elements, ...all[other]!.elements])
        plus.set(other, union)
      }
      return union
    },
    without: (multiset, element) => {
      const { elements, minus } = all[multiset]!
      let rest = minus.get(element)
      if (rest === undefined) {
        rest = of(elements.toSpliced(elements.indexOf(element), 1))
        minus.set(element, rest)
      }
      return rest
    }
  }
}
