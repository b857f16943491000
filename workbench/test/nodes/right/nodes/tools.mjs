/** Helpers for the nodes of this folder. */

// Every call creates an error in case it fails, and the stack traces of these errors take much of the nodes' time.
Error.stackTraceLimit = 0

export const sleep = (millis) => new Promise((resolve) => setTimeout(resolve, millis))

/** Tries until it succeeds, with ever longer pauses of random length. */
export const retry = async (attempt) => {
  for (let pause = 1; ; pause = Math.min(2 * pause, 100)) {
    try {
      return await attempt()
    } catch {
      await sleep(pause * Math.random())
    }
  }
}

/** Runs one task after the other. */
export const queue = () => {
  let last = Promise.resolve()
  return (task) => {
    const done = last.then(task)
    last = done.catch(() => {})
    return done
  }
}

/** Changes a value of `lin-kv` by compare-and-set, and returns the new one. */
export const change = (node, key, initial, next) =>
  retry(async () => {
    const from = await read(node, key, initial)
    const to = next(structuredClone(from))
    await node.call("lin-kv", { type: "cas", key, from, to, create_if_not_exists: true })
    return to
  })

/** The value of a key in `lin-kv`, or `initial` if there is none. */
export const read = async (node, key, initial) => {
  try {
    return (await node.call("lin-kv", { type: "read", key })).value
  } catch (error) {
    if (error.code === 20) {
      return initial
    }
    throw error
  }
}
