/**
 * Gives errors the stack traces of V8 in every browser, because all readers of a node's log expect that form.
 *
 * In Firefox and Safari, a stack trace lacks the error's message, and a frame reads `name@address:line:column`. Safari
 * also gives no address and no line to code that came from `eval`.
 */

/** The message of an error in one line, and below it the error's frames. */
export const traceOf = (error: Error): string => stackOf(error).replaceAll(/\r?\n(?! +at )/g, " ")

const stackOf = (error: Error): string => {
  if (isV8) {
    // `node.call` creates its error as a timeout, and the stack keeps that message even if a refusal replaces it.
    return String(error.stack ?? error.message).replace(
      /^Error: no reply from .*/,
      () => String(error).split("\n", 1)[0]!
    )
  }
  const all = [...String(error.stack).matchAll(/^(.*?)@(.+)(:\d+:\d+)$/gm)]
  // Firefox begins with the constructor of a subclass, whereas the other engines begin with its caller.
  const first = all.findIndex(([, name]) => name === error.constructor.name) + 1
  const frames = all.slice(first).map(([, name, address, position]) => {
    const file = filesByAddress.get(address!) ?? address!
    // The only other blob is the worker's own script.
    return file.startsWith("blob:") ? [] : `    at ${name || "<anonymous>"} (${file}${position})`
  })
  return [String(error), ...frames.flat().slice(0, maxFrames)].join("\n")
}

/** The current stack. It is longer than usual, so that it reaches the program through the frames of its library. */
export const traceOfCaller = (): string => {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 30
  const trace = traceOf(new Error())
  Error.stackTraceLimit = stackTraceLimit
  return trace
}

/** The text of a value that a program has thrown. Converting a value such as `Object.create(null)` throws. */
export const textOf = (thrown: unknown, convert: (thrown: unknown) => string = String): string => {
  try {
    return convert(thrown)
  } catch {
    return "a value that cannot be converted to text"
  }
}

/**
 * Evaluates the code of a function, which sees only globals. Stack traces have the lines of that code.
 *
 * Safari omits the frame of a function that ends with a tail call, so its traces can lack the innermost line.
 */
export const compile = (code: string, file: string): unknown => {
  if (functionsByCode.has(code)) {
    return functionsByCode.get(code)
  }
  // This also throws any syntax error. `new Function` would shift the line numbers of errors by two.
  // oxlint-disable-next-line no-eval
  const evaluated: unknown = (0, eval)(code)
  if (isV8) {
    return evaluated
  }
  functionsByCode.set(code, importAsScript(code, file) ?? evaluated)
  return functionsByCode.get(code)
}

const isV8 = String(new Error("probe").stack).startsWith("Error: probe")

/** The limit of V8. A failure shows only the end of a node's log, so more frames would push the message out. */
const maxFrames = 10

/** The name of the file that each imported script stands for. */
const filesByAddress = new Map<string, string>()

/** An import is slow, and a search starts thousands of nodes. Each call of a function still has its own variables. */
const functionsByCode = new Map<string, unknown>()

/** Evaluates code as a script of the worker, which has lines even in Safari. Undefined if the browser refuses it. */
const importAsScript = (code: string, file: string): unknown => {
  const worker = globalThis as unknown as { importScripts(address: string): void; __receive?(value: unknown): void }
  // The script makes a call, because Firefox would name every anonymous function after the target of an assignment.
  const address = URL.createObjectURL(new Blob([`__receive(${code})`], { type: "text/javascript" }))
  filesByAddress.set(address, file)
  let imported: unknown
  worker.__receive = (value): void => void (imported = value)
  try {
    worker.importScripts(address)
    return imported
  } catch {
    return undefined
  } finally {
    delete worker.__receive
    URL.revokeObjectURL(address)
  }
}
