/** The functions on mutable vectors that released programs use. The namespace `VersionVector` exports them. */
import type { VersionVector } from "../replication/VersionVector.ts"

/**
 * The vector of a node without items, in a cluster of `size` nodes.
 *
 * @deprecated Use `Array.replicate(0, size)` from Effect.
 */
export const empty = (size: number): Array<number> => Array.from({ length: size }, () => 0)

/**
 * Whether both count the same items.
 *
 * @deprecated Use `Equal.equals` from Effect.
 */
export const equals = (a: VersionVector, b: VersionVector): boolean => a.every((count, index) => count === b[index])

/**
 * Raises `self`, in place, to the least upper bound of both: the element-wise maximum.
 *
 * @deprecated Use `Array.zipWith` from Effect, with `Math.max`.
 */
export const merge = (self: Array<number>, other: VersionVector): void => {
  for (let i = 0; i < self.length; i++) {
    self[i] = Math.max(self[i]!, other[i]!)
  }
}

/**
 * Lowers `self`, in place, to the greatest lower bound of both: the element-wise minimum.
 *
 * @deprecated Use `Array.zipWith` from Effect, with `Math.min`.
 */
export const meet = (self: Array<number>, other: VersionVector): void => {
  for (let i = 0; i < self.length; i++) {
    self[i] = Math.min(self[i]!, other[i]!)
  }
}
