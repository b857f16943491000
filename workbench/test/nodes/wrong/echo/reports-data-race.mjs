#!/usr/bin/env node
// Logs a report of Go's race detector, and then more lines than a host keeps. With `crash`, it ends at the first echo.
// With `wrong`, it echoes something else.
// `glomers test 1 --strict --time-limit 2` finds data-race.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const access = (kind, line) =>
  `${kind} at 0x00c000 by goroutine 9:\n  main.handle()\n      /app/main.go:${line} +0x4\n\n`
console.error(`WARNING: DATA RACE\n${access("Read", 23)}${access("Previous write", 21)}${"Received\n".repeat(1100)}`)
const node = new Node()
const answer = (echo) => ({ echo: process.argv.includes("wrong") ? "wrong" : echo })
node.on("echo", (_, { echo }) => (process.argv.includes("crash") ? process.exit(2) : answer(echo)))
node.run()
