import { assert, describe, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { ChildProcess } from "effect/process"
import { join } from "node:path"
import type { Page } from "playwright-core"
import { inject } from "vitest"
import * as NodeRun from "../../../../pages/apps/workshop/NodeRun.ts"
import { fromCommand } from "../../../../plan/Scenario.ts"
import { fromLink } from "../../../support/plan/fromLink.ts"
import { browserPath, open } from "../../../support/pages/Browser.ts"
import { Site, siteInBrowser } from "../../../support/pages/Site.ts"
import { counted } from "../../../support/pages/apps/workshop/counted.ts"
import { playgroundLinks } from "../../../support/pages/apps/workshop/playgroundLinks.ts"

/** Opens a page of the site from the disk, for a reader who wants no motion. */
const openSite = Effect.fnUntraced(function* (address: string) {
  const { complaints, page } = yield* open("about:blank")
  yield* Effect.promise(() => page.emulateMedia({ reducedMotion: "reduce" }))
  const site = yield* Site
  yield* Effect.promise(() => page.goto(`file://${site}/${address}`))
  yield* Effect.promise(() => page.locator("#run").waitFor())
  return { complaints, page }
})

const verdict = (page: Page) =>
  Effect.promise(async () => {
    const headline = page.locator(".watch h2", { hasNotText: /Running|yet|^At/ })
    await headline.waitFor()
    await counted(page)
    return (await headline.innerText()).trim()
  })

const click = (page: Page, name: string | RegExp) =>
  Effect.promise(() => page.getByRole("button", { name, exact: true }).first().click())

const textOf = (page: Page, selector: string) => Effect.promise(() => page.locator(selector).first().innerText())

/** The command that the page shows for a terminal. */
const commandOf = (page: Page) => Effect.promise(async () => (await page.locator(".command").textContent())!)

const flood = "challenge=3b&strategy=flood&rate=10&time-limit=10&latency=50&seed=3"

describe.skipIf(browserPath === undefined)("the stage", () => {
  layer(siteInBrowser, { excludeTestServices: true, timeout: "5 minutes" })((it) => {
    it.effect("keeps each number beside its line when a phone has scrolled past the editor's note", () =>
      Effect.gen(function* () {
        const { page } = yield* openSite("workshop.html#3c")
        yield* Effect.promise(() => page.setViewportSize({ width: 390, height: 844 }))
        yield* click(page, "Run on five nodes")
        yield* Effect.promise(() => page.locator(".cm-line[data-note]").first().waitFor())
        const topOfLast = (selector: string) =>
          Effect.promise(() =>
            page
              .locator(selector)
              .last()
              .evaluate(async (element) => {
                await new Promise(requestAnimationFrame)
                return element.getBoundingClientRect().top + scrollY
              })
          )
        assert.closeTo(yield* topOfLast(".cm-gutterElement"), yield* topOfLast(".cm-line"), 1)
      }).pipe(Effect.scoped)
    )

    it.effect(
      "opens the same scenario for old links to the playground",
      () =>
        Effect.gen(function* () {
          const { complaints, page } = yield* openSite("playground.html")
          assert.strictEqual(yield* verdict(page), "All five know.")
          for (const [index, { hash }] of playgroundLinks.entries()) {
            const { step: _step, ...flags } = fromLink(hash)!.flags
            const scenario = { ...fromLink(hash)!, flags }
            const first = yield* NodeRun.run(scenario)
            const isCounted = !first.conclusion.isValid && first.conclusion.moment.badges !== undefined
            const { conclusion } = (isCounted ? yield* NodeRun.smallest({ scenario }) : undefined) ?? first
            // The playground was at the address of the landing page once.
            const old = `file://${yield* Site}/${index === 0 ? "index.html" : "playground.html"}${hash}`
            yield* Effect.promise(() => page.goto(old))
            yield* Effect.promise(() => page.waitForURL(/workshop\.html/))
            assert.strictEqual(yield* verdict(page), conclusion.headline.map(({ text }) => text).join(" "), hash)
            const shown = fromCommand(yield* commandOf(page))!
            assert.deepStrictEqual({ ...shown.flags, ...flags }, shown.flags)
          }
          assert.deepStrictEqual(complaints, [])
        }).pipe(Effect.scoped),
      600_000
    )

    it.effect("lets a node be crashed without failing a correct solution that has to answer every request", () =>
      Effect.gen(function* () {
        const { complaints, page } = yield* openSite("workshop.html#2&strategy=counter&time-limit=1")
        assert.strictEqual(yield* verdict(page), "No id twice.")
        yield* click(page, "Crash n1")
        yield* Effect.promise(() => page.locator(".done", { hasText: "crash n1" }).waitFor())
        assert.include(page.url(), "availability=0")
        assert.strictEqual(yield* verdict(page), "No id twice.")
        yield* click(page, "Take back 0.33 crash n1")
        assert.notInclude(page.url(), "availability")
        assert.deepStrictEqual(complaints, [])
      }).pipe(Effect.scoped)
    )

    it.effect("lets a link be cut at any moment, and shows the resulting loss to anyone who opens the URL", () =>
      Effect.gen(function* () {
        const { complaints, page } = yield* openSite(`workshop.html#${flood}`)
        assert.strictEqual(yield* verdict(page), "All five know.")
        assert.include(yield* textOf(page, ".reason"), "Now break it: click a link or a node.")

        // The visitor goes from message to message, and cuts the only link of n2.
        yield* click(page, "The whole run")
        const slider = page.getByLabel("Time of the run")
        yield* Effect.promise(() => slider.fill("2500000"))
        yield* Effect.promise(() => page.keyboard.press("."))
        assert.match(yield* textOf(page, ".next"), /^n1 → n4: tell/)
        const moment = yield* textOf(page, ".watch h2")
        yield* click(page, "Cut the link between n1 and n2")
        yield* Effect.promise(() => page.locator(".done", { hasText: "cut n1 n2 at 2.5 s" }).waitFor())
        yield* Effect.promise(() => page.locator(".is-cut").waitFor())
        // Time stands where it stood, in a run whose past is the same.
        assert.strictEqual(yield* textOf(page, ".watch h2"), moment)
        yield* click(page, "To the verdict")
        assert.match(yield* verdict(page), /know.*don’t|doesn’t/)

        const other = yield* open(page.url())
        yield* Effect.promise(() => other.page.emulateMedia({ reducedMotion: "reduce" }))
        yield* Effect.promise(() => other.page.reload())
        assert.strictEqual(yield* verdict(other.page), yield* verdict(page))

        // Back undoes it.
        yield* Effect.promise(() => page.goBack())
        yield* Effect.promise(() => page.getByText("All five know.").waitFor())
        assert.deepStrictEqual([...complaints, ...other.complaints], [])
      }).pipe(Effect.scoped)
    )

    it.effect("follows a value through the nodes", () =>
      Effect.gen(function* () {
        const { page } = yield* openSite(`workshop.html#${flood}`)
        yield* verdict(page)
        yield* click(page, "The whole run")
        yield* Effect.promise(() => page.getByLabel("Follow").fill("=7"))
        const lit = Effect.promise(() => page.locator(".lamp.is-lit").count())
        assert.strictEqual(yield* lit, 0)
        yield* Effect.promise(() => page.getByLabel("Time of the run").fill("9900000"))
        assert.strictEqual(yield* lit, 5)
      }).pipe(Effect.scoped)
    )

    it.effect("finds an editable smallest failing run, for built-in strategies and the visitor’s program", () =>
      Effect.gen(function* () {
        const { complaints, page } = yield* openSite("workshop.html#challenge=3b&strategy=flood&nemesis=partition")
        for (const isOurs of [true, false]) {
          yield* verdict(page)
          const steps = yield* Effect.promise(() => page.locator(".steps").elementHandle())
          yield* click(page, "Change the smallest run")
          yield* Effect.promise(() => page.waitForURL(/operations=/))
          // The steps stay on the page, and the form shows what can be changed.
          yield* Effect.promise(() => page.locator("textarea").waitFor())
          assert.isTrue(yield* Effect.promise(() => steps!.evaluate((element) => element.isConnected)))
          const { flags } = fromCommand(yield* commandOf(page))!
          assert.strictEqual(JSON.parse(flags["operations"]!).length, 1)
          assert.strictEqual(flags["strategy"] === "flood", isOurs)
          if (isOurs) {
            yield* Effect.promise(() => page.getByText("Back to your program").click())
            yield* click(page, /^Run on/)
          }
        }
        assert.deepStrictEqual(complaints, [])
      }).pipe(Effect.scoped)
    )

    it.effect("shows a stored finding of glomers explore, and its report", () =>
      Effect.gen(function* () {
        const out = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
        const args = "explore 3b --strategy flood --drops 1 --out".split(" ")
        const run = yield* ChildProcess.make("node", [inject("executable"), ...args, out], { stdout: "ignore" })
        assert.strictEqual(yield* run.exitCode, 1)

        const { complaints, page } = yield* openSite("workshop.html#1")
        const stored = join(out, "latest", "smallest", "results.json")
        yield* Effect.promise(() => page.locator("input[type=file]").setInputFiles(stored))
        assert.match(yield* verdict(page), /know.*don’t|doesn’t/)
        assert.match(yield* Effect.promise(() => page.locator("textarea").inputValue()), /"broadcast"/)
        const opened = page.waitForEvent("popup")
        yield* click(page, "Its report")
        const report = yield* Effect.promise(() => opened)
        yield* Effect.promise(() => report.getByText("Over time").click())
        yield* Effect.promise(() => report.locator(".uplot").first().waitFor())
        assert.deepStrictEqual(complaints, [])
      }).pipe(Effect.scoped)
    )

    it.effect("lets a long run be stopped, and says why another cannot be run", () =>
      Effect.gen(function* () {
        const { complaints, page } = yield* openSite("workshop.html#challenge=3d&rate=500&time-limit=40")
        yield* click(page, "Stop")
        assert.strictEqual(yield* textOf(page, ".watch h2"), "Nobody knows anything yet.")
        yield* Effect.promise(() => page.getByText("How it is tested").click())
        yield* Effect.promise(() => page.getByLabel("Other flags").fill("--loss 2"))
        yield* click(page, "Run it")
        yield* verdict(page)
        assert.match(yield* textOf(page, ".reason"), /--loss.*a probability from 0 to 1/)
        assert.deepStrictEqual(complaints, [])
      }).pipe(Effect.scoped)
    )

    it.effect("has our strategies and all flags of a test in its form", () =>
      Effect.gen(function* () {
        const { page } = yield* openSite("workshop.html#3c")
        yield* Effect.promise(() => page.getByText("How it is tested").click())
        yield* Effect.promise(() => page.getByLabel("Strategy").selectOption("simple"))
        yield* Effect.promise(() => page.getByRole("textbox", { name: "Nodes" }).fill("9"))
        yield* Effect.promise(() => page.getByLabel("crash", { exact: true }).check())
        yield* click(page, "Run it")
        assert.strictEqual(yield* verdict(page), "All nine know.")
        const { flags } = fromCommand(yield* commandOf(page))!
        assert.deepStrictEqual(flags, {
          strategy: "simple",
          "node-count": "9",
          seed: "4",
          nemesis: "partition,crash",
          strict: "true"
        })
        // Only the visitor's own program passes a challenge.
        assert.strictEqual(yield* Effect.promise(() => page.locator(".route .is-done").count()), 0)

        yield* Effect.promise(() => page.getByRole("combobox", { name: "Challenge" }).selectOption("lin-kv"))
        yield* click(page, "Run it")
        yield* Effect.promise(() => page.getByRole("heading", { name: "Challenge lin-kv" }).waitFor())
        yield* verdict(page)
      }).pipe(Effect.scoped)
    )
  })
})
