import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem, Path } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { load } from "../../stored-runs/HistoryFile.ts"
import * as Recorder from "../../world/clients/Recorder.ts"
import { bodyTexts, type JournalEntry, SentMessage } from "../../record/Journal.ts"
import * as JournalFile from "../../stored-runs/JournalFile.ts"
import * as RunFolder from "../../stored-runs/RunFolder.ts"

layer(NodeServices.layer)("the store", (it) => {
  it.effect("compresses repetitive reads that would fill gigabytes, and loads them again", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const path = yield* Path.Path
      const folder = yield* fs.makeTempDirectoryScoped()
      const texts = bodyTexts()
      const messages = Array.from({ length: 100 }, () => "x".repeat(50_000))
      const [id, src, dest] = [1, NodeId.make("n0"), NodeId.make("c1")]
      const recorder = Recorder.make({ nowNanos: () => 0, after: () => {} })
      const journal = Array.from({ length: 90 }, (): JournalEntry => {
        const body = { type: "read_ok", messages }
        const answer = new SentMessage(id, src, dest, texts.repeated(src, body) ?? texts.whole(body))
        recorder.record({ type: "ok", process: 0, f: "read", value: answer.body["messages"] })
        return { timeNanos: 0, event: "recv", message: answer, size: 0 }
      })
      const large = { history: recorder.history, journal, originNanos: 0, logs: {} }
      yield* RunFolder.writeRecord(folder, large)
      assert.includeMembers(yield* fs.readDirectory(folder), ["history.jsonl.zst", "history.txt", "messages.jsonl.zst"])
      assert.match(yield* fs.readFileString(path.join(folder, "history.txt")), /\t\(100 values\)\n$/)
      const loaded = yield* load(path.join(folder, "history.jsonl"))
      assert.deepStrictEqual(loaded.at(-1), recorder.history.at(-1))
      const { length, [length - 1]: last } = yield* JournalFile.load(path.join(folder, "messages.jsonl"))
      assert.strictEqual(length, 90)
      assert.deepStrictEqual(last!.message.body["messages"], messages)
    })
  )
})
