import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import * as Zlib from "node:zlib"
import { packedIn, readPage } from "../../../../pages/data/PageData.ts"
import { describeProgram } from "../../../support/cli/Bundle.ts"
import { makeRun } from "../../../support/cli/commands/serve/maelstromRun.ts"
import { parsed } from "../../../support/cli/Printed.ts"
import { run, start } from "../../../support/cli/Process.ts"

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

  it.effect("has no verdict on its page if a node has ended", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* makeRun
      yield* fileSystem.remove(`${folder}/results.edn`)
      const crash = "WARN Node n0 crashed with exit status 3.\n"
      yield* fileSystem.writeFileString(`${folder}/jepsen.log`, crash, { flag: "a" })
      yield* run(["open", folder], { PATH: "" })
      const data = packedIn(yield* fileSystem.readFileString(`${folder}/report.html`))
      const { summary } = readPage(Zlib.gunzipSync(Buffer.from(data, "base64")).toString())
      assert.strictEqual(summary.verdict, "no verdict")
      assert.include(`${summary.anomalies[0].message}`, "n0 exited with code 3")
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
