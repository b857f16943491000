#!/usr/bin/env node
import { createInterface } from "node:readline"
import { print } from "./echo.mjs"

createInterface({ input: process.stdin }).once("line", (line) => {
  const { src, dest, body } = JSON.parse(line)
  // Only the first node answers, so the test cannot begin before that node has crashed.
  if (dest === "n0") {
    print({ src: dest, dest: src, body: { type: "init_ok", in_reply_to: body.msg_id } })
    process.kill(process.pid, "SIGSEGV")
  }
})
