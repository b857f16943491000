import * as NodeServices from "@effect/platform-node/NodeServices"
import { describe, expect, it } from "@effect/vitest"
import { Effect, FileSystem, Path, type PlatformError } from "effect"
import { ChildProcess, ChildProcessSpawner } from "effect/process"
import manifest from "../../../package.json" with { type: "json" }

/** The statements of a file of declarations. */
const statements = (text: string): ReadonlyArray<string> =>
  text.split(/^(?=\S)(?![)}\]>])/m).filter((statement) => /\S/.test(statement))

/** The name that a statement declares. For a class, without the part that holds its service. */
const declared = (statement: string): string | undefined =>
  /^(?:export )?(?:declare )?(?:const|class|interface|type|function|namespace) (\w+?)(?:_base)?\b/.exec(statement)?.[1]

/** The entries of a list such as `a, type B as C`, each with its name at its source and its name here. */
const bindings = (list: string): ReadonlyArray<{ readonly there: string; readonly here: string }> =>
  Array.from(list.matchAll(/(?:type )?(\w+)(?: as (\w+))?/g), ([, there, here]) => ({
    there: there!,
    here: here ?? there!
  }))

const block = (title: string, text: string): string => `${title} {\n${text.replaceAll(/^(?=.)/gm, "  ")}\n}`

/**
 * The declarations that a file exports, or only the named declarations. They are followed through re-exports, and an
 * interface is followed by the interfaces of other files that it extends.
 */
const surface: (
  file: string,
  names?: ReadonlySet<string>
) => Effect.Effect<string, PlatformError.PlatformError, FileSystem.FileSystem | Path.Path> = Effect.fnUntraced(
  function* (file, names) {
    const path = yield* Path.Path
    const text = yield* (yield* FileSystem.FileSystem).readFileString(file)
    const fileOf = (from: string) => path.join(path.dirname(file), from.replace(/\.ts$/, ".d.ts"))
    /** The file of the package from which a name or a namespace is imported. */
    const importOf = (name: string) => new RegExp(`^import .*\\b${name}\\b.* from "(\\..*)";`, "m").exec(text)?.[1]
    const shown: Array<string> = []
    for (const statement of statements(text).filter((each) => !each.startsWith("import "))) {
      const [isReexport, all, some, from] =
        /^export (?:type )?(?:\* as (\w+)|\{(.*)\}|\*)(?: from "(\..*)")?;/.exec(statement) ?? []
      if (isReexport === undefined) {
        if (names?.has(declared(statement) ?? "") ?? true) {
          shown.push(statement.trimEnd())
          const [bases = ""] = /(?<=^(?:export )?interface .* extends ).*/.exec(statement) ?? []
          for (const [base, namespace, name] of bases.matchAll(/(\w+)\.(\w+)/g)) {
            const source = importOf(namespace!)
            shown.push(
              source === undefined ? "" : block(`base ${base}`, yield* surface(fileOf(source), new Set([name!])))
            )
          }
        }
      } else if (all !== undefined) {
        shown.push(block(`namespace ${all}`, yield* surface(fileOf(from!))))
      } else if (some === undefined) {
        shown.push(yield* surface(fileOf(from!), names))
      } else {
        for (const { here, there } of bindings(some).filter((each) => names?.has(each.here) ?? true)) {
          const source = from ?? importOf(there)
          // A name without a source is declared in this file.
          const declaration =
            source === undefined ? `export { ${there} };` : yield* surface(fileOf(source), new Set([there]))
          expect(declaration, `the declaration of ${here} in ${file}`).not.toBe("")
          shown.push(here === there ? declaration : block(`${there} as ${here}`, declaration))
        }
      }
    }
    return shown.filter((part) => part !== "").join("\n")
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
