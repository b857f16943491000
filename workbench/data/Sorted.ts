/** Binary search: the first index from which a condition holds, or the length of the list if it never holds. */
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
