/** A bundle contains the code of other packages, whose licences demand that their texts stay with that code. */
import { globSync, readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { join } from "node:path"
import type { Plugin } from "rolldown"

/** The licences of one bundle, which may be the result of several builds. */
export interface Licences {
  /** Adds the modules that a build includes. */
  readonly plugin: Plugin
  /** Adds files that reach the bundle without the bundler, such as fonts and styles. */
  add(...files: ReadonlyArray<string>): void
  /** The licences of all files so far. Throws if a package has no licence file, which fails the build. */
  text(): string
}

export const make = (): Licences => {
  const included = new Set<string>()
  const add = (...files: ReadonlyArray<string>) => files.forEach((file) => included.add(file))
  return {
    plugin: {
      name: "licences",
      renderChunk: (_, { moduleIds }) => add(...moduleIds.flatMap(filesOf))
    },
    add,
    text: () =>
      [
        "This bundle contains parts of the following packages.",
        ...Array.from(Map.groupBy(included, packageOf), ([folder, files]) => noticeOf(folder, files)).toSorted()
      ].join(`\n\n${"=".repeat(80)}\n\n`) + "\n"
  }
}

/** The name of the file with the licences of a folder. */
export const fileName = "LICENSES.txt"

/** A text as a comment of HTML, which no part of the text ends early. */
export const asComment = (text: string): string => `<!--\n${text.replaceAll(/(?<=--!?)>/g, " >")}-->\n`

const root = join(import.meta.dirname, "../..")

const require = createRequire(import.meta.url)

/** The files that stand for a module. A file of a package is enough to bring in the licence of that package. */
const filesOf = (id: string): ReadonlyArray<string> => {
  // Such a module has no file: it holds the helpers that the bundler adds.
  if (id.startsWith("\0")) {
    return [require.resolve("rolldown/package.json")]
  }
  // Effect embeds Swagger UI without its licence. We install the same version of Swagger UI only for that text.
  return id.endsWith("/httpApiSwagger.js") ? [id, require.resolve("swagger-ui-dist/package.json")] : [id]
}

/** The folder of the package that a file belongs to. This project may itself be in a folder `node_modules`. */
const packageOf = (file: string): string => {
  const [folder] = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+\//.exec(file) ?? []
  return folder === undefined || `${root}/`.startsWith(folder) ? root : folder
}

const noticeOf = (folder: string, files: ReadonlyArray<string>): string => {
  const { name, version } = JSON.parse(read(join(folder, "package.json")))
  const textsOf = (...patterns: Array<string>) =>
    globSync(patterns, { cwd: folder })
      .toSorted()
      .map((file) => read(join(folder, file)))
  const licences = textsOf("{LICENSE,LICENCE,License,license,licence,COPYING}{,.*,-*}").filter((text) => text !== "")
  if (licences.length === 0) {
    throw new Error(`The bundle contains ${name} ${version}, which has no licence file in ${folder}.`)
  }
  const notices = textsOf("{NOTICE,THIRD?PARTY}*", "*.LICENSE.txt", "licenses/*")
  const comments = folder === root ? [] : files.toSorted().flatMap((file) => copyrightsIn(read(file)))
  return [`${name} ${version}`, ...new Set([...licences, ...notices, ...comments])].join("\n\n")
}

/** A module that was adapted from another project has that project's licence in a comment, which a minifier drops. */
const copyrightsIn = (code: string): ReadonlyArray<string> =>
  (code.match(/^(?:\/\*[^]*?\*\/|(?:\/\/.*\n)+)/gm) ?? [])
    .filter((comment) => /copyright (?:\(c\)|©|\d{4})/i.test(comment))
    .map((comment) => comment.trim())

const read = (file: string): string => readFileSync(file, "utf8").trim()
