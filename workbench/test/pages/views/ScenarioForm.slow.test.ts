/** Every field of the forms of `glomers serve` and of the workshop, filled key by key and by pasting. */
// oxlint-disable no-await-in-loop -- A user takes one step after another.
import { assert, describe, layer } from "@effect/vitest"
import { Effect, Layer } from "effect"
import type { Locator, Page } from "playwright-core"
import { fromCommand } from "../../../plan/Scenario.ts"
import { Bundle } from "../../support/cli/Bundle.ts"
import { serve } from "../../support/cli/commands/serve/serve.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import { browserPath, open } from "../../support/pages/Browser.ts"
import { Site, siteInBrowser } from "../../support/pages/Site.ts"

const runIt = (page: Page) => page.locator("form.test").getByRole("button", { name: "Run it" }).click()

const field = (page: Page, name: string) => page.locator("form.test").getByLabel(name, { exact: !name.endsWith(":") })

const menu = (page: Page, name: string) => page.getByRole("combobox", { name })

/** Each form opens with a challenge and flags. `submit` presses its button, and returns the flags of the test that runs. */
const forms = [
  {
    form: "glomers serve",
    open: Effect.fnUntraced(function* (challenge, flags) {
      const { url } = yield* serve(yield* temporaryDirectory)
      const words = Object.entries(flags).map(([name, text]) => `--${name} '${text}'`)
      const { page } = yield* open(`${url}/new?${new URLSearchParams({ command: [challenge, ...words].join(" ") })}`)
      // The form appears only when the page has the server's answer.
      yield* Effect.promise(() => page.locator("form.test").waitFor())
      return page
    }),
    submit: async (page) => {
      await runIt(page)
      return fromCommand(await page.locator(".live code").innerText()).flags
    },
    refusal: "[role=alert]"
  },
  {
    form: "the workshop",
    open: Effect.fnUntraced(function* (challenge, flags) {
      const hash = new URLSearchParams({ challenge, ...flags })
      const { page } = yield* open(`file://${yield* Site}/workshop.html#${hash}`)
      yield* Effect.promise(() => page.getByText("How it is tested").click())
      return page
    }),
    submit: async (page) => {
      const before = page.url()
      await runIt(page)
      await page.waitForURL((url) => url.href !== before)
      return fromCommand((await page.locator(".terminal code").textContent())!).flags
    },
    refusal: ".reason"
  }
]

const ways = [
  { way: "key by key", enter: (input: Locator, text: string) => input.pressSequentially(text) },
  {
    way: "by pasting",
    enter: async (input: Locator, text: string) => {
      await input.evaluate((_, text) => {
        const fill = (event) => [event.clipboardData.setData("text/plain", text), event.preventDefault()]
        document.addEventListener("copy", fill, { once: true })
        document.execCommand("copy")
      }, text)
      await input.press("Control+v")
    }
  }
]

/** Each text begins with the default of its field in challenge 3d, or with a number that is whole by itself. */
const texts = [
  ["Nodes", "node-count", "250"],
  ["Requests per second", "rate", "100.5"],
  ["Seconds", "time-limit", "20.05"],
  ["Latency, ms", "latency", "1000"],
  ["Seconds between faults", "nemesis-interval", "100"],
  ["Seed", "seed", "010"],
  ["Operations:", "operations", '[{"time":0,"client":0,"f":"read","value":null}]']
] as const

const shownIn = async (page: Page) => fromCommand(await page.locator("form.test .command").innerText())!.flags

describe.skipIf(browserPath === undefined)("the form of a test", () => {
  layer(Layer.provideMerge(Bundle.layer, siteInBrowser), { excludeTestServices: true, timeout: "5 minutes" })((it) => {
    const test = (name, { form, open }, challenge, flags, play) =>
      it.effect(`of ${form} ${name}`, () =>
        Effect.scoped(Effect.flatMap(open(challenge, flags), (page) => Effect.promise(() => play(page))))
      )

    for (const each of forms) {
      const { refusal, submit } = each
      for (const { enter, way } of ways) {
        const replace = async (input: Locator, text: string) => {
          await input.press("Control+a")
          await input.press("Delete")
          await enter(input, text)
          assert.strictEqual(await input.inputValue(), text)
        }

        test(`runs the texts that were entered ${way}`, each, "3d", { operations: "[]" }, async (page) => {
          page.setDefaultTimeout(30_000)
          for (const [label, , text] of texts) {
            await replace(field(page, label), text)
          }
          await replace(field(page, "Other flags"), "--loss 0.25 --interventions '1 cut n0 n1'")
          const typed = {
            ...Object.fromEntries(texts.map(([, name, text]) => [name, text])),
            loss: "0.25",
            interventions: "1 cut n0 n1"
          }
          assert.deepInclude(await shownIn(page), typed)
          const { seed, ...run } = await submit(page)
          assert.deepInclude({ ...run, seed: seed.padStart(3, "0") }, typed)
        })

        test(`refuses a number with another sign, entered ${way}`, each, "3b", {}, async (page) => {
          for (const text of ["1,5", "2s", "-5"]) {
            await replace(field(page, "Latency, ms"), text)
            await runIt(page)
            await page
              .locator(refusal, { hasText: /--latency/ })
              .filter({ hasText: text })
              .waitFor()
          }
        })
      }

      test("runs the choices of its menus and its ticks", each, "3b", {}, async (page) => {
        await menu(page, "Challenge").pressSequentially("3c")
        await menu(page, "Strategy").pressSequentially("simple")
        await menu(page, "Neighbours").pressSequentially("tree3")
        for (const name of ["partition", "crash", "pause", "Strict:"]) {
          await field(page, name).press("Space")
        }
        const strict = (await field(page, "Strict:").isChecked()) ? "true" : undefined
        const run = await submit(page)
        assert.deepInclude(run, { strategy: "simple", topology: "tree3" })
        assert.deepStrictEqual([run.nemesis.split(",").toSorted(), run.strict], [["crash", "pause"], strict])
      })

      test("keeps a default that was typed, also for another challenge", each, "3d", {}, async (page) => {
        await field(page, "Latency, ms").pressSequentially("100")
        assert.strictEqual(await field(page, "Latency, ms").inputValue(), "100")
        assert.strictEqual((await shownIn(page))["latency"], "100")
        await menu(page, "Challenge").selectOption("3b")
        assert.strictEqual((await shownIn(page))["latency"] ?? "", await field(page, "Latency, ms").inputValue())
      })

      test("passes on defaults that were typed or chosen", each, "3b", { nodes: "a,b,d" }, async (page) => {
        await field(page, "Nodes").fill("5")
        await field(page, "Seconds").fill("1")
        await menu(page, "Neighbours").selectOption("grid")
        assert.deepInclude(await submit(page), { nodes: "a,b,d", "node-count": "5", topology: "grid" })
      })

      test("refuses the default latency beside --search pct", each, "3d", { search: "pct" }, async (page) => {
        await field(page, "Latency, ms").fill("100")
        await runIt(page)
        await page.locator(refusal, { hasText: "expected it without --latency" }).waitFor({ timeout: 30_000 })
      })

      test("takes the default for a field that was emptied", each, "3d", { latency: "7" }, async (page) => {
        await field(page, "Latency, ms").clear()
        assert.notProperty(await submit(page), "latency")
      })

      const unlisted = { strategy: "hope", topology: "tree", nemesis: "kill, pause" }
      test("shows the values that its menus and ticks do not offer", each, "3b", unlisted, async (page) => {
        const ticked = await page.locator("form.test fieldset label:has(:checked)").allInnerTexts()
        const chosen = await Promise.all(["Strategy", "Neighbours"].map((name) => menu(page, name).inputValue()))
        assert.deepStrictEqual([...chosen, ...ticked.map((text) => text.trim())], ["hope", "tree", "pause", "kill"])
      })

      for (const [challenge, tick] of [
        ["3b", "partition"],
        ["3c", undefined]
      ]) {
        test(`runs the ticked fault of ${challenge} and a typed fault`, each, challenge, {}, async (page) => {
          await (tick && field(page, tick).check())
          await field(page, "Other flags").fill("--nemesis crash")
          assert.sameMembers((await submit(page)).nemesis.split(","), ["partition", "crash"])
        })
      }

      test("refuses a workload that the chosen strategy lacks", each, "3b", { strategy: "flood" }, async (page) => {
        await field(page, "Other flags").fill("-w kafka")
        await runIt(page)
        await page.locator(refusal, { hasText: "do not implement kafka" }).waitFor({ timeout: 30_000 })
      })

      test("refuses the flags that a page cannot obey", each, "3b", {}, async (page) => {
        for (const flags of ["--out elsewhere", "--watch", "--json", "--log-stderr"]) {
          await field(page, "Other flags").fill(flags)
          await runIt(page)
          const said = `${flags.split(" ")[0]} is for the command line`
          await page.locator(refusal, { hasText: said }).waitFor({ timeout: 30_000 })
        }
      })

      test("shows a refusal in a narrow window, and names the stray word", each, "3b", {}, async (page) => {
        await page.setViewportSize({ width: 360, height: 500 })
        await page.emulateMedia({ reducedMotion: "reduce" })
        await field(page, "Other flags").fill("--nemesis partition crash")
        await field(page, "Other flags").press("Enter")
        const shown = page.locator(refusal, { hasText: "expected one challenge" })
        await page.waitForFunction(
          (element) => element.getBoundingClientRect().top >= 0 && element.getBoundingClientRect().bottom <= 501,
          await shown.elementHandle(),
          { timeout: 30_000 }
        )
        assert.include(await shown.innerText(), "no flag takes the word crash")
      })
    }

    for (const [from, to] of [
      ["3b", "3c"],
      ["3c", "3d"]
    ]) {
      test(`forgets the choices that were taken back in ${from}`, forms[0], from, {}, async (page) => {
        for (const name of ["partition", "partition", "Strict:", "Strict:"]) {
          await field(page, name).click()
        }
        await menu(page, "Neighbours").selectOption("line")
        await menu(page, "Neighbours").selectOption("")
        await menu(page, "Challenge").selectOption(to)
        assert.deepStrictEqual(await shownIn(page), {})
      })
    }

    test("keeps a ticked fault across a challenge that has it anyway", forms[0], "3b", {}, async (page) => {
      await field(page, "partition").check()
      await menu(page, "Challenge").selectOption("3c")
      await menu(page, "Challenge").selectOption("3d")
      assert.deepStrictEqual(await shownIn(page), { nemesis: "partition" })
    })

    test("drops a refusal once the flags have changed", forms[0], "3b", { loss: "2" }, async (page) => {
      await runIt(page)
      await page.getByRole("alert").waitFor()
      await field(page, "Other flags").fill("--loss 0.2")
      await page.getByRole("alert").waitFor({ state: "detached", timeout: 30_000 })
    })

    test("names the nodes that run after a change of the challenge", forms[1], "lin-kv", {}, async (page) => {
      const chosen = async (challenge) => {
        await menu(page, "Challenge").selectOption(challenge)
        return [await menu(page, "Strategy").locator(":checked").innerText(), "bin" in (await shownIn(page))]
      }
      assert.deepStrictEqual(await chosen("3b"), ["your program", true])
      assert.notDeepEqual((await chosen("lin-kv"))[0], "your program")
    })

    for (const [how, run] of Object.entries({
      "by the button below the editor": (page) => page.locator("#run").click(),
      "once it is closed": async (page) => {
        await page.getByText("How it is tested").first().click()
        await page.locator("#run").click()
      },
      "by Ctrl + Enter outside the editor": (page) => page.locator("h1").press("Control+Enter")
    })) {
      test(`is also run ${how}`, forms[1], "3b", { "time-limit": "1" }, async (page) => {
        await field(page, "Latency, ms").pressSequentially("12")
        await run(page)
        await page
          .locator(".terminal code", { hasText: "--latency 12" })
          .waitFor({ state: "attached", timeout: 30_000 })
      })
    }
  })
})
