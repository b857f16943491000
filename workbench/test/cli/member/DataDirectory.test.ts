import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Context, Effect, Exit, FileSystem, Layer, Path, Schema } from "effect"
import { systemError } from "effect/PlatformError"
import { constants } from "node:os"
import * as DataDirectory from "../../../cli/member/DataDirectory.ts"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as LogFormat from "../../../../src/services/storage/LogFormat.ts"
import { Storage, StorageOfNode } from "../../../../src/services/storage/Storage.ts"
import * as LogRecorder from "../../../../test/support/services/LogRecorder.ts"
import { withReadLimit } from "../../../../test/support/services/storage/withReadLimit.ts"

layer(NodeServices.layer)("--data-dir", (it) => {
  it.effect("syncs the parent of a new folder, so the folder survives a power failure", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const path = yield* Path.Path
      const temporary = yield* fileSystem.makeTempDirectoryScoped()
      const synced: Array<string> = []
      const watched: FileSystem.FileSystem = {
        ...fileSystem,
        open: (folder, options) =>
          Effect.map(fileSystem.open(folder, options), (file) => ({
            ...file,
            sync: Effect.tap(
              file.sync,
              Effect.sync(() => synced.push(path.relative(temporary, folder)))
            )
          }))
      }
      yield* Effect.gen(function* () {
        yield* Layer.build((yield* StorageOfNode)(NodeId.make("n0")))
      }).pipe(
        Effect.provide(DataDirectory.layer(path.join(temporary, "a", "b"))),
        Effect.provideService(FileSystem.FileSystem, watched)
      )
      assert.deepStrictEqual(synced, ["", "a", "a/b"])
    })
  )

  it.effect("reports the size of a log, by which checkpoints are scheduled and writes refused", () =>
    Effect.gen(function* () {
      const folder = yield* FileSystem.FileSystem.use((fileSystem) => fileSystem.makeTempDirectoryScoped())
      const storageOf = yield* Effect.provide(StorageOfNode, DataDirectory.layer(folder))
      const storage = Context.get(yield* Layer.build(storageOf(NodeId.make("n0"))), Storage)
      const { log } = yield* storage.open("items", Schema.Int)
      log.append(12345)
      assert.strictEqual(log.size, 5)
    })
  )

  it.effect("checks a log that is too large to be read at once, up to its end", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped()
      const bytes = LogFormat.file([LogFormat.header, JSON.stringify("x".repeat(3 * 2 ** 20))])
      yield* fileSystem.makeDirectory(`${folder}/n0`)
      yield* fileSystem.writeFile(`${folder}/n0/items.log`, bytes)
      yield* DataDirectory.check(folder, "n0")
      yield* fileSystem.writeFile(`${folder}/n0/items.log`, bytes.with(bytes.length - 100, 0x79))
      assert.include((yield* Effect.flip(DataDirectory.check(folder, "n0"))).text, "items.log is damaged")
    }).pipe(withReadLimit(2 ** 21))
  )

  it.effect("reports a read-only disk as such, and not as a missing folder", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const readOnly: FileSystem.FileSystem = {
        ...fileSystem,
        makeDirectory: (folder, options) =>
          Effect.fail(
            systemError({
              _tag: options?.recursive === true ? "NotFound" : "Unknown",
              module: "FileSystem",
              method: "makeDirectory",
              pathOrDescriptor: folder,
              cause: { errno: -(options?.recursive === true ? constants.errno.ENOENT : constants.errno.EROFS) }
            })
          )
      }
      const directory = yield* fileSystem.makeTempDirectoryScoped()
      const error = yield* Effect.gen(function* () {
        return yield* Effect.flip(Layer.build((yield* StorageOfNode)(NodeId.make("n0"))))
      }).pipe(Effect.provide(DataDirectory.layer(directory)), Effect.provideService(FileSystem.FileSystem, readOnly))
      assert.strictEqual(error.message, `the disk failed: ${directory}/n0: read-only file system (EROFS)`)
    })
  )

  it.effect("logs once that the disk is full, however many requests fail, and once that it works again", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const { entries, layer } = LogRecorder.make()
      let isFull = false
      const noSpace = systemError({
        _tag: "Unknown",
        module: "FileSystem",
        method: "write",
        pathOrDescriptor: "values.log",
        cause: { errno: -constants.errno.ENOSPC }
      })
      const limited: FileSystem.FileSystem = {
        ...fileSystem,
        open: (path, options) =>
          Effect.map(fileSystem.open(path, options), (file) => ({
            ...file,
            sync: file.sync,
            truncate: (size) => file.truncate(size),
            writeAll: (bytes) => Effect.suspend(() => (isFull ? Effect.fail(noSpace) : file.writeAll(bytes)))
          }))
      }
      yield* Effect.gen(function* () {
        const storage = yield* Layer.build((yield* StorageOfNode)(NodeId.make("n0")))
        const { log } = yield* Context.get(storage, Storage).open("values", Schema.Int)
        for (isFull of [true, true, true, false, false]) {
          log.append(1)
          assert.strictEqual(Exit.isFailure(yield* Effect.exit(log.sync)), isFull)
        }
      }).pipe(
        Effect.provide([DataDirectory.layer(yield* fileSystem.makeTempDirectoryScoped()), layer]),
        Effect.provideService(FileSystem.FileSystem, limited)
      )
      assert.deepStrictEqual(
        entries.map(({ text }) => text),
        ['[["the disk failed: values.log: no space left on device (ENOSPC)"],[]]', '[["the disk works again"],[]]']
      )
    })
  )
})
