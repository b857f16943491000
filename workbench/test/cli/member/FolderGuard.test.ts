import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem, Layer, PlatformError } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as JournalList from "../../../../src/services/storage/JournalList.ts"
import * as FolderGuard from "../../../cli/member/FolderGuard.ts"
import * as Lease from "../../../nats/Lease.ts"
import * as NatsCluster from "../../../nats/NatsCluster.ts"
import * as NatsServer from "../../../testbed/NatsServer.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"

const [demo, n0] = [NatsCluster.ClusterName.make("demo"), NodeId.make("n0")]

const journals = [{ name: "values", kind: "local", hasWrites: true, isOpenedAtStart: true, isNew: false }] as const

/** A single node that has reported a write. `advance` reports another one. */
const running = Effect.gen(function* () {
  const [fileSystem, root] = [yield* FileSystem.FileSystem, yield* temporaryDirectory]
  const [address, folder] = [NatsServer.addressOf((yield* NatsServer.NatsServer).url), `${root}/n0`]
  yield* NatsCluster.join(demo, { challenge: "3a", strategy: "single", build: "any", size: 1 })
  mkdirSync(folder)
  writeFileSync(`${folder}/values.log`, "")
  yield* JournalList.write(folder, { progress: 1, journals })
  const guard = yield* FolderGuard.make(demo, [n0], root, address)
  const report = yield* guard.begin({ node: n0, owner: "first", isHeld: () => true } as Lease.Lease)
  const advance = JournalList.write(folder, { progress: 2, journals }).pipe(
    Effect.andThen(report),
    Effect.provideService(FileSystem.FileSystem, fileSystem),
    Effect.orDie
  )
  return { advance, fileSystem, folder, guard }
})

const services = Layer.merge(NatsServer.layerConnected, NodeServices.layer)

describe.skipIf(!NatsServer.isInstalled)("the guard of a folder", () => {
  it.live("admits a successor although the running node reports progress while its folder is read", () =>
    Effect.gen(function* () {
      const { advance, fileSystem, guard } = yield* running
      const admitted = yield* Effect.provideService(guard.admit(n0), FileSystem.FileSystem, {
        ...fileSystem,
        readFileString: (path) => Effect.tap(fileSystem.readFileString(path), () => advance)
      })
      assert.deepInclude(admitted, { _tag: "Start", isKnown: true })
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live.each(["readDirectory", "readFileString"] as const)("reports a missing permission of %s as itself", (method) =>
    Effect.gen(function* () {
      const { fileSystem, guard } = yield* running
      const denied = PlatformError.systemError({ _tag: "PermissionDenied", module: "FileSystem", method })
      const read = (path: string) => (path.endsWith("journals.json") ? fileSystem[method](path) : Effect.fail(denied))
      const admit = Effect.provideService(guard.admit(n0), FileSystem.FileSystem, { ...fileSystem, [method]: read })
      assert.include((yield* Effect.flip(admit)).message, "PermissionDenied")
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live.each([true, false])("gives up a lost journal only in a marked folder: %s", (isMarked) =>
    Effect.gen(function* () {
      const { folder, guard } = yield* running
      mkdirSync(`${folder}/${isMarked ? "replaced" : "other"}`)
      yield* guard.begin({ node: n0, owner: "second", isHeld: () => true } as Lease.Lease)
      assert.strictEqual(existsSync(`${folder}/values.dropped`), isMarked)
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("lets a replica wait while its peer's name belongs to a process that has not shown its data", () =>
    Effect.gen(function* () {
      const [full, empty, n1] = [yield* temporaryDirectory, yield* temporaryDirectory, NodeId.make("n1")]
      const address = NatsServer.addressOf((yield* NatsServer.NatsServer).url)
      const { nodes } = yield* NatsCluster.join(demo, { challenge: "3b", strategy: "any", build: "any", size: 2 })
      const guardOf = (directory: string) => FolderGuard.make(demo, nodes, directory, address)
      const run = Effect.fnUntraced(function* (node: NodeId) {
        mkdirSync(`${full}/${node}`, { recursive: true })
        writeFileSync(`${full}/${node}/values.log`, "")
        yield* JournalList.write(`${full}/${node}`, { progress: 1, journals: [{ ...journals[0], kind: "replica" }] })
        yield* (yield* guardOf(full)).begin(yield* Lease.take(demo, nodes, node))
        return (yield* (yield* guardOf(empty)).admit(n0))._tag
      }, Effect.scoped)
      assert.deepStrictEqual([yield* run(n0), yield* run(n1)], ["Wait", "Start"])
      yield* Lease.take(demo, nodes, n1)
      assert.strictEqual((yield* (yield* guardOf(empty)).admit(n0))._tag, "Wait")
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("admits the newest folder, and no older one, once its damaged journals.json has been removed", () =>
    Effect.gen(function* () {
      const { advance, fileSystem, folder, guard } = yield* running
      const older = yield* fileSystem.readFileString(`${folder}/node.json`)
      yield* advance
      writeFileSync(`${folder}/journals.json`, "{")
      assert.include((yield* Effect.flip(guard.admit(n0))).message, "remove that file")
      rmSync(`${folder}/journals.json`)
      assert.deepInclude(yield* guard.admit(n0), { _tag: "Start", isKnown: true })
      writeFileSync(`${folder}/node.json`, older)
      assert.deepInclude(yield* guard.admit(n0), { _tag: "Refuse" })
    }).pipe(Effect.scoped, Effect.provide(services))
  )
})
