/**
 * Recognises the errors of `node.call` in a log. The library never logs them, so the program has caught them, unless
 * one ended the node. Timeouts and refusals are normal, and a program that handles them has made no mistake. But if a
 * store does not know the type of a request, its refusal shows a typo.
 */
import type { Failed, Judged } from "./Answer.ts"

/** Returns a check for a normal error of `node.call`. It reads the first frame, or the text if there are no frames. */
export const isHarmlessIn = ({ messages }: Judged["data"]): ((error: string) => boolean) => {
  let texts: ReadonlyArray<string> | undefined
  return (error) => {
    if (unknownType.test(error)) {
      return false
    }
    if (error.includes("\n") || !error.startsWith("Error: ")) {
      return error.search(tracesOfCalls) === 0
    }
    texts ??= ["no reply from ", ...new Set(messages.body.flatMap(startOfRefusal))]
    return texts.some((text) => error.replace(/^(Error: )+/, "").startsWith(text))
  }
}

/** The log of a node that failed, without the stack traces of the errors of `node.call` that it caught. */
export const withoutCaughtCalls = ({ log, problem }: Pick<Failed, "log" | "problem">): string => {
  // Only the end of the log is kept, so it may begin with the last frames of an earlier error.
  const text = log.join("\n").replace(/^( +at .*\n)+/, "")
  const last = text.match(tracesOfCalls)?.at(-1)
  const isUncaught = last !== undefined && text.endsWith(last) && /^(ended: )?Error: /.test(problem)
  return isUncaught ? last : text.replaceAll(tracesOfCalls, "")
}

/** A plain `Error` whose first frame is the library's `call`. A typo in the arguments of a call has another name. */
const tracesOfCalls = /\bError: .*\n +at (\w+\.)?call \((?!node\.mjs).*(\n +at .*)*/g

/** A store's refusal of an unknown type, see `Services.ts`. */
const unknownType = /^(Error: )+\S+ knows no /

/** The first characters of the text of an error reply. The page may have truncated the rest of its body. */
const startOfRefusal = (body: string): ReadonlyArray<string> =>
  body.includes('"type":"error"') ? (/(?<="text":")[^"\\]{1,40}/.exec(body) ?? []) : []
