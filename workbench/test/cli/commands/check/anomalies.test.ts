import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"

const root = join(import.meta.dirname, "../../../../..")
const folder = "workbench/docs/course/anomalies"

/** Anomalies that never occur alone, as their pages say. */
const company: { readonly [name: string]: ReadonlyArray<string> } = {
  "dirty-update": ["G1a"],
  "lost-write": ["unseen"]
}

/**
 * A list item of the page: a name, and in brackets the model that forbids it and a workload other than the section's.
 */
const item = /^- \*\*([\w-]+)\*\*[^.(]*(?:\(`([\w-]+)`(?:, with `-w ([\w-]+)`)?\))?/gm

const histories = [
  { heading: "Of transactions", workload: "txn-list-append", path: folder },
  { heading: "Of logs", workload: "kafka", path: `${folder}/log` }
].flatMap(({ heading, path, workload }) => {
  const [, section = ""] = readFileSync(join(root, "workbench/docs/course/anomalies.md"), "utf8").split(
    `\n## ${heading}\n`
  )
  return Array.from(section.split("\n## ")[0]!.matchAll(item), ([, name = "", model, other]) => {
    const file = `${path}/${name}.jsonl`
    const models = model === undefined ? [] : ["--consistency-models", model]
    return {
      name,
      file,
      args: ["check", "-w", other ?? workload, file, ...models],
      names: [name, ...(company[name] ?? [])]
    }
  })
})

const anomalies = (args: ReadonlyArray<string>) =>
  Effect.map(invoke([...args, "--json"]), ({ stdout }) =>
    // A history without any such operation is refused, and has no anomalies.
    (JSON.parse(stdout).anomalies ?? []).map(({ name }: { readonly name: string }) => name)
  )

layer(NodeServices.layer, { excludeTestServices: true })("the page of all anomalies", (it) => {
  it("includes every example history", () => {
    const files = readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
    assert.sameMembers(
      histories.map(({ file }) => file),
      files.filter((file) => file.endsWith(".jsonl")).map((file) => `${folder}/${file}`)
    )
  })

  it.effect.each(histories)("has a minimal history in $file that shows exactly that anomaly", (history) =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const original = join(root, history.file)
      const withFile = (file: string) => history.args.map((arg) => (arg === history.file ? file : arg))
      assert.sameMembers(yield* anomalies(withFile(original)), history.names)

      const entries = (yield* fileSystem.readFileString(original))
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line))
      const invocations = entries.filter(({ type }) => type === "invoke")
      const smaller = `${yield* temporaryDirectory}/history.jsonl`
      for (const left of invocations) {
        const end = entries.find(
          (entry) => entry.process === left.process && entries.indexOf(entry) > entries.indexOf(left)
        )
        const rest = entries.filter((entry) => entry !== left && entry !== end)
        yield* fileSystem.writeFileString(smaller, rest.map((entry) => `${JSON.stringify(entry)}\n`).join(""))
        const found = yield* anomalies(withFile(smaller))
        assert.notDeepEqual(found.toSorted(), history.names.toSorted(), `without ${JSON.stringify(end)}`)
      }
    })
  )
})
