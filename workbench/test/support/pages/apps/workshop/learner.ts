/** The steps of a learner in the workshop, in Chromium. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { readFile } from "node:fs/promises"
import { deflateSync } from "node:zlib"
import type { Page } from "playwright-core"
import { open } from "../../Browser.ts"
import { Site } from "../../Site.ts"

export type Learner = ReturnType<typeof learnerIn>

/** The address of a link with a program. */
export const linkTo = (challenge: string, code: string): string =>
  `${challenge}&code=${deflateSync(code).toString("base64url")}`

const learnerIn = (page: Page, site: string) => {
  const textOf = async (selector: string) => (await page.locator(selector).first().textContent())!.trim()
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor()
  const verdict = async () => {
    await page.locator("h2", { hasNotText: /Running|yet/ }).waitFor()
    await page.getByText("Looking for the smallest run").waitFor({ state: "detached" })
    return textOf("h2")
  }
  const more = (name: string) => page.locator(".more button", { hasText: name }).dispatchEvent("click")
  return {
    page,
    textOf,
    see,
    verdict,
    more,
    /** Follows a link within the page, or loads the page if it is not open. */
    go: async (hash: string) => {
      await page.goto(`file://${site}/workshop.html#${hash}`)
      await page.locator("h1", { hasText: `Challenge ${hash.split("&")[0]}` }).waitFor()
      await page.locator(".cm-content", { hasText: /\S/ }).waitFor({ state: "attached" })
    },
    shown: async () => (await page.locator(".cm-line").allTextContents()).join("\n"),
    write: async (program: string) => {
      await page.locator(".cm-content").press("Control+a")
      await page.keyboard.insertText(program)
    },
    run: () => page.locator("#run").click().then(verdict),
    next: () => page.getByRole("link", { name: /^Next/ }).click(),
    passed: () => page.locator(".route .is-done").evaluateAll((all) => all.map(({ dataset }) => dataset["id"])),
    save: async () => {
      const [download] = await Promise.all([page.waitForEvent("download"), more("Save as node.")])
      return [download.suggestedFilename(), await readFile(await download.path(), "utf8")] as const
    }
  }
}

/** A learner with a new profile, who can open further tabs. The test fails if a page throws an error. */
export const learner = Effect.gen(function* () {
  const [site, { page: blank }] = [yield* Site, yield* open("about:blank")]
  const context = yield* Effect.promise(() => blank.context().browser()!.newContext({ reducedMotion: "reduce" }))
  const errors: Array<string> = []
  context.setDefaultTimeout(300_000)
  context.on("weberror", (error) => errors.push(error.error().message))
  yield* Effect.addFinalizer(() => Effect.sync(() => assert.deepStrictEqual(errors, [])))
  const newTab = async () => learnerIn(await context.newPage(), site)
  return { ...(yield* Effect.promise(newTab)), newTab }
})

/** A test that consists of the steps of a learner. */
export const story = (play: (tab: Effect.Success<typeof learner>) => Promise<void>) => () =>
  Effect.scoped(Effect.flatMap(learner, (tab) => Effect.promise(() => play(tab))))
