#!/usr/bin/env node
// A single node that writes every request to a file, and recovers from it. Its arguments are the workload and the file.
import { appendFileSync, existsSync, readFileSync } from "node:fs"
import { serve } from "./single-node.mjs"

const [workload, file = "journal"] = process.argv.slice(2)
// A crash may have torn a line.
const lines = existsSync(file) ? (readFileSync(file, "utf8").match(/^\{.*\};$/gm) ?? []) : []
serve(
  workload,
  (body) => appendFileSync(file, `\n${JSON.stringify(body)};\n`, { flush: true }),
  lines.map((line) => JSON.parse(line.slice(0, -1)))
)
