/** Programs for the workshop's runs. */
import { readFileSync } from "node:fs"
import { join } from "node:path"

/** The text of a file of the workbench. */
export const source = (path: string) => readFileSync(join(import.meta.dirname, "../../..", path), "utf8")

export const fixture = (name: string) => source(`test/fixtures/workshop/${name}.mjs`)

/** One of the workshop's own programs. */
export const nodeOf = (name: string) => source(`pages/apps/workshop/nodes/${name}.mjs`)

/** A program as the workshop passes it to its worker. */
export const programOf = (code: string) => ({
  files: {
    "node.mjs": `${code}\n//# sourceURL=node.mjs`,
    "maelstrom.mjs": source("cli/commands/init/templates/js/maelstrom.mjs")
  }
})
