/**
 * Serves the files of stored runs, and folders as lists of links.
 *
 * Tested programs write some of these files, so a file may be a malicious page. Browsers are instructed to treat each
 * file as a separate origin, which cannot access this server.
 */
import { Effect, FileSystem, Option, Path, Result, Stream } from "effect"
import * as Zip from "effect/encoding/Zip"
import { HttpRouter, HttpServerRequest, HttpServerResponse, HttpStaticServer } from "effect/http"
import * as PageData from "../../../pages/data/PageData.ts"
import { Refusal, Store } from "./Store.ts"
import * as StoredRun from "../../../stored-runs/StoredRun.ts"
import * as RunPage from "../../inspecting/RunPage.ts"
import * as Heap from "../../process/Heap.ts"
import * as ThreadPool from "../../threads/ThreadPool.ts"

/**
 * - `/files/<path in the store>`: a file or a folder. A missing `report.html` of a run is made on demand.
 * - `/zip/<folder in the store>`: all files of a run as an archive.
 */
export const layer = HttpRouter.use(
  Effect.fnUntraced(function* (router) {
    const { locate, name, root } = yield* Store
    const fileSystem = yield* FileSystem.FileSystem
    const path = yield* Path.Path
    const sendFile = yield* HttpStaticServer.make({ root, mimeTypes })

    const send = Effect.gen(function* () {
      const asked = yield* askedPath
      const found = yield* Effect.option(locate(asked))
      if (Option.isNone(found) && path.basename(asked) === PageData.fileName) {
        const run = path.dirname(asked)
        return yield* madeReport(run, yield* locate(run), path.join(name, run))
      }
      const file = Option.isSome(found) ? found.value : yield* locate(asked)
      const { type } = yield* fileSystem.stat(file)
      return yield* type === "Directory" ? listing(asked, file) : sendFile
    })
    // A bookmark may outlive its run, and browsers show the answer.
    const shown = Effect.catchTag(send, "Refusal", ({ status, text }) =>
      Effect.succeed(
        HttpServerResponse.setStatus(document(text, `<p>${escaped(text)}</p><a href="/">All runs</a>`), status)
      )
    )
    const zip = (asked: string) => Effect.flatMap(locate(asked), (folder) => archive(asked, folder))
    const guarded = Effect.map(shown, HttpServerResponse.setHeader("Content-Security-Policy", policy))
    yield* router.prefixed("/files").add("GET", "/*", guarded)
    yield* router.prefixed("/zip").add("GET", "/*", Effect.flatMap(askedPath, zip))
  })
)

/** The requested path in the store, from the rest of the URL. A `#` is part of it, as it is for the static server. */
const askedPath = HttpServerRequest.HttpServerRequest.use(({ url }) =>
  Effect.try({
    try: () => decodeURIComponent(url.replace(/\?.*/, "").replace(/^\/+/, "")),
    catch: () => Refusal.invalid("That is not a valid path.")
  })
)

/** Types that make browsers show files which they would download otherwise. */
const mimeTypes = Object.fromEntries(["log", "jsonl", "edn"].map((ending) => [ending, "text/plain; charset=utf-8"]))

/** Allows scripts, which reports need, but in a sandbox and without network access. */
const policy = [
  "sandbox allow-scripts allow-popups allow-downloads",
  "default-src 'none'",
  "script-src 'unsafe-inline'",
  "style-src 'unsafe-inline'",
  "img-src 'self' data: blob:",
  "font-src data:",
  "connect-src data: blob:",
  "frame-ancestors 'self'"
].join("; ")

/** The report page of a run. If that fails, as after a node failure, shows the reason and the list of files. */
const madeReport = Effect.fnUntraced(function* (asked: string, folder: string, name: string) {
  const made = yield* Effect.result(pageOf(folder, name))
  if (Result.isFailure(made)) {
    const why = made.failure.message.replaceAll(folder, () => name)
    return HttpServerResponse.setStatus(yield* listing(asked, folder, `There is no report: ${why}.`), 422)
  }
  return Option.isSome(made.success)
    ? HttpServerResponse.html(made.success.value)
    : yield* Refusal.notFound("page of a run: the program is run from its sources")
})

/** A run that may exhaust the heap is loaded on a thread, so that the server survives it. */
const pageOf = Effect.fnUntraced(function* (folder: string, name: string) {
  const run = yield* StoredRun.open(folder)
  return Heap.mayRunOut(yield* StoredRun.sizeInMemory(run))
    ? yield* (yield* ThreadPool.make(1)).page(folder, name)
    : yield* RunPage.make(run, name)
}, Effect.scoped)

const listing = Effect.fnUntraced(function* (asked: string, folder: string, note = "") {
  const names = yield* RunPage.names(folder)
  const parent = ["/files", ...asked.split("/").filter(Boolean).map(encodeURIComponent)].join("/")
  const links = names.map((name) => {
    const [, base = "", slash = ""] = /^(.*?)(\/?)$/.exec(name) ?? []
    return `<li><a href="${parent}/${encodeURIComponent(base)}${slash}">${escaped(name)}</a></li>`
  })
  return document(asked, `<p>${escaped(note)}</p><ul>${links.join("")}</ul>`)
})

const document = (title: string, body: string): HttpServerResponse.HttpServerResponse => {
  const style = ":root { color-scheme: light dark; font: 15px/1.8 system-ui, sans-serif }"
  const head = `<meta charset="utf-8"><title>${escaped(title)}</title><style>${style}</style>`
  return HttpServerResponse.html(`<!doctype html>${head}${body}`)
}

const escaped = (text: string): string => text.replaceAll(/[&<>"]/g, (character) => `&#${character.codePointAt(0)};`)

/** The relative paths of the files below a folder. Links are omitted: they may leave the store, or form a circle. */
const filesIn = Effect.fnUntraced(function* (folder: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const files: Array<string> = []
  const folders = [""]
  for (const inner of folders) {
    for (const { name, type } of yield* fileSystem.readDirectoryEntries(path.join(folder, inner))) {
      if (type === "Directory") {
        folders.push(path.join(inner, name))
      } else if (type === "File") {
        files.push(path.join(inner, name))
      }
    }
  }
  return files
})

/** The files of a folder, compressed while they are sent. */
const archive = Effect.fnUntraced(function* (asked: string, folder: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const names = yield* Effect.mapError(filesIn(folder), () => Refusal.notFound(`folder ${asked}`))
  const base = path.basename(folder)
  const bytes = Stream.fromIterable(names.toSorted()).pipe(
    Stream.mapEffect((name) => Effect.map(fileSystem.lstat(path.join(folder, name)), (info) => ({ name, ...info }))),
    Stream.map(({ mtime, name }) =>
      Zip.fileStream(`${base}/${name.replaceAll(path.sep, "/")}`, fileSystem.stream(path.join(folder, name)), {
        mtime: Option.getOrUndefined(mtime)
      })
    ),
    Stream.pipeThroughChannel(Zip.encode())
  )
  return HttpServerResponse.stream(bytes, {
    contentType: "application/zip",
    headers: { "Content-Disposition": `attachment; filename="${base.replaceAll(/[^\w.-]/g, "_")}.zip"` }
  })
})
