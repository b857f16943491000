/** The size of this process's heap. It comes from V8, because a program can change `NODE_OPTIONS` after its start. */

export type Runtime = Pick<NodeJS.Process, "constrainedMemory" | "execArgv" | "getBuiltinModule">

/** The bytes of long-lived data that fit into the heap. */
export const of = (runtime: Runtime): number => {
  const limit = runtime.getBuiltinModule("node:v8").getHeapStatistics().heap_size_limit
  // V8's limit includes the young generation. Its size follows the machine's memory, or a flag for the whole heap.
  const memory = runtime.execArgv.some((flag) => /^--max.heap.size/.test(flag))
    ? 2 * limit
    : Math.min(runtime.getBuiltinModule("node:os").totalmem(), runtime.constrainedMemory() || Infinity)
  return Math.max(limit - Math.min(memory / 20, maxYoungBytes), limit / 8)
}

/** The largest young generation that Node has by default. */
const maxYoungBytes = 96 * 2 ** 20
