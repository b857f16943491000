/** Helpers for projects that install the package. */
import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { dirname, join } from "node:path"
import manifest from "../../../../package.json" with { type: "json" }

/** The arguments of npm for an installation. */
export const install = ["install", "--no-audit", "--no-fund"]

/** The versions with which the package is tested here. */
export const versioned = (...names: ReadonlyArray<keyof typeof manifest.devDependencies>): ReadonlyArray<string> =>
  names.map((name) => `${name}@${manifest.devDependencies[name]}`)

export const newProject = Effect.gen(function* () {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* fileSystem.makeTempDirectoryScoped()
  yield* fileSystem.writeFileString(`${folder}/package.json`, '{ "private": true, "type": "module" }')
  return folder
})

export const copyExamples = Effect.fnUntraced(function* (folder: string, names: ReadonlyArray<string>) {
  const fileSystem = yield* FileSystem.FileSystem
  yield* Effect.forEach(names, (name) => fileSystem.copyFile(`examples/${name}`, `${folder}/${name}`))
})

/**
 * Copies files of `src/challenges`, with the helpers that they import, and points their imports of `glomers` and
 * `glomers/protocol` at the package. Returns the names of all copies.
 */
export const copySolutions = Effect.fnUntraced(function* (folder: string, first: ReadonlyArray<string>) {
  const fileSystem = yield* FileSystem.FileSystem
  const names = new Set(first)
  // Iterating a set also visits the names that are added meanwhile.
  for (const name of names) {
    const code = (yield* fileSystem.readFileString(join("src/challenges", name)))
      .replaceAll('from "../../index.ts"', 'from "glomers"')
      .replaceAll(/from "\.\.\/\.\.\/(protocol|replication)\.ts"/g, 'from "glomers/$1"')
    for (const [, path] of code.matchAll(/from "(\.[^"]+)"/g)) {
      const helper = join(dirname(name), path!)
      assert.notMatch(helper, /^\.\./, `${name} needs more than the package`)
      names.add(helper)
    }
    yield* fileSystem.makeDirectory(join(folder, dirname(name)), { recursive: true })
    yield* fileSystem.writeFileString(join(folder, name), code)
  }
  return names
})
