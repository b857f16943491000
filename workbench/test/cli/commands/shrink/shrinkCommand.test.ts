import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { gunzipSync } from "node:zlib"
import { packedIn, readPage } from "../../../../pages/data/PageData.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { invoke, invokeSearch } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { run } from "../../../support/cli/Process.ts"
import { programNamed } from "../../../support/nodes/programs.ts"

const bin = programNamed("counts-alone")

layer(NodeServices.layer, { excludeTestServices: true })("glomers shrink", (it) => {
  it.effect("shrinks the first failing run that the flags describe", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const flags = ["--strategy", "flood", "--loss", "0.1", "--time-limit", "5", "--seeds", "1..100"]
      const { code, stdout } = yield* invokeSearch(["shrink", "3b", ...flags, "--out", out])
      assert.strictEqual(code, 1)
      assert.match(stdout, /The smallest run that fails like this has [23] nodes, 1 operation and 1 fault/)
      assert.match(stdout, /\d of 100 tests were run, the last of which is not valid/)
    })
  )

  it.effect("leaves a report that begins with the proof of the smallest run, even if the page is made again", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const flags = ["--strategy", "flood", "--nemesis", "partition", "--time-limit", "2", "--json"]
      const { stdout } = yield* run(["shrink", "3b", ...flags, "--out", yield* temporaryDirectory])
      const { anomalies, smallest, stored } = JSON.parse(stdout)
      assert.strictEqual(smallest.evidence.name, anomalies[0].name)
      const dataOf = (folder: string) =>
        Effect.map(fileSystem.readFileString(`${folder}/report.html`), (html) =>
          readPage(gunzipSync(Buffer.from(packedIn(html), "base64")).toString())
        )
      const small = yield* dataOf(`${stored}/smallest`)
      assert.strictEqual(small.summary.whole, "../report.html")
      assert.isDefined(small.strip)
      assert.deepStrictEqual((yield* dataOf(stored)).shrunk?.strip, small.strip)

      yield* fileSystem.remove(`${stored}/report.html`)
      // Without a PATH there is no browser to start.
      const { stdout: page } = yield* run(["open", stored], { PATH: "" })
      assert.strictEqual(page, `${yield* fileSystem.realPath(stored)}/report.html`)
      assert.deepStrictEqual((yield* dataOf(stored)).shrunk?.strip, small.strip)

      // Sources without a build store no page at all.
      yield* fileSystem.remove(`${stored}/report.html`)
      yield* fileSystem.remove(`${stored}/smallest/report.html`)
      yield* run(["open", stored], { PATH: "" })
      assert.isDefined((yield* dataOf(stored)).shrunk)
      assert.strictEqual((yield* dataOf(`${stored}/smallest`)).summary.whole, "../report.html")
    }).pipe(Effect.provide(Bundle.layer))
  )

  it.effect("is suggested after an invalid run of processes, which is not shrunk automatically", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const { stdout } = yield* invoke(["test", "2", "--bin", bin, "--time-limit", "1", "--rate", "20", "--out", out])
      assert.match(stdout, / {2}To find the smallest run that fails so: .* shrink \S+\n/)
    })
  )

  it.effect("asks for a run or a challenge if it is given neither", () =>
    Effect.gen(function* () {
      const { code, stderr } = yield* invoke(["shrink"])
      assert.deepStrictEqual(
        [code, stderr],
        [2, "glomers: expected the folder of a stored run, such as store/latest, or a challenge\n"]
      )
    })
  )

  it.effect("reports that no run fails, and refuses flags for a stored run", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const passed = yield* invoke(["shrink", "1", "--time-limit", "1", "--json", "--out", out])
      assert.deepStrictEqual(
        [passed.code, passed.stderr],
        [0, "glomers: no run failed, so there is nothing to shrink\n"]
      )
      const flagged = yield* invoke(["shrink", JSON.parse(passed.stdout).stored, "--rate", "5"])
      assert.strictEqual(flagged.code, 2)
      assert.match(flagged.stderr, /is a stored run, which takes no further arguments, got: --rate\n$/)
    })
  )
})
