import { assert, describe, layer } from "@effect/vitest"
import { Effect } from "effect"
import { existsSync, globSync, readdirSync, readFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { browserPath, open } from "../../../support/pages/Browser.ts"
import { Site, siteInBrowser } from "../../../support/pages/Site.ts"

describe.skipIf(browserPath === undefined)("the site", () => {
  layer(siteInBrowser, { excludeTestServices: true, timeout: "5 minutes" })((it) => {
    it.effect("shows in its guide how the programs of a page fail", () =>
      Effect.gen(function* () {
        const { complaints, page } = yield* open(`file://${join(yield* Site, "workbench/docs/course/broadcast.html")}`)
        yield* Effect.promise(() => page.locator(".run figcaption").first().waitFor())
        const says = yield* Effect.promise(() => page.locator(".run figcaption").allInnerTexts())
        assert.deepStrictEqual(
          says.map((text) => text.trim()),
          ["One knows. One doesn’t.", "One knows. One doesn’t."]
        )
        const steps = yield* Effect.promise(() => page.locator(".run .is-open").allInnerTexts())
        assert.match(steps[1]!, /LOST/)
        assert.include(yield* Effect.promise(() => page.locator(".run .title").first().innerText()), "has 2 nodes")
        assert.deepStrictEqual(complaints, [])
      }).pipe(Effect.scoped)
    )

    it.effect("tells on its landing page how a value is lost, and how a timer repairs that", () =>
      Effect.gen(function* () {
        const { complaints, page } = yield* open(`file://${join(yield* Site, "index.html")}`)
        yield* Effect.promise(() => page.emulateMedia({ reducedMotion: "reduce" }).then(() => page.reload()))
        const headline = Effect.promise(async () => (await page.locator(".now").innerText()).trim())
        assert.match(yield* headline, /^Four know\.\s+One doesn’t\.$/)
        yield* Effect.promise(() => page.getByText("Repair it").click())
        assert.strictEqual(yield* headline, "All five know.")
        assert.deepStrictEqual(complaints, [])
      }).pipe(Effect.scoped)
    )

    it.effect("wraps the commands of its guide between arguments on a narrow phone", () =>
      Effect.gen(function* () {
        const { page } = yield* open(`file://${join(yield* Site, "docs/4-counter.html")}`)
        yield* Effect.promise(() => page.setViewportSize({ width: 390, height: 844 }))
        const command = page.locator("pre", { hasText: "--interventions" })
        const [excess, text] = yield* Effect.promise(() =>
          command.evaluate((pre) => [pre.scrollWidth - pre.clientWidth, pre.innerText] as const)
        )
        assert.strictEqual(excess, 0)
        // The command is copied as one line.
        assert.match(text, /^npx glomers test 4 --strategy shared-cas .* # invalid$/)
        const flag = command.getByText("--strategy shared-cas", { exact: true })
        assert.strictEqual(yield* Effect.promise(() => flag.evaluate((each) => each.getClientRects().length)), 1)
      }).pipe(Effect.scoped)
    )

    it.effect("links from its guide to the sources, and cuts off no code in either", () =>
      Effect.gen(function* () {
        const { page } = yield* open(`file://${join(yield* Site, "docs/4-counter.html")}`)
        const excess = Effect.promise(() =>
          page.locator("pre").evaluateAll((all) => Math.max(...all.map((pre) => pre.scrollWidth - pre.clientWidth)))
        )
        assert.strictEqual(yield* excess, 0)
        yield* Effect.promise(() => page.locator('a[href$="perNode.ts.html"]').first().click())
        yield* Effect.promise(() => page.waitForURL(/perNode/))
        const shown = yield* Effect.promise(() => page.locator("pre").textContent())
        assert.strictEqual(shown, readFileSync("src/challenges/4-counter/perNode.ts", "utf8").trimEnd())
        assert.strictEqual(yield* excess, 0)
      }).pipe(Effect.scoped)
    )

    it.effect("shows each page of the manuals, even if a linked folder has the same name", () =>
      Effect.gen(function* () {
        const site = yield* Site
        const pages = globSync("{docs,workbench/docs}/**/*.md")
        assert.include(pages, "workbench/docs/course/anomalies.md")
        for (const page of pages) {
          const html = readFileSync(join(site, page.replace(/md$/, "html")), "utf8")
          assert.include(/<title>.*<\/title>/.exec(html)![0], /^# (.*)$/m.exec(readFileSync(page, "utf8"))![1]!)
        }
      })
    )

    it.effect("shows no heading without pages in the contents of its guide", () =>
      Effect.gen(function* () {
        const html = readFileSync(join(yield* Site, "docs/README.html"), "utf8")
        assert.match(/<nav aria-label="Pages">(.*?)<\/nav>/s.exec(html)![1]!, /^(<h2>[^<]+<\/h2>(<a [^<]+<\/a>)+)+$/)
      })
    )

    it.effect("keeps the lines of code whole on a narrow phone, and shows every sentence of a table", () =>
      Effect.gen(function* () {
        const { page } = yield* open(`file://${join(yield* Site, "docs/5-log.html")}`)
        yield* Effect.promise(() => page.setViewportSize({ width: 390, height: 844 }))
        const boxes = (selector: string, hasText: RegExp) =>
          Effect.promise(() =>
            page.locator(selector, { hasText }).evaluateAll((all) => all.map((each) => each.getBoundingClientRect()))
          )
        const lines = yield* boxes("pre:not(.lines) .line", /\S/)
        assert.strictEqual(new Set(lines.map(({ height }) => Math.round(height))).size, 1)
        const sentences = yield* boxes("td", /.{30}/)
        assert.isNotEmpty(sentences)
        assert.isAtMost(Math.max(...sentences.map(({ right }) => right)), 390)
      }).pipe(Effect.scoped)
    )

    it.effect("includes every page, heading and picture that its pages link to", () =>
      Effect.gen(function* () {
        const site = yield* Site
        const pages = readdirSync(site, { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(".html"))
        const links = pages.flatMap((file) =>
          // Only the workshop's header is checked, as scripts draw the rest.
          Array.from(
            readFileSync(join(site, file), "utf8")
              .replaceAll(/<(script|code)\b.*?<\/\1>/gs, "")
              .matchAll(/ (?:href|src)="([^"#]*)#?([^"]*)/g)
          )
            .filter(([, target]) => !/^(https?|data):/.test(target!))
            .map(([, target, id]) => ({ file, target: target === "" ? file : join(dirname(file), target!), id }))
        )
        // The workshop reads a scenario from the end of its address.
        const toHeadings = links.filter(({ id, target }) => id !== "" && target !== "workshop.html")
        assert.isAbove(links.length, 500)
        assert.isAbove(toHeadings.length, 200)
        assert.deepStrictEqual(
          links.filter(({ target }) => !existsSync(join(site, target))),
          []
        )
        assert.deepStrictEqual(
          toHeadings.filter(({ id, target }) => !readFileSync(join(site, target), "utf8").includes(` id="${id}"`)),
          []
        )
      })
    )
  })
})
