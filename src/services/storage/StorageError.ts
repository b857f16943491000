/** The errors of a node's storage. */
import { type PlatformError, Schema } from "effect"
import { Crash } from "../../protocol/RpcError.ts"
import { describe } from "./Files.ts"

/**
 * A problem with a node's disk, in one line: it cannot be read or written, a log on it is damaged, or there is no disk.
 * A write that failed may still have reached the disk, or may reach it later.
 */
export class StorageError extends Schema.TaggedError<StorageError>()("StorageError", {
  text: Schema.String,
  cause: Schema.optionalKey(Schema.Defect())
}) {
  override readonly message = this.text

  /** Converts an error of the file system into a `StorageError`. */
  static readonly because = (error: PlatformError.PlatformError): StorageError =>
    new StorageError({ text: `the disk failed: ${describe(error).replaceAll("\n", " ")}`, cause: error })

  /** The indefinite error for a client whose request could not be stored. */
  static readonly toCrash = ({ text }: StorageError): Crash => new Crash({ text })
}

/** The `StorageError` of a log whose scope has closed. The disk itself has not failed. */
export class ClosedLog extends StorageError {}

/** The error for a folder that another running process has locked. */
export class FolderInUse extends Schema.TaggedError<FolderInUse>()("FolderInUse", { text: Schema.String }) {
  override readonly message = this.text
}
