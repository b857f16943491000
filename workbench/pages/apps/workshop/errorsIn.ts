/**
 * The different errors in a log, each with its frames. An error begins with a name that ends in "Error". Under any
 * other name, or without a message, only the frames below it show that a line is an error.
 */
export const errorsIn = (log: string): ReadonlyArray<string> => [
  ...new Set(log.match(/\w*Error: .*(\n +at .*)*|^(?!.*Error: )\w+(: .*)?(\n +at .*)+/gm))
]
