import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem, Layer, Schema } from "effect"
import { HttpRouter } from "effect/http"
import { gunzipSync } from "node:zlib"
import { official } from "../../../src/challenges/Official.ts"
import { challenges } from "../../../src/challenges/registry.ts"
import { Store } from "../../cli/commands/serve/Store.ts"
import * as StoredRuns from "../../cli/commands/serve/StoredRuns.ts"
import * as FailedTest from "../../exports/vitest/FailedTest.ts"
import * as Simulate from "../../exports/vitest/simulate.ts"
import * as ReportPage from "../../pages/data/ReportPage.ts"
import { flagArguments } from "../../plan/Challenges.ts"
import * as TestReport from "../../plan/TestReport.ts"
import * as StoredRun from "../../stored-runs/StoredRun.ts"
import { workloadNames } from "../../workloads/Workloads.ts"
import { invoke } from "../support/cli/Invocation.ts"
import { parsed, temporaryDirectory } from "../support/cli/Printed.ts"
import { withoutThreads } from "../support/cli/withoutThreads.ts"
import { programNamed } from "../support/nodes/programs.ts"

const verdictIn = (stdout: string) => TestReport.verdict(Schema.decodeSync(TestReport.Line)(stdout.trim()))

const verdictAt = (path: string) => Effect.map(StoredRun.open(path), ({ report }) => TestReport.verdict(report!))

/** The verdicts in the list of `glomers serve`. */
const served = (store: string) =>
  Effect.map(answerOf(store, "/api/runs"), ({ runs }) => [...new Set(runs.map(({ verdict }: any) => verdict))].join())

const answerOf = Effect.fnUntraced(function* (store: string, path: string) {
  const routes = StoredRuns.api.pipe(Layer.provide(Store.layer(store)), Layer.provideMerge(NodeServices.layer))
  const { handler } = yield* Effect.acquireRelease(
    Effect.sync(() => HttpRouter.toWebHandler(routes, { disableLogger: true })),
    ({ dispose }) => Effect.promise(dispose)
  )
  return yield* Effect.promise(async (): Promise<any> => (await handler(new Request(`http://glomers${path}`))).json())
})

/** Asserts the verdict and exit code of every command with these flags, and the verdict of `it.simulate` with these settings. */
const assertVerdict = Effect.fnUntraced(function* (
  expected: TestReport.VerdictWord,
  challenge: string,
  program: string,
  flags: ReadonlyArray<string>,
  settings: Omit<Simulate.Options, "seeds">
) {
  const folder = yield* temporaryDirectory
  const glomers = (...args: ReadonlyArray<string>) => withoutThreads(`${folder}/other`)(invoke([...args, "--json"]))
  const [store, bin] = [`${folder}/store`, ["--bin", program, "--simulated"]]
  const test = yield* glomers("test", challenge, ...bin, ...flags, "--no-shrink", "--out", store)
  const check = yield* glomers("check", `${store}/latest`)
  const replay = yield* glomers("replay", `${store}/latest`, "--out", store)
  const compare = yield* glomers("compare", challenge, ...bin, ...flags)
  const grading = ["--simulated", "--seeds", "0..0", "--out", `${folder}/grades`]
  const [grade] = parsed((yield* glomers("grade", challenge, program, ...grading, ...flags)).stdout)

  const context = { task: { name: "one verdict", file: { filepath: import.meta.filename } } }
  const simulate = yield* Simulate.run({ program }, { ...settings, seed: "0" }, context).pipe(
    Effect.matchEffect({ onSuccess: () => Effect.succeed("valid"), onFailure: () => verdictAt(`${folder}/it/latest`) }),
    Effect.provideService(FailedTest.Directory, `${folder}/it`)
  )

  const verdicts = {
    test: verdictIn(test.stdout),
    check: verdictIn(check.stdout),
    replay: verdictIn(replay.stdout),
    compare: parsed(compare.stdout).find(({ strategy }) => strategy === program).verdict,
    grade: grade.valid === 1 ? "valid" : yield* verdictAt(grade.report.replace(/\/report\.html$/, "")),
    serve: yield* served(store),
    simulate
  }
  const what = `${program} ${flags.join(" ")}`
  assert.deepStrictEqual(
    verdicts,
    Object.fromEntries(Object.keys(verdicts).map((name) => [name, expected])) as any,
    what
  )
  const code = expected === "valid" ? 0 : 1
  assert.deepStrictEqual([test.code, check.code, replay.code], [code, code, code], what)
  assert.deepStrictEqual(findingsIn(check.stdout), findingsIn(test.stdout), what)
}, Effect.scoped)

const findingsIn = (stdout: string) => {
  const [{ anomalies, limits, results, warnings }] = parsed(stdout)
  return { limits, results, names: [...anomalies, ...warnings].map(({ name }) => name) }
}

layer(NodeServices.layer, { excludeTestServices: true })(
  "test, check, replay, compare, grade, serve and it.simulate",
  (it) => {
    it.effect.each(workloadNames)("give one verdict for valid, invalid and strictly invalid runs of %s", (workload) =>
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const folder = yield* temporaryDirectory
        const single = Effect.fnUntraced(function* (name: string, before: string) {
          const text = `import { serve } from "${programNamed("single-node")}"\nlet n = 0\nserve("${workload}", () => { ${before} })`
          yield* fs.writeFileString(`${folder}/${name}.mjs`, text)
          return `${folder}/${name}.mjs`
        })
        const { id } = challenges.find((challenge) => challenge.workload === workload)!
        const flags = ["--node-count", "1", "--time-limit", "2", "--rate", "20", "--availability", "0", "--nemesis", ""]
        const throws = yield* single("throws", 'if (++n === 28) throw new Error("oops")')
        const settings = { workload, nodeCount: 1, timeLimit: "2 seconds", rate: 20, availability: 0 } as const
        const strictly = [[...flags, "--strict"], { ...settings, strict: true }] as const
        yield* assertVerdict("valid", id, yield* single("right", ""), ...strictly)
        yield* assertVerdict("valid", id, throws, flags, settings)
        yield* assertVerdict("invalid", id, throws, ...strictly)
        yield* assertVerdict("invalid", id, yield* single("broken", 'throw new Error("oops")'), flags, settings)
      })
    )

    it.effect("give one verdict for a race that needs the additional clients of --strict", () =>
      assertVerdict(
        "invalid",
        "2",
        programNamed("waits-before-counting"),
        "--node-count 1 --rate 200 --time-limit 1 --strict".split(" "),
        {
          workload: "unique-ids",
          nodeCount: 1,
          rate: 200,
          timeLimit: "1 second",
          strict: true
        }
      )
    )

    it.effect("give one verdict for wrong nodes whose histories Maelstrom's checkers accept", () =>
      Effect.gen(function* () {
        const store = { workload: "lin-kv", nodeCount: 1, rate: 30, timeLimit: "3 seconds" } as const
        const alone = ["--node-count", "1", "--rate", "30", "--time-limit", "3", "--nemesis", ""]
        yield* assertVerdict("invalid", "lin-kv", programNamed("forgets-keys"), alone, store)
        yield* assertVerdict("invalid", "3a", programNamed("answers-init-twice"), alone, {
          ...store,
          workload: "broadcast"
        })
      })
    )

    it.effect.each([
      ["exits", "process.exit(3)"],
      ["prints a line that is no message", 'console.log("oops")'],
      ["fails after a call that the simulator refuses", 'process.getBuiltinModule("fs").watch(".")']
    ])("give no verdict for a node that %s", ([, failure]) =>
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const folder = yield* temporaryDirectory
        const [store, program] = [`${folder}/store`, `${folder}/node.mjs`]
        const text = `import { serve } from "${programNamed("single-node")}"\nlet n = 0\nserve("echo", () => { if (++n > 2) ${failure} })`
        yield* fs.writeFileString(program, text)
        const glomers = (...args: ReadonlyArray<string>) => withoutThreads(`${folder}/other`)(invoke(args))
        const test = yield* glomers("test", "1", "--bin", program, "--simulated", "--strict", "--out", store)
        const check = yield* glomers("check", `${store}/latest`)
        const asJson = yield* glomers("check", `${store}/latest`, "--json")
        const replay = yield* glomers("replay", `${store}/latest`, "--out", store)
        const pinpoint = yield* glomers("pinpoint", `${store}/latest`)
        assert.deepStrictEqual(
          [test, check, replay, pinpoint].map(({ code, stdout }) => [code, stdout]),
          Array.from({ length: 4 }, () => [2, ""])
        )
        const asLine = yield* glomers(
          "test",
          "1",
          "--bin",
          program,
          "--simulated",
          "--strict",
          "--out",
          store,
          "--json"
        )
        const [tested, checked] = [asLine, asJson].map(({ stdout }) => JSON.parse(stdout))
        assert.deepStrictEqual([asLine.code, asJson.code, tested.valid], [2, 2, null])
        assert.deepStrictEqual({ ...checked, stored: tested.stored }, tested)
        assert.match(check.stderr, /: no verdict\n +node-failed: n0 /)
        assert.include(pinpoint.stderr, "has no verdict")
        const { report } = yield* StoredRun.open(`${store}/latest`)
        assert.strictEqual(report!.results.validity, "unknown")
        assert.strictEqual(ReportPage.summary(report!, { files: [] }).verdict, "no verdict")
        assert.strictEqual(yield* served(store), "no verdict")
      }).pipe(Effect.scoped)
    )

    it.effect.each([[["test", "1", "--bin", "./missing"]], [["test", "missing"]], [["check", "missing"]]])(
      "print the error of %j as JSON too",
      ([command]) =>
        Effect.gen(function* () {
          const { code, stderr, stdout } = yield* invoke([...command, "--json"])
          const { error, valid } = JSON.parse(stdout)
          assert.deepStrictEqual([code, valid], [2, null])
          assert.include(error, "missing")
          assert.include(stderr, error)
        })
    )

    it.effect("show, but do not repeat, a stored run of built-in nodes with a workload that they lack", () =>
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const store = yield* temporaryDirectory
        yield* invoke(["test", "1", "--time-limit", "1", "--out", store])
        const file = `${store}/latest/results.json`
        yield* fs.writeFileString(
          file,
          (yield* fs.readFileString(file)).replace('"challenge": "1"', '"challenge": "3b"')
        )
        const { code, stderr } = yield* invoke(["replay", file, "--out", store])
        assert.strictEqual(code, 2)
        assert.include(stderr, "challenge 3b do not implement echo")
        const [{ path }] = (yield* answerOf(store, "/api/runs")).runs
        assert.deepInclude(yield* answerOf(store, `/api/run?path=${path}`), { challenge: "3b", arguments: null })
      }).pipe(Effect.scoped)
    )

    it.effect("give one verdict for a commit that is refused while the store is late", () =>
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const folder = yield* temporaryDirectory
        const logs = `${import.meta.dirname}/../nodes/right/nodes/logs.mjs`
        const late = `${folder}/late.mjs`
        yield* fs.writeFileString(late, `process.argv[2] = "a breaker for a late store"\nawait import("${logs}")`)
        const interventions = "delay n0 lin-kv write 12 800"
        const flags = ["--rate", "30", "--time-limit", "4", "--interventions", interventions]
        const settings = { workload: "kafka", nodeCount: 1, concurrency: 2, rate: 30, timeLimit: "4 seconds" } as const
        yield* assertVerdict("valid", "5a", late, flags, { ...settings, interventions })
        const stored = yield* withoutThreads(folder)(
          invoke(["test", "5a", "--bin", late, "--simulated", ...flags, "--out", folder, "--json"])
        )
        assert.isAbove(parsed(stored.stdout)[0].results.stats["by-f"].poll["fail-count"], 0)
      })
    )

    it.effect("give one verdict for a run over a limit", () =>
      assertVerdict("over limit", "3e", programNamed("sends-twice"), ["--time-limit", "1.5", "--recovery", "2"], {
        workload: "broadcast",
        nodeCount: 25,
        rate: 100,
        latency: "100 millis",
        timeLimit: "1.5 seconds",
        recovery: "2 seconds",
        limits: official["3e"].limits
      })
    )

    it.effect.each([
      { expected: "over limit", more: "-- node 3e" },
      { expected: "valid", more: "-- node 3d" },
      { expected: "valid", more: "--rate 10 -- node 3e" },
      { expected: "valid", more: "--bin ./other" }
    ])("give the verdict of glomers maelstrom for a stored run of Maelstrom with $more", ({ expected, more }) =>
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const store = yield* temporaryDirectory
        const folder = `${store}/broadcast/run`
        const usual = flagArguments(official["3e"].flags).join(" ")
        const recorded = `${import.meta.dirname}/../recorded/bc-ok-goA3d-1`
        const results = gunzipSync(yield* fs.readFile(`${recorded}/results.edn.gz`)).toString()
        yield* fs.makeDirectory(folder, { recursive: true })
        yield* fs.copyFile(`${recorded}/history.jsonl.gz`, `${folder}/history.jsonl.gz`)
        // 25 messages for each operation meet the limit of 3d, and miss the limit of 3e.
        yield* fs.writeFileString(`${folder}/results.edn`, results.replace("3.7602525", "25.0"))
        yield* fs.writeFileString(
          `${folder}/jepsen.log`,
          `Command line:\nlein run test -w broadcast ${usual} ${more}\n`
        )
        const check = verdictIn((yield* invoke(["check", folder, "--json"])).stdout)
        assert.deepStrictEqual([check, yield* served(store)], [expected, expected])
      }).pipe(Effect.scoped)
    )
  }
)
