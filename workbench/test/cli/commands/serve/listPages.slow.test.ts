/** The list of runs, the comparison of two runs, and the tests that were started from a page. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, layer } from "@effect/vitest"
import { Effect, FileSystem, Layer } from "effect"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { serve } from "../../../support/cli/commands/serve/serve.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import * as Process from "../../../support/cli/Process.ts"
import { programNamed } from "../../../support/nodes/programs.ts"
import { browserPath, open, sharedBrowser } from "../../../support/pages/Browser.ts"

const services = Layer.mergeAll(Bundle.layer, NodeServices.layer, sharedBrowser)

const act = <A>(action: () => Promise<A>) => Effect.promise(action)

/** Runs commands of glomers with one store, and opens the list of its runs. */
const listAfter = Effect.fnUntraced(function* (...commands: ReadonlyArray<string>) {
  const store = yield* temporaryDirectory
  for (const [name, ...words] of commands.map((command) => command.split(" "))) {
    yield* Process.run([name, "--out", store, ...words])
  }
  const server = yield* serve(store)
  const { page } = yield* open(server.url)
  page.setDefaultTimeout(60_000)
  return { ...server, page, store }
})

const compare = async (page) => {
  await page.locator(".runs input").nth(0).check()
  await page.locator(".runs input").nth(1).check()
  await page.getByText("Compare the two").click()
  return page.locator(".comparison").innerText()
}

const sendsOnce = programNamed("sends-once")

describe.skipIf(browserPath === undefined)("the pages of glomers serve", () => {
  layer(services, { excludeTestServices: true })((it) => {
    it.effect.each([
      { run: "3d --strategy flood --loss 0.5 --time-limit 2", shown: [true, false] },
      { run: "3b --strategy flood --time-limit 2", shown: [true, true] },
      { run: "3a --time-limit 2", shown: [false, true] }
    ])("list and compare only the figures that the report of $run shows", ({ run, shown }) =>
      Effect.gen(function* () {
        const test = `test ${run} --no-shrink`
        const { page } = yield* listAfter(test, test)
        yield* act(async () => {
          const cell = (name) => page.locator(`.runs td[data-label="${name}"]`).first().textContent()
          assert.deepStrictEqual([(await cell("Msgs/op")) !== "", (await cell("Median ms")) !== ""], shown)
          await compare(page)
          const compared = await page.locator(".card").first().innerText()
          assert.deepStrictEqual([/msgs\/op/.test(compared), /(median|max) ms/.test(compared)], shown)
          const report = await page.frameLocator("iframe").first().locator(".figures").first().innerText()
          assert.deepStrictEqual([/messages between nodes/.test(report), /in every answer/.test(report)], shown)
        })
      }).pipe(Effect.scoped)
    )

    it.effect("show that two runs had different hosts, and keep their ticks after Back", () =>
      Effect.gen(function* () {
        const test = `test 3b --time-limit 0.5 --recovery 0.2 --bin`
        const { page } = yield* listAfter(
          `${test} ${sendsOnce} --simulated`,
          `${test} ${process.execPath} -- ${sendsOnce}`
        )
        yield* act(async () => {
          assert.match(await compare(page), /host\s+processes\s+simulation/)
          await page.goBack()
          await page.locator(".runs input").first().waitFor()
          assert.strictEqual(await page.locator(".runs input:checked").count(), 2)
        })
      }).pipe(Effect.scoped)
    )

    it.effect("give no verdict to a run whose node has exited, as the terminal does", () =>
      Effect.gen(function* () {
        const { page } = yield* listAfter(`test 1 --bin ${programNamed("exits-later")} --simulated`)
        yield* act(async () => {
          assert.include(await page.locator(".runs td.verdict").innerText(), "no verdict")
          await page.locator(".runs a").click()
          assert.include(await page.frameLocator("iframe").locator(".settings").innerText(), "no verdict")
          await page.getByText("Run again with").click()
          await page.getByRole("button", { name: "Run it" }).click()
          assert.include(await page.locator(".live .badge").innerText(), "no verdict")
        })
      }).pipe(Effect.scoped)
    )

    it.effect("keep the tests that have ended if all others are cancelled", () =>
      Effect.gen(function* () {
        const { add, endOf, page } = yield* listAfter()
        yield* endOf(yield* add({ arguments: ["1", "--time-limit", "1"] }))
        yield* Effect.forEach([1, 2], () => add({ arguments: ["3b", "--time-limit", "100000"] }))
        yield* act(async () => {
          await page.locator(".live li").nth(2).waitFor()
          await page.getByRole("button", { name: "Cancel all" }).click()
          await page.getByText("cancelled").nth(1).waitFor()
          assert.include(await page.locator(".live").innerText(), "✓ valid")
          await page.getByRole("button", { name: "Dismiss all" }).click()
          await page.locator(".live").waitFor({ state: "detached" })
        })
      }).pipe(Effect.scoped)
    )

    it.effect("dismiss only one row for a double click, although a running test takes its place", () =>
      Effect.gen(function* () {
        const { add, endOf, page } = yield* listAfter()
        yield* endOf(yield* add({ arguments: ["1", "--time-limit", "1"] }))
        yield* add({ arguments: ["1", "--time-limit", "100000"] })
        yield* act(async () => {
          const rows = page.locator(".live li")
          await rows.nth(1).waitFor()
          const stopped: Array<string> = []
          page.on("request", (request) => request.method() === "DELETE" && stopped.push(request.url()))
          await rows.first().getByRole("button").click()
          await rows.nth(1).waitFor({ state: "detached" })
          // The second click of a double click, on the button that has moved up.
          await rows.getByRole("button").dispatchEvent("click", { detail: 2 })
          await page.waitForResponse(/api\/tests$/)
          assert.lengthOf(stopped, 1)
        })
      }).pipe(Effect.scoped)
    )

    it.effect.each(["sweep --seeds 5..6", "test --seed 5"])(
      "warn of a program that has changed since a %s",
      (command) =>
        Effect.gen(function* () {
          const fileSystem = yield* FileSystem.FileSystem
          const program = `${yield* temporaryDirectory}/node.mjs`
          yield* fileSystem.copyFile(sendsOnce, program)
          const { page, url } = yield* listAfter(
            `${command} 3b --time-limit 1 --loss 0.9 --no-shrink --bin ${program} --simulated`
          )
          const links = command.startsWith("sweep") ? [".findings a", ".seeds a"] : [".runs a", "text=Run again with"]
          const repeat = act(async () => {
            await page.goto(command.startsWith("sweep") ? `${url}/sweeps` : url)
            await page.locator(links[0]).last().click()
            await page.locator(links[1]).first().click()
            await page.getByRole("button", { name: "Run it" }).click()
            return page.locator(".live li").last().innerText()
          })
          assert.notInclude(yield* repeat, "may differ")
          yield* fileSystem.writeFileString(program, "\n// Changed.", { flag: "a" })
          assert.match(yield* repeat, /node\.mjs has changed since \S+ was written: the run may differ/)
        }).pipe(Effect.scoped)
    )

    it.effect("warn that another release has run a built-in strategy", () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const { firstRun, page, store, url } = yield* listAfter("test 1 --time-limit 1")
        const [file, from] = [`${store}/latest/results.json`, yield* firstRun]
        const results = yield* fileSystem.readFileString(file)
        yield* fileSystem.writeFileString(file, results.replace(/"version": ?"[^"]*"/, '"version":"0.10.99"'))
        yield* act(async () => {
          await page.goto(`${url}/new?${new URLSearchParams({ from })}`)
          await page.getByRole("button", { name: "Run it" }).click()
          assert.match(await page.locator(".live li").innerText(), /was written by glomers 0\.10\.99.*may differ/)
        })
      }).pipe(Effect.scoped)
    )

    it.effect("show no speed and no share for a sweep that was interrupted before its first run", () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const { page, store, url } = yield* listAfter()
        const sweep = yield* Process.start(["sweep", "3b", "--time-limit", "100000", "--seeds", "1..9", "--out", store])
        const isSaved = fileSystem.glob("sweeps/*/sweep.json", { root: store })
        yield* Effect.repeat(Effect.delay(isSaved, "50 millis"), { until: (files) => files.length > 0 })
        yield* Effect.andThen(sweep.signal("SIGINT"), sweep.ending)
        yield* act(async () => {
          await page.goto(`${url}/sweeps`)
          const row = await page.locator(".findings tbody tr").innerText()
          await page.locator(".findings a").click()
          const facts = await page.locator(".facts").innerText()
          assert.match(facts, /0 of 9/)
          assert.notMatch(row + facts, /NaN|a second|%/)
        })
      }).pipe(Effect.scoped)
    )
  })
})
