/** Reads the names of a test's nodes from the command line or from a file. */
import { Effect, FileSystem, Option } from "effect"
import { cannotRun, orMissing } from "../../plan/CannotRun.ts"
import * as NodeFlags from "../../plan/test-flags/NodeFlags.ts"
import { encodingOf } from "../../stored-runs/HistoryFile.ts"

/** See `NodeFlags.names`. Also fails with `CannotRun` if the file cannot be read. */
export const nodeNames = Effect.fn("nodeNames")(function* (
  flags: NodeFlags.NodeFlags & { readonly nodesFile: Option.Option<string> }
) {
  return yield* NodeFlags.names(flags, Option.isNone(flags.nodesFile) ? [] : yield* linesOf(flags.nodesFile.value))
})

const linesOf = Effect.fnUntraced(function* (file: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const bytes = yield* fileSystem
    .readFile(file)
    .pipe(Effect.mapError(orMissing(`--nodes-file ${file}: there is no such file`)))
  const text = yield* Effect.try({
    try: () => new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes),
    catch: () => cannotRun(`--nodes-file ${file} is in an unknown encoding: save it as UTF-8`)
  })
  const lines = text.split("\n").map((line) => line.trim())
  const found = lines.filter((line) => line !== "")
  return found.length > 0 ? found : yield* cannotRun(`--nodes-file ${file} names no node`)
})
