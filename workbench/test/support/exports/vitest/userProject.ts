/** Runs Vitest in a user's project that has the setup file `glomers/fibers`. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert } from "@effect/vitest"
import { Context, Effect, FileSystem, Layer } from "effect"
import { root } from "../../sourceFiles.ts"
import { ending } from "../../Sources.ts"

export interface Result {
  readonly status: string
  readonly errors: ReadonlyArray<string>
  readonly runs: number
}

interface Project {
  /** Further options of Vitest. */
  readonly config?: object
  /** The source of a setup file that precedes `glomers/fibers`. */
  readonly before?: string
  /** The source of a setup file that follows `glomers/fibers`. */
  readonly after?: string
}

/** Runs tests with the setup file, and returns their results by name. `command` is a line for a shell. */
export const vitest = Effect.fnUntraced(function* (
  source: string,
  command: string,
  configFile = "vitest.config.mjs",
  project: Project = {}
) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* fileSystem.makeTempDirectoryScoped()
  const config = {
    test: {
      ...project.config,
      setupFiles: ["./before.ts", `${root}/workbench/exports/fibers.ts`, "./after.ts"],
      reporters: ["default", "./reporter.mjs"]
    },
    cacheDir: `${folder}/cache`
  }
  yield* fileSystem.symlink(`${root}/node_modules`, `${folder}/node_modules`)
  yield* fileSystem.writeFileString(
    `${folder}/${configFile}`,
    `// Loads glomers/fibers.\nexport default ${JSON.stringify(config)}`
  )
  yield* fileSystem.writeFileString(`${folder}/reporter.mjs`, reporter)
  yield* fileSystem.writeFileString(`${folder}/before.ts`, project.before ?? "")
  yield* fileSystem.writeFileString(`${folder}/after.ts`, project.after ?? "")
  yield* fileSystem.writeFileString(`${folder}/user.test.ts`, source)
  const { output } = yield* ending({}, folder, "sh", "-c", command.replace(/\w+ vitest/, "node_modules/.bin/vitest"))
  assert.notInclude(output, "Unhandled")
  const runs = (yield* fileSystem.readFileString(`${folder}/runs`)).split("\n")
  const results: Record<string, Omit<Result, "runs">> = JSON.parse(
    yield* fileSystem.readFileString(`${folder}/results`)
  )
  // Vitest's own reporter reads the errors from another place than the reporter below.
  for (const [line] of Object.values(results).flatMap(({ errors }) =>
    Array.from(errors.join("\n").matchAll(/^To run it again: .*/gm))
  )) {
    assert.include(output, line)
  }
  return (name: string): Result => ({ ...results[name]!, runs: runs.filter((each) => each === name).length })
}, Effect.scoped)

const reporter = `
import { writeFileSync } from "node:fs"

export default class {
  results = {}
  onTestCaseResult(test) {
    const { errors = [], state } = test.result()
    this.results[test.name] = { status: state, errors: errors.map(({ message }) => message) }
    writeFileSync("results", JSON.stringify(this.results))
  }
}
`

class Results extends Context.Service<Results, (name: string) => Result>()("Results") {}

export const resultsOf = (...run: Parameters<typeof vitest>) =>
  Layer.provideMerge(Layer.effect(Results, vitest(...run)), NodeServices.layer)
export const options = { excludeTestServices: true, timeout: "10 minutes" } as const
export const resultOf = (name: string) => Effect.map(Results, (results) => results(name))
