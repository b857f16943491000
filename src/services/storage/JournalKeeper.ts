/**
 * Keeps the `JournalList` of a folder while its node runs, and refuses a start in which a renamed fold would begin
 * empty beside its old journal.
 */
import { Array, Effect, Equal, FileSystem, Latch, Option, Ref, type Scope, Semaphore } from "effect"
import * as FoldNames from "./FoldNames.ts"
import * as JournalList from "./JournalList.ts"
import { type Opened, type StorageLog, withMethods } from "./LogFile.ts"
import * as LogReader from "./LogReader.ts"
import { StorageError } from "./StorageError.ts"

export interface JournalKeeper {
  /** Lists the log that `open` opens, and from then on its writes. */
  watch<A, R>(name: string, open: Effect.Effect<Opened<A>, StorageError, R>): Effect.Effect<Opened<A>, StorageError, R>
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
  /** The logs that have been opened, each with a test of whether this process has created it and never used it. */
  const opened = yield* Ref.make<ReadonlyMap<string, () => boolean>>(new Map())

  const save = Effect.gen(function* () {
    const now = yield* Ref.get(list)
    if (!Equal.equals(now, yield* Ref.get(saved))) {
      yield* Effect.provideService(JournalList.write(folder, now), FileSystem.FileSystem, fileSystem)
      yield* Ref.set(saved, now)
    }
  }).pipe(Effect.uninterruptible, Semaphore.withPermit(yield* Semaphore.make(1)))
  const isDue = yield* Latch.make()
  /** A node on a full disk must still start, so a failure only leads to another attempt in the background. */
  const trySave = Effect.catch(save, () => Effect.asVoid(isDue.open))

  /** Removes what a refused start has created. A journal stays if it has a write, or a vote that a peer knows. */
  const undoStart = Effect.gen(function* () {
    const unused = [...(yield* Ref.get(opened))].filter(([, isUnused]) => isUnused()).map(([name]) => name)
    yield* Effect.forEach(unused, (name) => remove(`${folder}/${name}.log`))
    const { journals, progress } = yield* Ref.updateAndGet(list, (now) => ({
      ...now,
      journals: now.journals.filter(({ name }) => !unused.includes(name))
    }))
    const isAsFound = progress === found.progress && journals.length === found.journals.length
    yield* isAsFound && Option.isNone(stored) ? remove(JournalList.pathIn(folder)) : trySave
  })
  yield* Effect.addFinalizer(
    Effect.fnUntraced(function* () {
      const [{ progress }, last] = [yield* Ref.get(list), yield* Ref.get(phase)]
      yield* last === "Refused" ? undoStart : last === "Accepted" || progress > found.progress ? trySave : Effect.void
    })
  )
  yield* Effect.forkScoped(
    Effect.forever(Effect.all([isDue.await, isDue.close, trySave, Effect.sleep(progressEvery)], { discard: true }))
  )

  const watch: JournalKeeper["watch"] = Effect.fnUntraced(function* (name, open) {
    const fold = yield* FoldNames.Opening
    const { isWrite = () => true, kind } = fold?.name === name ? fold : {}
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
    const { log, recovered } = yield* open
    let hasWrites = recovered.some(isWrite)
    yield* update({ hasWrites })
    yield* (yield* Ref.get(phase)) === "Starting" ? Effect.void : isDue.open

    const noteFirstWrite = Effect.map(Effect.andThen(update({ hasWrites: true }), save), () => void (hasWrites = true))
    const noteWrites = Ref.update(list, (now) => ({ ...now, progress: now.progress + 1 })).pipe(
      Effect.andThen(() => (hasWrites ? Effect.asVoid(isDue.open) : noteFirstWrite))
    )
    const [noting, counts] = notingWrites(log, isWrite, noteWrites)
    const isUnused = () => isCreated && counts.writes === 0 && (counts.records === 0 || !hasPeers)
    yield* Ref.update(opened, (all) => new Map(all).set(name, isUnused))
    return { log: noting, recovered }
  })

  const endStart = Effect.gen(function* () {
    const names = new Set((yield* Ref.get(opened)).keys())
    const { abandoned, created } = JournalList.changesOf(yield* Ref.get(list), names)
    const dropped = yield* Effect.filter(abandoned, (name) => exists(markOf(name)))
    const forgotten = Array.difference(abandoned, dropped)
    if (created.length > 0 && forgotten.length > 0) {
      yield* Ref.set(phase, "Refused")
      return yield* new StorageError({ text: startsEmpty(folder, created, forgotten) })
    }
    yield* Ref.set(phase, "Accepted")
    yield* Ref.update(list, (now) => JournalList.accepted(now, names))
    const removeMarks = Effect.forEach(dropped, (name) => remove(`${folder}/${markOf(name)}`), { discard: true })
    yield* Effect.catch(Effect.andThen(save, removeMarks), () => isDue.open)
  })

  return { watch, endStart }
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

/**
 * Returns a log that runs `note` whenever further writes have reached the disk, and the counts of what that log has
 * got. They are not in a `Ref`, because a state machine appends within its step.
 */
const notingWrites = <A>(
  log: StorageLog<A>,
  isWrite: (record: A) => boolean,
  note: Effect.Effect<void, StorageError>
): readonly [log: StorageLog<A>, counts: Readonly<Record<"records" | "writes", number>>] => {
  const counts = { records: 0, writes: 0 }
  let noted = 0
  const noting = (durable: Effect.Effect<void, StorageError>, upTo: number) =>
    upTo <= noted
      ? durable
      : Effect.andThen(durable, () =>
          upTo <= noted ? Effect.void : Effect.map(note, () => void (noted = Math.max(noted, upTo)))
        )
  const watched = withMethods(log, {
    append: (record) => {
      log.append(record)
      counts.records += 1
      counts.writes += isWrite(record) ? 1 : 0
    },
    sync: Effect.suspend(() => noting(log.sync, counts.writes)),
    replace: (all) => {
      const checkpoint = Array.fromIterable(all)
      const replaced = log.replace(checkpoint)
      counts.writes += checkpoint.some(isWrite) ? 1 : 0
      return noting(replaced, counts.writes)
    }
  })
  return [watched, counts]
}

/** The file by which an operator says that a fold is dropped on purpose. */
const markOf = (name: string): string => `${name}.dropped`

const startsEmpty = (folder: string, created: ReadonlyArray<string>, forgotten: ReadonlyArray<string>): string =>
  `${quoted(created)} would start empty, while this start does not open ${quoted(forgotten)}, whose writes are in ${folder}. ` +
  "If you have renamed a fold, give it its old name again, or rename its .log file too. " +
  `To drop the old data on purpose, create the empty file ${forgotten.map((name) => `${folder}/${markOf(name)}`).join(" and ")}`

const quoted = (names: ReadonlyArray<string>): string => names.map((name) => `"${name}"`).join(" and ")
