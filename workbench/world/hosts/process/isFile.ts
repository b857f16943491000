import { Result } from "effect"
import { statSync } from "node:fs"

/** Whether a text is the path of a file. It may only look like a path, and be too long for one, for example. */
export const isFile = (path: string): boolean =>
  Result.getOrElse(
    Result.try(() => statSync(path).isFile()),
    () => false
  )
