/**
 * The journal as a file (`messages.jsonl`): one line for each message sent or received, in the time of the test's
 * history.
 */
import { Console, Effect, Result, Schema } from "effect"
import { NodeId } from "../../src/protocol/NodeId.ts"
import { AnyBody } from "../data/Bodies.ts"
import { maxDepth, parse, withIntegers } from "../data/ExactNumber.ts"
import type { Prefix } from "../data/GrowingList.ts"
import { oneLine } from "../plan/CannotRun.ts"
import { bodyTexts, type Journal, type JournalEntry, SentMessage } from "../record/Journal.ts"
import { isClient } from "../record/isClient.ts"
import * as EntryFile from "./EntryFile.ts"
import type { SourceOf } from "./LineFile.ts"

/** A line of the file. `time` is in nanoseconds from the beginning of the history. */
const Entry = Schema.Struct({
  time: Schema.Int,
  event: Schema.Literals(["send", "recv"]),
  message: Schema.Struct({ id: Schema.Int, src: NodeId, dest: NodeId, body: AnyBody })
})

/** Reads a journal up to its first invalid entry, which it names on stderr. A killed run may end in half a line. */
export const load = Effect.fn("JournalFile.load")(function* (file: string) {
  const journal: Array<JournalEntry> = []
  const texts = bodyTexts()
  const add = (entry: unknown, first?: Prefix, length = JSON.stringify(entry).length): EntryFile.Added =>
    Result.flatMap(decode(entry), ({ event, message, time }) => {
      const { body, dest, id, src } = message
      const repeated = first ? texts.continued(body, first) : isClient(dest) ? texts.repeated(src, body) : undefined
      if (first !== undefined && repeated === undefined) {
        return Result.fail("a list that does not go on as it began")
      }
      const kept = repeated === undefined ? message : new SentMessage(id, src, dest, repeated)
      journal.push({ timeNanos: time, event, message: kept, size: length + (first?.textLength ?? 0) })
      return Result.succeed(repeated?.elements)
    })
  // An entry wraps a message, which may have the full depth.
  yield* EntryFile.read(file, { kind: "a journal", sourceOf: nodeOfAnswer, maxDepth: maxDepth + 2, add }).pipe(
    Effect.catch(({ message }) => {
      const read = `${journal.length} ${journal.length === 1 ? "entry" : "entries"}`
      return Console.error(`${oneLine(message)}; reading stops after ${read}, so steps and hints may be incomplete`)
    })
  )
  return journal as Journal
})

/** The node whose list a line contains, if the line is a reply to a client. */
const nodeOfAnswer: SourceOf = (before) =>
  /^\{"time":\d+,"event":"\w+","message":\{"id":\d+,"src":("\w+"),"dest":"c\d+","body":\{[^[{]*\[$/.exec(before)?.[1]

const decodeExact = Schema.decodeUnknownResult(Entry)

/** Some tools write integers as `0.0`. */
const decode = (entry: unknown): Result.Result<typeof Entry.Type, string> =>
  decodeExact(entry).pipe(
    Result.orElse(() => decodeExact(parse(withIntegers(JSON.stringify(entry))))),
    Result.mapError(({ message }) => `expected an entry of a journal: ${message}`)
  )
