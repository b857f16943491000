import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { ranOut } from "../../../cli/process/Heap.ts"
import { describeProgram } from "../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import { run, start } from "../../support/cli/Process.ts"

const smallHeap = { NODE_OPTIONS: "--max-old-space-size=48" }

/** A store with the run `echo/large`, whose history takes 6 MB on disk and more than 100 MB in memory. */
const largeStore = Effect.gen(function* () {
  const fileSystem = yield* FileSystem.FileSystem
  const store = yield* temporaryDirectory
  const value = `[${"{},".repeat(2000)}{}]`
  const lines = Array.from({ length: 1000 }, (_, index) => {
    const type = index % 2 === 0 ? "invoke" : "ok"
    return `{"index":${index},"time":${index},"process":0,"type":"${type}","f":"echo","value":${value}}\n`
  })
  yield* fileSystem.makeDirectory(`${store}/echo/large`, { recursive: true })
  yield* fileSystem.writeFileString(`${store}/echo/large/history.jsonl`, lines.join(""))
  return store
})

const expected = [2, `glomers: ${ranOut.text}\n`]

describeProgram("a heap that runs out", (it) => {
  it.effect("ends check with a message and exit code 2", () =>
    Effect.gen(function* () {
      const { code, stderr } = yield* run(["check", `${yield* largeStore}/echo/large`], smallHeap)
      assert.deepStrictEqual([code, stderr], expected)
      assert.notMatch(stderr, /--time-limit|--rate/)
    })
  )

  it.effect("is prevented if one line of a history has too many tiny values", () =>
    Effect.gen(function* () {
      const file = `${yield* temporaryDirectory}/history.jsonl`
      const entry = `{"type":"ok","f":"read","process":0,"value":[${"{},".repeat(2_000_000)}{}]}`
      yield* (yield* FileSystem.FileSystem).writeFileString(file, entry)
      const { code, stderr } = yield* run(["check", "-w", "broadcast", file], {
        NODE_OPTIONS: "--max-old-space-size=40"
      })
      assert.strictEqual(code, 2)
      assert.match(stderr, /history\.jsonl:1: .* more than \d+ lists and maps, the limit for this heap/)
    })
  )

  it.effect("is named in place of a report by serve, which goes on", () =>
    Effect.gen(function* () {
      const server = yield* start(["serve", yield* largeStore, "--port", "0"], { env: smallHeap })
      const [url] = (yield* server.line).split(" ")
      const report = yield* Effect.promise(() => fetch(`${url}/files/echo/large/report.html`))
      assert.include(yield* Effect.promise(() => report.text()), "There is no report: the JavaScript heap ran out")
      const runs = yield* Effect.promise(() => fetch(`${url}/api/runs`))
      assert.deepStrictEqual([report.status, runs.status], [422, 200])
    })
  )
})
