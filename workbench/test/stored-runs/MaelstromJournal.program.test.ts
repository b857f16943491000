import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { gunzipSync } from "node:zlib"
import * as MaelstromJournal from "../../stored-runs/MaelstromJournal.ts"
import { MessageId } from "../../../src/protocol/Message.ts"
import type { History } from "../../record/History.ts"
import { temporaryDirectory } from "../support/cli/Printed.ts"

/**
 * The folder of a run with messages that were written by Clojure's library for Fressian, in the way in which Maelstrom
 * 0.2.4 writes them.
 */
const makeRun = Effect.gen(function* () {
  const fileSystem = yield* FileSystem.FileSystem
  const written = `${import.meta.dirname}/../fixtures/maelstrom/net-journal`
  const folder = yield* temporaryDirectory
  yield* fileSystem.makeDirectory(`${folder}/net-journal`)
  for (const stripe of [0, 1]) {
    const packed = yield* fileSystem.readFile(`${written}/${stripe}.fressian.gz`)
    yield* fileSystem.writeFile(`${folder}/net-journal/${stripe}.fressian`, gunzipSync(packed))
  }
  return folder
})

/** A client sends its first request two milliseconds after the history begins. */
const history: History = [{ index: 0, time: 2_000_000, type: "invoke", process: 2, f: "broadcast", value: 7 }]

layer(NodeServices.layer)("the messages of a run of Maelstrom", (it) => {
  it.effect("are in order, with times that match the history", () =>
    Effect.gen(function* () {
      const journal = yield* MaelstromJournal.load(yield* makeRun, history)
      const shown = journal.map(({ event, message: { body, dest, id, src }, timeNanos }) =>
        [timeNanos / 1e6, event, id, `${src} ${dest}`, body.type].join(" ")
      )
      assert.deepStrictEqual(shown, [
        "-98 send 0 c0 n0 init",
        "-97 recv 0 c0 n0 init",
        "-96 send 1 n0 c0 init_ok",
        "2 send 2 c2 n0 broadcast",
        "2 recv 2 c2 n0 broadcast",
        "3 send 3 n0 n1 gossip",
        "4 recv 3 n0 n1 gossip",
        "4 send 4 n0 n2 gossip",
        "5 send 5 n0 c2 broadcast_ok"
      ])
    })
  )

  it.effect("keep numbers of any size, and text in any language", () =>
    Effect.gen(function* () {
      const journal = yield* MaelstromJournal.load(yield* makeRun, history)
      assert.strictEqual(
        JSON.stringify(journal[6]!.message.body),
        '{"type":"gossip","values":[7,-1,-129,100000,9007199254740993,123456789012345678901234567890,1.5,0.0,1.0,' +
          'true,false,null],"by":{"3":4,"n0":{"a b":1}}}'
      )
      assert.deepStrictEqual(journal[8]!.message.body, {
        type: "broadcast_ok",
        in_reply_to: MessageId.make(1),
        text: "é".repeat(70_000),
        emoji: "é漢😀",
        none: [],
        empty: {}
      })
    })
  )

  it.effect("are read from a file with 150,000 events", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* makeRun
      const file = `${folder}/net-journal/1.fressian`
      yield* fileSystem.remove(`${folder}/net-journal/0.fressian`)
      const { length } = yield* MaelstromJournal.load(folder, history)
      const copies = Math.ceil(150_000 / length)
      yield* fileSystem.writeFile(file, Buffer.concat(Array(copies).fill(yield* fileSystem.readFile(file))))
      assert.strictEqual((yield* MaelstromJournal.load(folder, history)).length, copies * length)
    })
  )

  it.effect("end before a partial message, which a killed run may leave behind", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* makeRun
      const file = `${folder}/net-journal/1.fressian`
      yield* fileSystem.writeFile(file, (yield* fileSystem.readFile(file)).slice(0, -5))
      const journal = yield* MaelstromJournal.load(folder, history)
      assert.lengthOf(journal, 8)
      assert.notInclude(
        journal.map(({ message }) => message.id),
        4
      )
    })
  )
})
