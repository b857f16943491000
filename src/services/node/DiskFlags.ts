/**
 * `--durability` and `--data-dir` for a node that is its own program.
 *
 * That program may read its arguments too, even these two. So nothing here ends the program, and the data folder is
 * touched only when the node opens a log in it. A `Durability` or a `Storage` that the node's layer provides wins.
 */
import { Context, Effect, Layer, Schema } from "effect"
import type { NodeId } from "../../protocol/NodeId.ts"
import { Durability, DurabilityLevel, durabilityLevels, Storage, StorageOfNode } from "../storage/Storage.ts"
import type { StorageError } from "../storage/StorageError.ts"

/** The settings that these arguments of a program ask for. */
export const layer = (args: ReadonlyArray<string>): Layer.Layer<never> => {
  const [level, directory] = [valueOf("--durability", args), valueOf("--data-dir", args)]
  return Layer.merge(
    level === undefined ? Layer.empty : layerDurability(level),
    directory === undefined ? Layer.empty : layerDirectory(directory)
  )
}

const layerDurability = (level: string): Layer.Layer<never> =>
  Schema.is(DurabilityLevel)(level)
    ? Layer.succeed(Durability, level)
    : ignored(`--durability is "${level}", expected one of: ${durabilityLevels.join(", ")}`)

const layerDirectory = (directory: string): Layer.Layer<never> =>
  directory === ""
    ? ignored("--data-dir requires a folder")
    : Layer.succeed(StorageOfNode, (node) => onFirstUse(storageIn(directory, node)))

const ignored = (reason: string): Layer.Layer<never> =>
  Layer.effectDiscard(Effect.logWarning(`Ignored a flag: ${reason}`))

/** The value of the last `--flag value` or `--flag=value` before any `--`. It is empty if the flag has no value. */
const valueOf = (flag: string, args: ReadonlyArray<string>): string | undefined => {
  const flags = args.includes("--") ? args.slice(0, args.indexOf("--")) : args
  const at = flags.findLastIndex((arg) => arg === flag || arg.startsWith(`${flag}=`))
  if (flags[at] !== flag) {
    return flags[at]?.slice(flag.length + 1)
  }
  const next = flags[at + 1] ?? ""
  return next.startsWith("--") ? "" : next
}

/** The node's folder in the directory. Its code is loaded on demand, so a node without a disk starts sooner. */
const storageIn = (directory: string, node: NodeId): Layer.Layer<Storage, StorageError> =>
  Effect.promise(() =>
    Promise.all([
      import("../storage/DataFolder.ts"),
      import("@effect/platform-node/NodeFileSystem"),
      import("@effect/platform-node/NodePath")
    ])
  ).pipe(
    Effect.map(([DataFolder, NodeFileSystem, NodePath]) =>
      Layer.provide(DataFolder.layer(directory, node), [NodeFileSystem.layer, NodePath.layer])
    ),
    Layer.unwrap
  )

/** Builds a storage when its first log is opened. */
const onFirstUse = (storage: Layer.Layer<Storage, StorageError>): Layer.Layer<Storage> =>
  Layer.effect(
    Storage,
    Effect.gen(function* () {
      const built = yield* Effect.cached(Layer.buildWithScope(storage, yield* Effect.scope))
      return Storage.of({
        open: (name, record) => Effect.flatMap(built, (context) => Context.get(context, Storage).open(name, record))
      })
    })
  )
