/** Helpers for `Map`: get-or-insert, and lists of values by key. */

/**
 * Returns the value of a key, or creates and stores a value. Values must not be `undefined`.
 *
 * `Map.prototype.getOrInsertComputed` does the same, but takes almost twice as long.
 */
export const getOrInsert = <Key, Value>(map: Map<Key, Value>, key: Key, make: () => NoInfer<Value>): Value => {
  const known = map.get(key)
  if (known !== undefined) {
    return known
  }
  const made = make()
  map.set(key, made)
  return made
}

/** Adds a value to the list of a key. */
export const append = <Key, Value>(lists: Map<Key, Array<Value>>, key: Key, value: Value): void => {
  const list = lists.get(key)
  if (list === undefined) {
    lists.set(key, [value])
  } else {
    list.push(value)
  }
}
