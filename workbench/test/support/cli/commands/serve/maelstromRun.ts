import { Effect, FileSystem } from "effect"
import { basename, dirname } from "node:path"
import * as Zlib from "node:zlib"
import { temporaryDirectory } from "../../Printed.ts"

/** A run as Maelstrom leaves it behind, with its links, and the command line that it logs for our own nodes. */
export const makeRun = Effect.gen(function* () {
  const fileSystem = yield* FileSystem.FileSystem
  const recorded = `${import.meta.dirname}/../../../../recorded/bc-ok-goA3d-1`
  const folder = `${yield* temporaryDirectory}/broadcast/20230301T154512.123+0100`
  yield* fileSystem.makeDirectory(folder, { recursive: true })
  for (const name of ["history.jsonl", "results.edn"]) {
    const packed = yield* fileSystem.readFile(`${recorded}/${name}.gz`)
    yield* fileSystem.writeFile(`${folder}/${name}`, Zlib.gunzipSync(packed))
  }
  const command = "test -w broadcast --bin glomers.mjs --node-count 5 --nemesis partition -- node 3d --strategy tree"
  yield* fileSystem.writeFileString(`${folder}/jepsen.log`, `Command line:\nlein run ${command}\n`)
  yield* fileSystem.makeDirectory(`${folder}/net-journal`)
  const stripe = `${import.meta.dirname}/../../../../fixtures/maelstrom/net-journal/1.fressian.gz`
  yield* fileSystem.writeFile(`${folder}/net-journal/1.fressian`, Zlib.gunzipSync(yield* fileSystem.readFile(stripe)))
  yield* fileSystem.symlink(basename(folder), `${dirname(folder)}/latest`)
  for (const link of ["latest", "current"]) {
    yield* fileSystem.symlink(`broadcast/${basename(folder)}`, `${dirname(dirname(folder))}/${link}`)
  }
  return folder
})
