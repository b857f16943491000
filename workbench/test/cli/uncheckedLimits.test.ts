import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { gunzipSync } from "node:zlib"
import { readPage } from "../../pages/data/PageData.ts"
import { describeProgram } from "../support/cli/Bundle.ts"
import { maelstrom } from "../support/cli/commands/maelstrom/standIn.ts"
import { serve } from "../support/cli/commands/serve/serve.ts"
import { invoke } from "../support/cli/Invocation.ts"
import { temporaryDirectory } from "../support/cli/Printed.ts"
import { run } from "../support/cli/Process.ts"
import { withoutThreads } from "../support/cli/withoutThreads.ts"
import { programNamed } from "../support/nodes/programs.ts"

const program = programNamed("broadcast-to-all")
const of3d = "--node-count 25 --rate 100 --latency 100"
const short = "--time-limit 0.3 --recovery 1"

const remarksIn = ({ stderr }: { stderr: string }) => stderr.match(/(?<=^glomers: the limits of ).*/gm) ?? []

describeProgram("the remark on limits that are not checked", (it) => {
  it.effect.each([
    ["test 3d", undefined],
    ["test 3b --rate 5", undefined],
    ["test 3d --latency 100 --rate 99", "3d are not checked with --rate"],
    ["test 3e --rate 100", "3e are not checked with --rate and a shorter --time-limit"],
    ["test 3d --search pct", "3d are not checked with --search pct"],
    ["test 3d --search guided --seeds 1..1", "3d are not checked with --search guided"],
    [`test 3d -w g-set --simulated --bin ${program}`, "3d are not checked with --workload"],
    [`test -w broadcast --simulated --bin ${program} --node-count 25`, undefined],
    ...["", " --strict"].map((more) => [
      `test -w broadcast --simulated --bin ${program} ${of3d}${more}`,
      "3d and 3e are not checked with --workload alone; name the challenge too"
    ]),
    ["sweep 3d --node-count 3 --seeds 1..1", "3d are not checked with --node-count"],
    [`grade 3d ${program} ${program} --simulated --latency 9 --seeds 1..2`, "3d are not checked with --latency"],
    ["compare 3 --node-count 3", "3d and 3e are not checked with --node-count"]
  ] as const)("of %s is: %s", ([line, remark]) =>
    Effect.gen(function* () {
      const store = yield* temporaryDirectory
      const out = line!.startsWith("compare") ? "" : ` --out ${store}`
      const noShrinking = /^(test|sweep)/.test(line!) ? " --no-shrink" : ""
      const ending = yield* withoutThreads(store)(invoke(`${line} ${short}${out}${noShrinking}`.split(" ")))
      assert.isAtMost(ending.code, 1, ending.stderr)
      assert.deepStrictEqual(remarksIn(ending), remark === undefined ? [] : [remark])
    })
  )

  it.effect.each([
    ["--rate 100", undefined],
    ["--rate 10", "3d are not checked with --rate"],
    ["--rate 100 --time-limit 5", "3d are not checked with --rate and a shorter --time-limit"]
  ] as const)("of maelstrom 3d %s is: %s", ([flags, remark]) =>
    Effect.gen(function* () {
      const ending = yield* maelstrom(["3d", ...flags.split(" ")], { FAKE_MAELSTROM_NODES: "1" })
      assert.deepStrictEqual(remarksIn(ending), remark === undefined ? [] : [remark])
    })
  )

  it.effect("names the rule for a stored run that was shortened, which does not record its typed flags", () =>
    Effect.gen(function* () {
      const store = yield* temporaryDirectory
      yield* invoke(`test 3d --rate 100 ${short} --out ${store}`.split(" "))
      assert.deepStrictEqual(remarksIn(yield* invoke(["check", `${store}/latest`])), [
        "3d are not checked, because the run was stored without them. With a shorter --time-limit, any flag of the load turns them off"
      ])
    })
  )

  it.effect("is repeated by check, replay, the report and the list of serve", () =>
    Effect.gen(function* () {
      const store = yield* temporaryDirectory
      const test = `3d --node-count 3 ${short}`.split(" ")
      const remark = "3d are not checked with --node-count"
      yield* run(["test", ...test, "--out", store])
      assert.deepStrictEqual(remarksIn(yield* invoke(["check", `${store}/latest`])), [remark])
      assert.deepStrictEqual(remarksIn(yield* run(["replay", `${store}/latest`, "--out", store])), [remark])
      const html = yield* (yield* FileSystem.FileSystem).readFileString(`${store}/latest/report.html`)
      const [, data] = /<script id="run" type="text\/plain">([^<]*)</.exec(html)!
      const { summary } = readPage(gunzipSync(Buffer.from(data!, "base64")).toString())
      assert.deepStrictEqual(summary.remarks, [`Note: the limits of ${remark}.`])
      const { remarks } = yield* (yield* serve(store)).add({ arguments: test })
      assert.deepStrictEqual(remarks, [`the limits of ${remark}`])
    })
  )
})
