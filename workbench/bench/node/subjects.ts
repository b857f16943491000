/** Which nodes are measured. */
import { fileURLToPath } from "node:url"
import { Config, Effect, Option } from "effect"

export interface Subject {
  readonly name: string
  readonly command: string
  readonly args: ReadonlyArray<string>
}

const bundle = fileURLToPath(new URL("../../../dist/glomers.mjs", import.meta.url))

const jsDemo = "Maelstrom's demo/js/echo.js"
const goNode = "Maelstrom's Go library"

const jsDemoPath = Config.option(Config.String("MAELSTROM_JS_ECHO"))
const goNodePath = Config.option(Config.String("MAELSTROM_GO_ECHO"))

/** The node in a file beside this one, under the Node that runs this. */
const javaScript = (name: string, file: string): Subject => ({
  name: `${name}, Node ${process.version}`,
  command: process.execPath,
  args: [fileURLToPath(new URL(file, import.meta.url))]
})

/** Our node of challenge 6a. */
export const transactional: Subject = {
  name: `glomers node 6a, Node ${process.version}`,
  command: process.execPath,
  args: [bundle, "node", "6a"]
}

/** The nodes that read a store for each request: ours, and one without any library. */
export const storeReaders: ReadonlyArray<Subject> = [
  javaScript("glomers", "storeReader.ts"),
  javaScript("plain JavaScript", "plainStoreReader.mjs")
]

/** The echo nodes to measure: ours, minimal nodes without any library, and the nodes that were given. */
export const subjects = Effect.gen(function* () {
  const all: ReadonlyArray<Option.Option<Subject>> = [
    Option.some({ name: `glomers, Node ${process.version}`, command: process.execPath, args: [bundle, "node", "1"] }),
    Option.some(javaScript("plain JavaScript", "plainEcho.mjs")),
    Option.some(javaScript("optimised JavaScript", "optimisedEcho.mjs")),
    Option.map(yield* jsDemoPath, (path) => ({
      name: `${jsDemo}, Node ${process.version}`,
      command: process.execPath,
      args: [path]
    })),
    Option.map(yield* goNodePath, (path) => ({ name: goNode, command: path, args: [] }))
  ]
  return all.flatMap(Option.toArray)
})

/** The names of the subjects that were not given. */
export const absentSubjects = Effect.gen(function* () {
  return [...(Option.isNone(yield* jsDemoPath) ? [jsDemo] : []), ...(Option.isNone(yield* goNodePath) ? [goNode] : [])]
})
