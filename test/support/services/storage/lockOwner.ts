/** A process that locks the folder in its argument, prints the outcome, and keeps the lock until its stdin ends. */
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { Console, Effect } from "effect"
import { lock } from "../../../../src/services/storage/lock.ts"

const endOfInput = Effect.callback<void>((resume) => void process.stdin.resume().on("end", () => resume(Effect.void)))

await lock(process.argv[2]!).pipe(
  Effect.andThen(Console.log("locked")),
  Effect.andThen(endOfInput),
  Effect.catch(({ text }) => Console.log(text)),
  Effect.scoped,
  Effect.provide(NodeFileSystem.layer),
  Effect.runPromise
)
