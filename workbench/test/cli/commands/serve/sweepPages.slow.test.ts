import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem, Layer } from "effect"
import * as NatsServer from "../../../../testbed/NatsServer.ts"
import { serve } from "../../../support/cli/commands/serve/serve.ts"
import { flood } from "../../../support/cli/commands/sweep/sweeping.ts"
import { browserPath, open } from "../../../support/pages/Browser.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import * as Process from "../../../support/cli/Process.ts"
import { programNamed } from "../../../support/nodes/programs.ts"

const act = <A>(action: () => Promise<A>) => Effect.promise(action)

describe.skipIf(browserPath === undefined)("the pages of sweeps", () => {
  it.live("show the findings of each strategy and the distribution of figures, and repeat a seed", () =>
    Effect.gen(function* () {
      const store = yield* temporaryDirectory
      const sweep = ["sweep", "3b", "--time-limit", "1", "--nemesis", "partition", "--search", "random", "--out", store]
      yield* Process.run([...sweep, "--seeds", "1..20"])
      yield* Process.run([...sweep, "--seeds", "1..30", "--strategy", "flood"])
      const server = yield* Process.start(["serve", store, "--port", "0"])
      const [url = ""] = (yield* server.line).split(" ")

      const { complaints, page } = yield* open(url, url)
      yield* act(() => page.getByRole("link", { name: "Sweeps" }).click())
      yield* act(() => page.waitForSelector(".findings tbody tr"))
      const rows = yield* act(() => page.locator(".findings tbody tr").allInnerTexts())
      assert.match(rows[0]!, /^flood\s+partition\s+30\s+[\d.]+ %\s+[\d.]+ %/)
      assert.match(rows[1]!, /^replicated\s+partition\s+20\s/)

      yield* act(() => page.getByRole("link", { name: "flood" }).click())
      const chart = page.locator(".charts > div", { hasText: "messages between servers per operation" })
      yield* act(() => chart.locator(".bars path").waitFor())
      assert.match(yield* act(() => chart.innerText()), /median [\d.]+, 95 % up to [\d.]+/)
      const found = yield* act(() => page.locator(".findings tbody tr").first().innerText())
      assert.match(found, /^lost report\s+\d+ [\d.]+ %\s+\d+\s+\d/)

      yield* act(() => page.setViewportSize({ width: 360, height: 700 }))
      const seeds = yield* act(() => page.locator(".seeds a").all())
      assert.isAbove(seeds.length, 5)
      for (const { height, width, x } of (yield* act(() => Promise.all(seeds.map((a) => a.boundingBox())))).filter(
        (box) => box !== null
      )) {
        assert.isAtLeast(Math.min(width, height), 44)
        assert.isAtMost(x + width, 360)
      }

      yield* act(() => page.locator(".seeds a").first().click())
      yield* act(() => page.getByRole("button", { name: "Run it" }).click())
      yield* act(() => page.getByRole("link", { name: "Open the report" }).click())
      const report = page.frameLocator("iframe").locator(".proof .lead").first()
      assert.include(yield* act(() => report.innerText()), "was acknowledged, but the last read does not contain it")
      assert.deepStrictEqual(complaints, [])
    }).pipe(Effect.scoped, Effect.provide(Layer.merge(Bundle.layer, NodeServices.layer)))
  )

  it.live.skipIf(!NatsServer.isInstalled)(
    "follow a sweep on workers to its end, and open the report of a finding",
    () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const transport = ["--transport", (yield* NatsServer.NatsServer).url]
        const store = yield* temporaryDirectory
        const sweep = yield* Process.start(["sweep", ...flood, "--seeds", "1..40", "--out", store, ...transport])
        const saved = fileSystem.glob("sweeps/*/sweep.json", { root: store })
        yield* Effect.repeat(Effect.delay(saved, "50 millis"), { until: (files) => files.length > 0 })
        const { url } = yield* serve(store)
        const { complaints, page } = yield* open(`${url}/sweeps`, url)
        yield* act(() => page.getByRole("link", { name: "flood" }).click())
        assert.match(yield* act(() => page.locator(".facts").innerText()), /Seeds\s+0 of 40/)

        yield* Effect.replicateEffect(Process.start(["worker", ...transport, "--cores", "1"]), 2)
        assert.strictEqual((yield* sweep.ending).code, 1)
        yield* act(() => page.locator("progress").waitFor({ state: "detached" }))
        assert.match(yield* act(() => page.locator(".facts").innerText()), /Seeds\s+40\s+Valid\s+[\d.]+ %/)
        yield* act(() => page.reload())
        yield* act(() => page.getByRole("link", { name: "report" }).first().click())
        const lead = page.frameLocator("iframe").locator(".proof .lead").first()
        assert.include(yield* act(() => lead.innerText()), "was acknowledged")
        assert.deepStrictEqual(complaints, [])
      }).pipe(Effect.scoped, Effect.provide([NatsServer.layer(), Bundle.layer, NodeServices.layer]))
  )

  it.live("count only the runs that have figures, and repeat the swept program from another project", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const root = yield* temporaryDirectory
      const right = yield* fileSystem.readFileString(`${import.meta.dirname}/../../../fixtures/nodes/echo.mjs`)
      const exiting = `${right}\nif (Math.random() < 0.5) setTimeout(() => process.exit(3), 100)`
      for (const [project, program] of Object.entries({ a: exiting, b: right })) {
        yield* fileSystem.makeDirectory(`${root}/${project}`)
        yield* fileSystem.writeFileString(`${root}/${project}/node.mjs`, program)
      }
      const line = "sweep 1 --bin ./node.mjs --simulated --time-limit 1 --seeds 1..6 --json"
      const { tally } = JSON.parse(yield* (yield* Process.start(line.split(" "), { cwd: `${root}/a` })).output)
      assert.isTrue(tally.unjudged > 0 && tally.valid > 1)
      const { url } = yield* serve("../a/store", {}, `${root}/b`)
      const { page } = yield* open(`${url}/sweeps`, url)
      yield* act(() => page.getByRole("link", { name: "node.mjs" }).click())
      const heading = page.getByRole("heading", { name: /^Figures of/ })
      assert.strictEqual(yield* act(() => heading.innerText()), `Figures of ${tally.valid} runs`)

      yield* act(() => page.locator(".seeds a").first().click())
      yield* act(() => page.getByRole("button", { name: "Run it" }).click())
      yield* act(() => page.getByRole("button", { name: /^Dismiss / }).waitFor())
      const row = yield* act(() => page.locator(".live").innerText())
      assert.match(row, /was tested in \.\.\/a[^]*exited with code 3/)
      assert.notInclude(row, "has changed")
    }).pipe(Effect.scoped, Effect.provide(Layer.merge(Bundle.layer, NodeServices.layer)))
  )

  it.live("name a sweep of a program after that program", () =>
    Effect.gen(function* () {
      const store = yield* temporaryDirectory
      const program = ["--bin", programNamed("waits-before-counting"), "--simulated"]
      yield* Process.run([
        "sweep",
        "2",
        ...program,
        "--rate",
        "5",
        "--time-limit",
        "1",
        "--seeds",
        "1..1",
        "--out",
        store
      ])
      const server = yield* Process.start(["serve", store, "--port", "0"])
      const [url = ""] = (yield* server.line).split(" ")

      const { page } = yield* open(url, url)
      yield* act(() => page.getByRole("link", { name: "Sweeps" }).click())
      const link = page.locator('.findings a[href^="/sweep?"]')
      assert.match(yield* act(() => link.innerText()), /waits-before-counting\.mjs$/)
      yield* act(() => link.click())
      yield* act(() => page.getByRole("heading", { name: /^2 .*waits-before-counting\.mjs$/ }).waitFor())
      assert.strictEqual(yield* act(() => page.locator("h2", { hasText: "Figures" }).innerText()), "Figures of 1 run")
    }).pipe(Effect.scoped, Effect.provide(Layer.merge(Bundle.layer, NodeServices.layer)))
  )
})
