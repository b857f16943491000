import * as NodeServices from "@effect/platform-node/NodeServices"
import { describe, expect, it } from "@effect/vitest"
import { Effect, FileSystem, Path, type PlatformError } from "effect"
import { ChildProcess, ChildProcessSpawner } from "effect/process"
import manifest from "../../../package.json" with { type: "json" }

/** The statements of a file of declarations, without its imports. */
const statements = (text: string): ReadonlyArray<string> =>
  text.split(/^(?=\S)(?![)}\]>])/m).filter((statement) => /\S/.test(statement) && !statement.startsWith("import "))

/** The name that a statement declares. For a class, without the part that holds its service. */
const declared = (statement: string): string | undefined =>
  /^(?:export )?(?:declare )?(?:const|class|interface|type|function|namespace) (\w+?)(?:_base)?\b/.exec(statement)?.[1]

/** The declarations that a file exports, or only the named declarations, followed through re-exports. */
const surface: (
  file: string,
  names?: ReadonlySet<string>
) => Effect.Effect<string, PlatformError.PlatformError, FileSystem.FileSystem | Path.Path> = Effect.fnUntraced(
  function* (file, names) {
    const fileSystem = yield* FileSystem.FileSystem
    const path = yield* Path.Path
    const shown: Array<string> = []
    for (const statement of statements(yield* fileSystem.readFileString(file))) {
      const [, all, some, from] = /^export (?:type )?(?:\* as (\w+)|\{(.*)\}|\*) from "(.*)";/.exec(statement) ?? []
      const target = from?.startsWith(".") ? path.join(path.dirname(file), from.replace(/\.ts$/, ".d.ts")) : undefined
      if (target === undefined) {
        const isAsked = names === undefined ? !/^export \{ *\};/.test(statement) : names.has(declared(statement) ?? "")
        shown.push(...(isAsked ? [statement.trimEnd()] : []))
      } else if (all !== undefined) {
        const inside = (yield* surface(target)).replaceAll(/^(?=.)/gm, "  ")
        shown.push(`namespace ${all} {\n${inside}\n}`)
      } else if (some === undefined) {
        shown.push(yield* surface(target, names))
      } else {
        const wanted = some.split(",").map((name) => name.replace("type ", "").trim())
        shown.push(yield* surface(target, new Set(wanted.filter((name) => names?.has(name) ?? true))))
      }
    }
    return shown.filter((text) => text !== "").join("\n")
  }
)

/** The surface of each entry of the package, by the name of the entry. */
const surfaces = Effect.gen(function* () {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const outDir = yield* fileSystem.makeTempDirectoryScoped()
  const flags = ["--emitDeclarationOnly", "--removeComments", "--outDir", outDir]
  const compiler = ChildProcess.make("node_modules/.bin/tsc", ["--project", "tsconfig.package.json", ...flags])
  expect(yield* (yield* ChildProcessSpawner.ChildProcessSpawner).string(compiler)).toBe("")
  const entries = Object.values(manifest.exports).filter((entry) => typeof entry !== "string")
  return yield* Effect.forEach(entries, ({ types }) =>
    Effect.map(
      surface(path.join(outDir, path.relative("lib", types))),
      (text) => [path.basename(types, ".d.ts"), text] as const
    )
  )
}).pipe(Effect.scoped, Effect.provide(NodeServices.layer))

describe("the surface of the package", () => {
  // Compared outside of `it.live`, which would log both texts in full before the lines that differ.
  it("matches the reviewed snapshot: npx vitest run workbench/test/exports -u updates it", async () => {
    const found = await Effect.runPromise(surfaces)
    await Promise.all(found.map(([name, text]) => expect(`${text}\n`).toMatchFileSnapshot(`surface/${name}.txt`)))
  })
})
