import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, FileSystem, Layer, Scope } from "effect"
import type { Page } from "playwright-core"
import { split } from "../../../../plan/Scenario.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { serve } from "../../../support/cli/commands/serve/serve.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import * as Process from "../../../support/cli/Process.ts"
import { programNamed } from "../../../support/nodes/programs.ts"
import { browserPath, open } from "../../../support/pages/Browser.ts"

const services = Layer.merge(Bundle.layer, NodeServices.layer)

const act = <A>(action: () => Promise<A>) => Effect.promise(action)

const textOf = (page: Page, selector: string) => act(() => page.locator(selector).first().innerText())

const submit = (page: Page) => act(() => page.getByRole("button", { name: "Run it" }).click())

/** Runs a page's command with a store of its own. */
const runCommand = Effect.fnUntraced(function* (command: string) {
  const [npx, glomers, name = "", ...words] = split(command)
  assert.deepStrictEqual([npx, glomers], ["npx", "glomers"])
  const store = yield* temporaryDirectory
  return { store, ...(yield* Process.run([name, "--out", store, ...words])) }
})

const latestHistory = (store: string) =>
  FileSystem.FileSystem.use((fileSystem) => fileSystem.readFileString(`${store}/latest/history.jsonl`))

/** Tests a program in a terminal, and opens the form that repeats its run. */
const formAfter = Effect.fnUntraced(function* (words: ReadonlyArray<string>) {
  const store = yield* temporaryDirectory
  yield* Process.run(["test", "--out", store, ...words])
  const { firstRun, url } = yield* serve(store)
  const { page } = yield* open(`${url}/new?${new URLSearchParams({ from: yield* firstRun })}`, url)
  return { page, store }
})

const asProcesses = (name: string) => ["--bin", process.execPath, "--", programNamed(name)]

const losing = ["3b", "--time-limit", "1", "--recovery", "0.2", "--loss", "0.9", "--rate", "30"]

describe.skipIf(browserPath === undefined)("a test that a page of glomers serve repeats", () => {
  it.live("follows the seed of a sweep of a program to the run that the page's command gives", () =>
    Effect.gen(function* () {
      const store = yield* temporaryDirectory
      const program = ["--bin", programNamed("sends-once"), "--simulated", "--", "two words"]
      yield* Process.run(["sweep", ...losing, "--no-shrink", "--seeds", "5..8", "--out", store, ...program])
      const { url } = yield* serve(store)
      const { complaints, page } = yield* open(`${url}/sweeps`, url)
      yield* act(() => page.locator('.findings a[href^="/sweep?"]').click())
      const sweep = yield* textOf(page, "p code")
      assert.deepStrictEqual(split(sweep).slice(-program.length), program)
      assert.strictEqual((yield* runCommand(sweep)).code, 1)

      yield* act(() => page.locator(".seeds a", { hasText: "7" }).first().click())
      const command = yield* textOf(page, ".command")
      assert.deepStrictEqual(split(command).slice(-program.length), program)
      yield* submit(page)
      yield* act(() => page.waitForSelector(".live >> text=✕ invalid"))
      assert.match(yield* textOf(page, ".live strong"), /sends-once\.mjs, seed 7$/)
      assert.strictEqual(yield* textOf(page, ".live code"), command)
      const again = yield* runCommand(command)
      assert.strictEqual(again.code, 1)
      assert.strictEqual(yield* latestHistory(again.store), yield* latestHistory(store))
      assert.deepStrictEqual(complaints, [])
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("is the same test if a flag with its official value has turned off the limits", () =>
    Effect.gen(function* () {
      const { page } = yield* formAfter("3d --strategy hub-1000 --rate 100 --time-limit 2".split(" "))
      yield* submit(page)
      assert.strictEqual(yield* textOf(page, ".live .badge"), "✓ valid")
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("shows the program of processes with its arguments, and does not shrink them", () =>
    Effect.gen(function* () {
      const program = asProcesses("sends-once")
      const { page, store } = yield* formAfter([...losing, ...program])
      assert.deepStrictEqual(split(yield* textOf(page, ".command")).slice(-program.length), program)
      yield* submit(page)
      yield* act(() => page.waitForSelector(".live >> text=✕ invalid"))
      assert.notInclude(yield* (yield* FileSystem.FileSystem).readDirectory(`${store}/latest`), "smallest")
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("is shrunk in simulated time, unless it has --no-shrink", () =>
    Effect.gen(function* () {
      const store = yield* temporaryDirectory
      const server = yield* serve(store)
      for (const flags of [[], ["--no-shrink"]]) {
        const test = yield* server.add({ arguments: [...losing, "--strategy", "flood", ...flags] })
        assert.strictEqual(yield* server.verdictOf(test), "invalid")
        const names = yield* (yield* FileSystem.FileSystem).readDirectory(`${store}/latest`)
        assert.strictEqual(names.includes("smallest"), flags.length === 0)
      }
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("shows that it is being shrunk, and has the list's verdict if it is cancelled then", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* temporaryDirectory)
      const command = "3d --strategy flood --nemesis partition --time-limit 30"
      const { page } = yield* open(`${url}/new?${new URLSearchParams({ command })}`, url)
      yield* submit(page)
      yield* act(() => page.waitForSelector(".live >> text=shrinking: still fails with"))
      yield* act(() => page.getByRole("button", { name: /^(Cancel|Dismiss) / }).click())
      yield* act(() => page.waitForSelector(".live >> text=✕ invalid"))
      assert.include(yield* textOf(page, ".live"), "shrinking was interrupted")
      yield* act(() => page.waitForSelector(".runs >> text=✕ invalid"))
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("leaves a row with its name if its processes are cancelled", () =>
    Effect.gen(function* () {
      const { page } = yield* formAfter(["2", "--rate", "5", "--time-limit", "0.2", ...asProcesses("counts-alone")])
      yield* act(() => page.getByLabel("Seconds", { exact: true }).fill("1000"))
      yield* submit(page)
      yield* act(() => page.getByText(/[1-9][\d,]* operations/).waitFor())
      yield* act(() => page.getByRole("button", { name: /^Cancel / }).click())
      yield* act(() => page.waitForSelector(".live >> text=cancelled"))
      const row = page.locator(".runs tbody tr", { hasText: "no verdict" })
      assert.match(yield* act(() => row.innerText()), /^\s*2 \S*node\S* seed \d/)
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("links to the stored run of a node that exits", () =>
    Effect.gen(function* () {
      const { page } = yield* formAfter(["1", "--bin", programNamed("exits-later")])
      yield* submit(page)
      yield* act(() => page.waitForSelector(".live >> text=n0 exited with code 0"))
      const link = page.getByRole("link", { name: "Open the report" })
      assert.strictEqual(yield* act(() => link.count()), 1)
      yield* act(() => link.click())
      yield* act(() => page.frameLocator("iframe").locator(".settings").waitFor())
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("has the command of its own challenge and seed if all challenges are tested", () =>
    Effect.gen(function* () {
      const server = yield* serve(yield* temporaryDirectory)
      yield* server.add({ arguments: ["all", "--time-limit", "1"] })
      const tests = yield* act(() => fetch(`${server.url}/api/tests`).then((response) => response.json()))
      assert.isAbove(tests.length, 10)
      for (const { command, title } of tests) {
        const [, challenge, seed] = /^challenge (\S+), .*, seed (\d+)$/.exec(title)!
        const flag = seed === "0" ? "" : ` --seed ${seed}`
        assert.strictEqual(command, `npx glomers test ${challenge} --time-limit 1${flag}`)
      }
    }).pipe(Effect.scoped, Effect.provide(services))
  )
})

describe.skipIf(browserPath === undefined)("the form of glomers serve", () => {
  it.live("names a refused field, starts one test for a double click, and has its settings after Back", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* temporaryDirectory)
      const { page } = yield* open(`${url}/new`, url)
      const nodes = page.getByLabel("Nodes", { exact: true })
      yield* act(() => nodes.fill("1,5"))
      yield* submit(page)
      assert.match(yield* textOf(page, "[role=alert]"), /^In the field “Nodes”: /)
      yield* act(() => nodes.fill(""))
      yield* act(() => page.getByLabel("Seconds", { exact: true }).fill("2"))
      yield* act(() => page.getByLabel("Other flags").fill("--loss 0.1"))
      yield* act(() => page.getByRole("button", { name: "Run it" }).dblclick())
      yield* act(() => page.waitForSelector(".live >> text=✓ valid"))
      assert.strictEqual(yield* act(() => page.locator(".live li").count()), 1)
      yield* act(() => page.goBack())
      assert.strictEqual(yield* textOf(page, ".command"), "npx glomers test 3b --time-limit 2 --loss 0.1")
      yield* submit(page)
      yield* act(() => page.locator(".live li").nth(1).waitFor())
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("opens in more tabs than a browser has connections, and says when the server has gone", () =>
    Effect.gen(function* () {
      const life = yield* Scope.fork(yield* Effect.scope)
      const { url } = yield* Scope.provide(serve(yield* temporaryDirectory), life)
      const { page } = yield* open(`${url}/new`, url)
      const tabs = yield* Effect.forEach([1, 2, 3, 4, 5, 6, 7], () =>
        act(async () => {
          const [tab] = await Promise.all([page.waitForEvent("popup"), page.evaluate("void open('/')")])
          await tab.getByText("There is no run here yet").waitFor()
          return tab
        })
      )
      yield* Scope.close(life, Exit.void)
      yield* submit(page)
      for (const each of [page, tabs.at(-1)!]) {
        assert.match(yield* textOf(each, "[role=alert]"), /^The server does not answer\. Start glomers serve again/)
      }
    }).pipe(Effect.scoped, Effect.provide(services))
  )
})
