/** Binary search: the first index from which a condition holds, or the length of the list if it never holds. */
export const firstWhere = <A>(sorted: ArrayLike<A>, holds: (item: A) => boolean): number =>
  firstIndex(0, sorted.length, (index) => holds(sorted[index]!))

/** Binary search: the first index in a range from which a condition holds, or `end` if it never holds. */
export const firstIndex = (start: number, end: number, holds: (index: number) => boolean): number => {
  let low = start
  let high = end
  while (low < high) {
    const middle = (low + high) >>> 1
    if (holds(middle)) {
      high = middle
    } else {
      low = middle + 1
    }
  }
  return low
}
