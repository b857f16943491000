/**
 * The journal as a file (`messages.jsonl`): one line for each message sent or received, in the time of the test's
 * history.
 */
import { Effect, Result, Schema, Stream } from "effect"
import { NodeId } from "../../src/protocol/NodeId.ts"
import { AnyBody } from "../data/Bodies.ts"
import { LongLines, type SourceOf, type Take } from "./LineFile.ts"
import * as LineFile from "./LineFile.ts"
import { fromText } from "../data/ExactNumber.ts"
import { bodyTexts, type Journal, type JournalEntry, SentMessage } from "../record/Journal.ts"
import { isClient } from "../record/isClient.ts"

/** A line of the file. `time` is in nanoseconds from the beginning of the history. */
const Entry = Schema.Struct({
  time: Schema.Int,
  event: Schema.Literals(["send", "recv"]),
  message: Schema.Struct({ id: Schema.Int, src: NodeId, dest: NodeId, body: AnyBody })
})

/** Reads a journal up to the first invalid line: a run that was killed may end in half a line. */
export const load = Effect.fn("JournalFile.load")(function* (file: string) {
  const journal: Array<JournalEntry> = []
  const texts = bodyTexts()
  const longLines = new LongLines(nodeOfAnswer)
  const take: Take<unknown> = (text, first) =>
    Result.flatMap(decode(text), ({ event, message, time }) => {
      const { body, dest, id, src } = message
      const repeated = first ? texts.continued(body, first) : isClient(dest) ? texts.repeated(src, body) : undefined
      if (first !== undefined && repeated === undefined) {
        return Result.fail("a list that does not go on as it began")
      }
      const kept = repeated === undefined ? message : new SentMessage(id, src, dest, repeated)
      journal.push({ timeNanos: time, event, message: kept, size: text.length + (first?.textLength ?? 0) })
      return Result.succeed(repeated?.elements)
    })
  yield* Stream.runForEachWhile(LineFile.lines(LineFile.read(file)), (lines) =>
    Effect.sync(() => lines.every((line) => Result.isSuccess(longLines.read(line, take))))
  )
  return journal as Journal
})

/** The node whose list a line contains, if the line is a reply to a client. */
const nodeOfAnswer: SourceOf = (before) =>
  /^\{"time":\d+,"event":"\w+","message":\{"id":\d+,"src":("\w+"),"dest":"c\d+","body":\{[^[{]*\[$/.exec(before)?.[1]

const decode = Schema.decodeResult(fromText(Entry))
