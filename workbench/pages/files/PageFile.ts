/** Writes the page of a run as one file, which a browser shows without a server. */
import { Effect, FileSystem, Option } from "effect"
import { fileURLToPath } from "node:url"
import * as Zlib from "node:zlib"
import * as Finding from "../../checkers/findings/Finding.ts"
import { allNodes } from "../../record/History.ts"
import * as Conclusion from "../data/Conclusion.ts"
import { fileName, packedIn, readPage, type Smallest, type Summary, writePage } from "../data/PageData.ts"
import * as RunData from "../data/RunData.ts"
import * as Strip from "../data/Strip.ts"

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
  const shrunk = summary.smallest && (yield* proofOf(folder, summary.smallest, allNodes(run)))
  return Option.map(template, (html) => {
    const text = writePage({ ...RunData.make(summary, run), ...(shrunk && { shrunk }) })
    // A fifth larger than at the default level, in a third of the time.
    return html.replace("/* run */", () => Zlib.gzipSync(text, { level: 3 }).toString("base64"))
  })
})

/** Beside the program, or in `dist` for the sources of a clone and for the modules in `lib` of the package. */
const places = [fileName, `../../../dist/${fileName}`, `../../../../dist/${fileName}`]

/**
 * The steps of the smallest run. Only its own page has its variables and the lines of its program. If that page is
 * missing, damaged or about another problem, the stored evidence is enough for the steps.
 */
const proofOf = Effect.fnUntraced(function* (folder: string, { evidence, page }: Smallest, all: ReadonlyArray<string>) {
  if (evidence?.explanation === undefined) {
    return undefined
  }
  const data = yield* FileSystem.FileSystem.use((fileSystem) => fileSystem.readFileString(`${folder}/${page}`)).pipe(
    Effect.flatMap((html) => Effect.try(() => readPage(`${Zlib.gunzipSync(Buffer.from(packedIn(html), "base64"))}`))),
    Effect.orElseSucceed(() => undefined)
  )
  if (data?.strip?.title === evidence.explanation.title) {
    const { headline, lead } = Conclusion.make(data)
    return { headline, lead, strip: data.strip }
  }
  const named = new Set(evidence.explanation.steps.flatMap(({ message, node }) => [node, message?.src, message?.dest]))
  const strip = Strip.make(evidence, { nodes: all.filter((name) => named.has(name)) })!
  return { headline: [{ text: Finding.headline(evidence), isBad: true }], lead: Finding.lead(evidence), strip }
})
