/** Reads and writes the record in a node's folder, and sums up the folder's journals. */
import { Effect, FileSystem, Option, Schema } from "effect"
import { explain } from "../../../src/protocol/Text.ts"
import { replaceFile } from "../../../src/services/storage/FileWrites.ts"
import { namesIn, textOf } from "../../data/FoundFiles.ts"
import * as JournalList from "../../../src/services/storage/JournalList.ts"
import { CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import type { Folder } from "./Facts.ts"
import * as EarlierReleases from "./EarlierReleases.ts"
import { Kind, type NodeRecord, Stored } from "./NodeRecord.ts"

/** Reads a folder, which need not exist, and changes nothing. */
export const read = Effect.fnUntraced(function* (
  path: string
): Effect.fn.Return<Folder & { readonly hasLogs: boolean }, { readonly message: string }, FileSystem.FileSystem> {
  const names = yield* namesIn(path)
  const logs = names.filter((name) => name.endsWith(".log"))
  const folder = { path, isMarked: names.includes("replaced"), hasList: false, hasLogs: logs.length > 0 }
  if (!folder.hasLogs) {
    return { ...folder, record: undefined, journals: undefined, raft: undefined }
  }
  const list = Option.getOrUndefined(yield* JournalList.read(path))
  const all = (yield* Effect.forEach(logs, (log) => {
    const { hasWrites = false, kind = "unknown" } = list?.journals.find(({ name }) => `${name}.log` === log) ?? {}
    const found: ReturnType<typeof EarlierReleases.inspect> =
      kind === "unknown"
        ? EarlierReleases.inspect(`${path}/${log}`)
        : Effect.succeedSome({ kind: kind === "log" ? "local" : kind, hasWrites })
    return Effect.map(
      found,
      Option.map((journal) => ({ ...journal, log }))
    )
  })).flatMap(Option.toArray)
  const ofRaft = all.filter((journal) => journal.kind === "raft")
  // A log without a command may be deleted, so the list is not trusted: it may be older than the log.
  const hasNoCommand = (log: string) =>
    Effect.map(
      EarlierReleases.inspect(`${path}/${log}`),
      Option.exists(({ hasWrites }) => !hasWrites)
    )
  const unused = yield* Effect.filter(ofRaft, ({ hasWrites, log }) =>
    hasWrites ? Effect.succeed(false) : hasNoCommand(log)
  )
  const kind = Kind.literals.find((each) => all.some((journal) => journal.kind === each))
  const progress = list?.progress ?? 0
  const record = yield* readRecord(path)
  return {
    ...folder,
    hasList: list !== undefined,
    raft:
      kind === "raft" ? { logs: ofRaft.map(({ log }) => log), hasCommands: unused.length < ofRaft.length } : undefined,
    // An operator may have removed a damaged list. The record then has the last progress that was reported.
    record:
      record && list
        ? { ...record, starts: [...record.starts.slice(0, -1), { id: record.starts.at(-1)!.id, progress }] }
        : record,
    journals: kind && { kind, progress, hasWrites: all.some(({ hasWrites }) => hasWrites) }
  }
}, Effect.mapError(CannotRun.because))

/** Stores a record in a folder, synced and atomically. */
export const write = (path: string, record: NodeRecord) =>
  replaceFile(`${path}/node.json`, `${Schema.encodeSync(Text)(record)}\n`)

/** Lets the node start without the journals that its folder has lost. The mark `replaced` is gone by then. */
export const dropLostJournals = Effect.fnUntraced(function* (path: string) {
  const list = yield* JournalList.read(path)
  for (const name of Option.isSome(list) ? yield* JournalList.lostIn(path, list.value) : []) {
    yield* replaceFile(JournalList.markOf(path, name), "")
  }
}, Effect.mapError(CannotRun.because))

const readRecord = Effect.fnUntraced(function* (path: string) {
  const text = yield* textOf(`${path}/node.json`)
  const wayOn = "If it is damaged, remove it, and the next start says how to continue"
  return Option.isNone(text)
    ? undefined
    : yield* Effect.mapError(Schema.decodeEffect(Text)(text.value), (error) =>
        cannotRun(`${path}/node.json cannot be read: ${explain(error)}. ${wayOn}`)
      )
})

const Text = Schema.fromJsonString(Stored)
