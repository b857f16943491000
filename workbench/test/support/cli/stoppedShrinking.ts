/** Checks a run whose shrinking met a node that loops or exhausts its memory. */
import { assert } from "@effect/vitest"
import { Effect, FileSystem, Struct } from "effect"
import { gunzipSync } from "node:zlib"
import { packedIn, readPage } from "../../../pages/data/PageData.ts"
import { programNamed } from "../nodes/programs.ts"
import { parsed, temporaryDirectory } from "./Printed.ts"
import { run } from "./Process.ts"

/** A node that loses values, and never ends a turn if it is alone. */
export const drawingNode = programNamed("tells-one-random-peer")

/** A heap that this node exhausts at once with the argument `arrays`. */
export const smallHeap = { NODE_OPTIONS: "--max-old-space-size=300" }

export const remarkOn = (reason: "looped" | "ran out of memory") =>
  `Shrinking stopped because a node ${reason} in a smaller test. ` +
  "The usual reason is a smaller cluster, such as one in which a node has no peer to choose."

/** The only run of broadcast in a store, to which both links must lead. Its texts do not name its folder. */
export const onlyRunIn = Effect.fnUntraced(function* (store: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const names = (yield* fileSystem.readDirectory(`${store}/broadcast`)).filter((name) => name !== "latest")
  assert.lengthOf(names, 1)
  const folder = `${store}/broadcast/${names[0]}`
  for (const link of [`${store}/latest`, `${store}/broadcast/latest`]) {
    assert.strictEqual(yield* fileSystem.realPath(link), yield* fileSystem.realPath(folder))
  }
  const html = yield* fileSystem.readFileString(`${folder}/report.html`)
  return {
    folder,
    files: (yield* fileSystem.readDirectory(folder)).toSorted(),
    results: JSON.parse(yield* fileSystem.readFileString(`${folder}/results.json`)),
    page: readPage(`${gunzipSync(Buffer.from(packedIn(html), "base64"))}`.replaceAll(folder, "folder"))
  }
})

/** Asserts that a test prints and stores the same as with `--no-shrink`, apart from one remark. Returns the run. */
export const assertAsUnshrunk = Effect.fnUntraced(function* (program: ReadonlyArray<string>, remark: string, env = {}) {
  const [plain, stopped] = yield* Effect.forEach(["--no-shrink", "--shrink"], (flag) =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const flags = ["--time-limit", "5", "--seed", "1", "--simulated", "--json", "--out", out, flag]
      const { code, stderr, stdout } = yield* run(["test", "3b", ...flags, "--bin", ...program], env)
      assert.strictEqual(code, 1, stderr)
      const [printed] = parsed(stdout)
      const { folder, ...stored } = yield* onlyRunIn(out)
      assert.strictEqual(printed.stored, folder)
      return { ...stored, printed }
    })
  )
  const remarks = [...(plain.printed.remarks ?? []), remark]
  for (const part of ["printed", "results"]) {
    const [actual, expected] = [stopped[part], { ...plain[part], remarks }].map(Struct.omit(["stored", "wallMillis"]))
    assert.deepStrictEqual(actual, expected)
  }
  assert.deepStrictEqual(stopped.files, plain.files)
  assert.deepStrictEqual(stopped.page, { ...plain.page, summary: { ...plain.page.summary, remarks } })
  return stopped
})
