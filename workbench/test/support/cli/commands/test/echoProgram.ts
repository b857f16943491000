/** Users' programs for tests: shell scripts that run a command first, and then act as a node that echoes. */
import { Effect, FileSystem } from "effect"
import { Bundle } from "../../Bundle.ts"

/** A shell command that prints a last message and fails. */
export const failing = "{ echo out of milk >&2; exit 3; }"

/** Writes a program to a file, whose path it returns. */
export const program = Effect.fnUntraced(function* (file: string, first: string) {
  const fs = yield* FileSystem.FileSystem
  const { executable } = yield* Bundle
  const script = ["#!/bin/sh", first, `exec "${process.execPath}" "${executable}" node 1`]
  yield* fs.writeFileString(file, `${script.join("\n")}\n`, { mode: 0o755 })
  return file
})
