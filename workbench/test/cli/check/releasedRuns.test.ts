import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem, Layer } from "effect"
import * as Zlib from "node:zlib"
import { readPage } from "../../../pages/report/PageData.ts"
import { Bundle } from "../Bundle.ts"
import { invoke } from "../Invocation.ts"
import { temporaryDirectory } from "../Printed.ts"
import { run } from "../Process.ts"

/** Runs that commits of release 0.1.0 stored. The earlier commit stored neither flags nor nodes. */
const released = (commit: "07a3ef0" | "638ccb9", workload: string) =>
  new URL(`../../fixtures/released/runs/${commit}/${workload}`, import.meta.url).pathname

const valid = "txn-rw-register"
const invalid = "broadcast"

layer(Layer.merge(Bundle.layer, NodeServices.layer), { excludeTestServices: true, timeout: "60 seconds" })(
  "a run of release 0.1.0",
  (it) => {
    it.effect.each(["07a3ef0", "638ccb9"] as const)("of commit %s has the same verdict when it is checked", (commit) =>
      Effect.gen(function* () {
        for (const [workload, expected] of [
          [valid, 0],
          [invalid, 1]
        ] as const) {
          const { code, stderr } = yield* invoke(["check", released(commit, workload)])
          assert.strictEqual(code, expected)
          const assumed = commit === "638ccb9" ? /^$/ : /that are not given are those of challenge (3b|6c)\n$/
          assert.match(stderr, assumed)
        }
      })
    )

    it.effect.each(["07a3ef0", "638ccb9"] as const)("of commit %s gets its page when it is opened", (commit) =>
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const folder = `${yield* temporaryDirectory}/run`
        yield* fs.copy(released(commit, invalid), folder)
        // Without a PATH there is no browser to start.
        const { code, stderr, stdout } = yield* run(["open", folder], { PATH: "" })
        assert.deepStrictEqual([code, stdout], [0, `${folder}/report.html`])
        assert.notMatch(stderr, /replay|shrink/)
        const [, data = ""] = /<script id="run" type="text\/plain">([^<]*)</.exec(
          yield* fs.readFileString(`${folder}/report.html`)
        )!
        const { summary } = readPage(Zlib.gunzipSync(Buffer.from(data, "base64")).toString())
        assert.strictEqual(summary.again, commit === "638ccb9" ? `npx glomers replay ${folder}` : undefined)
        // The stored report has no facts, so the run was judged again.
        assert.strictEqual(summary.anomalies[0]?.finding?.kind, "lost")
      })
    )

    it.effect("runs again, with the same verdict", () =>
      Effect.gen(function* () {
        const out = yield* temporaryDirectory
        for (const [workload, expected] of [
          [valid, 0],
          [invalid, 1]
        ] as const) {
          const { code, stderr, stdout } = yield* invoke([
            "replay",
            released("638ccb9", workload),
            "--json",
            "--out",
            out
          ])
          assert.strictEqual(code, expected)
          assert.include(stderr, "was written by glomers 0.1.0 (638ccb9202c1)")
          assert.strictEqual(JSON.parse(stdout).workload, workload)
        }
      })
    )

    it.effect.each(["replay", "shrink"])(
      "without flags is refused by %s in one line that names its challenge",
      (command) =>
        Effect.gen(function* () {
          const { code, stderr, stdout } = yield* invoke([command, released("07a3ef0", invalid)])
          assert.deepStrictEqual([code, stdout], [2, ""])
          assert.match(stderr, /^glomers: [^\n]+ did not store flags: run the test again with glomers test 3b\n$/)
        })
    )
  }
)
