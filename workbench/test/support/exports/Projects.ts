/** Helpers for projects that install the package. */
import { Effect, FileSystem } from "effect"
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
