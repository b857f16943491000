/** A challenge counts as passed only for the learner's own program, and only after its official tests. */
import { assert, describe, layer } from "@effect/vitest"
import { linkTo, story } from "../../../support/pages/apps/workshop/learner.ts"
import { nodeWith } from "../../../support/pages/apps/workshop/mistakes.ts"
import { browserPath } from "../../../support/pages/Browser.ts"
import { nodeOf } from "../../../support/pages/programs.ts"
import { siteInBrowser } from "../../../support/pages/Site.ts"

/** Its ids repeat only in a test that is longer than the short one. */
const wrapsAround = nodeWith('let n = 0\nnode.on("generate", () => ({ id: node.id + "-" + (n++ % 2000) }))')

const mine = `// Mine.\n${nodeOf("remember")}`
const theirs = `// Theirs.\n${nodeOf("remember")}`

describe.skipIf(browserPath === undefined)("a pass in the workshop", () => {
  layer(siteInBrowser, { excludeTestServices: true, timeout: "5 minutes" })((it) => {
    it.effect(
      "is not granted if an official test fails after the learner has moved on, and the page leads back to that test",
      story(async ({ go, next, page, passed, run, see, shown, textOf, verdict, write }) => {
        await go("2")
        await write(wrapsAround)
        assert.strictEqual(await run(), "No id twice.")
        await next()
        assert.deepStrictEqual(await passed(), [])
        await see("Your program for challenge 2 fails one of the 20 official tests")
        await page.getByRole("button", { name: "Show that test" }).click()
        assert.strictEqual(await verdict(), "One id, given out twice.")
        assert.strictEqual(await shown(), wrapsAround)
        assert.notInclude(await textOf(".terminal"), "--time-limit")
        await page.reload()
        assert.deepStrictEqual(await passed(), [])
      })
    )

    it.effect(
      "is not needed for the next challenge to continue the learner's program",
      story(async ({ go, next, page, run, see, shown, write }) => {
        // It hides its values at some seeds, but not at that of the first test.
        const forgets = `${mine}\nif (Math.random() < 0.3) node.on("read", () => ({ messages: [] }))`
        await go("3a")
        await write(forgets)
        await run()
        await next()
        await see("Your program for challenge 3a fails one of the 20 official tests")
        await page.reload()
        await page.locator(".cm-content", { hasText: /\S/ }).waitFor()
        assert.strictEqual(await shown(), forgets)
      })
    )

    it.effect(
      "is granted after the learner has moved on, has run other programs, and has loaded the page again",
      story(async ({ go, page, passed, run, shown, write }) => {
        await go("3a")
        await write(mine)
        // The page takes these steps itself, because the official tests could end before a step from outside.
        await page.evaluate(`new MutationObserver((_, observer) => {
          const next = document.querySelector(".next a.main")
          if (next !== null) {
            observer.disconnect()
            sessionStorage.passed = document.querySelectorAll(".is-done").length
            next.click()
            location.reload()
          }
        }).observe(document.body, { childList: true, subtree: true })`)
        await Promise.all([page.waitForEvent("load"), page.locator("#run").click()])
        assert.strictEqual(await page.evaluate("sessionStorage.passed"), "0")
        await page.locator(".cm-content", { hasText: /\S/ }).waitFor()
        assert.strictEqual(await shown(), mine)
        assert.match(await run(), /know/)
        await page.locator(".route .is-done").waitFor()
        assert.deepStrictEqual(await passed(), ["3a"])
      })
    )

    it.effect(
      "is never earned by the program of a link, which never begins the next challenge either",
      story(async ({ go, page, passed, run, see, shown, textOf, write }) => {
        const runTheirs = async () => {
          await run()
          await see("It also passes 20 official tests.")
        }
        await go(linkTo("3a", theirs))
        await see("// Theirs.")
        await runTheirs()
        assert.deepStrictEqual(await passed(), [])
        assert.include(await textOf(".reason"), "came with a link, so it earns no pass")
        await write(`${theirs} `)
        await runTheirs()
        assert.deepStrictEqual(await passed(), [])

        await go("3a")
        await write(mine)
        await run()
        await page.locator(".route .is-done").waitFor()
        await go(linkTo("3a", theirs))
        await see("// Theirs.")
        await runTheirs()
        await go("3b")
        assert.strictEqual(await shown(), mine)
      })
    )

    it.effect(
      "stays if the program of a link fails, and is withdrawn if the program that an earlier release passed fails",
      story(async ({ go, page, passed, run, see, write }) => {
        await go("2")
        await page.evaluate((code) => {
          localStorage.setItem("workshop passed", " 1 2")
          localStorage.setItem("workshop 2 passed", code)
        }, wrapsAround)
        await page.reload()
        await go(linkTo("2", wrapsAround))
        await see("n++ % 2000")
        await run()
        await see("fails one of the 20 official tests")
        assert.deepStrictEqual(await passed(), ["1", "2"])
        await go("2")
        await write(wrapsAround)
        await run()
        await see("fails one of the 20 official tests")
        assert.deepStrictEqual(await passed(), ["1"])
      })
    )
  })
})
