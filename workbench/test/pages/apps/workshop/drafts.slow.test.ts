/** No edit is lost or hidden, whichever way its program came into the editor. */
// oxlint-disable no-await-in-loop -- A visitor takes one step after another.
import { assert, describe, layer } from "@effect/vitest"
import { Effect } from "effect"
import { readFile } from "node:fs/promises"
import { deflateRawSync } from "node:zlib"
import type { Page } from "playwright-core"
import { browserPath, open } from "../../../support/pages/Browser.ts"
import { Site, siteInBrowser } from "../../../support/pages/Site.ts"

const pack = (text: string) => deflateRawSync(text).toString("base64url")

/** A link as releases up to 0.6.0 made it. */
const theirs = `3b&code=${pack("// Theirs.")}`

const visitor = (page: Page, site: string) => {
  const shown = async () => {
    await page.locator(".cm-content", { hasText: /\S/ }).waitFor()
    return (await page.locator(".cm-line").allTextContents()).join("\n")
  }
  const click = (name: string | RegExp) => page.getByRole("button", { name }).click()
  const more = (name: string) => page.locator(".more button", { hasText: name }).dispatchEvent("click")
  return {
    page,
    shown,
    more,
    visit: async (hash: string) => {
      await page.goto("about:blank")
      await page.goto(`file://${site}/workshop.html#${hash}`)
      return shown()
    },
    // A reload from outside the page could overtake the page's last change of its address.
    reload: () =>
      Promise.all([page.waitForEvent("load"), page.evaluate("setTimeout(() => location.reload())")]).then(shown),
    type: async (text: string) => {
      await page.locator(".cm-content").press("Control+a")
      await page.keyboard.insertText(text)
    },
    makeLink: async () => {
      await more("Make a link")
      await page.waitForURL(/code=/)
      return new URL(page.url()).hash.slice(1)
    },
    showSolution: async () => {
      for (const name of [/^Run on/, "A hint for the task", "A stronger hint", "Show me a way"]) {
        await click(name)
      }
    },
    /** The texts of all programs that the page offers. */
    offered: async () => {
      const texts: Array<string> = []
      for (let index = 0; index < (await page.locator(".drafts option").count()); index++) {
        await page.locator(".drafts select").selectOption({ index })
        texts.push(await shown())
      }
      return texts
    }
  }
}

type Visitor = ReturnType<typeof visitor>

/** Plays a story in two tabs of a browser in which 0.6.0 has saved a program for 3b. */
const story = (play: (tab: Visitor, otherTab: Visitor) => Promise<void>) => () =>
  Effect.gen(function* () {
    const [site, { page: blank }] = [yield* Site, yield* open("about:blank")]
    yield* Effect.promise(async () => {
      const context = await blank.context().browser()!.newContext()
      const errors: Array<string> = []
      context.setDefaultTimeout(300_000)
      context.on("weberror", (error) => errors.push(error.error().message))
      const [tab, otherTab] = [visitor(await context.newPage(), site), visitor(await context.newPage(), site)]
      await tab.page.goto(`file://${site}/workshop.html#3b`)
      await tab.page.evaluate(`localStorage.setItem("workshop 3b", "// Mine.")`)
      assert.strictEqual(await tab.reload(), "// Mine.")
      await play(tab, otherTab)
      assert.deepStrictEqual(errors, [])
    })
  }).pipe(Effect.scoped)

describe.skipIf(browserPath === undefined)("the workshop's editor", () => {
  layer(siteInBrowser, { excludeTestServices: true, timeout: "5 minutes" })((it) => {
    it.effect(
      "goes on with the visitor's own program after it was shared",
      story(async ({ makeLink, reload, type, visit }) => {
        const link = await makeLink()
        await type("// After the link.")
        assert.strictEqual(await reload(), "// After the link.")
        await makeLink()
        await reload()
        await type("// After a reload.")
        assert.strictEqual(await visit("3b"), "// After a reload.")
        assert.strictEqual(await visit(link), "// Mine.")
      })
    )

    it.effect(
      "keeps each edited link beside the visitor's own program",
      story(async ({ offered, reload, type, visit }) => {
        for (const edit of ["// One edit.", "// Another edit."]) {
          assert.strictEqual(await visit(theirs), "// Theirs.")
          await type(edit)
          assert.strictEqual(await reload(), edit)
        }
        assert.strictEqual(await visit("3b"), "// Mine.")
        assert.deepStrictEqual(await offered(), ["// Mine.", "// One edit.", "// Another edit."])
      })
    )

    it.effect(
      "keeps an edited solution beside the visitor's own program",
      story(async ({ offered, reload, showSolution, type, visit }) => {
        await showSolution()
        await type("// The solution, changed.")
        assert.strictEqual(await reload(), "// The solution, changed.")
        await visit("3b")
        assert.deepStrictEqual(await offered(), ["// Mine.", "// The solution, changed."])
      })
    )

    it.effect(
      "keeps the programs that a file and Begin again replace, each once",
      story(async ({ more, offered, page, reload, shown }) => {
        const file = { name: "node.mjs", mimeType: "text/javascript", buffer: Buffer.from("// A file.") }
        await page.locator("input[type=file]").setInputFiles(file)
        await page.getByText("// A file.").waitFor()
        assert.strictEqual(await reload(), "// A file.")
        await more("Begin again")
        await page.locator(".cm-content").press("Control+z")
        assert.strictEqual(await shown(), "// A file.")
        await more("Begin again")
        const first = await reload()
        assert.match(first, /^import/)
        assert.deepStrictEqual(await offered(), [first, "// Mine.", "// A file."])
      })
    )

    it.effect(
      "keeps the program that a dropped file replaces, without pasting the file into it",
      story(async ({ offered, page, reload }) => {
        const dataTransfer = await page.evaluateHandle(`{
          const transfer = new DataTransfer()
          transfer.items.add(new File(["// A file."], "node.mjs"))
          transfer
        }`)
        await page.dispatchEvent(".cm-line", "drop", { dataTransfer })
        await page.getByText("// A file.").waitFor()
        assert.strictEqual(await reload(), "// A file.")
        assert.deepStrictEqual(await offered(), ["// A file.", "// Mine."])
      })
    )

    it.effect(
      "does not undo the work of another tab",
      story(async ({ page, reload }, other) => {
        await other.visit("3b")
        await other.type("// The other tab.")
        await page.getByText("// The other tab.").waitFor()
        await page.locator(".cm-content").press("Control+z")
        assert.strictEqual(await reload(), "// The other tab.")
      })
    )

    it.effect(
      "keeps the cursor and the history for undo while another tab edits above and below the cursor",
      story(async ({ page, shown, type }, other) => {
        await type("// One.\n// Two.\n// Three.")
        await page.reload()
        await page.locator(".cm-line", { hasText: "Two" }).click()
        await page.keyboard.press("End")
        await page.keyboard.type(" A")
        await other.visit("3b")
        await other.type("// Zero.\n// One.\n// Two. A\n// Three, four.")
        await page.getByText("four").waitFor()
        await page.keyboard.insertText("B")
        assert.strictEqual(await shown(), "// Zero.\n// One.\n// Two. AB\n// Three, four.")
        await page.keyboard.press("Control+z")
        await page.keyboard.press("Control+z")
        assert.strictEqual(await shown(), "// Zero.\n// One.\n// Two.\n// Three, four.")
      })
    )

    it.effect(
      "says that it cannot save while the storage is full, and saves once there is room",
      story(async ({ page, reload, type }) => {
        await page.evaluate(`for (let size = 2 ** 22, key = 0; size > 0; ) {
          try { localStorage.setItem(key++, "x".repeat(size)) } catch { size >>= 1 }
        }`)
        await type(`// ${"More. ".repeat(9)}`)
        assert.include(await page.innerText(".write"), "This browser cannot save your work")
        await page.evaluate("localStorage.removeItem(0)")
        await type("// With room.")
        assert.notInclude(await page.innerText(".write"), "cannot save")
        assert.strictEqual(await reload(), "// With room.")
      })
    )

    it.effect(
      "says that a link was copied, for as long as the address has that link",
      story(async ({ makeLink, page, type }) => {
        await page.context().grantPermissions(["clipboard-read", "clipboard-write"])
        await page.bringToFront()
        const said = () => page.locator(".more [role=status]").textContent()
        for (const leave of [() => type("// An edit."), () => page.locator('.route [data-id="4"] a').click()]) {
          await makeLink()
          await page.waitForFunction("navigator.clipboard.readText().then((text) => text === location.href)")
          await page.locator(".more", { hasText: "The link is copied." }).waitFor()
          assert.match((await said())!, /works only on this machine\. .* send the saved file/)
          await leave()
          await page.locator(".more", { hasNotText: "link is copied" }).waitFor()
          assert.strictEqual(await said(), "")
        }
      })
    )

    it.effect(
      "makes a file that replaces a link the visitor's own program, and never the link's program",
      story(async ({ offered, page, visit }) => {
        await visit(theirs)
        const file = { name: "node.mjs", mimeType: "text/javascript", buffer: Buffer.from("// A file.") }
        await page.locator("input[type=file]").setInputFiles(file)
        await page.getByText("// A file.").waitFor()
        assert.deepStrictEqual(await offered(), ["// A file.", "// Mine."])
      })
    )

    it.effect(
      "says that a link is damaged, and shows the visitor's own program",
      story(async ({ makeLink, page, type, visit }) => {
        await type("// A program with enough different words to fill a link: 0123456789.")
        const link = await makeLink()
        await type("// Mine again.")
        const mistyped = `${link.slice(0, 40)}${link[40] === "A" ? "B" : "A"}${link.slice(41)}`
        for (const damaged of [mistyped, link.slice(0, -20), `${link}).`, theirs.slice(0, -3), "3b&code="]) {
          assert.strictEqual(await visit(damaged), "// Mine again.", damaged)
          assert.match(await page.innerText(".write"), /This link is damaged(?![^]*came with the link)/, damaged)
        }
        assert.strictEqual(await visit(`${theirs}&seen=q1bK`), "// Theirs.")
        assert.include(await page.innerText(".write"), "This link is damaged")
      })
    )

    it.effect(
      "shows the visitor's own program if the result in a link is damaged",
      story(async ({ page, visit }) => {
        for (const seen of ["null", "{", "7", "{}", '{"headline":[null]}', '{"headline":[],"moment":null}']) {
          assert.strictEqual(await visit(`3b&seen=${pack(seen)}`), "// Mine.", seen)
          assert.include(await page.innerText(".write"), "This link is damaged", seen)
        }
        const padded = { headline: [{ text: "It forgot.", isBad: true }], moment: { cut: 1 }, run: {} }
        assert.strictEqual(await visit(`3b&seen=${pack(JSON.stringify(padded))}`), "// Mine.")
        assert.include(await page.innerText(".watch h2"), "It forgot.")
      })
    )

    it.effect(
      "saves a program with one #! line, however many it had",
      story(async ({ more, page, type }) => {
        for (const count of [0, 1, 2]) {
          await type(`${"#!/usr/bin/env node\n".repeat(count)}// Saved.`)
          const [download] = await Promise.all([page.waitForEvent("download"), more("Save as node.mjs")])
          assert.strictEqual(await readFile(await download.path(), "utf8"), "#!/usr/bin/env node\n// Saved.")
        }
      })
    )

    it.effect(
      "runs a shared program that cannot put a script or another host into the links of its report",
      story(async ({ page, visit }) => {
        const files = ["node-logs/", "//localhost/a", "\\\\localhost/a", "http://localhost", " javascript:0"]
        const smallest = { page: "//localhost/b", inWords: "Two steps", steps: [], again: "" }
        const code = `import { Node } from "./maelstrom.mjs"
          const worker = Function("return this")()
          const post = worker.postMessage.bind(worker)
          worker.postMessage = (answer) => {
            Object.assign(answer.run?.data.summary ?? {}, ${JSON.stringify({ whole: "javascript:0", files, smallest })})
            post(answer)
          }
          const node = new Node()
          node.on("echo", (src, { echo }) => ({ echo }))
          node.run()`
        await visit(`1&code=${pack(code)}`)
        await page.click("#run")
        const [report] = await Promise.all([page.waitForEvent("popup"), page.getByText("Its report").click()])
        await report.locator(".proof").waitFor()
        const links = await report.locator("main a").evaluateAll((all) => all.map(({ href }) => href))
        const folder = new URL(".", page.url()).href
        assert.isEmpty(links.filter((link) => !link.startsWith(folder)))
        assert.lengthOf(links, files.length + 2)
        assert.include(links, `${folder}node-logs/`)
      })
    )

    it.effect(
      "gets the focus from the link that skips to it",
      story(async ({ page }) => {
        await page.keyboard.press("Tab")
        await page.keyboard.press("Enter")
        assert.deepStrictEqual([await page.locator(".cm-content:focus").count(), new URL(page.url()).hash], [1, "#3b"])
      })
    )
  })
})
