/**
 * Keeps the `JournalList` of a folder while its node runs. It refuses a start in which a fold would begin empty,
 * although the list has writes that may be that fold's.
 */
import { Array, Effect, Equal, Fiber, FileSystem, Latch, Option, Ref, type Scope, Semaphore } from "effect"
import { lastWriteTimeout } from "./Durability.ts"
import * as JournalList from "./JournalList.ts"
import type { FoldLog, Opened, Owner, StorageLog } from "./LogFile.ts"
import * as LogReader from "./LogReader.ts"
import { StorageError } from "./StorageError.ts"

export interface JournalKeeper {
  /** Lists the log that `open` opens, and from then on its writes. */
  list<A, R>(
    name: string,
    fold: FoldLog<A> | undefined,
    open: (noteWrites: Owner["noteWrites"]) => Effect.Effect<Opened<A>, StorageError, R>
  ): Effect.Effect<Opened<A>, StorageError, R>
  /** Accepts or refuses the node's start, once the node has opened the folds that it begins with. */
  readonly endStart: Effect.Effect<void, StorageError>
}

/** A log that the node has opened while it starts. */
interface Opening {
  readonly name: string
  /** The log, if this start has created its file. */
  readonly created: Pick<StorageLog<unknown>, "length"> | undefined
  /** Whether its writes have come from elsewhere, as when an operator has renamed its file. */
  readonly isMoved: boolean
}

/** The shortest time between two writes of the list that only report progress. */
const progressEvery = "1 second"

/** Keeps the list of a folder until the scope closes. No other process may use the folder meanwhile. */
export const make = Effect.fnUntraced(function* (
  folder: string,
  hasPeers: boolean
): Effect.fn.Return<JournalKeeper, StorageError, FileSystem.FileSystem | Scope.Scope> {
  const fileSystem = yield* FileSystem.FileSystem
  const exists = (path: string) => Effect.mapError(fileSystem.exists(path), StorageError.because)
  const isDropped = (name: string) => exists(JournalList.markOf(folder, name))
  const remove = (path: string) => Effect.ignore(fileSystem.remove(path, { force: true, recursive: true }))

  const stored = yield* JournalList.read(folder)
  const { found, lost } = yield* inspect(folder, stored)
  const list = yield* Ref.make<JournalList.JournalList>(found)
  const saved = yield* Ref.make(Option.getOrUndefined(stored))
  const phase = yield* Ref.make<"Starting" | "Accepted" | StorageError>("Starting")
  const refuse = (text: string) =>
    Effect.tapError(Effect.fail(new StorageError({ text })), (error) => Ref.set(phase, error))
  const openings = yield* Ref.make<ReadonlyArray<Opening>>([])

  const exclusively = Semaphore.withPermit(yield* Semaphore.make(1))
  // The write has a fiber of its own, because an interrupted write could overlap the next one.
  const save = Effect.gen(function* () {
    const now = yield* Ref.get(list)
    if (!Equal.equals(now, yield* Ref.get(saved))) {
      yield* Effect.provideService(JournalList.write(folder, now), FileSystem.FileSystem, fileSystem)
      yield* Ref.set(saved, now)
    }
  }).pipe(exclusively, Effect.forkDetach({ startImmediately: true }), Effect.flatMap(Fiber.join))
  const isDue = yield* Latch.make()
  /** A node on a full disk must still start, so a failure only leads to another attempt in the background. */
  const trySave = Effect.catch(save, () => Effect.asVoid(isDue.open))

  /** Removes what a refused start has created. A journal stays if it has a write, or a vote that a peer knows. */
  const undoStart = Effect.gen(function* () {
    const { journals, progress } = yield* Ref.get(list)
    const unused = (yield* Ref.get(openings))
      .filter(({ created }) => created !== undefined && (created.length === 0 || !hasPeers))
      .flatMap(({ name }) => journals.filter((entry) => entry.name === name && !entry.hasWrites))
    yield* Effect.forEach(unused, ({ name }) => remove(`${folder}/${name}.log`))
    const kept = journals.flatMap((entry) => (unused.includes(entry) ? (entryIn(found, entry.name) ?? []) : entry))
    const isAsFound = progress === found.progress && kept.length === found.journals.length
    const restored = isAsFound ? Option.getOrUndefined(stored) : { progress, journals: kept }
    yield* restored === undefined ? remove(JournalList.pathIn(folder)) : Effect.andThen(Ref.set(list, restored), save)
  })
  const end = Effect.gen(function* () {
    const [{ progress }, last] = [yield* exclusively(Ref.get(list)), yield* Ref.get(phase)]
    const isChanged = last === "Accepted" || progress > found.progress
    yield* last instanceof StorageError ? undoStart : isChanged ? save : Effect.void
  })
  yield* Effect.addFinalizer(() => Effect.exit(Effect.timeoutOption(end, lastWriteTimeout)))
  yield* Effect.forkScoped(
    Effect.forever(Effect.all([isDue.await, isDue.close, trySave, Effect.sleep(progressEvery)], { discard: true }))
  )

  const listLog: JournalKeeper["list"] = Effect.fnUntraced(function* (name, fold, open) {
    const { isWrite = () => true, kind } = fold ?? {}
    const update = (changes: Partial<JournalList.Entry>) =>
      Ref.update(list, (now) => {
        const before = entryIn(now, name) ?? { name, ...unlisted }
        // A fold's journal keeps its kind if it is also opened as a plain log, in order to read it.
        const known = kind ?? (before.kind === "unknown" ? "log" : before.kind)
        return JournalList.withEntry(now, { ...before, kind: known, ...changes })
      })

    const isStarting = (yield* Ref.get(phase)) !== "Accepted"
    const before = entryIn(found, name) ?? unlisted
    if (isStarting && lost.includes(name) && !(yield* isDropped(name))) {
      yield* before.kind === "replica" && hasPeers
        ? Effect.logWarning(`${isGone(folder, name)}, so this replica has only what its peers give back`)
        : refuse(startsEmpty(folder, [name], [name], lost))
    }
    const isCreated = !(yield* exists(`${folder}/${name}.log`))
    // The entry is written before the file, so a second attempt knows the journal as new, however the first one ended.
    yield* isCreated && isStarting ? Effect.andThen(update({ isNew: true }), trySave) : Effect.void
    /** A log's first write waits for the list. Later writes only raise its progress, in the background. */
    const noteWrites = Effect.gen(function* () {
      const listed = yield* Ref.updateAndGet(list, (now) => ({ ...now, progress: now.progress + 1 }))
      yield* entryIn(listed, name)?.hasWrites ? Effect.void : update({ hasWrites: true })
      yield* entryIn(yield* Ref.get(saved), name)?.hasWrites ? isDue.open : save
    })
    const { log, recovered } = yield* open(noteWrites)
    const hasWrites = recovered.some(isWrite)
    yield* update({ hasWrites })
    const isMoved = hasWrites && !before.isOpenedAtStart && !(before.isNew && before.hasWrites)
    const opening = { name, isMoved, created: isCreated ? log : undefined }
    yield* (yield* Ref.get(phase)) === "Accepted" ? isDue.open : Ref.update(openings, Array.append(opening))
    return { log, recovered }
  })

  const endStart = Effect.gen(function* () {
    const [all, last] = [yield* Ref.get(openings), yield* Ref.get(phase)]
    // A layer that catches the refusal of a log must not make the list forget that log's writes.
    yield* last instanceof StorageError ? Effect.fail(last) : Effect.void
    const names = new Set(all.map(({ name }) => name))
    const { abandoned, begun } = JournalList.changesOf(yield* Ref.get(list), names)
    const dropped = yield* Effect.filter([...abandoned, ...lost], isDropped)
    const unmarked = Array.difference(abandoned, dropped)
    // A lost file was renamed with its fold if a moved file makes up for it.
    const areRenamed = Array.intersection(unmarked, lost).length <= all.filter(({ isMoved }) => isMoved).length
    const forgotten = areRenamed ? Array.difference(unmarked, lost) : unmarked
    if (begun.length > 0 && forgotten.length > 0) {
      return yield* refuse(startsEmpty(folder, begun, forgotten, lost))
    }
    yield* Ref.set(phase, "Accepted")
    yield* Ref.set(openings, [])
    yield* Ref.update(list, (now) => JournalList.accepted(now, names, lost))
    const removeMarks = Effect.forEach(dropped, (name) => remove(JournalList.markOf(folder, name)), { discard: true })
    yield* Effect.catch(Effect.andThen(save, removeMarks), () => isDue.open)
  })

  return { list: listLog, endStart }
})

const unlisted = { kind: "unknown", hasWrites: false, isOpenedAtStart: false, isNew: false } as const

const entryIn = (list: JournalList.JournalList | undefined, name: string): JournalList.Entry | undefined =>
  list?.journals.find((entry) => entry.name === name)

/**
 * Finds an entry for each log that the folder has now, or has lost. An earlier release has not recorded which logs its
 * last start opened, so in a folder without a list all of them count as opened.
 */
const inspect = Effect.fnUntraced(function* (folder: string, stored: Option.Option<JournalList.JournalList>) {
  const list = Option.getOrElse(stored, () => ({ progress: 0, journals: [] }))
  const lost = yield* JournalList.lostIn(folder, list)
  const entryOf = Effect.fnUntraced(function* (name: string) {
    const beginning = yield* LogReader.readIfLog(`${folder}/${name}.log`, 1)
    const hasWrites = Option.exists(beginning, ({ records }) => records.length > 0)
    return { name, ...unlisted, hasWrites, isOpenedAtStart: Option.isNone(stored) }
  })
  const listing = (yield* FileSystem.FileSystem).readDirectory(folder)
  const files = yield* Effect.catchReason(listing, "PlatformError", "NotFound", () => Effect.succeed([]))
  const names = files.flatMap((file) => /^(.*)\.log$/s.exec(file)?.[1] ?? [])
  const journals = yield* Effect.forEach(Array.union(names, lost).toSorted(), (name) => {
    const entry = entryIn(list, name)
    return entry === undefined ? entryOf(name) : Effect.succeed(entry)
  })
  return { found: { progress: list.progress, journals }, lost }
}, Effect.mapError(StorageError.because))

type Names = ReadonlyArray<string>

const startsEmpty = (folder: string, begun: Names, forgotten: Names, lost: Names): string => {
  const [gone, left] = [Array.intersection(forgotten, lost), Array.difference(forgotten, lost)]
  const cause =
    gone.length > 0
      ? `${gone.map((name) => isGone(folder, name)).join(", and ")}. Restore the file, and check its name if you have renamed it. `
      : `this start does not open ${quoted(left)}, whose writes are in ${folder}. ` +
        "If you have renamed a fold, give it its old name again, or rename its .log file too. "
  const marks = forgotten.map((name) => JournalList.markOf(folder, name)).join(" and ")
  return `${quoted(begun)} would start empty, while ${cause}To drop the old data on purpose, create the empty file ${marks}`
}

const isGone = (folder: string, name: string): string =>
  `${folder}/${name}.log had writes, but is missing or lacks its header`

const quoted = (names: Names): string => names.map((name) => `"${name}"`).join(" and ")
