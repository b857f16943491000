import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, layer } from "@effect/vitest"
import { Effect, FileSystem, Layer, Stream } from "effect"
import { ChildProcess } from "effect/process"
import { join } from "node:path"
import type { Page } from "playwright-core"
import { inject } from "vitest"
import * as LineFile from "../../../../stored-runs/LineFile.ts"
import { browserPath, open, sharedBrowser } from "../../../support/pages/Browser.ts"

/** Runs a test with the built program, and opens its page from the disk. */
const openReport = Effect.fnUntraced(function* (args: ReadonlyArray<string>) {
  const fileSystem = yield* FileSystem.FileSystem
  const out = yield* fileSystem.makeTempDirectoryScoped()
  const run = yield* ChildProcess.make("node", [inject("executable"), "test", ...args, "--out", out], {
    stdout: "ignore"
  })
  yield* run.exitCode
  /** The bodies of the run's messages, from its file. */
  const messages = LineFile.read(join(out, "latest", "messages.jsonl")).pipe(
    Stream.decodeText(),
    Stream.splitLines,
    Stream.map((line) => JSON.parse(line)),
    Stream.filter(({ event }) => event === "send"),
    Stream.map(({ message }) => JSON.stringify(message.body)),
    Stream.runCollect
  )
  return { ...(yield* open(`file://${join(out, "latest", "report.html")}`)), messages }
})

const textOf = (page: Page, selector: string) => Effect.promise(() => page.locator(selector).first().innerText())

const unfold = (page: Page, title: string) =>
  Effect.promise(() => page.locator(".fold > summary", { hasText: title }).first().click())

/** Unfolds the diagram, and waits for its second drawing: the first is made before the width is measured. */
const unfoldDiagram = Effect.fnUntraced(function* (page: Page) {
  yield* unfold(page, "network")
  yield* Effect.promise(() =>
    page.waitForFunction(`[...document.querySelectorAll(".diagram canvas")].some(
      ({ parentElement, width }) => width === parentElement.clientWidth
    )`)
  )
})

/** The labels that cover a wire other than that of their own server. */
const crossingLabels = `[...document.querySelectorAll(".strip li .beside > *")].flatMap((label) => {
  const { left, right } = label.getBoundingClientRect()
  const covered = [...label.closest(".lanes").querySelectorAll(".wires i")]
    .map((wire) => wire.getBoundingClientRect())
    .filter(({ width, x }) => left < x + width / 2 && x + width / 2 < right)
  return covered.length > (label.parentElement.role === "group" ? 1 : 0) ? label.textContent : []
})`

const services = Layer.merge(sharedBrowser, NodeServices.layer)

describe.skipIf(browserPath === undefined)("the report page", () => {
  layer(services, { excludeTestServices: true })((it) => {
    it.effect("shows the path of a value that a partition blocked, and its messages in the diagram", () =>
      Effect.gen(function* () {
        const { complaints, page } = yield* openReport("3b --strategy flood --nemesis partition --seed 0".split(" "))
        // The smallest run comes first, and the headline counts the nodes of the run that is drawn.
        const lanes = Effect.promise(() => page.locator(".proof .names b").count())
        assert.match(yield* textOf(page, ".proof .title"), /^The smallest .* 2 nodes, 1 operation and 1 fault/)
        assert.match(yield* textOf(page, "h1"), /^One knows\.\s+One doesn’t\.$/)
        assert.strictEqual(yield* lanes, 2)
        yield* Effect.promise(() => page.getByRole("button", { name: "Show the whole run" }).click())
        assert.match(yield* textOf(page, ".proof .lead"), /^The value 0 was acknowledged/)
        assert.match(yield* textOf(page, "h1"), /^Two know\.\s+Three don’t\.$/)
        assert.strictEqual(yield* lanes, 5)
        assert.deepStrictEqual(yield* Effect.promise(() => page.evaluate(crossingLabels)), [])
        assert.strictEqual(yield* textOf(page, ".proof .is-decisive strong"), "LOST:")
        assert.match(yield* textOf(page, ".proof .is-bad"), /n0 → n3\s+LOST: the link is cut\s+tell \[0\]/)
        assert.match(yield* textOf(page, ".figures"), /requests were answered\s+All 199/)

        // The lower part is folded, and a proof unfolds the diagram.
        assert.strictEqual(yield* Effect.promise(() => page.locator(".fold[open]").count()), 0)
        yield* unfold(page, "lost")
        const life = yield* textOf(page, ".life")
        assert.match(life, /c10 → n0\s+0 ms\s+\{"message":0/)
        assert.match(life, /n0 → n3\s+✕ did not arrive: n0 was cut off from n3/)
        yield* Effect.promise(() => page.getByText("Show in the diagram").first().click())
        yield* unfold(page, "Over time")

        // Messages are copied even without the Clipboard API, which a page from another machine lacks.
        yield* Effect.promise(() =>
          page.evaluate(`
          Object.defineProperty(navigator, "clipboard", { value: undefined })
          addEventListener("copy", ({ clipboardData }) => (globalThis.copied = clipboardData.getData("text/plain")))
        `)
        )
        yield* Effect.promise(() => page.getByText("Copy as Mermaid").first().click())
        yield* Effect.promise(() => page.getByText("Copied").first().waitFor())
        assert.match(yield* Effect.promise(() => page.evaluate<string>("globalThis.copied")), /^sequenceDiagram/)

        // The keyboard alone moves through the messages, each with its reply.
        yield* Effect.promise(() => page.locator(".diagram canvas").press("."))
        assert.match(yield* textOf(page, ".picked"), /c10 → n0.*"message":0/s)
        yield* Effect.promise(() => page.locator(".diagram canvas").press("."))
        assert.match(yield* textOf(page, ".picked"), /n0 → n3.*"values":\[0\]/s)

        // The message that was lost is found by its value, and read by pointing at it.
        yield* Effect.promise(() => page.locator("input[type=search]").fill("=0"))
        assert.match(yield* textOf(page, "[role=status]"), /^\d+ of \d+ messages$/)
        const canvas = page.locator(".diagram canvas")
        const picture = Effect.promise(() => canvas.screenshot())
        const before = yield* picture
        yield* Effect.promise(() => canvas.press("+"))
        assert.notDeepEqual(yield* picture, before)

        // A search moves the picture to its first message, marks them all below it, and goes to the next one.
        const window = Effect.promise(() => page.locator(".scrubber .window").getAttribute("style"))
        /** Waits until the picture shows another period. */
        const changed = (before: string | null) =>
          Effect.promise(() =>
            page.locator(`.scrubber .window:not([style="${before}"])`).waitFor({ state: "attached" })
          )
        const there = yield* window
        yield* Effect.promise(() => page.locator("input[type=search]").fill("=90"))
        yield* changed(there)
        assert.match((yield* Effect.promise(() => page.locator(".scrubber .found").getAttribute("d")))!, /^M\d+ 0v24/)
        yield* Effect.promise(() => page.getByRole("button", { name: "Next message" }).click())
        assert.match(yield* textOf(page, ".picked"), /\b90\b/)

        // The wheel scrolls the page, and zooms with Ctrl.
        const top = Effect.promise(() => page.evaluate<number>("scrollY"))
        const [unscrolled, unzoomed] = [yield* top, yield* window]
        yield* Effect.promise(() => canvas.hover())
        yield* Effect.promise(() => page.mouse.wheel(0, 40))
        yield* Effect.promise(() => page.waitForFunction(`scrollY !== ${unscrolled}`))
        assert.strictEqual(yield* window, unzoomed)
        yield* Effect.promise(() => page.keyboard.down("Control"))
        yield* Effect.promise(() => page.mouse.wheel(0, 40))
        yield* Effect.promise(() => page.keyboard.up("Control"))
        yield* changed(unzoomed)

        // Every lost message ends in a cross, selected or not, so no information depends on colour alone.
        yield* Effect.promise(() =>
          page.evaluate(`
          globalThis.crosses = 0
          const { lineTo, moveTo } = Path2D.prototype
          let from = 0
          Path2D.prototype.moveTo = function (x, y) {
            from = y
            moveTo.call(this, x, y)
          }
          Path2D.prototype.lineTo = function (x, y) {
            globalThis.crosses += Math.abs(Math.abs(y - from) - 6) < 0.001 ? 0.5 : 0
            lineTo.call(this, x, y)
          }
        `)
        )
        yield* Effect.promise(() => canvas.press("0"))
        yield* Effect.promise(() => page.waitForFunction("globalThis.crosses > 100"))

        // Legends name the lines, and the time only while the pointer is in a chart.
        assert.match(yield* textOf(page, ".u-legend"), /^\s*ok\s*failed or unknown/)

        // The smallest run that loses a value is a page away.
        yield* Effect.promise(() => page.getByText("its report").click())
        yield* Effect.promise(() => page.waitForURL(/smallest/))
        yield* unfoldDiagram(page)
        assert.match(yield* textOf(page, "[role=status]"), /^\d\d messages$/)
        assert.deepStrictEqual(complaints, [])
      })
    )

    it.effect("shows in the smallest run of a program its variables, and the line that sent the lost message", () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const folder = yield* fileSystem.makeTempDirectoryScoped()
        yield* fileSystem.copyFile("workbench/pages/apps/workshop/nodes/flood.mjs", join(folder, "node.mjs"))
        yield* fileSystem.copyFile(
          "workbench/cli/commands/init/templates/js/maelstrom.mjs",
          join(folder, "maelstrom.mjs")
        )
        const flags = ["--simulated", "--node-count", "2", "--time-limit", "1", "--interventions", "0 cut n0 n1"]
        const { complaints, page } = yield* openReport(["3b", "--bin", join(folder, "node.mjs"), ...flags])
        assert.match(yield* textOf(page, ".is-open"), /LOST.*seen =\s\{\}.*node\.mjs, line 26\): node\.send\(/s)
        assert.deepStrictEqual(complaints, [])
      })
    )

    it.effect(
      "marks the final reads, shows whole commands, and explains its shading, and gives lost values no latency",
      () =>
        Effect.gen(function* () {
          const { complaints, page } = yield* openReport("3b --strategy flood --nemesis partition --rate 30".split(" "))
          yield* Effect.promise(() => page.setViewportSize({ width: 1280, height: 800 }))
          assert.match(yield* textOf(page, ".settings"), /Flags --rate 30 --nemesis partition$/)
          assert.match(yield* textOf(page, ".strip li:has(.after)"), /^After the operations.*read/s)
          const isWhole = page
            .locator(".command code")
            .first()
            .evaluate((code) => code.scrollWidth <= code.clientWidth)
          assert.isTrue(yield* Effect.promise(() => isWhole))
          yield* unfold(page, "Over time")
          assert.match(yield* textOf(page, ".shading"), /a fault was in force: partition\.$/)
          assert.notInclude(yield* textOf(page, "main"), "was in every answer")
          assert.deepStrictEqual(complaints, [])
        })
    )

    it.effect.each([
      { test: "6b", text: '"type":"replicate' },
      { test: "5a", text: '"type":"poll_ok"' }
    ])("finds every message of $test that has the text $text, and links the longest to its request", ({ test, text }) =>
      Effect.gen(function* () {
        const { complaints, messages, page } = yield* openReport([test])
        const expected = (yield* messages).filter((body) => body.includes(text))
        assert.isAbove(expected.filter((body) => body.indexOf(text) > 400).length, 10)
        yield* unfoldDiagram(page)
        const search = page.getByLabel("Search messages")
        yield* Effect.promise(() => search.fill(text))
        assert.match(yield* textOf(page, ".bar [role=status]"), new RegExp(`^${expected.length} of `))
        assert.strictEqual(yield* Effect.promise(() => page.locator(".incomplete").count()), 0)

        const replies = (yield* messages).filter((body) => body.includes("in_reply_to"))
        const longest = replies.reduce((one, other) => (other.length > one.length ? other : one))
        yield* Effect.promise(() => search.fill(longest.slice(-100)).then(() => search.press("Enter")))
        assert.strictEqual(yield* textOf(page, ".picked pre"), longest)
        assert.strictEqual(yield* Effect.promise(() => page.locator(".exchanged").count()), 2)
        assert.deepStrictEqual(complaints, [])
      })
    )

    it.effect.each(["--rate 100 --time-limit 2", "--strict --time-limit 2"])(
      "lists the flags %s, and no others",
      (flags) =>
        Effect.gen(function* () {
          const test = flags.includes("--rate") ? "3d --strategy hub-1000" : "4"
          const { page } = yield* openReport(`${test} ${flags}`.split(" "))
          assert.strictEqual((yield* textOf(page, ".settings")).split("Flags ")[1], flags)
        })
    )

    it.effect("finds and shows the messages of the set-up, and the messages of a party", () =>
      Effect.gen(function* () {
        const { page } = yield* openReport("4 --time-limit 2".split(" "))
        yield* unfoldDiagram(page)
        const search = page.getByLabel("Search messages")
        const firstFor = (text: string) =>
          Effect.promise(async () => {
            await search.fill(text)
            await search.press("Enter")
            return page.locator(".picked").innerText({ timeout: 30_000 })
          })
        assert.match(yield* firstFor("init"), /→ n0 sent at -.*"type":"init"/s)
        assert.match((yield* Effect.promise(() => page.locator(".scrubber .found").getAttribute("d")))!, /^M\d+ 0v24/)
        // The period that is shown begins with the set-up.
        assert.include(yield* Effect.promise(() => page.locator(".scrubber .window").getAttribute("style")), "left: 0%")
        assert.include(yield* firstFor("seq-kv"), "→ seq-kv")
        // The steps print bodies in this form.
        assert.include(yield* firstFor('key="n0"'), '"key":"n0"')
        assert.include(yield* firstFor("to={total: "), '"to":{"total":')
      })
    )

    it.effect("says at the search that a very large run lacks text, and still links a cut reply to its request", () =>
      Effect.gen(function* () {
        const { page } = yield* openReport("3a --rate 400 --time-limit 40".split(" "))
        yield* unfoldDiagram(page)
        assert.match(yield* textOf(page, ".bar + .incomplete"), /only part of the text of \d+ of the \d+ messages/)
        const search = page.getByLabel("Search messages")
        yield* Effect.promise(() => search.fill(" ... ").then(() => search.press("Enter")))
        assert.strictEqual(yield* Effect.promise(() => page.locator(".exchanged").count()), 2)
      })
    )

    it.effect("selects the message under a finger, which has not hovered over it", () =>
      Effect.gen(function* () {
        const { page } = yield* openReport(["1"])
        yield* unfoldDiagram(page)
        const canvas = page.locator(".diagram canvas")
        yield* Effect.promise(() => canvas.scrollIntoViewIfNeeded())
        const box = (yield* Effect.promise(() => canvas.boundingBox()))!
        const touch = yield* Effect.promise(() => page.context().newCDPSession(page))
        // The first message is at the left end of the lanes, between those of the clients and of the node.
        const touchPoints = [{ x: box.x + 78, y: box.y + 76 }]
        yield* Effect.promise(() => touch.send("Input.dispatchTouchEvent", { type: "touchStart", touchPoints }))
        yield* Effect.promise(() => touch.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] }))
        assert.match(yield* textOf(page, ".picked pre"), /"type":"(echo|init)/)
      })
    )

    it.effect("draws the transactions that depend on each other, and follows a request to its reply", () =>
      Effect.gen(function* () {
        const flags = "--strategy no-replication --consistency-models serializable --time-limit 1 --latency 10"
        const { complaints, page } = yield* openReport(["6c", ...flags.split(" ")])
        const ring = page.locator(".picture svg").first()
        const label = yield* Effect.promise(() => ring.getAttribute("aria-label"))
        assert.match(label!, /T1 before T2: rw, key \d+: \S+ → \d+\. T2 before T1: rw, key/)

        yield* unfoldDiagram(page)
        const canvas = page.locator(".diagram canvas")
        const { height, width } = (yield* Effect.promise(() => canvas.boundingBox()))!
        const find = Effect.gen(function* () {
          for (let x = 100; x < width; x += 4) {
            yield* Effect.promise(() => canvas.hover({ position: { x, y: height / 2 } }))
            if ((yield* Effect.promise(() => page.locator(".tip").count())) > 0) {
              return yield* Effect.promise(() => canvas.click({ position: { x, y: height / 2 } }))
            }
          }
        })
        yield* find
        assert.match(yield* textOf(page, ".chosen"), /"type":"txn",.*"type":"txn_ok"/s)
        assert.deepStrictEqual(complaints, [])
      })
    )

    it.effect("holds every message of a run of 27,000", () =>
      Effect.gen(function* () {
        const { complaints, page } = yield* openReport(["3d"])
        assert.notMatch(yield* textOf(page, "main"), /were lost|did not arrive/)
        yield* unfoldDiagram(page)
        assert.match(yield* textOf(page, "[role=status]"), /^2\d{4} messages$/)

        // To stay smooth, the diagram draws only some of the messages that overlap.
        yield* Effect.promise(() =>
          page.evaluate(`
          const [{ lineTo }, context] = [Path2D.prototype, document.querySelector(".diagram canvas").getContext("2d")]
          let lines = 0
          Path2D.prototype.lineTo = function (...point) {
            lines++
            lineTo.apply(this, point)
          }
          // One drawing of the messages lasts from save to restore. The charts draw lines too.
          const { restore, save } = context
          context.save = () => ((lines = 0), save.call(context))
          context.restore = () => ((globalThis.drawn = lines), restore.call(context))
        `)
        )
        yield* Effect.promise(() => page.locator(".diagram canvas").press("0"))
        yield* Effect.promise(() => page.waitForFunction("globalThis.drawn !== undefined"))
        const drawn = yield* Effect.promise(() => page.evaluate<number>("globalThis.drawn"))
        assert.isAbove(drawn, 3000)
        assert.isBelow(drawn, 6000)
        assert.deepStrictEqual(complaints, [])
      })
    )
  })
})
