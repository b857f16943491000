import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import * as Zlib from "node:zlib"
import { load } from "../../stored-runs/HistoryFile.ts"

layer(NodeServices.layer)("a history file", (it) => {
  it.effect("is refused in one line if a line exceeds the maximum string length", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const file = `${yield* fileSystem.makeTempDirectoryScoped()}/history.jsonl.gz`
      // gzip reads concatenated pieces as one file.
      const piece = Zlib.gzipSync(Buffer.alloc(2 ** 26, "x"))
      yield* fileSystem.writeFile(file, Buffer.concat(Array.from({ length: 9 }, () => piece)))
      const error = yield* Effect.flip(load(file))
      assert.match(error.message, /history\.jsonl\.gz:1: this line is longer than \d+ MiB[^\n]*$/)
    })
  )
})
