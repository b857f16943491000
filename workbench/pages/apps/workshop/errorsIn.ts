/**
 * The different errors in a log, each with its frames. An error begins with a name that ends in "Error", and another
 * value with "Thrown". Under any other name, or without a message, only the frames below it show that a line is an
 * error.
 */
export const errorsIn = (log: string): ReadonlyArray<string> => [
  ...new Set(log.match(/(^Thrown|\w*Error): .*(\n +at .*)*|^(?!.*Error: )\w+(: .*)?(\n +at .*)+/gm))
]

/** The innermost line of the visitor's program in a stack trace. */
export const lineIn = (trace: string): number | undefined =>
  Number(/\bnode\.mjs:(\d+):\d+/.exec(trace)?.[1]) || undefined
