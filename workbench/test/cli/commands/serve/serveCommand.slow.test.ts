import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem, Layer, Path } from "effect"
import * as Http from "node:http"
import * as Zlib from "node:zlib"
import type { FrameLocator, Page } from "playwright-core"
import { browserPath, open } from "../../../support/pages/Browser.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import * as Process from "../../../support/cli/Process.ts"

const services = Layer.merge(Bundle.layer, NodeServices.layer)

/** A store with three runs: an invalid run and a valid run of ours, and a run that Maelstrom has judged. */
const makeStore = Effect.gen(function* () {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const store = yield* temporaryDirectory
  yield* Process.run(["test", "3b", "--time-limit", "5", "--out", store])
  yield* Process.run(["test", "3b", "--strategy", "flood", "--nemesis", "partition", "--seed", "7", "--out", store])
  const recorded = path.join(import.meta.dirname, "../../../recorded/bc-lose-1")
  const ofMaelstrom = path.join(store, "broadcast", "20230301T154512.123+0100")
  yield* fileSystem.makeDirectory(ofMaelstrom)
  const history = Zlib.gunzipSync(yield* fileSystem.readFile(path.join(recorded, "history.jsonl.gz")))
  yield* fileSystem.writeFile(path.join(ofMaelstrom, "history.jsonl"), history)
  yield* fileSystem.writeFileString(path.join(ofMaelstrom, "results.edn"), "{:valid? false}\n")
  return store
})

/** Serves a store, and gives the address that is printed. */
const serve = Effect.fnUntraced(function* (store: string) {
  const server = yield* Process.start(["serve", store, "--port", "0"])
  const [, url = ""] = /^(http:\/\/127\.0\.0\.1:\d+) shows the runs in /.exec(yield* server.line) ?? []
  return { server, url }
})

const act = <A>(action: () => Promise<A>) => Effect.promise(action)

const rows = (page: Page) => act(() => page.locator(".runs tbody tr").allInnerTexts())

const textOf = (page: Page | FrameLocator, selector: string) => act(() => page.locator(selector).first().innerText())

/** The status of a request that is sent as it is, which no browser would do. */
const statusOf = (url: string, path: string, options: Http.RequestOptions = {}) =>
  Effect.callback<number>((resume) => {
    const request = Http.request(url, { path, ...options }, (response) => {
      response.resume()
      resume(Effect.succeed(response.statusCode!))
    })
    request.end(options.method === "POST" ? JSON.stringify({ arguments: ["1"] }) : undefined)
  })

describe("glomers serve", () => {
  it.live("serves no files outside the store, and nothing to other origins", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* temporaryDirectory
      yield* fileSystem.makeDirectory(`${folder}/store/run/node-logs`, { recursive: true })
      yield* fileSystem.writeFileString(`${folder}/store/run/results.json`, "{}")
      yield* fileSystem.writeFileString(`${folder}/secret`, "")
      yield* fileSystem.symlink(folder, `${folder}/store/run/out`)
      const { server, url } = yield* serve(`${folder}/store`)

      for (const path of ["/files/run/results.json", "/files/run/", "/files/run/node-logs", "/zip/run", "/api/runs"]) {
        assert.strictEqual(yield* statusOf(url, path), 200, path)
        assert.strictEqual(yield* statusOf(url, path, { headers: { host: "evil.example" } }), 403, path)
      }
      for (const path of [
        "/files/../secret",
        "/files/%2e%2e/secret",
        "/files/..%2fsecret",
        "/files/run/out/secret",
        "/files/run/results.json%00",
        "/files//secret",
        "/files/run/results.json#/../out/secret",
        "/zip/..%2f",
        "/zip/run/out",
        "/api/run?path=..",
        "/api/run?path=run/out"
      ]) {
        assert.strictEqual(yield* statusOf(url, path), 404, path)
      }

      const post = (origin: string) => statusOf(url, "/api/tests", { method: "POST", headers: { origin } })
      assert.deepStrictEqual(
        [yield* post("http://evil.example"), yield* post("null"), yield* post(url)],
        [403, 403, 200]
      )

      // Ends at once, also in the midst of a test.
      yield* server.signal("SIGINT")
      assert.strictEqual((yield* server.ending).code, 130)
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("packs only a run's own files, whatever links the run has", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const [store, outside] = [yield* temporaryDirectory, yield* temporaryDirectory]
      yield* fileSystem.makeDirectory(`${store}/run/node-logs`, { recursive: true })
      yield* fileSystem.writeFileString(`${store}/run/node-logs/n0.log`, "")
      yield* fileSystem.writeFileString(`${outside}/secret`, "")
      yield* fileSystem.symlink(outside, `${store}/run/out`)
      yield* fileSystem.symlink(".", `${store}/run/circle`)
      const { url } = yield* serve(store)
      const archive = yield* act(() => fetch(`${url}/zip/run`).then((response) => response.text()))
      assert.include(archive, "run/node-logs/n0.log")
      assert.notMatch(archive, /secret|circle/)
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("refuses a new test whose body is larger than 1 MiB", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* temporaryDirectory)
      const post = (length: number) =>
        act(() => fetch(`${url}/api/tests`, { method: "POST", body: '{"arguments":["1"]}'.padEnd(length) }))
      assert.deepStrictEqual([(yield* post(2 ** 20)).status, (yield* post(2 ** 20 + 1)).status], [200, 413])
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live.skipIf(browserPath === undefined)("links to each file beside a report, whatever the file's name is", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const store = yield* temporaryDirectory
      yield* Process.run(["test", "1", "--time-limit", "1", "--out", store])
      yield* fileSystem.remove(`${store}/latest/report.html`)
      yield* fileSystem.writeFileString(`${store}/latest/javascript:void(0)#1`, "")
      const { url } = yield* serve(store)
      const { page } = yield* open(`${url}/files/latest/report.html`)
      const target = (hasText: string) => act(() => page.locator("footer a", { hasText }).getAttribute("href"))
      assert.deepStrictEqual(
        [yield* target("javascript"), yield* target("node-logs")],
        ["javascript%3Avoid(0)%231", "node-logs/"]
      )
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.effect("reports invalid flags and a missing store", () =>
    Effect.gen(function* () {
      const flag = yield* invoke(["serve", "--port", "99999"])
      assert.deepStrictEqual([flag.code, flag.stderr.match(/a port from 0 to 65535/)?.length], [2, 1])
      const store = yield* invoke(["serve", "nowhere"])
      assert.deepStrictEqual(
        [store.code, store.stderr.match(/glomers: nowhere: there is no such folder/)?.length],
        [2, 1]
      )
    })
  )

  it.live.skipIf(browserPath === undefined)(
    "lists runs, opens and compares them, and runs one again with another strategy",
    () =>
      Effect.gen(function* () {
        const { url } = yield* serve(yield* makeStore)
        const { complaints, page } = yield* open(url, url)
        yield* act(() => page.waitForSelector(".runs tbody tr"))
        const all = yield* rows(page)
        assert.lengthOf(all, 3)
        assert.match(all[0]!, /3b flood seed 7\s+✕ invalid\s+lost, \S+\s+partition\s+5/)
        assert.match(all[1]!, /3b replicated seed 0\s+✓ valid/)
        assert.match(all[2]!, /broadcast\s+✕ invalid[^]*Mar 1, 2023/)

        // Filters are kept in the address.
        yield* act(() => page.getByLabel("Verdict").selectOption("invalid"))
        yield* act(() => page.getByLabel("Search").fill("flood part"))
        assert.lengthOf(yield* rows(page), 1)
        yield* act(() => page.reload())
        yield* act(() => page.waitForSelector(".runs tbody tr"))
        assert.strictEqual(yield* textOf(page, ".filters [role=status]"), "1 of 3 runs")

        yield* act(() => page.getByRole("link", { name: "3b flood" }).click())
        const report = page.frameLocator("iframe")
        assert.include(yield* textOf(report, ".proof .lead"), "was acknowledged, but the last read does not contain it")

        // The way back leads to the list as it was filtered.
        yield* act(() => page.getByText("All runs").click())
        yield* act(() => page.waitForSelector(".runs tbody tr"))
        assert.lengthOf(yield* rows(page), 1)
        yield* act(() => page.getByText("Show all").click())
        assert.lengthOf(yield* rows(page), 3)

        // The report of Maelstrom's run is made from its history.
        yield* act(() => page.getByRole("link", { name: "broadcast" }).click())
        assert.match(yield* textOf(report, ".settings"), /invalid\s+Workload broadcast/)

        yield* act(() => page.getByText("All runs").click())
        yield* act(() => page.getByLabel(/^Compare 3b replicated/).check())
        yield* act(() => page.getByLabel(/^Compare 3b flood/).check())
        yield* act(() => page.getByText("Compare the two").click())
        const comparison = yield* textOf(page, ".comparison")
        assert.match(comparison, /strategy\s+replicated\s+flood/)
        assert.match(comparison, /faults\s+none\s+partition/)
        assert.match(comparison, /time-limit\s+5\s+–/)
        assert.strictEqual(yield* act(() => page.locator("iframe").count()), 2)
        // Each chart has a line for either run.
        const legend = yield* textOf(page, ".charts .u-legend")
        assert.match(legend, /^\s*challenge 3b, replicated, seed 0[^]*flood, seed 7/)

        // A bookmark may outlive its run.
        const bookmark = yield* open(`${url}/run?path=broadcast%2Fgone`, url)
        assert.strictEqual(yield* textOf(bookmark.page, "h1"), "This run is not there")
        yield* act(() => bookmark.page.goto(`${url}/files/broadcast/gone/report.html`))
        assert.match(yield* textOf(bookmark.page, "body"), /^There is no broadcast\/gone in the store\.\s+All runs$/)

        yield* act(() => page.getByRole("link", { name: /flood, seed 7/ }).click())
        yield* act(() => page.getByText("Run again with").click())
        assert.strictEqual(
          yield* textOf(page, ".command"),
          "npx glomers test 3b --strategy flood --seed 7 --nemesis partition"
        )
        yield* act(() => page.getByLabel("Nodes").fill("0"))
        yield* act(() => page.getByText("Run it").click())
        assert.match(yield* textOf(page, "[role=alert]"), /whole number from 1 to 1000/)
        yield* act(() => page.getByLabel("Nodes").fill("3"))
        yield* act(() => page.getByLabel("Strategy").selectOption("replicated"))
        yield* act(() => page.getByText("Run it").click())
        yield* act(() => page.waitForSelector(".live >> text=✓ valid"))
        yield* act(() => page.waitForSelector(".runs >> nth=0 >> text=3b replicated seed 7"))
        assert.lengthOf(yield* rows(page), 4)
        yield* act(() => page.getByText("Open the report").click())
        assert.match(yield* textOf(report, ".settings"), /valid\s+Challenge 3b\s+Program replicated.*\s+Seed 7/s)
        // The refused test is the only thing that went wrong.
        assert.deepStrictEqual(
          complaints.filter((text) => !text.includes("400 (Bad Request)")),
          []
        )
      }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live.skipIf(browserPath === undefined)("takes other flags as the command line does, and drops no word", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* temporaryDirectory)
      const { page } = yield* open(`${url}/new`, url)
      const submit = (flags: string) =>
        act(async () => {
          await page.getByLabel("Other flags").fill(flags)
          const [response] = await Promise.all([page.waitForResponse(/api\/tests/), page.getByText("Run it").click()])
          return response.status()
        })
      for (const [flags, refusal] of [
        ["-loss 0.5", "there is no flag -loss, did you mean --loss?"],
        ["loss 0.5", "expected one challenge, got: 3b, loss, 0.5"],
        ["--nemesis partition crash", "expected one challenge, got: 3b, crash"],
        ["--strict yes", "expected one challenge, got: 3b, yes"],
        ["-w kafka", "the built-in nodes of challenge 3b do not implement kafka"]
      ] as const) {
        assert.strictEqual(yield* submit(flags), 400, flags)
        yield* act(() => page.getByRole("alert").filter({ hasText: refusal }).waitFor())
      }
      // The partitions of 3c are ticked already.
      yield* act(() => page.getByLabel("Challenge").selectOption("3c"))
      yield* submit("--nemesis crash --nemesis-interval 1 --availability total --no-shrink")
      yield* act(() => page.waitForSelector(".live >> text=--nemesis partition,crash"))
      yield* act(() => page.waitForSelector(".live >> text=✕ invalid"))
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live.skipIf(browserPath === undefined)("runs tests one at a time, shows their progress, and stops them", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* temporaryDirectory)
      const { complaints, page } = yield* open(`${url}/new`, url)
      for (const seconds of ["100000", "200000"]) {
        yield* act(() => page.getByLabel("Seconds", { exact: true }).fill(seconds))
        yield* act(() => page.getByText("Run it").click())
        yield* act(() => page.waitForSelector(`.live >> text=--time-limit ${seconds}`))
        yield* act(() => page.getByText("Run a test").first().click())
      }
      yield* act(() => page.goto(url))
      // The test makes progress.
      const operations = act(() => page.getByText(/[1-9][\d,]* operations/).innerText())
      const before = yield* operations
      yield* act(() => page.getByText(before, { exact: true }).waitFor({ state: "detached" }))
      assert.match(yield* textOf(page, ".live"), /waits for its turn/)
      yield* act(() => page.getByText("Cancel").first().click())
      yield* act(() => page.waitForSelector(".live >> text=cancelled"))
      yield* act(() => page.getByText("Cancel", { exact: true }).click())
      yield* act(() => page.locator("progress").waitFor({ state: "detached" }))
      assert.deepStrictEqual(complaints, [])
    }).pipe(Effect.scoped, Effect.provide(services))
  )
})
