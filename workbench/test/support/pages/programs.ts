/** Programs for the workshop's runs. */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { programNamed } from "../nodes/programs.ts"

/** The text of a file of the workbench. */
const source = (path: string) => readFileSync(join(import.meta.dirname, "../../..", path), "utf8")

/** The text of a program of the tests, as a visitor of the workshop would write it: without the first comment. */
export const fixture = (name: string) =>
  readFileSync(programNamed(name), "utf8")
    .replace(/^(\/\/.*\n)*/, "")
    .replace(/"\S*maelstrom.mjs"/, '"./maelstrom.mjs"')

/** One of the workshop's own programs. */
export const nodeOf = (name: string) => source(`pages/apps/workshop/nodes/${name}.mjs`)

/** A program as the workshop passes it to its worker. */
export const programOf = (code: string) => ({
  files: {
    "node.mjs": code,
    "maelstrom.mjs": source("cli/commands/init/templates/js/maelstrom.mjs")
  }
})
