/**
 * Keeps the `JournalList` of a folder while its node runs, and refuses a start in which a renamed fold would begin
 * empty beside its old journal.
 */
import {
  Array,
  Effect,
  Equal,
  Fiber,
  FileSystem,
  HashMap,
  HashSet,
  Latch,
  Option,
  Ref,
  type Scope,
  Semaphore
} from "effect"
import * as JournalList from "./JournalList.ts"
import type { FoldLog, Listing, Opened, StorageLog } from "./LogFile.ts"
import * as LogReader from "./LogReader.ts"
import { lastWriteTimeout } from "./Durability.ts"
import { StorageError } from "./StorageError.ts"

export interface JournalKeeper {
  /** Lists the log that `open` opens, and from then on its writes. */
  list<A, R>(
    name: string,
    fold: FoldLog<A> | undefined,
    open: (listing: Listing) => Effect.Effect<Opened<A>, StorageError, R>
  ): Effect.Effect<Opened<A>, StorageError, R>
  /** Accepts or refuses the node's start, once the node has opened the folds that it begins with. */
  readonly endStart: Effect.Effect<void, StorageError>
}

/** The shortest time between two writes of the list that only report progress. */
const progressEvery = "1 second"

/** Keeps the list of a folder until the scope closes. No other process may use the folder meanwhile. */
export const make = Effect.fnUntraced(function* (
  folder: string,
  hasPeers: boolean
): Effect.fn.Return<JournalKeeper, StorageError, FileSystem.FileSystem | Scope.Scope> {
  const fileSystem = yield* FileSystem.FileSystem
  const exists = (file: string) => Effect.mapError(fileSystem.exists(`${folder}/${file}`), StorageError.because)
  const remove = (path: string) => Effect.ignore(fileSystem.remove(path, { force: true, recursive: true }))

  const stored = yield* JournalList.read(folder)
  const found = yield* withFilesIn(folder, stored)
  const [list, saved] = [yield* Ref.make(found), yield* Ref.make(Option.getOrUndefined(stored))]
  const phase = yield* Ref.make<"Starting" | "Accepted" | "Refused">("Starting")
  const opened = yield* Ref.make(HashSet.empty<string>())
  /** The logs that this start has created. */
  const created = yield* Ref.make(HashMap.empty<string, StorageLog<never>>())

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
    const [logs, before] = [yield* Ref.get(created), yield* Ref.get(list)]
    const isUnused = (name: string) => Option.exists(HashMap.get(logs, name), ({ length }) => length === 0 || !hasPeers)
    const unused = before.journals.filter(({ hasWrites, name }) => !hasWrites && isUnused(name)).map(({ name }) => name)
    yield* Effect.forEach(unused, (name) => remove(`${folder}/${name}.log`))
    const { journals, progress } = yield* Ref.updateAndGet(list, (now) => ({
      ...now,
      journals: now.journals.filter(({ name }) => !unused.includes(name))
    }))
    const isAsFound = progress === found.progress && journals.length === found.journals.length
    yield* isAsFound && Option.isNone(stored) ? remove(JournalList.pathIn(folder)) : trySave
  })
  const end = Effect.gen(function* () {
    const [{ progress }, last] = [yield* exclusively(Ref.get(list)), yield* Ref.get(phase)]
    yield* last === "Refused" ? undoStart : last === "Accepted" || progress > found.progress ? trySave : Effect.void
  })
  yield* Effect.addFinalizer(() => Effect.exit(Effect.timeoutOption(end, lastWriteTimeout)))
  yield* Effect.forkScoped(
    Effect.forever(Effect.all([isDue.await, isDue.close, trySave, Effect.sleep(progressEvery)], { discard: true }))
  )

  const listLog: JournalKeeper["list"] = Effect.fnUntraced(function* (name, fold, open) {
    const { isWrite = () => true, kind } = fold ?? {}
    const update = (changes: Partial<JournalList.Entry>) =>
      Ref.update(list, (now) => {
        const before = now.journals.find((entry) => entry.name === name) ?? { name, ...unlisted }
        // A fold's journal keeps its kind if it is also opened as a plain log, in order to read it.
        const known = kind ?? (before.kind === "unknown" ? "log" : before.kind)
        return JournalList.withEntry(now, { ...before, kind: known, ...changes })
      })

    const isStarting = (yield* Ref.get(phase)) === "Starting"
    const isCreated = !(yield* exists(`${name}.log`))
    // The entry is written before the file, so a second attempt knows the journal as new, however the first one ended.
    yield* isCreated && isStarting ? Effect.andThen(update({ isNew: true }), trySave) : Effect.void
    /** A log's first write waits for the list. Later writes only raise its progress, in the background. */
    const noteWrites = Effect.gen(function* () {
      yield* Ref.update(list, (now) => ({ ...now, progress: now.progress + 1 }))
      yield* update({ hasWrites: true })
      const isListed = (yield* Ref.get(saved))?.journals.some((entry) => entry.name === name && entry.hasWrites)
      yield* isListed ? isDue.open : save
    })
    const { log, recovered } = yield* open({ noteWrites })
    yield* update({ hasWrites: recovered.some(isWrite) })
    yield* Ref.update(opened, HashSet.add(name))
    if ((yield* Ref.get(phase)) !== "Starting") {
      yield* isDue.open
    } else if (isCreated) {
      yield* Ref.update(created, HashMap.set(name, log as StorageLog<never>))
    }
    return { log, recovered }
  })

  const endStart = Effect.gen(function* () {
    const names = new Set(yield* Ref.get(opened))
    const { abandoned, begun } = JournalList.changesOf(yield* Ref.get(list), names)
    const dropped = yield* Effect.filter(abandoned, (name) => exists(markOf(name)))
    const forgotten = Array.difference(abandoned, dropped)
    if (begun.length > 0 && forgotten.length > 0) {
      yield* Ref.set(phase, "Refused")
      return yield* new StorageError({ text: startsEmpty(folder, begun, forgotten) })
    }
    yield* Ref.set(phase, "Accepted")
    yield* Ref.set(created, HashMap.empty())
    yield* Ref.update(list, (now) => JournalList.accepted(now, names))
    const removeMarks = Effect.forEach(dropped, (name) => remove(`${folder}/${markOf(name)}`), { discard: true })
    yield* Effect.catch(Effect.andThen(save, removeMarks), () => isDue.open)
  })

  return { list: listLog, endStart }
})

const unlisted = { kind: "unknown", hasWrites: false, isOpenedAtStart: false, isNew: false } as const

/**
 * The stored list, with one entry for each log that the folder has now. An earlier release has not recorded which logs
 * its last start opened, so in a folder without a list all of them count as opened.
 */
const withFilesIn = Effect.fnUntraced(function* (folder: string, stored: Option.Option<JournalList.JournalList>) {
  const fileSystem = yield* FileSystem.FileSystem
  const { journals, progress } = Option.getOrElse(stored, () => ({ progress: 0, journals: [] }))
  const files = yield* Effect.catchReason(fileSystem.readDirectory(folder), "PlatformError", "NotFound", () =>
    Effect.succeed([])
  )
  const entryOf = Effect.fnUntraced(function* (name: string) {
    // A program may keep a file of text, such as `debug.log`, beside its journals.
    const beginning = yield* Effect.option(LogReader.read(`${folder}/${name}.log`, 1))
    const hasWrites = Option.exists(beginning, ({ records }) => records.length > 0)
    return { name, ...unlisted, hasWrites, isOpenedAtStart: Option.isNone(stored) }
  })
  const names = files.filter((file) => file.endsWith(".log")).map((file) => file.slice(0, -".log".length))
  const entries = yield* Effect.forEach(names.toSorted(), (name) => {
    const entry = journals.find((each) => each.name === name)
    return entry === undefined ? entryOf(name) : Effect.succeed(entry)
  })
  return { progress, journals: entries } as JournalList.JournalList
}, Effect.mapError(StorageError.because))

/** The file by which an operator says that a fold is dropped on purpose. */
const markOf = (name: string): string => `${name}.dropped`

const startsEmpty = (folder: string, created: ReadonlyArray<string>, forgotten: ReadonlyArray<string>): string =>
  `${quoted(created)} would start empty, while this start does not open ${quoted(forgotten)}, whose writes are in ${folder}. ` +
  "If you have renamed a fold, give it its old name again, or rename its .log file too. " +
  `To drop the old data on purpose, create the empty file ${forgotten.map((name) => `${folder}/${markOf(name)}`).join(" and ")}`

const quoted = (names: ReadonlyArray<string>): string => names.map((name) => `"${name}"`).join(" and ")
