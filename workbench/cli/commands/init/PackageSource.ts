/**
 * Where a new project in TypeScript gets this package from: from the registry, tarball or repository that it was
 * installed from, or from the folder of a global installation.
 */
import { Effect, FileSystem, Path, type PlatformError, Schema } from "effect"
import { pathToFileURL } from "node:url"

export interface PackageSource {
  /** The argument of `npm install` for this package. */
  readonly name: string
  /** The lines that npm needs in `.npmrc` to install it. */
  readonly settings: ReadonlyArray<string>
  /** Replaces the version of this package in the template of `package.json`. */
  readonly fillIn: (template: string) => string
}

/** Finds the source of the package in the folder `root`, for a project in `folder`. */
export const of = Effect.fn("PackageSource.of")(function* (
  root: string,
  folder: string
): Effect.fn.Return<PackageSource, PlatformError.PlatformError, FileSystem.FileSystem | Path.Path> {
  const path = yield* Path.Path
  const source = yield* find(root, folder)
  if (source === undefined) {
    return { name: "glomers", settings: [], fillIn: (template) => template }
  }
  // npm warns of the script `prepare` unless `allowScripts` names its package, files by their absolute paths.
  const approved = source.replace(/(?<=^file:).*/, (file) => path.resolve(folder, file))
  return {
    name: source,
    settings: settingsFor(source),
    fillIn: (template) =>
      template
        .replace(/(?<="glomers": ).*/, () => JSON.stringify(source))
        .replace(
          /(?<="devDependencies": \{[^}]*\})/,
          () => `,\n  "allowScripts": { ${JSON.stringify(approved)}: true }`
        )
  }
})

/** Undefined if the package is from a registry. */
const find = Effect.fnUntraced(function* (root: string, folder: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  // A clone is its own repository.
  if (yield* fileSystem.exists(path.join(root, ".git"))) {
    return `git+${pathToFileURL(root)}`
  }
  // pnpm has a second `node_modules` in the path.
  const [project = root] = root.split(`${path.sep}node_modules${path.sep}`)
  const { dependencies, devDependencies } = yield* fileSystem.readFileString(path.join(project, "package.json")).pipe(
    Effect.flatMap(Schema.decodeEffect(Manifest)),
    Effect.orElseSucceed((): typeof Manifest.Type => ({}))
  )
  const source = { ...devDependencies, ...dependencies }["glomers"]
  if (source === undefined) {
    // npm does not record the source of a global package. `npm publish` marks packages that go to a registry.
    const isPublished = yield* fileSystem.exists(path.join(root, "dist/published"))
    const isPackage = yield* fileSystem.exists(path.join(root, "package.json"))
    return isPackage && !isPublished ? `file:${root}` : undefined
  }
  // yarn writes a path without `file:`.
  const [, file] = /^(?:file:|(?=\.{0,2}\/))(.+)/.exec(source) ?? []
  return file !== undefined
    ? `file:${path.relative(path.resolve(folder), path.resolve(project, file))}`
    : /^(?:git|github|gitlab|bitbucket|https?)\b.*:/.test(source)
      ? source
      : undefined
})

const Dependencies = Schema.optionalKey(Schema.Record(Schema.String, Schema.String))
const Manifest = Schema.fromJsonString(Schema.Struct({ dependencies: Dependencies, devDependencies: Dependencies }))

/**
 * By default npm links a folder, and a linked package does not find `effect`. npm 12 refuses repositories and addresses
 * unless they are allowed.
 */
const settingsFor = (source: string): ReadonlyArray<string> => {
  if (!source.startsWith("file:")) {
    return ["allow-git=root", "allow-remote=root"]
  }
  return /\.(?:tgz|tar\.gz|tar)$/i.test(source) ? [] : ["install-links=true"]
}
