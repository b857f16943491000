/** Writes the page of a run as one file, which a browser shows without a server. */
import { Effect, FileSystem, Option, Path } from "effect"
import { fileURLToPath } from "node:url"
import * as Zlib from "node:zlib"
import { fileName, type Summary, writePage } from "./PageData.ts"
import * as RunData from "./RunData.ts"

/**
 * Writes the page of a run into its folder, and returns whether there was one to write: in a clone, the page exists
 * only once the program was built (`rolldown.report.ts`).
 */
export const write = Effect.fn("PageFile.write")(function* (folder: string, summary: Summary, run: RunData.Run) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const page = yield* make(summary, run)
  if (Option.isSome(page)) {
    yield* fileSystem.writeFileString(path.join(folder, fileName), page.value)
  }
  return Option.isSome(page)
})

/** The page of a run as HTML; none if the page was not built. */
export const make = Effect.fn("PageFile.make")(function* (summary: Summary, run: RunData.Run) {
  const fileSystem = yield* FileSystem.FileSystem
  const read = (place: string) => fileSystem.readFileString(fileURLToPath(new URL(place, import.meta.url)))
  const template = yield* Effect.option(Effect.firstSuccessOf(places.map(read)))
  return Option.map(template, (html) => {
    // A fifth larger than at the default level, in a third of the time.
    const data = Zlib.gzipSync(writePage(RunData.make(summary, run)), { level: 3 }).toString("base64")
    return html.replace("/* run */", () => data)
  })
})

/** Beside the program, or in `dist` for the sources of a clone and for the modules in `lib` of the package. */
const places = [fileName, `../../../dist/${fileName}`, `../../../../dist/${fileName}`]
