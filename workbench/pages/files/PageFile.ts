/** Writes the page of a run as one file, which a browser shows without a server. */
import { Effect, FileSystem, Option } from "effect"
import { fileURLToPath } from "node:url"
import * as Zlib from "node:zlib"
import * as Conclusion from "../data/Conclusion.ts"
import { fileName, packedIn, readPage, type Summary, writePage } from "../data/PageData.ts"
import * as RunData from "../data/RunData.ts"

/** Writes the page of a run into its folder. Returns false if {@link make} has no page. */
export const write = Effect.fn("PageFile.write")(function* (
  folder: string,
  summary: Summary,
  run: RunData.RecordedRun
) {
  const fileSystem = yield* FileSystem.FileSystem
  const page = yield* make(folder, summary, run)
  yield* Option.isSome(page) ? fileSystem.writeFileString(`${folder}/${fileName}`, page.value) : Effect.void
  return Option.isSome(page)
})

/** The HTML page of the run in a folder. A clone has none until `tools/build/report.ts` has built the template. */
export const make = Effect.fn("PageFile.make")(function* (folder: string, summary: Summary, run: RunData.RecordedRun) {
  const fileSystem = yield* FileSystem.FileSystem
  const read = (place: string) => fileSystem.readFileString(fileURLToPath(new URL(place, import.meta.url)))
  const template = yield* Effect.option(Effect.firstSuccessOf(places.map(read)))
  const shrunk = summary.smallest?.isAlike ? yield* proofIn(`${folder}/${summary.smallest.page}`) : undefined
  return Option.map(template, (html) => {
    const text = writePage({ ...RunData.make(summary, run), ...(shrunk && { shrunk }) })
    // A fifth larger than at the default level, in a third of the time.
    return html.replace("/* run */", () => Zlib.gzipSync(text, { level: 3 }).toString("base64"))
  })
})

/** Beside the program, or in `dist` for the sources of a clone and for the modules in `lib` of the package. */
const places = [fileName, `../../../dist/${fileName}`, `../../../../dist/${fileName}`]

/** The proof on a stored page; undefined if the page is missing or damaged. No other file has the nodes' variables. */
const proofIn = (file: string) =>
  FileSystem.FileSystem.use((fileSystem) => fileSystem.readFileString(file)).pipe(
    Effect.flatMap((html) => Effect.try(() => readPage(`${Zlib.gunzipSync(Buffer.from(packedIn(html), "base64"))}`))),
    Effect.map((data) => data.strip && { lead: Conclusion.make(data).lead, strip: data.strip }),
    Effect.orElseSucceed(() => undefined)
  )
