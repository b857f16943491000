/** What the folders of one node share: its heap, and its start. A node's layer may open folders of its own. */
import { Context, Effect, HashMap, Option, Ref, Semaphore } from "effect"
import * as JournalKeeper from "./JournalKeeper.ts"
import type { Claim } from "./LogCapacity.ts"
import type { StorageError } from "./StorageError.ts"

export class NodeFolders extends Context.Service<
  NodeFolders,
  {
    /** The claims of the node's open journals. The set is not in a `Ref`, because journals read it within a step. */
    readonly claims: Set<Claim>
    /** The keeper of a folder's list. All storages of the node in that folder share the keeper of the first one. */
    keeperOf(path: string): ReturnType<typeof JournalKeeper.make>
    /** Accepts or refuses the node's start, in each folder that is in use. */
    readonly endStart: Effect.Effect<void, StorageError>
  }
>()("glomers/services/NodeFolders") {}

export const make = Effect.fnUntraced(function* (hasPeers: boolean): Effect.fn.Return<NodeFolders["Service"]> {
  const keepers = yield* Ref.make(HashMap.empty<string, JournalKeeper.JournalKeeper>())
  const hasStarted = yield* Ref.make(false)
  const exclusively = Semaphore.withPermit(yield* Semaphore.make(1))

  const add = Effect.fnUntraced(function* (folder: string) {
    const keeper = yield* JournalKeeper.make(folder, hasPeers)
    yield* Effect.acquireRelease(Ref.update(keepers, HashMap.set(folder, keeper)), () =>
      Ref.update(keepers, HashMap.remove(folder))
    )
    yield* Effect.when(keeper.endStart, Ref.get(hasStarted))
    return keeper
  })

  return {
    claims: new Set(),
    keeperOf: Effect.fnUntraced(function* (folder) {
      const known = HashMap.get(yield* Ref.get(keepers), folder)
      return Option.isSome(known) ? known.value : yield* add(folder)
    }, exclusively),
    endStart: Effect.gen(function* () {
      yield* Effect.forEach(HashMap.values(yield* Ref.get(keepers)), ({ endStart }) => endStart)
      yield* Ref.set(hasStarted, true)
    }).pipe(exclusively)
  }
})
