import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import * as Zlib from "node:zlib"
import { readPage } from "../../../../pages/data/PageData.ts"
import { describeProgram } from "../../../support/cli/Bundle.ts"
import { parsed, temporaryDirectory } from "../../../support/cli/Printed.ts"
import { run, start } from "../../../support/cli/Process.ts"

/** A run as Maelstrom leaves it behind, with the command line that it logs for our own nodes. */
const makeRun = Effect.gen(function* () {
  const fileSystem = yield* FileSystem.FileSystem
  const recorded = `${import.meta.dirname}/../../../recorded/bc-ok-goA3d-1`
  const folder = `${yield* temporaryDirectory}/broadcast/20230301T154512.123+0100`
  yield* fileSystem.makeDirectory(folder, { recursive: true })
  for (const name of ["history.jsonl", "results.edn"]) {
    const packed = yield* fileSystem.readFile(`${recorded}/${name}.gz`)
    yield* fileSystem.writeFile(`${folder}/${name}`, Zlib.gunzipSync(packed))
  }
  const command = "test -w broadcast --bin glomers.mjs --node-count 5 --nemesis partition -- node 3d --strategy tree"
  yield* fileSystem.writeFileString(`${folder}/jepsen.log`, `Command line:\nlein run ${command}\n`)
  yield* fileSystem.makeDirectory(`${folder}/net-journal`)
  const stripe = `${import.meta.dirname}/../../../fixtures/maelstrom/net-journal/1.fressian.gz`
  yield* fileSystem.writeFile(`${folder}/net-journal/1.fressian`, Zlib.gunzipSync(yield* fileSystem.readFile(stripe)))
  return folder
})

describeProgram("a run of Maelstrom", (it) => {
  it.effect("has a page when it is opened, with its strategy and messages", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* makeRun
      // Without a PATH, no browser is found.
      const { code, stdout } = yield* run(["open", folder], { PATH: "" })
      assert.deepStrictEqual([code, stdout], [0, `${folder}/report.html`])
      const html = yield* fileSystem.readFileString(`${folder}/report.html`)
      const [, data = ""] = /<script id="run" type="text\/plain">([^<]*)</.exec(html) ?? []
      const { messages, summary } = readPage(Zlib.gunzipSync(Buffer.from(data, "base64")).toString())
      assert.include(messages.body.join(), '"values":[7]')
      assert.strictEqual(summary.title, "challenge 3d, tree")
      assert.include(summary.figures[0], { name: "msgs/op", text: "3.7603", unit: "messages" })
    })
  )

  it.effect("is listed with its strategy, faults and figures", () =>
    Effect.gen(function* () {
      const folder = yield* makeRun
      const server = yield* start(["serve", `${folder}/../..`, "--port", "0"])
      const [url] = (yield* server.line).split(" ")
      const response = yield* Effect.promise(() => fetch(`${url}/api/runs`))
      const [{ runs }] = parsed(yield* Effect.promise(() => response.text()))
      assert.lengthOf(runs, 1)
      assert.deepInclude(runs[0], { verdict: "valid", challenge: "3d", strategy: "tree", nodeCount: 5 })
      assert.deepStrictEqual(runs[0].nemesis, ["partition"])
      assert.deepInclude(runs[0].figures, { name: "msgs/op", text: "3.7603" })
    })
  )
})
