/** Writes programs in JavaScript for tests. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"

// Within the project, so that programs find its packages.
const folder = mkdtempSync(join(import.meta.dirname, "programs-"))
let programs = 0

/** Writes the files of a program into a new folder, and returns the path of the first file. */
export const write = (files: Readonly<Record<string, string>>): string => {
  const own = join(folder, String(programs++))
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(own, name)), { recursive: true })
    writeFileSync(join(own, name), content)
  }
  return join(own, Object.keys(files)[0]!)
}

/** Removes the written programs, after the last test of a file. */
export const removeAll = (): void => rmSync(folder, { recursive: true, force: true })

/** A node that replies to `echo` with the value of `answer`: an expression that uses `echo`, and may be a promise. */
export const nodeOf = (answer: string, before = ""): string => `
  import { createInterface } from "node:readline"
  ${before}
  createInterface({ input: process.stdin }).on("line", async (line) => {
    const { src, dest, body } = JSON.parse(line)
    const { type, msg_id, echo } = body
    const reply = type === "init" ? {} : { echo: await (${answer}) }
    console.log(JSON.stringify({ src: dest, dest: src, body: { type: type + "_ok", in_reply_to: msg_id, ...reply } }))
  })
`
