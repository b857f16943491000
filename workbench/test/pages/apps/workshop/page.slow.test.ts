import { assert, describe, layer } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import type { Page } from "playwright-core"
import { tasks } from "../../../../pages/apps/workshop/tasks.ts"
import { browserPath, open } from "../../../support/pages/Browser.ts"
import { Site, siteInBrowser } from "../../../support/pages/Site.ts"
import { counted } from "../../../support/pages/apps/workshop/counted.ts"

/** The page's verdict on the starting program of each challenge. */
const findings: { readonly [challenge: string]: string } = {
  "1": "That was another word.",
  "2": "One id, given out twice.",
  "3a": "It forgot.",
  "3b": "One knows. Four don’t.",
  "3c": "One knows. Four don’t.",
  "3d": "All 25 know. Too late.",
  "3e": "All 25 know. Too many messages.",
  "4": "The total is wrong.",
  "5a": "One record, several offsets.",
  "5b": "One offset, several records.",
  "5c": "Too many messages.",
  "6a": "A transaction contradicts itself.",
  "6b": "A node never shows the writes of others.",
  "6c": "Read before it was done."
}

/** Opens the workshop for a reader who wants no motion. */
const openWorkshop = Effect.fnUntraced(function* (hash: string) {
  const { complaints, page } = yield* open("about:blank")
  yield* Effect.promise(() => page.emulateMedia({ reducedMotion: "reduce" }))
  yield* goTo(page, hash)
  return { complaints, page }
})

const goTo = Effect.fnUntraced(function* (page: Page, hash: string) {
  const site = yield* Site
  yield* Effect.promise(() => page.goto(`file://${site}/workshop.html#${hash}`, { timeout: 120_000 }))
  yield* Effect.promise(() => page.locator("#run").waitFor())
})

/** Runs the program in the editor, and returns the headline of the verdict. */
const run = (page: Page) =>
  Effect.promise(async () => {
    await page.locator("#run").click()
    await page.locator("h2", { hasNotText: /Running|yet/ }).waitFor()
    await counted(page)
    return (await page.locator("h2").innerText()).trim()
  })

/** A headline about one node of five counts only the nodes of the smallest run, whose size its title states. */
const expected = Effect.fnUntraced(function* (page: Page, finding: string) {
  const [, nodes = "5"] = /fails like this has (\d) nodes/.exec(yield* textOf(page, ".watch")) ?? []
  return finding.replace("Four don’t", ["One doesn’t", "Two don’t", "Three don’t", "Four don’t"][Number(nodes) - 2]!)
})

/** Asks for all hints, and then for the way. Returns the number of hints. */
const showWay = Effect.fnUntraced(function* (page: Page) {
  const help = Effect.promise(() => page.locator(".help").click())
  while ((yield* textOf(page, ".help")) !== "Show me a way") {
    yield* help
  }
  const hints = yield* Effect.promise(() => page.locator(".hint").count())
  yield* help
  return hints
})

const write = (page: Page, program: string) =>
  Effect.promise(async () => {
    await page.locator(".cm-content").click()
    await page.keyboard.press("Control+a")
    await page.keyboard.insertText(program)
  })

/** A node that answers one type of request with an expression. */
const programOf = (type: string, answer: string, parameters = "") =>
  `import { Node } from "./maelstrom.mjs"
const node = new Node()
node.on("topology", () => ({}))
node.on("${type}", (${parameters}) => ${answer})
node.run()`

const textOf = (page: Page, selector: string) => Effect.promise(() => page.locator(selector).innerText())

describe.skipIf(browserPath === undefined)("the workshop", () => {
  layer(siteInBrowser, { excludeTestServices: true, timeout: "5 minutes" })((it) => {
    it.effect(
      "explains the bug in each challenge's first program, and accepts the suggested solution",
      () =>
        Effect.gen(function* () {
          const { complaints, page } = yield* openWorkshop("1")
          for (const [id, finding] of Object.entries(findings)) {
            yield* goTo(page, id)
            const requests = yield* Effect.promise(() => page.locator(".requests").first().textContent())
            assert.match(requests!, /Body { type: ".*Answer {/, id)
            assert.strictEqual(yield* run(page), yield* expected(page, finding), id)
            assert.include(
              yield* Effect.promise(async () => (await page.locator(".lesson").textContent()) ?? ""),
              ".",
              id
            )
            assert.match(yield* textOf(page, ".question"), /\?|^In general, /, id)
            assert.include([2, 3], yield* showWay(page), id)
            yield* run(page)
            const said = yield* textOf(page, ".reason")
            assert.include(said, "The checker agrees: ", id)
            assert.strictEqual(/The official test takes \d+ s/.test(said), "timeLimit" in tasks[id]!, id)
          }
          // The official tests of all challenges take many minutes, so the later ones are still running.
          yield* goTo(page, "1")
          yield* Effect.promise(() => page.locator('.route [data-id="1"].is-done').waitFor())
          const all = page.evaluate<ReadonlyArray<string>>(`[
            ...Array.from(document.querySelectorAll(".route .is-done"), ({ dataset }) => dataset.id),
            ...document.querySelector(".trials").textContent.replace(/\\(.*\\)/, "").match(/\\d\\w?/g)
          ]`)
          assert.sameMembers([...(yield* Effect.promise(() => all))], Object.keys(findings))
          assert.deepStrictEqual(complaints, [])
        }).pipe(Effect.scoped),
      600_000
    )

    it.effect("stops a loop that never ends, and names the line of an error", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("1")
        yield* write(page, "while (true) {}")
        assert.strictEqual(yield* run(page), "Your program stopped.")
        assert.include(yield* textOf(page, ".reason"), "On n0, line 1: This loop never came to an end")
        yield* write(page, "const one = 1\n\nnonsense()")
        assert.strictEqual(yield* run(page), "Your program stopped.")
        assert.match(yield* textOf(page, ".reason"), /On n0, line 3: ReferenceError: nonsense is not defined/)

        // An error in a handler ends nothing, and is still the reason.
        yield* write(page, programOf("echo", "({ echo: body.echo })"))
        assert.strictEqual(yield* run(page), "No echo succeeded.")
        assert.match(yield* textOf(page, ".reason"), /In line 4: ReferenceError: body is not defined/)
      }).pipe(Effect.scoped)
    )

    it.effect("marks the line of an error until the program is run again", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("1")
        const marks = Effect.promise(() => page.locator(".cm-lintRange-error").count())
        yield* write(page, `${programOf("echo", "({ echo })", "src, { echo }")}\nnod`)
        yield* run(page)
        assert.strictEqual(yield* marks, 1)
        yield* Effect.promise(() => page.locator(".cm-content").press("Control+End"))
        yield* Effect.promise(() => page.keyboard.type("e"))
        assert.strictEqual(yield* run(page), "Every word came back.")
        assert.strictEqual(yield* marks, 0)
      }).pipe(Effect.scoped)
    )

    it.effect("explains beginners' mistakes in JavaScript terms", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("1")
        const echo = programOf("echo", "(console.log(echo), { echo })", "src, { echo }")
        yield* write(page, echo)
        yield* run(page)
        assert.match(yield* textOf(page, ".reason"), /line 4: console\.log .*console\.error/)

        yield* write(page, echo.replace("node.run()", ""))
        yield* run(page)
        assert.match(yield* textOf(page, ".reason"), /node\.run\(\) is missing/)
      }).pipe(Effect.scoped)
    )

    it.effect("stops at an uncaught error, even in a promise, and names its line", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("1")
        yield* write(
          page,
          `${programOf("echo", "(later(), { echo })", "src, { echo }")}
async function later() {
  throw new Error("oops")
}`
        )
        assert.strictEqual(yield* run(page), "Your program stopped.")
        assert.match(yield* textOf(page, ".reason"), /In line 7: Error: oops/)

        yield* write(page, programOf("echo", "(Promise.reject(Object.create(null)), { echo })", "src, { echo }"))
        assert.strictEqual(yield* run(page), "Your program stopped.")
        assert.include(yield* textOf(page, ".reason"), "Thrown: [Object: null prototype] {}")

        yield* write(page, programOf("echo", '(node.call("n0", { type: "news" }), { echo })', "src, { echo }"))
        assert.strictEqual(yield* run(page), "Your program stopped.")
        assert.match(yield* textOf(page, ".reason"), /In line 4: Error: news is not supported\. .*Is “await” missing\?/)
      }).pipe(Effect.scoped)
    )

    it.effect.each([
      ["JSON.isRawJSON", "delete JSON.isRawJSON"],
      ["light-dark()", 'CSS.supports = (...parts) => !parts.join().includes("light-dark")']
    ])("says at once that a browser without %s is too old, and blames no program", ([, removal]) =>
      Effect.gen(function* () {
        const { page } = yield* open("about:blank")
        yield* Effect.promise(() => page.addInitScript(removal!))
        yield* goTo(page, "1")
        assert.strictEqual((yield* textOf(page, "h2")).trim(), "This browser is too old.")
        assert.include(yield* textOf(page, ".reason"), "Chrome 123, Firefox 135 or Safari 18.4")
        yield* write(page, "nonsense()")
        yield* Effect.promise(() => page.locator("#run").click())
        yield* Effect.promise(() => page.locator(".cm-lintRange-error").waitFor())
        assert.strictEqual((yield* textOf(page, "h2")).trim(), "This browser is too old.")
      }).pipe(Effect.scoped)
    )

    it.effect("says that a browser is too old even if the page's script fails in it", () =>
      Effect.gen(function* () {
        const { page } = yield* open("about:blank")
        const site = yield* Site
        yield* Effect.promise(() =>
          page.addInitScript("delete JSON.isRawJSON; delete Element.prototype.replaceChildren")
        )
        yield* Effect.promise(() => page.goto(`file://${site}/workshop.html`))
        assert.match(yield* textOf(page, "main"), /^This browser is too old\. The workshop needs /)
      }).pipe(Effect.scoped)
    )

    it.effect.each(["Control+Enter", "Meta+Enter"])("runs the program on a Mac with %s", (keys) =>
      Effect.gen(function* () {
        const { page } = yield* open("about:blank")
        yield* Effect.promise(() =>
          page.addInitScript('Object.defineProperty(navigator, "platform", { value: "MacIntel" })')
        )
        yield* goTo(page, "1")
        yield* Effect.promise(() => page.locator(".cm-content").press(keys))
        assert.notInclude(yield* textOf(page, "h2"), "It knows nothing yet.")
      }).pipe(Effect.scoped)
    )

    it.effect("tests a program in WebAssembly that is dropped on it, or says in a line why it cannot", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("1")
        const drop = (name: string, bytes: ReadonlyArray<number>) =>
          Effect.promise(async () => {
            const file = await page.evaluateHandle(`(() => {
                const transfer = new DataTransfer()
                transfer.items.add(new File([new Uint8Array(${JSON.stringify(bytes)})], "${name}"))
                return transfer
              })()`)
            await page.dispatchEvent("main", "drop", { dataTransfer: file })
            await page.locator(".note", { hasText: name }).waitFor()
            await page.locator("h2", { hasNotText: /Running|yet/ }).waitFor()
            return (await page.locator(".watch").innerText()).trim()
          })
        const echo = [...readFileSync("workbench/test/fixtures/guests/echo.wasm")]
        assert.match(yield* drop("echo.wasm", echo), /^Every word came back\./)

        const magic = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0]
        // A module that imports the function "x" of "env".
        const foreign = [...magic, 1, 4, 1, 0x60, 0, 0, 2, 9, 1, 3, 0x65, 0x6e, 0x76, 1, 0x78, 0, 0]
        for (const [name, bytes, problem] of [
          ["page.wasm", [...Buffer.from("<!doctype html>")], /is not WebAssembly.*GOOS=wasip1/],
          ["node", [0x7f, 0x45, 0x4c, 0x46, 0, 1], /is not WebAssembly.*GOOS=wasip1/],
          ["game.wasm", foreign, /needs env\.x, expected a program for wasi_snapshot_preview1/],
          ["library.wasm", magic, /has no _start, expected a program/]
        ] as const) {
          assert.match(yield* drop(name, bytes), problem, name)
          assert.notInclude((yield* textOf(page, ".reason")).trim(), "\n")
        }

        // Without a pointer, the same file can be chosen.
        yield* Effect.promise(() =>
          page.locator("input[type=file]").setInputFiles("workbench/test/fixtures/guests/echo.wasm")
        )
        yield* Effect.promise(() => page.getByText("Every word came back.").waitFor())
      }).pipe(Effect.scoped)
    )

    it.effect("stops nodes that send messages endlessly, and names messages that have no handler", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("3b")
        yield* write(
          page,
          programOf("broadcast", "node.ids.forEach((id) => node.send(id, { ...body, msg_id: 0 }))", "src, body")
        )
        assert.strictEqual(yield* run(page), "The nodes never stop sending.")
        assert.match(yield* textOf(page, ".reason"), /messages between servers were the same: .*"type":"broadcast"/)

        yield* write(page, programOf("broadcast", 'void node.send("n0", { type: "news" })'))
        yield* run(page)
        assert.include(yield* textOf(page, ".reason"), 'node.on("news", …) is missing')

        // Clients cannot read the reply to their request either.
        yield* goTo(page, "5a")
        yield* write(page, programOf("send", "({ offset: 0 })"))
        yield* run(page)
        assert.match(yield* textOf(page, ".reason"), /node\.on\("(poll|list_committed_offsets)", …\) is missing/)
      }).pipe(Effect.scoped)
    )

    it.effect("notes beside a valid verdict that the nodes never met", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("2")
        const answer = '(node.id === "n1" && node.send("n0", { type: "news" }), { id: [node.id, src, body.msg_id] })'
        yield* write(page, programOf("generate", answer, "src, body"))
        assert.strictEqual(yield* run(page), "No id twice.")
        assert.match(yield* textOf(page, ".reason"), /^Note: No message between nodes arrived .* handles news\./)
      }).pipe(Effect.scoped)
    )

    it.effect("keeps the hint in sight for a large cluster, and beside a long log", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("3d")
        yield* Effect.promise(() => page.setViewportSize({ width: 1440, height: 900 }))
        yield* run(page)
        const bottom = yield* Effect.promise(() =>
          page.locator(".question").evaluate((element) => element.getBoundingClientRect().bottom)
        )
        assert.isAtMost(bottom, 900)

        yield* goTo(page, "3a")
        yield* write(page, programOf("broadcast", 'console.error("long ".repeat(100))'))
        yield* run(page)
        yield* Effect.promise(() => page.locator(".log summary").click())
        const overflow = yield* Effect.promise(() =>
          page.locator(".watch").evaluate((element) => element.scrollWidth - element.clientWidth)
        )
        assert.strictEqual(overflow, 0)
      }).pipe(Effect.scoped)
    )

    it.effect("has an editor of 80 columns at a width of 1280 px", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("1")
        yield* write(page, `//\n${"// 80".padEnd(80, ".")}`)
        for (const height of [720, 1000]) {
          yield* Effect.promise(() => page.setViewportSize({ width: 1280, height }))
          const heights = page.locator(".cm-line").evaluateAll((lines) => lines.map((line) => line.clientHeight))
          const [short, long] = yield* Effect.promise(() => heights)
          assert.strictEqual(long, short)
        }
      }).pipe(Effect.scoped)
    )

    it.effect("shows on a small laptop the reason, the step that decided, and its line in the editor", () =>
      Effect.gen(function* () {
        // Visitors who allow motion get the verdict without a film, too.
        const { page } = yield* open("about:blank")
        yield* Effect.promise(() => page.setViewportSize({ width: 1366, height: 640 }))
        yield* goTo(page, "3c")
        assert.strictEqual(yield* run(page), yield* expected(page, findings["3c"]!))
        assert.strictEqual(yield* Effect.promise(() => page.locator(".traffic").count()), 0)
        assert.match(yield* textOf(page, ".strip .is-open"), /LOST.*tell \[\d+\].*seen =\s\{\}/s)
        assert.include(yield* textOf(page, ".cm-sent"), "node.send(to,")
        for (const selector of ["#run", ".cm-sent", ".reason", ".strip .is-open", ".help"]) {
          const { height, y } = (yield* Effect.promise(() => page.locator(selector).boundingBox()))!
          assert.isTrue(y >= 0 && y + height <= 640, selector)
        }

        yield* Effect.promise(() => page.locator(".strip li", { hasText: "broadcast" }).first().click())
        assert.include(yield* textOf(page, ".cm-handled"), 'node.on("broadcast"')
        yield* Effect.promise(() => page.keyboard.press("ArrowDown"))
        // The focus moves once the row is drawn.
        yield* Effect.promise(() => page.locator(".strip :focus", { hasText: "LOST" }).waitFor())

        // Hints about one failure take no room from the steps of the next.
        yield* showWay(page)
        yield* Effect.promise(() => page.getByText("Back to mine").click())
        yield* Effect.promise(() => page.locator(".hint").first().waitFor())
        yield* run(page)
        assert.strictEqual(yield* Effect.promise(() => page.locator(".hint").count()), 0)
      }).pipe(Effect.scoped)
    )

    it.effect("draws the store before a run, colours the program, and cuts off no text of a step on a phone", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("4")
        assert.strictEqual(yield* Effect.promise(() => page.locator(".stage .store").textContent()), "seq-kv")
        yield* Effect.promise(() => page.getByLabel("Cut the link between n1 and n2").waitFor())
        // The editor is filled after the first paint, and parses in slices of time, so the last line is coloured last.
        yield* Effect.promise(() => page.locator(".cm-line", { hasText: "node.run()" }).locator("span").waitFor())
        const colours = yield* Effect.promise(() =>
          page.evaluate<number>(
            `new Set([...document.querySelectorAll(".cm-line span")].map((each) => getComputedStyle(each).color)).size`
          )
        )
        assert.isAtLeast(colours, 4)

        yield* Effect.promise(() => page.setViewportSize({ width: 390, height: 760 }))
        yield* goTo(page, "3c")
        yield* run(page)
        assert.match(yield* textOf(page, ".strip .is-wrong"), /read\s+⇒ \[\]/)
        const cutOff = yield* Effect.promise(() =>
          page.evaluate<ReadonlyArray<string>>(`[...document.querySelectorAll(".strip .beside > *")].flatMap((each) => {
              const { left, right } = each.getBoundingClientRect()
              return left < 0 || right > 390 || each.scrollWidth > each.clientWidth + 1 ? each.textContent : []
            })`)
        )
        assert.deepStrictEqual(cutOff, [])
      }).pipe(Effect.scoped)
    )

    it.effect("gives a new program the whole test, and no pass for the few operations that broke another", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("5b")
        const operations = JSON.stringify([{ time: 0, client: 0, f: "send", value: [["send", "9", 1]] }])
        yield* goTo(page, `5b&${new URLSearchParams({ operations, "node-count": "1" }).toString()}`)
        yield* Effect.promise(() => page.getByText("But this was not the test of the challenge.").waitFor())
        assert.strictEqual(yield* Effect.promise(() => page.getByRole("link", { name: /^Next/ }).count()), 0)
        assert.match(
          yield* Effect.promise(async () => (await page.locator(".command").textContent())!),
          /--bin \S+node\.mjs/
        )
        yield* write(page, `// Mine.\n${readFileSync("workbench/pages/apps/workshop/nodes/log.mjs", "utf8")}`)
        assert.strictEqual(yield* run(page), findings["5b"])
      }).pipe(Effect.scoped)
    )

    it.effect("shares programs and passes between two tabs", () =>
      Effect.gen(function* () {
        const { page: blank } = yield* open("about:blank")
        const context = yield* Effect.promise(() => blank.context().browser()!.newContext())
        const [one, other] = yield* Effect.promise(() => Promise.all([context.newPage(), context.newPage()]))
        yield* goTo(one, "1")
        yield* goTo(other, "1")
        yield* write(one, "// The first.")
        yield* write(other, readFileSync("workbench/pages/apps/workshop/nodes/echo.mjs", "utf8"))
        yield* Effect.promise(() => one.locator(".cm-content", { hasText: "return { echo }" }).waitFor())
        yield* run(other)
        yield* Effect.promise(() => one.locator(".route .is-done").waitFor())
      }).pipe(Effect.scoped)
    )

    it.effect("cuts a link or crashes a node on a click, and can undo it", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("3b")
        const headline = () => Effect.promise(() => page.locator("h2", { hasText: /know|Nobody/ }).innerText())
        const click = (name: RegExp) => Effect.promise(() => page.getByRole("button", { name }).first().click())
        yield* write(page, readFileSync("workbench/pages/apps/workshop/nodes/flood.mjs", "utf8"))
        assert.strictEqual(yield* run(page), "All five know.")
        for (const [target, step] of [
          [/^Cut the link between n1 and n2$/, /is cut off from/],
          [/^Crash n1$/, /n1 crashes/]
        ] as const) {
          yield* click(target)
          yield* Effect.promise(() => page.locator(".strip", { hasText: step }).waitFor())
          assert.match(yield* headline(), /don’t|doesn’t/)
          yield* click(/^Take back/)
          yield* Effect.promise(() => page.getByText("All five know.").waitFor())
        }
      }).pipe(Effect.scoped)
    )

    it.effect("says why a cut did no harm, and shows the film of that run on a phone", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("3c&interventions=5+cut+n1+n2")
        yield* Effect.promise(() => page.setViewportSize({ width: 390, height: 760 }))
        yield* write(page, readFileSync("workbench/pages/apps/workshop/nodes/gossip.mjs", "utf8"))
        assert.strictEqual(yield* run(page), "All five know.")
        assert.include(yield* textOf(page, ".reason"), "Every cut heals")
        yield* Effect.promise(() => page.getByText("The whole run").click())
        yield* Effect.promise(() => page.getByLabel("Next message").waitFor())
        yield* Effect.promise(() =>
          page.evaluate("new Promise((drawn) => requestAnimationFrame(() => setTimeout(drawn)))")
        )
        const { height, y } = (yield* Effect.promise(() => page.locator(".cluster").boundingBox()))!
        assert.isTrue(y >= 0 && y + height <= 760)
      }).pipe(Effect.scoped)
    )

    it.effect("keeps the visitor's programs while it shows other programs, and tests the program on screen", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("3b")
        const click = (name: RegExp) => Effect.promise(() => page.getByRole("button", { name }).first().click())
        const shown = Effect.promise(async () => (await page.locator(".cm-content").innerText()).replaceAll("\n", ""))
        yield* run(page)
        yield* showWay(page)
        yield* click(/^The whole run$/)
        yield* click(/^Cut the link between n1 and n2$/)
        yield* Effect.promise(() => page.getByRole("button", { name: "Stop" }).waitFor({ state: "hidden" }))
        yield* click(/^To the verdict$/)
        yield* Effect.promise(() => page.locator(".strip", { hasText: /LOST.*tell/ }).waitFor())

        // A challenge begins with the program that has passed the one before, even if it was looked at earlier.
        yield* goTo(page, "3a")
        const own = "// My own.\n" + readFileSync("workbench/pages/apps/workshop/nodes/remember.mjs", "utf8")
        yield* write(page, own)
        yield* run(page)
        yield* Effect.promise(() => page.getByText("Next: Five nodes").click())
        yield* Effect.promise(() => page.locator("h1", { hasText: "Five nodes" }).waitFor())
        assert.match(yield* shown, /^\/\/ My own\./)

        yield* Effect.promise(() => page.getByText("Save, share, begin again").click())
        yield* click(/^Make a link$/)
        yield* Effect.promise(() => page.waitForURL(/code=/))
        const link = new URL(page.url()).hash.slice(1)
        yield* write(page, "// Mine.")
        yield* goTo(page, "1")
        yield* goTo(page, link)
        // A program in a link is unpacked after the page is drawn.
        yield* Effect.promise(() => page.locator(".cm-content", { hasText: "// My own." }).waitFor())
        yield* write(page, "// Theirs, changed.")
        yield* Effect.promise(() => page.waitForURL(/draft=/))
        yield* Effect.promise(() => page.reload())
        yield* Effect.promise(() => page.locator(".cm-content", { hasText: "//" }).waitFor())
        assert.strictEqual(yield* shown, "// Theirs, changed.")
        yield* Effect.promise(() => page.getByText("Back to your own").click())
        yield* Effect.promise(() => page.locator(".cm-content", { hasText: "// Mine." }).waitFor())
      }).pipe(Effect.scoped)
    )

    it.effect("keeps a separate undo history per challenge, and keeps programs even without storage", () =>
      Effect.gen(function* () {
        const { page } = yield* open("about:blank")
        yield* Effect.promise(() =>
          page.addInitScript(`Object.defineProperty(globalThis, "localStorage", { get() { throw new Error("none") } })`)
        )
        const shown = Effect.promise(() => page.locator(".cm-content").innerText())
        yield* goTo(page, "1")
        yield* write(page, "// The first.")
        yield* goTo(page, "2")
        const before = yield* shown
        yield* Effect.promise(() => page.locator(".cm-content").press("Control+z"))
        assert.strictEqual(yield* shown, before)
        yield* write(page, "// The second.")
        yield* goTo(page, "1")
        assert.strictEqual(yield* shown, "// The first.")
        yield* Effect.promise(() => page.locator(".cm-content").press("Control+z"))
        assert.match(yield* shown, /^import/)
        yield* goTo(page, "2")
        assert.strictEqual(yield* shown, "// The second.")
      }).pipe(Effect.scoped)
    )

    it.effect("scrolls to the latest change on a phone: the verdict, the program or the next task", () =>
      Effect.gen(function* () {
        const { page: desktop } = yield* open("about:blank")
        const phone = { viewport: { width: 390, height: 760 }, isMobile: true, hasTouch: true }
        const page = yield* Effect.promise(() => desktop.context().browser()!.newPage(phone))
        /** Waits until the page has scrolled to something. */
        const see = (selector: string) =>
          Effect.promise(() =>
            page.waitForFunction(`(() => {
                const { left, right, top } = document.querySelector("${selector}").getBoundingClientRect()
                return left >= 0 && right <= 391 && top >= 0 && top < 400
              })()`)
          )
        yield* goTo(page, "6b")
        yield* see(".route [aria-current]")
        yield* run(page)
        yield* see("h2")
        yield* showWay(page)
        yield* see(".editor")
        yield* run(page)
        yield* see("h2")
        yield* Effect.promise(() => page.getByRole("link", { name: /^Next/ }).click())
        yield* Effect.promise(() => page.locator("h1", { hasText: tasks["6c"]!.title }).waitFor())
        yield* see("h1")
        yield* see(".route [aria-current]")
      }).pipe(Effect.scoped)
    )

    it.effect("leads from the editor through the verdict to the next task by keyboard alone", () =>
      Effect.gen(function* () {
        const { page } = yield* openWorkshop("3b")
        yield* write(page, readFileSync("workbench/pages/apps/workshop/nodes/flood.mjs", "utf8"))
        const press = (key: string) =>
          Effect.promise(async () => {
            await page.keyboard.press(key)
            const focused = page.locator(":focus")
            return (await focused.getAttribute("aria-label")) ?? (await focused.innerText())
          })
        yield* press("Control+Enter")
        yield* Effect.promise(() => page.getByText("All five know.").waitFor())
        const stops: Array<string> = []
        while (stops.at(-1)?.startsWith("Next") !== true && stops.length < 50) {
          stops.push(yield* press("Tab"))
        }
        // All links and nodes are one tab stop, within which the arrow keys move.
        assert.strictEqual(stops.filter((stop) => /^(Cut|Crash)/.test(stop)).length, 1)
        yield* press("Enter")
        yield* Effect.promise(() => page.locator("h1:focus", { hasText: tasks["3c"]!.title }).waitFor())
        while (!(yield* press("Tab")).startsWith("Cut")) {
          // The cluster comes after the editor.
        }
        assert.match(yield* press("ArrowLeft"), /^Crash n4$/)
      }).pipe(Effect.scoped)
    )

    it.effect("shows a program that comes with a link, and runs it only when asked, without a network", () =>
      Effect.gen(function* () {
        let requests = 0
        const server = createServer((_, response) => {
          requests += 1
          response.end()
        })
        yield* Effect.acquireRelease(
          Effect.promise(() => new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve))),
          () => Effect.sync(() => server.close())
        )
        const { port } = server.address() as AddressInfo
        const { page } = yield* openWorkshop("1")
        yield* write(page, `await Function("return this")().fetch("http://127.0.0.1:${port}/")`)
        yield* Effect.promise(() => page.getByText("Save, share, begin again").click())
        yield* Effect.promise(() => page.getByRole("button", { name: "Make a link" }).click())
        yield* Effect.promise(() => page.waitForURL(/code=/))
        const other = yield* open(page.url())
        yield* Effect.promise(() => other.page.getByText("This program came with the link.").waitFor())
        assert.strictEqual((yield* textOf(other.page, "h2")).trim(), "It knows nothing yet.")
        assert.strictEqual(yield* run(other.page), "Your program stopped.")
        assert.strictEqual(requests, 0)
      }).pipe(Effect.scoped)
    )
  })
})
