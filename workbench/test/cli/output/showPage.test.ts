import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { dirname } from "node:path"
import { Bundle, describeProgram } from "../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import * as Process from "../../support/cli/Process.ts"

/**
 * Runs a command of an installed program whose folder has a space in its name. The stand-in for the browser notes its
 * arguments, one in each line, and ends with `status`.
 */
const withBrowser = Effect.fnUntraced(function* (command: string, status: number) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = `${yield* fileSystem.realPath(yield* temporaryDirectory)}/my files`
  yield* fileSystem.copy(dirname((yield* Bundle).executable), `${folder}/dist`)
  yield* fileSystem.makeDirectory(`${folder}/dist/site`, { recursive: true })
  yield* fileSystem.writeFileString(`${folder}/dist/site/index.html`, "<!doctype html>")
  for (const name of ["xdg-open", "open"]) {
    const script = `#!/bin/sh\nprintf '%s\\n' "$@" >> '${folder}/opened'\nexit ${status}\n`
    yield* fileSystem.writeFileString(`${folder}/${name}`, script, { mode: 0o755 })
  }
  yield* Process.run(["test", "1", "--time-limit", "1", "--out", `${folder}/store`])
  const words = command === "open" ? [command, `${folder}/store/latest`] : [command]
  const ending = yield* Process.run(words, { PATH: folder }).pipe(
    Effect.provideService(Bundle, { executable: `${folder}/dist/glomers.mjs` })
  )
  return { ...ending, opened: (yield* fileSystem.readFileString(`${folder}/opened`)).trimEnd() }
})

describeProgram("a command that shows a page", (it) => {
  it.effect.each([
    { command: "open", page: /\/my files\/store\/echo\/[^/]+\/report\.html$/ },
    { command: "learn", page: /\/my files\/dist\/site\/index\.html$/ }
  ])("passes that page to the browser, and prints its path: $command", ({ command, page }) =>
    Effect.gen(function* () {
      const { code, opened, stderr, stdout } = yield* withBrowser(command, 0)
      assert.match(opened, page)
      assert.deepStrictEqual([code, stdout, stderr], [0, opened, ""])
      assert.match(yield* (yield* FileSystem.FileSystem).readFileString(opened), /^<!doctype html>/i)
    })
  )

  it.effect.each(["open", "learn"])("says that no browser has opened the page: %s", (command) =>
    Effect.gen(function* () {
      const { code, opened, stderr, stdout } = yield* withBrowser(command, 3)
      assert.deepStrictEqual([code, stdout, stderr], [0, opened, "glomers: found no browser to open it with\n"])
    })
  )
})
