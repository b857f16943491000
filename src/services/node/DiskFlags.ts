/**
 * `--durability` and `--data-dir` for a node that is its own program.
 *
 * That program may read its arguments too, even these two. So they have an effect only when the node opens a fold or a
 * log. A `Durability` or a `Storage` that the node's layer provides wins.
 */
import { Context, Effect, Layer, Schema } from "effect"
import type { NodeId } from "../../protocol/NodeId.ts"
import { DataDirectory, Durability, DurabilityLevel, durabilityLevels } from "../storage/Durability.ts"
import { Storage, StorageOfNode } from "../storage/Storage.ts"
import { StorageError } from "../storage/StorageError.ts"

/** The settings that these arguments of a program ask for. A folder implies `synced`, unless they name a level. */
export const layer = (args: ReadonlyArray<string>): Layer.Layer<never> => {
  const directory = valueOf("--data-dir", args)
  const level = valueOf("--durability", args) ?? (directory === undefined ? "memory" : "synced")
  if (!Schema.is(DurabilityLevel)(level)) {
    return refusing(`--durability is "${level}", expected one of: ${durabilityLevels.join(", ")}`)
  }
  if (directory === "") {
    return refusing("--data-dir requires a folder")
  }
  return Layer.merge(Layer.succeed(Durability, level), directory === undefined ? Layer.empty : storingIn(directory))
}

const storingIn = (directory: string): Layer.Layer<never> =>
  Layer.merge(
    Layer.succeed(DataDirectory, directory),
    Layer.succeed(StorageOfNode, (node) => onFirstUse(storageIn(directory, node)))
  )

/** Makes every fold ask for its log, and every log fail to open. A program that opens neither is not affected. */
const refusing = (text: string): Layer.Layer<never> =>
  Layer.merge(
    Layer.succeed(Durability, "synced"),
    Layer.succeed(StorageOfNode, () => Layer.succeed(Storage, { open: () => Effect.fail(new StorageError({ text })) }))
  )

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
