/** Repeats a run of the workshop as its visitor would: in a shell, in a folder with the saved file. */
import { Effect, FileSystem, Stream } from "effect"
import { ChildProcess } from "effect/process"
import { join } from "node:path"
import { inject } from "vitest"
import { assert } from "@effect/vitest"

/** The exit code and the output of the page's `command`. The built program takes the place of `npx glomers`. */
export const inTerminal = Effect.fnUntraced(function* (command: string, name: string, content: string | Uint8Array) {
  assert.match(command, /^npx glomers test /)
  const fs = yield* FileSystem.FileSystem
  const cwd = yield* fs.makeTempDirectoryScoped()
  yield* fs.writeFile(join(cwd, name), typeof content === "string" ? Buffer.from(content) : content)
  const line = command.replace("npx glomers", `"${process.execPath}" "${inject("executable")}"`)
  const child = yield* ChildProcess.make("sh", ["-c", line], { cwd })
  const output = yield* Stream.mkString(Stream.decodeText(child.all))
  return { code: Number(yield* child.exitCode), output }
}, Effect.scoped)
