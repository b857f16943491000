/** A folder with logs, on a real or a simulated disk. It owns the lock, the list and the capacity that they share. */
import { Effect, Exit, FileSystem, HashSet, Option, Ref, type Schema, Scope } from "effect"
import { makeFolders, ownerOnly } from "./Files.ts"
import type { Claim } from "./LogCapacity.ts"
import * as LogFile from "./LogFile.ts"
import { NodeFolders } from "./NodeFolders.ts"
import { StorageError } from "./StorageError.ts"

export interface Folder {
  open<A>(
    name: string,
    record: Schema.Codec<A, Schema.Json>,
    fold?: LogFile.FoldLog<A>
  ): Effect.Effect<LogFile.Opened<A>, StorageError, Scope.Scope>
}

/**
 * Opens a folder until the scope closes, and creates it if necessary. `lock` keeps other processes out. A folder
 * outside a node has no start to accept or refuse, so it keeps no list.
 */
export const open = Effect.fnUntraced(function* (
  path: string,
  lock: Effect.Effect<void, StorageError, FileSystem.FileSystem | Scope.Scope> = Effect.void
): Effect.fn.Return<Folder, StorageError, FileSystem.FileSystem | Scope.Scope> {
  yield* Effect.mapError(makeFolders(path, ownerOnly), StorageError.because)
  yield* lock
  const scope = yield* Effect.scope
  const onDisk = Effect.provideService(FileSystem.FileSystem, yield* FileSystem.FileSystem)
  const node = Option.getOrUndefined(yield* Effect.serviceOption(NodeFolders))
  const [claims, folds] = [node?.claims ?? new Set<Claim>(), yield* Ref.make(HashSet.empty<string>())]
  const isFailing = yield* Ref.make(false)

  /** Warns when the disk begins to fail, and logs when it works again. Thousands of requests may fail in between. */
  const report = Effect.fnUntraced(function* (error?: StorageError) {
    if ((yield* Ref.getAndSet(isFailing, error !== undefined)) !== (error !== undefined)) {
      yield* error === undefined ? Effect.logInfo("the disk works again") : Effect.logWarning(error.text)
    }
  })

  const openLog: Folder["open"] = Effect.fnUntraced(function* (name, record, fold) {
    const openFile = (noteWrites: LogFile.Owner["noteWrites"]) =>
      LogFile.open(path, name, record, fold, {
        noteWrites,
        report,
        claims: fold === undefined ? new Set() : claims,
        exclusively: (open) => (fold === undefined ? open : holding(folds, name, open))
      })
    // The list is read on first use, so a node that stores nothing leaves its disk alone.
    const keeper = node && (yield* Scope.provide(node.keeperOf(path), scope))
    return yield* keeper?.list(name, fold, openFile) ?? openFile(Effect.void)
  }, onDisk)

  return { open: openLog }
})

/** Opens a fold's log, and holds its name until the scope closes. Two folds in one log would mix their items. */
const holding = <A, R>(
  names: Ref.Ref<HashSet.HashSet<string>>,
  name: string,
  open: Effect.Effect<A, StorageError, R>
): Effect.Effect<A, StorageError, R | Scope.Scope> => {
  const take = Effect.filterOrFail(
    Ref.getAndUpdate(names, HashSet.add(name)),
    (before) => !HashSet.has(before, name),
    () => new StorageError({ text: `the log "${name}" already belongs to a fold: ${remedy}` })
  )
  const free = Ref.update(names, HashSet.remove(name))
  return Effect.acquireUseRelease(
    take,
    () => open,
    (_, exit) => (Exit.isSuccess(exit) ? Effect.addFinalizer(() => free) : free)
  )
}

const remedy = "give each fold its own name, or close the fold's scope before a retry opens it again"
