/**
 * `--durability` and `--data-dir` for a node that is its own program.
 *
 * That program may read its arguments too, even these two. So they have an effect only when the node opens a fold or a
 * log. A `Durability` or a `Storage` that the node's layer provides wins.
 */
import { Context, Effect, type FileSystem, Layer, type Path, Result, Schema } from "effect"
import type { NodeId } from "../../protocol/NodeId.ts"
import type * as DataFolder from "../storage/DataFolder.ts"
import * as DiskChoice from "../storage/DiskChoice.ts"
import { DataDirectory, Durability, DurabilityLevel, durabilityLevels } from "../storage/Durability.ts"
import { Storage, StorageOfNode } from "../storage/Storage.ts"
import { StorageError } from "../storage/StorageError.ts"

/** The variable in which `glomers bridge` names the directory for a program without `--data-dir`. */
export const usualDirectoryVariable = "GLOMERS_DATA_DIR"

export interface Options {
  /** The directory for a node whose arguments name none. */
  readonly usualDirectory?: string | undefined
  /** The strategy that the program runs, if its levels are known. */
  readonly strategy?: DiskChoice.Subject | undefined
}

/** The settings that these arguments of a program ask for. */
export const layer = (args: ReadonlyArray<string>, { strategy, usualDirectory }: Options = {}): Layer.Layer<never> => {
  const flags = parse(args)
  if (Result.isFailure(flags)) {
    return refusing(flags.failure)
  }
  const { dataDir } = flags.success
  const hasUsualFolder = usualDirectory !== undefined
  const { folder, level, remarks } = DiskChoice.make(strategy ?? anyProgram, { ...flags.success, hasUsualFolder })
  return Layer.mergeAll(
    Layer.succeed(Durability, level),
    // A named folder is offered at every level, because the program may open a log or set its own level.
    dataDir !== undefined
      ? storing((node) => storageIn(({ layer }) => layer(dataDir, node)))
      : folder === "usual"
        ? storing((node) => storageIn(({ layerOfBridge }) => layerOfBridge(usualDirectory!, node)))
        : Layer.empty,
    // Only the folds of an unknown program can tell whether they are stored.
    strategy === undefined
      ? Layer.succeed(DataDirectory, dataDir)
      : Layer.effectDiscard(Effect.forEach(remarks, (remark) => Effect.logWarning(remark)))
  )
}

/** A program of which nothing is known. Its folds decide what each level means. */
const anyProgram: DiskChoice.Subject = { name: "this program", levels: durabilityLevels }

/** The two flags among the arguments of a program, or their fault. */
export const parse = (args: ReadonlyArray<string>): Result.Result<DiskChoice.Flags, string> => {
  const [dataDir, durability] = [valueOf("--data-dir", args), valueOf("--durability", args)]
  if (durability !== undefined && !Schema.is(DurabilityLevel)(durability)) {
    return Result.fail(`--durability is "${durability}", expected one of: ${durabilityLevels.join(", ")}`)
  }
  return dataDir === "" ? Result.fail("--data-dir requires a folder") : Result.succeed({ dataDir, durability })
}

const storing = (storageOf: (node: NodeId) => Layer.Layer<Storage, StorageError>): Layer.Layer<never> =>
  Layer.succeed(StorageOfNode, (node) => onFirstUse(storageOf(node)))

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

/** The storage in a node's folder. Its code is loaded on demand, so a node without a disk starts sooner. */
const storageIn = (
  open: (module: typeof DataFolder) => Layer.Layer<Storage, StorageError, FileSystem.FileSystem | Path.Path>
): Layer.Layer<Storage, StorageError> =>
  Effect.promise(() =>
    Promise.all([
      import("../storage/DataFolder.ts"),
      import("@effect/platform-node/NodeFileSystem"),
      import("@effect/platform-node/NodePath")
    ])
  ).pipe(
    Effect.map(([module, NodeFileSystem, NodePath]) =>
      Layer.provide(open(module), [NodeFileSystem.layer, NodePath.layer])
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
        open: (...args) => Effect.flatMap(built, (context) => Context.get(context, Storage).open(...args))
      })
    })
  )
