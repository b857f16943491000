/** Assigns numbers to JSON values. Equal values get the same number. */

export interface Names<A> {
  add(value: A): number
  of(number: number): A
}

export const names = <A>(): Names<A> => {
  const values: Array<A> = []
  const numbers = new Map<string, number>()
  return {
    add: (value) => {
      const text = JSON.stringify(value)
      let number = numbers.get(text)
      if (number === undefined) {
        number = values.push(value) - 1
        numbers.set(text, number)
      }
      return number
    },
    of: (number) => values[number]!
  }
}
