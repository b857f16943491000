/** Sorted lists. */

/** The first index where a condition holds, which must hold from there on; the length of the list if there is none. */
export const firstWhere = <A>(sorted: ArrayLike<A>, holds: (item: A) => boolean): number => {
  let low = 0
  let high = sorted.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (holds(sorted[middle]!)) {
      high = middle
    } else {
      low = middle + 1
    }
  }
  return low
}
