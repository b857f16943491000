import { spawnSync } from "node:child_process"
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import * as LogReader from "../../../src/services/storage/LogReader.ts"

const temporary = FileSystem.FileSystem.use((fileSystem) => fileSystem.makeTempDirectoryScoped())

/** Runs a node with a small heap, which appends at most that many records. */
const fill = (kind: string, shape: string, times: number, directory: string) => {
  const program = ["test/support/services/storage/fillingNode.ts", kind, shape, `${times}`, "--data-dir", directory]
  const { stderr, stdout } = spawnSync(process.execPath, ["--max-old-space-size=192", ...program], { encoding: "utf8" })
  const [result] = /^\{"recovered".*/m.exec(stdout) ?? assert.fail(stderr)
  return { ...JSON.parse(result), log: stdout + stderr }
}

layer(NodeFileSystem.layer)("a real log", (it) => {
  it.effect.each([
    { kind: "count", shape: "wide" },
    { kind: "list", shape: "objects" },
    { kind: "gossip", shape: "tuples" },
    { kind: "raft", shape: "ascii" }
  ])("of $kind with records of $shape is full before its node's heap could not read it back", ({ kind, shape }) =>
    Effect.map(temporary, (directory) => {
      const { acknowledged, log } = fill(kind, shape, 10_000, directory)
      assert.include(log, "log.log is full")
      assert.isAbove(acknowledged, 100)
      assert.strictEqual(fill(kind, shape, 0, directory).recovered, acknowledged)
    })
  )

  it.effect("of more than 2 GiB of zeros is refused as damaged, and not taken for a torn write", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const path = `${yield* temporary}/items.log`
      // The file is sparse, so it takes no space on the disk.
      yield* fileSystem.writeFileString(path, "")
      yield* fileSystem.truncate(path, 2 ** 31 + 1)
      assert.include((yield* Effect.flip(LogReader.read(path))).message, "is damaged: record 1, at byte 0")
    })
  )
})
