import { assert, describe, layer } from "@effect/vitest"
import axe from "axe-core"
import { Effect, FileSystem } from "effect"
import { ChildProcess } from "effect/process"
import { join } from "node:path"
import { inject } from "vitest"
import { browserPath, open } from "../support/pages/Browser.ts"
import { Site, siteInBrowser } from "../support/pages/Site.ts"

/** The violations that axe finds in the page of an address, for readers of light and of dark pages, and on a phone. */
const violations = Effect.fnUntraced(function* (url: string, ready: string, pressed?: string) {
  const { complaints, page } = yield* open(url)
  if (pressed !== undefined) {
    // Without motion, a film is at its end once the page is loaded again.
    yield* Effect.promise(() => page.emulateMedia({ reducedMotion: "reduce" }).then(() => page.reload()))
    yield* Effect.promise(() => page.getByRole("button", { name: pressed }).click())
  }
  yield* Effect.promise(() => page.emulateMedia({ reducedMotion: "reduce" }))
  yield* Effect.promise(() => page.locator("main > *").first().waitFor())
  yield* Effect.promise(() =>
    page.locator(".fold").evaluateAll((folds) => folds.forEach((fold) => fold.setAttribute("open", "")))
  )
  yield* Effect.promise(() => page.locator(ready).first().waitFor({ timeout: 120_000 }))
  yield* Effect.promise(() => page.evaluate(axe.source))
  const found = [...complaints]
  for (const colorScheme of ["light", "dark"] as const) {
    for (const width of [1440, 390]) {
      yield* Effect.promise(() => page.setViewportSize({ width, height: 900 }))
      yield* Effect.promise(() => page.emulateMedia({ colorScheme }))
      const { excess, results } = yield* Effect.promise(() =>
        page.evaluate<{ readonly excess: number; readonly results: axe.AxeResults }>(
          "axe.run().then((results) => ({ results, excess: document.documentElement.scrollWidth - innerWidth }))"
        )
      )
      const where = `${colorScheme}, ${width} wide`
      found.push(
        ...results.violations.map(
          ({ id, nodes }) => `${where}: ${id} of ${nodes.map(({ target }) => target).join(", ")}`
        ),
        ...(excess > 0 ? [`${where}: ${excess} pixels too wide`] : [])
      )
    }
  }
  return found
})

describe.skipIf(browserPath === undefined)("axe", () => {
  layer(siteInBrowser, { excludeTestServices: true, timeout: "5 minutes" })((it) => {
    it.effect.each([
      { file: "index.html", ready: ".stage" },
      { file: "index.html", ready: ".repair", pressed: "Repair it" },
      { file: "workshop.html#3b", ready: ".cm-content" },
      { file: "workshop.html#challenge=3b&strategy=flood&loss=0.3&time-limit=3", ready: ".watch .dark" },
      { file: "workshop.html#3c", ready: ".cm-line[data-note]", pressed: "Run on five nodes" },
      { file: "workshop.html#challenge=1&time-limit=3", ready: ".traffic", pressed: "The whole run" },
      { file: "workbench/docs/course/broadcast.html", ready: ".run .strip" },
      { file: "docs/4-counter.html", ready: "h1" }
    ])("finds no violations in $file, $ready", ({ file, pressed, ready }) =>
      Effect.gen(function* () {
        assert.deepStrictEqual(yield* violations(`file://${yield* Site}/${file}`, ready, pressed), [])
      }).pipe(Effect.scoped)
    )

    it.effect("finds no violations in the report of a failed run", () =>
      Effect.gen(function* () {
        const out = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
        const args = ["test", "3b", "--strategy", "flood", "--loss", "0.2", "--time-limit", "5", "--out", out]
        const run = yield* ChildProcess.make("node", [inject("executable"), ...args], { stdout: "ignore" })
        assert.strictEqual(yield* run.exitCode, 1)
        const url = `file://${join(out, "latest", "report.html")}`
        assert.deepStrictEqual(yield* violations(url, ".uplot"), [])
      }).pipe(Effect.scoped)
    )
  })
})
