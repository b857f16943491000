/** The levels of durability: when a node may acknowledge a write. */
import { Context, Effect, Schema, type Scope } from "effect"
import { type RpcError, Timeout } from "../../protocol/RpcError.ts"
import * as Deadlines from "../Deadlines.ts"
import * as Policy from "../Policy.ts"
import { ClosedLog, StorageError } from "./StorageError.ts"

/**
 * - `memory`: as soon as the node has the data in memory. A crash loses data that no other node has.
 * - `synced`: once the data is on the node's disk, see `Storage`. The node recovers it after a crash.
 * - `replicated`: once a second node has the data, so it survives a crash of either.
 */
export const durabilityLevels = ["memory", "synced", "replicated"] as const

/** One of {@link durabilityLevels}. */
export const DurabilityLevel = Schema.Literals(durabilityLevels)
export type DurabilityLevel = typeof DurabilityLevel.Type

/**
 * The level that this node must guarantee. Defaults to `memory`, and to `synced` for a program with `--data-dir`.
 *
 * ```ts
 * Layer.succeed(Durability, "synced")
 * ```
 */
export const Durability = Context.Reference<DurabilityLevel>("glomers/services/Durability", {
  defaultValue: () => "memory"
})

/** How long a stopping node waits for a write that no request needs. */
export const lastWriteTimeout = "2 seconds"

/** The directory that the user has named for the data of this program's folds, if there is one. */
export const DataDirectory = Context.Reference<string | undefined>("glomers/services/DataDirectory", {
  defaultValue: () => undefined
})

/** Whether the fold with this name keeps a journal. Logs a warning if it does not, although the user named a folder. */
export const keepsJournal = Effect.fnUntraced(function* (name: string): Effect.fn.Return<boolean> {
  const [level, directory] = [yield* Durability, yield* DataDirectory]
  if (level !== "synced" && directory !== undefined) {
    yield* Effect.logWarning(`"${name}" is not stored in --data-dir ${directory}, because its durability is ${level}`)
  }
  return level === "synced"
})

/**
 * Returns a function that limits how long a request waits until a write has this level of durability. The wait fails
 * with `Timeout` after `Policy.WaitTimeout`, and with `Crash` if the disk fails. A closed log ends in that `Timeout`,
 * as the waits for peers do in a stopping node.
 */
export const durably = Effect.fnUntraced(function* (
  level: DurabilityLevel
): Effect.fn.Return<(wait: Effect.Effect<void, StorageError>) => Effect.Effect<void, RpcError>, never, Scope.Scope> {
  const [duration, deadlines] = [yield* Policy.WaitTimeout, yield* Deadlines.make]
  const tooLate = () => Effect.fail(new Timeout({ text: `it is not ${level} yet` }))
  return (wait) => deadlines.timeoutOrElse(Effect.catch(wait, onError), duration, tooLate)
})

const onError = (error: StorageError): Effect.Effect<never, RpcError> =>
  error instanceof ClosedLog ? Effect.never : Effect.fail(StorageError.toCrash(error))
