import * as NodeServices from "@effect/platform-node/NodeServices"
import { afterEach, assert, layer, vi } from "@effect/vitest"
import { Effect } from "effect"
import { existsSync, globSync, readFileSync, rmSync } from "node:fs"
import * as Defects from "../../../data/Defects.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import { invoke, invokeSearch } from "../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import { withoutThreads } from "../../support/cli/withoutThreads.ts"
import { programNamed } from "../../support/nodes/programs.ts"

afterEach(() => void vi.restoreAllMocks())

/** Makes a function of the workload throw, and returns the lines that would otherwise fail the test. */
const plant = (name: "check" | "written", before = () => {}) => {
  const lines = new Set<string>()
  vi.spyOn(Defects.observer, "see").mockImplementation((line) => void lines.add(line))
  vi.spyOn(workloads.broadcast, name).mockImplementation(() => {
    before()
    throw new TypeError("planted")
  })
  return lines
}

const losing = ["3b", "--strategy", "flood", "--nemesis", "partition", "--time-limit", "20", "--rate", "5"]

const test = (out: string, ...args: ReadonlyArray<string>) =>
  withoutThreads(out)(invokeSearch(["test", ...args, "--out", out]))

const line = (what: string) => `${what} failed because of a defect in glomers (TypeError: planted).`

layer(NodeServices.layer, { excludeTestServices: true })("a defect of the workbench", (it) => {
  it.effect("in a checker leaves the history, which was stored before it was judged", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      let histories: ReadonlyArray<string> = []
      plant("check", () => (histories = globSync(`${out}/broadcast/*-seed-*/history.jsonl`)))
      const { code, stderr } = yield* test(out, ...losing)
      assert.lengthOf(histories, 1)
      const folder = histories[0]!.replace("/history.jsonl", "")
      assert.deepStrictEqual([code, stderr], [2, `glomers: ${line("Judging the run")} Its history is in ${folder}\n`])
      vi.restoreAllMocks()
      const checked = yield* invoke(["check", `${out}/latest`])
      assert.strictEqual(checked.code, 1)
      assert.match(checked.stdout, /\blost\b/)
      assert.include(checked.stderr, "was interrupted before its verdict")
      assert.match((yield* invoke(["pinpoint", `${out}/latest`])).stderr, /before its verdict: repeat it/)

      globSync(`${folder}/history.*`).forEach((file) => rmSync(file))
      assert.deepStrictEqual(yield* invoke(["check", folder]), {
        code: 2,
        stdout: "",
        stderr: `glomers: ${folder} was interrupted before its history was stored\n`
      })
    })
  )

  it.effect("or a signal finds the results on the disk, from before the verdict until the end", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const stored = () => JSON.parse(readFileSync(globSync(`${out}/broadcast/*-seed-*/results.json`)[0]!, "utf8"))
      const seen: Array<unknown> = []
      // A signal ends the process at once wherever its listeners are removed.
      const remove = process.removeAllListeners.bind(process)
      vi.spyOn(process, "removeAllListeners").mockImplementation((signal) => {
        const { options, results } = stored()
        seen.push(`${options.nodeCount} nodes, ${results["valid?"]}`)
        return remove(signal)
      })
      yield* test(out, ...losing)
      assert.deepStrictEqual([seen[0], seen.at(-1)], ["5 nodes, unknown", "5 nodes, false"])
    })
  )

  it.effect("in a checker leaves the history of a run that is kept only if it is invalid", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      plant("check")
      const { code } = yield* test(out, ...losing, "--seeds", "1..1")
      assert.strictEqual(code, 2)
      assert.isTrue(existsSync(`${out}/latest/history.jsonl`))
    })
  )

  it.effect("in an explanation leaves the verdict and its anomalies, and one line says so", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const seen = plant("written")
      const tested = yield* test(out, ...losing, "--no-shrink")
      const checked = yield* invoke(["check", `${out}/latest`])
      for (const { code, stdout } of [tested, checked]) {
        assert.strictEqual(code, 1)
        assert.match(stdout, /: invalid\n +lost\b/)
        const notes = stdout.split("\n").filter((each) => each.includes(Defects.marker))
        assert.deepStrictEqual(notes, [`  note: ${line("Explaining the verdict")}`])
      }
      const { remarks } = JSON.parse(readFileSync(`${out}/latest/results.json`, "utf8"))
      assert.deepStrictEqual(remarks, [line("Explaining the verdict")])
      assert.include([...seen], line("Explaining the verdict"))
    })
  )

  it.effect("in shrinking leaves the verdict and the stored run", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      plant("written")
      const { code, stdout } = yield* test(out, ...losing)
      assert.strictEqual(code, 1)
      assert.include(stdout, `  note: ${line("The search for a smaller run")}\n`)
      assert.isTrue(existsSync(`${out}/latest/results.json`))
    })
  )

  it.effect("in the report page leaves a valid run valid", () =>
    Effect.gen(function* () {
      plant("written")
      const { code, stdout } = yield* test(yield* temporaryDirectory, "3a", "--time-limit", "2")
      assert.strictEqual(code, 0)
      assert.include(stdout, `  note: ${line("Writing the report page")}\n`)
    })
  )

  it.effect.fails("fails a test that does not expect it", () =>
    Effect.sync(() => Defects.report("Explaining the verdict", new TypeError("planted")))
  )
})

layer(NodeServices.layer, { excludeTestServices: true })("a late error without a code", (it) => {
  it.effect("is a warning, and the run is stored", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const flags = ["--simulated", "--node-count", "1", "--time-limit", "10"]
      const { code, stdout } = yield* test(out, "lin-kv", "--bin", programNamed("refuses-late-without-code"), ...flags)
      assert.strictEqual(code, 0)
      assert.include(stdout, "to write is malformed: it is a late error whose code is missing, expected an integer")
      const { warnings } = JSON.parse(readFileSync(`${out}/latest/results.json`, "utf8"))
      assert.include(JSON.stringify(warnings[0].explanation.steps), JSON.stringify('error text="gave up"'))
      assert.strictEqual((yield* invoke(["check", `${out}/latest`, "--strict"])).code, 1)
    })
  )
})
