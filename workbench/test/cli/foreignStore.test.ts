/** A store may come from someone else, or contain files of the user. */
import { execFileSync } from "node:child_process"
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { gunzipSync } from "node:zlib"
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { packedIn, readPage } from "../../pages/data/PageData.ts"
import { describeProgram } from "../support/cli/Bundle.ts"
import { temporaryDirectory } from "../support/cli/Printed.ts"
import { run } from "../support/cli/Process.ts"

const valid = ["test", "1", "--time-limit", "1"]
const invalid = "test 3b --strategy flood --nemesis partition --time-limit 5 --seed 0".split(" ")

/** Runs a test, and returns the folder of its run. */
const store = (args: ReadonlyArray<string>, out: string) =>
  Effect.map(run([...args, "--json", "--out", out]), ({ stdout }): string => JSON.parse(stdout).stored)

/** Writes the missing files of a run. Without a `PATH`, the command finds no browser. */
const open = (folder: string) => run(["open", folder], { PATH: "" })

const summaryOf = (folder: string) =>
  readPage(`${gunzipSync(Buffer.from(packedIn(readFileSync(`${folder}/report.html`, "utf8")), "base64"))}`).summary

/** The last argument of a command, as a shell reads it. */
const lastArgument = (command: string): string =>
  execFileSync("sh", ["-c", `for word in ${command}; do :; done; printf %s "$word"`], { encoding: "utf8" })

describeProgram("a store", (it) => {
  it.effect("is not replayed if the name of a node is a path", () =>
    Effect.gen(function* () {
      const folder = yield* temporaryDirectory
      const stored = yield* store([...valid, "--nodes", "n7"], `${folder}/store`)
      const results = readFileSync(`${stored}/results.json`, "utf8")
      writeFileSync(`${stored}/results.json`, results.replaceAll('"n7"', '"../../../../own"'))
      const { code, stderr } = yield* run(["replay", stored, "--out", `${folder}/store`])
      assert.deepStrictEqual(readdirSync(folder), ["store"])
      assert.include(stderr, 'expected the name of a node, without spaces and slashes, got "../../../../own"')
      assert.strictEqual(code, 2)
    })
  )

  it.effect("has its links replaced, and not followed, when a command adds files to a run", () =>
    Effect.gen(function* () {
      const [outside, out] = [yield* temporaryDirectory, yield* temporaryDirectory]
      const stored = yield* store([...invalid, "--no-shrink"], out)
      const link = (...names: ReadonlyArray<string>) => {
        for (const name of names) {
          rmSync(`${stored}/${name}`, { force: true })
          symlinkSync(`${outside}/${name}`, `${stored}/${name}`)
        }
      }
      link("report.html", "latency.svg", "rate.svg", "messages.svg")
      assert.strictEqual((yield* open(stored)).code, 0)
      link("report.html", "pinpoint.json")
      assert.strictEqual((yield* run(["pinpoint", stored, "--at-most", "1"])).code, 0)
      assert.deepStrictEqual(readdirSync(outside), [])
      assert.isDefined(summaryOf(stored).pinpoint)
    })
  )

  it.effect("has its name as one argument in the commands of a report, which still leads to the whole run", () =>
    Effect.gen(function* () {
      const stored = yield* store(invalid, `${yield* temporaryDirectory}/Ada's $(echo runs)`)
      const check = () => {
        const [whole, smallest] = [summaryOf(stored), summaryOf(`${stored}/smallest`)]
        assert.deepStrictEqual([whole.again!, whole.smallest!.again, smallest.again!].map(lastArgument), [
          stored,
          `${stored}/smallest`,
          `${stored}/smallest`
        ])
        assert.strictEqual(smallest.whole, "../report.html")
      }
      check()
      rmSync(`${stored}/report.html`)
      rmSync(`${stored}/smallest/report.html`)
      yield* open(stored)
      check()
    })
  )

  it.effect.each(["latest", "latest/notes"])("keeps the user's file %s, and a test then names its own folder", (file) =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      mkdirSync(`${out}/${file}`.replace(/\/\w+$/, ""), { recursive: true })
      writeFileSync(`${out}/${file}`, "notes")
      const { code, stderr, stdout } = yield* run([...invalid, "--out", out])
      assert.strictEqual(code, 1, stderr)
      assert.strictEqual(readFileSync(`${out}/${file}`, "utf8"), "notes")
      assert.include(stderr, `${out}/latest is not a link`)
      assert.notInclude(stdout, `${out}/latest`)
      assert.match(stdout, / open \S+-seed-0$/m)
    })
  )
})
