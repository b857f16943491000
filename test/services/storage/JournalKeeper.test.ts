import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs"
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem, Layer, Logger, Option, PlatformError, Schedule, Schema, Stream } from "effect"
import { Durability, Folded, Rpc, Rpcs, Storage, StorageOfNode } from "../../../src/index.ts"
import { Raft } from "../../../src/raft.ts"
import { Flush, Replicated, Topology } from "../../../src/replication.ts"
import * as JournalList from "../../../src/services/storage/JournalList.ts"
import * as TestNode from "../../support/services/TestNode.ts"

const counter = { initial: 0, item: Schema.Int, apply: (last, token) => Math.max(last, token) }
const snapshots = { element: Schema.Int, snapshot: (last) => [last] }
const takeFrom = ({ modify }) => modify((last) => [last + 1, Option.some(last + 1)])

/** Each kind opens a counter of this name, and returns the effect that takes its next token. */
const kinds = {
  local: (name) => Effect.map(Folded.local(name, counter), takeFrom),
  replica: (name) =>
    Replicated.gossip(
      name,
      Replicated.mergeable({ ...counter, ...snapshots, merge: (last, others) => Math.max(last, ...others) })
    ).pipe(Effect.provide([Topology.layer(Topology.direct), Flush.layer(Flush.immediately)]), Effect.map(takeFrom)),
  raft: (name) =>
    Raft.replicate({
      ...snapshots,
      name,
      initial: 0,
      command: Schema.Null,
      apply: (last) => [last + 1, last + 1],
      restore: ([last]) => last
    }).pipe(Effect.map(({ submit }) => submit(null)))
}

const Tokens = Rpcs.make(Rpc.make("take", { request: { name: Schema.String }, reply: { token: Schema.Int } }))

const takeLate = (open) => Effect.scoped(Effect.flatten(Effect.orDie(open)))

/** A service that opens these counters at its start, and any other one for the request that names it. */
const service = (open, names, atStart = (_takes) => Effect.void) =>
  Tokens.toLayer(
    Effect.gen(function* () {
      const takes = new Map(yield* Effect.forEach(names, (name) => Effect.map(open(name), (take) => [name, take])))
      yield* atStart(takes)
      return { take: ({ name }) => Effect.map(takes.get(name) ?? takeLate(open(name)), (token) => ({ token })) }
    })
  )

/** Runs a node in a folder, and stops it again. Returns the text of a refused start, or else the result of `use`. */
const runIn = (folder, behaviour, use = (_node) => Effect.succeed("started"), nodeIds = ["n1"]) =>
  Effect.gen(function* () {
    const storage = Layer.provide(
      Storage.layer(folder),
      Layer.succeed(FileSystem.FileSystem, yield* FileSystem.FileSystem)
    )
    const node = yield* TestNode.run(behaviour, {
      nodeIds,
      onFailure: () => Effect.void,
      settings: Layer.mergeAll(
        Logger.layer([]),
        Layer.succeed(Durability, "synced"),
        Layer.succeed(StorageOfNode, () => storage)
      )
    })
    const { text, type } = yield* node.init
    return type === "error" ? text : yield* use(node)
  }).pipe(Effect.scoped)

const take = (name) => (node) => Effect.map(node.ask({ type: "take", name }), ({ text, token }) => token ?? text)

const newFolder = FileSystem.FileSystem.use((fileSystem) => fileSystem.makeTempDirectoryScoped())

/** A folder in which the counter `old` has given out one token. */
const usedFolder = (open = kinds.local) =>
  Effect.tap(newFolder, (folder) => runIn(folder, service(open, ["old"]), take("old")))

const filesIn = (folder) => readdirSync(folder).map((file) => [file, readFileSync(`${folder}/${file}`, "utf8")])

const listIn = (folder) => Effect.map(JournalList.read(folder), Option.getOrThrow)

const refusal =
  /"new" would start empty, while this start does not open "old".* create the empty file .*\/old\.dropped$/

const segment = (name) =>
  Effect.gen(function* () {
    const { log } = yield* (yield* Storage).open(name, Schema.Int)
    log.append(1)
    yield* log.sync
  }).pipe(Layer.effectDiscard)

const local = (...names) => service(kinds.local, names)

layer(NodeFileSystem.layer, { excludeTestServices: true })("a start with a renamed fold", (it) => {
  for (const [kind, open] of Object.entries(kinds)) {
    it.effect.each(["this release", "an earlier release"])(
      `is refused at each attempt, and changes no file of a ${kind} fold of %s`,
      (release) =>
        Effect.gen(function* () {
          const folder = yield* usedFolder(open)
          if (release !== "this release") {
            rmSync(`${folder}/journals.json`)
          }
          const before = filesIn(folder)
          for (const _ of [1, 2]) {
            assert.match(yield* runIn(folder, service(open, ["new"])), refusal)
            assert.deepStrictEqual(filesIn(folder), before)
          }
          assert.strictEqual(yield* runIn(folder, service(open, ["old"]), take("old")), 2)
        })
    )

    it.effect(`is accepted if the old ${kind} fold has no writes`, () =>
      Effect.gen(function* () {
        const folder = yield* newFolder
        yield* runIn(folder, service(open, ["old"]))
        yield* runIn(folder, service(open, ["old"]))
        assert.strictEqual(yield* runIn(folder, service(open, ["new"]), take("new")), 1)
      })
    )

    it.effect(`is refused after a crash that follows the first write of a ${kind} fold`, () =>
      Effect.gen(function* () {
        const [folder, copy] = [yield* newFolder, yield* newFolder]
        const copyFolder = Effect.sync(() => cpSync(folder, copy, { recursive: true }))
        yield* runIn(folder, service(open, ["old"]), (node) => Effect.andThen(take("old")(node), copyFolder))
        assert.match(yield* runIn(copy, service(open, ["new"])), refusal)
      })
    )
  }

  it.effect.each([
    ["writes to the new fold", (takes) => takes.get("new")],
    ["fails for another reason", () => Effect.fail("not ready")]
  ])("is refused again after an attempt that %s", ([, atStart]) =>
    Effect.gen(function* () {
      const folder = yield* usedFolder()
      assert.notStrictEqual(yield* runIn(folder, service(kinds.local, ["new"], atStart)), "started")
      assert.isTrue(existsSync(`${folder}/new.log`))
      assert.match(yield* runIn(folder, local("new")), refusal)
      assert.strictEqual(yield* runIn(folder, local("old"), take("old")), 2)
      assert.match(yield* runIn(folder, local("new")), refusal)
    })
  )

  it.effect.each([renameSync, cpSync])("continues with a journal that has got the new name too (%#)", (move) =>
    Effect.gen(function* () {
      const folder = yield* usedFolder()
      yield* runIn(folder, local("new"))
      move(`${folder}/old.log`, `${folder}/new.log`)
      assert.strictEqual(yield* runIn(folder, local("new"), take("new")), 2)
    })
  )

  it.effect("drops the old fold if a mark says so, keeps its journal, and uses the mark only once", () =>
    Effect.gen(function* () {
      const folder = yield* usedFolder()
      writeFileSync(`${folder}/old.dropped`, "")
      assert.strictEqual(yield* runIn(folder, local("new"), take("new")), 1)
      assert.strictEqual(yield* runIn(folder, local("new"), take("new")), 2)
      assert.sameMembers(readdirSync(folder), ["journals.json", "new.log", "old.log"])
      assert.strictEqual(yield* runIn(folder, local("old"), take("old")), 2)
    })
  )
})

const losses = {
  removed: (file) => rmSync(file),
  emptied: (file) => writeFileSync(file, ""),
  zeroed: (file) => writeFileSync(file, Buffer.alloc(readFileSync(file).length)),
  "robbed of its first line": (file) => writeFileSync(file, readFileSync(file, "utf8").replace(/.*\n/, ""))
}

const lossOfOld = /old\.log had writes, but is missing or lacks its header.* create the empty file .*\/old\.dropped$/

layer(NodeFileSystem.layer, { excludeTestServices: true })("a start with a lost journal", (it) => {
  for (const [kind, open] of Object.entries(kinds)) {
    it.effect.each(Object.keys(losses))(`is refused until a mark allows it, if a ${kind} fold's file was %s`, (loss) =>
      Effect.gen(function* () {
        const folder = yield* usedFolder(open)
        losses[loss](`${folder}/old.log`)
        const before = filesIn(folder)
        for (const names of [["old"], ["first", "old"], ["new"], ["old"]]) {
          assert.match(yield* runIn(folder, service(open, names)), lossOfOld)
          assert.deepStrictEqual(filesIn(folder), before)
        }
        rmSync(`${folder}/old.log`, { force: true })
        writeFileSync(`${folder}/old.dropped`, "")
        assert.strictEqual(yield* runIn(folder, service(open, ["old"]), take("old")), 1)
        assert.sameMembers(readdirSync(folder), ["journals.json", "old.log"])
      })
    )
  }

  it.effect("is refused after a mistyped renaming, and continues once the name is right", () =>
    Effect.gen(function* () {
      const folder = yield* usedFolder()
      renameSync(`${folder}/old.log`, `${folder}/nwe.log`)
      const before = filesIn(folder)
      assert.match(yield* runIn(folder, local("new")), lossOfOld)
      assert.deepStrictEqual(filesIn(folder), before)
      renameSync(`${folder}/nwe.log`, `${folder}/new.log`)
      assert.strictEqual(yield* runIn(folder, local("new", "added"), take("new")), 2)
    })
  )

  it.effect("continues with a renamed file that replaces the journal of a failed attempt", () =>
    Effect.gen(function* () {
      const folder = yield* usedFolder()
      yield* runIn(
        folder,
        service(kinds.local, ["new"], () => Effect.fail("not ready"))
      )
      renameSync(`${folder}/old.log`, `${folder}/new.log`)
      assert.strictEqual(yield* runIn(folder, local("new"), take("new")), 2)
    })
  )

  it.effect("is refused even if the layer catches the error of that journal", () =>
    Effect.gen(function* () {
      const folder = yield* usedFolder()
      rmSync(`${folder}/old.log`)
      assert.match(yield* runIn(folder, Layer.effectDiscard(Effect.ignore(kinds.local("old")))), lossOfOld)
    })
  )

  it.effect.each([
    [["kept"], ["kept", "added"]],
    [["kept"], ["kept", "old"]]
  ])("is accepted if its fold is dropped, and so are later versions (%#)", (versions) =>
    Effect.gen(function* () {
      const folder = yield* newFolder
      yield* runIn(folder, local("kept", "old"), take("old"))
      rmSync(`${folder}/old.log`)
      for (const names of versions) {
        assert.strictEqual(yield* runIn(folder, local(...names)), "started")
      }
    })
  )

  it.effect("is accepted for a replica with peers, which can give its items back", () =>
    Effect.gen(function* () {
      const [folder, replica] = [yield* newFolder, service(kinds.replica, ["old"])]
      yield* runIn(folder, replica, take("old"), ["n1", "n2"])
      rmSync(`${folder}/old.log`)
      assert.strictEqual(yield* runIn(folder, replica, undefined, ["n1", "n2"]), "started")
    })
  )

  it.effect("is not that of a fold whose log was compacted to nothing", () =>
    Effect.gen(function* () {
      const folder = yield* usedFolder()
      const compact = Effect.flatMap(
        Storage.use(({ open }) => open("old", Schema.Int)),
        ({ log }) => log.replace([])
      )
      yield* compact.pipe(Effect.scoped, Effect.provide(Storage.layer(folder)))
      assert.strictEqual(yield* runIn(folder, local("old"), take("old")), 1)
    })
  )

  it.effect("is not assumed if a journal cannot be read", () =>
    Effect.gen(function* () {
      const [folder, real] = [yield* usedFolder(), yield* FileSystem.FileSystem]
      rmSync(`${folder}/journals.json`)
      const denied = PlatformError.systemError({ _tag: "PermissionDenied", module: "FileSystem", method: "open" })
      const stream = (path) => (path.endsWith("old.log") ? Stream.fail(denied) : real.stream(path))
      const start = Effect.provideService(runIn(folder, local("new")), FileSystem.FileSystem, { ...real, stream })
      assert.match(yield* start, /PermissionDenied/)
    })
  )
})

layer(NodeFileSystem.layer, { excludeTestServices: true })("a start with other changes of its folds", (it) => {
  it.effect("may add a fold, drop one, and add another one later", () =>
    Effect.gen(function* () {
      const folder = yield* usedFolder()
      assert.strictEqual(yield* runIn(folder, local("old", "second"), take("second")), 1)
      assert.strictEqual(yield* runIn(folder, local("old"), take("old")), 2)
      assert.strictEqual(yield* runIn(folder, local("old", "third"), take("old")), 3)
    })
  )

  it.effect("may add a fold beside one that is opened late", () =>
    Effect.gen(function* () {
      const folder = yield* usedFolder()
      assert.strictEqual(yield* runIn(folder, local("old"), take("late")), 1)
      assert.strictEqual(yield* runIn(folder, local("old", "second"), take("late")), 2)
    })
  )

  it.effect("may begin a plain log of another name", () =>
    Effect.gen(function* () {
      const folder = yield* newFolder
      assert.deepStrictEqual(yield* Effect.forEach(["1", "2"], (name) => runIn(folder, segment(name))), [
        "started",
        "started"
      ])
    })
  )

  it.effect("has one list for two storages in the same folder", () =>
    Effect.gen(function* () {
      const folder = yield* newFolder
      const withOwn = (name) =>
        Layer.effectDiscard(Effect.flatten(kinds.local(name))).pipe(
          Layer.provide(Storage.layer(folder)),
          Layer.provide(NodeFileSystem.layer)
        )
      yield* runIn(folder, Layer.merge(withOwn("one"), withOwn("two")))
      const entry = { kind: "local", hasWrites: true, isOpenedAtStart: true, isNew: false }
      assert.deepStrictEqual((yield* listIn(folder)).journals, [
        { name: "one", ...entry },
        { name: "two", ...entry }
      ])
    })
  )
})

layer(NodeFileSystem.layer, { excludeTestServices: true })("the list of a folder's journals", (it) => {
  it.effect.each(Object.keys(kinds))("names a %s fold before init_ok, and shows progress while it runs", (kind) =>
    Effect.gen(function* () {
      const folder = yield* newFolder
      const last = yield* runIn(folder, service(kinds[kind], ["old"]), (node) =>
        Effect.gen(function* () {
          const entry = { name: "old", kind, hasWrites: false, isOpenedAtStart: true, isNew: false }
          assert.deepStrictEqual(yield* listIn(folder), { progress: 0, journals: [entry] })
          yield* take("old")(node)
          assert.deepStrictEqual(yield* listIn(folder), { progress: 1, journals: [{ ...entry, hasWrites: true }] })
          yield* take("old")(node)
          yield* Effect.repeat(listIn(folder), { until: ({ progress }) => progress > 1, schedule: Schedule.spaced(10) })
          return yield* take("old")(node)
        })
      )
      assert.strictEqual((yield* listIn(folder)).progress, last)
    })
  )

  it.effect("does not keep a node from starting if it cannot be written, but holds back a journal's first write", () =>
    Effect.gen(function* () {
      const [folder, real] = [yield* newFolder, yield* FileSystem.FileSystem]
      const full = PlatformError.systemError({ _tag: "Unknown", module: "FileSystem", method: "rename" })
      const failing = { ...real, rename: () => Effect.fail(full) }
      const reply = yield* Effect.provideService(
        runIn(folder, local("old"), take("old")),
        FileSystem.FileSystem,
        failing
      )
      assert.match(reply, /the disk failed/)
      assert.deepStrictEqual(readdirSync(folder), ["old.log"])
    })
  )

  it.effect.each([
    ["{", /journals\.json is damaged: .* remove that file/s],
    [`{"format":{"name":"journals","version":2,"since":"9.0.0"}}`, /journals\.json: .* needs glomers 9\.0\.0 or newer/]
  ])("stops a start if its text is %s", ([text, reason]) =>
    Effect.gen(function* () {
      const folder = yield* usedFolder()
      writeFileSync(`${folder}/journals.json`, text)
      assert.match(yield* runIn(folder, local("old")), reason)
    })
  )
})
