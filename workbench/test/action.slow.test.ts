import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem, Path, Schema } from "effect"
import { Yaml } from "effect/encoding"
import { delimiter, dirname } from "node:path"
import * as Packed from "./support/exports/Packed.ts"
import { ending, run } from "./support/Sources.ts"

const Inputs = Schema.Record(Schema.String, Schema.Struct({ default: Schema.optionalKey(Schema.String) }))
const Step = Schema.Struct({
  id: Schema.optionalKey(Schema.String),
  run: Schema.optionalKey(Schema.String),
  uses: Schema.optionalKey(Schema.String),
  "working-directory": Schema.optionalKey(Schema.String),
  env: Schema.optionalKey(Schema.Record(Schema.String, Schema.String)),
  with: Schema.optionalKey(Schema.Record(Schema.String, Schema.Unknown))
})
const Action = Schema.Struct({ inputs: Inputs, runs: Schema.Struct({ steps: Schema.Array(Step) }) })

/** Steps inherit the variables of the workflow that calls the action. */
const ofCaller = { NODE_ENV: "production" }

/**
 * Runs the scripts of `action.yml` as a workflow does, whose own Node is a script in the folder `own`. For `setup-node`
 * it adds the Node of this test. Returns the last script's result, and a function that runs a later step.
 */
const runAction = Effect.fnUntraced(function* (
  folders: { readonly action: string; readonly temp: string; readonly workspace: string },
  given: { readonly [input: string]: string }
) {
  const fileSystem = yield* FileSystem.FileSystem
  const { inputs, runs } = yield* Schema.decodeUnknownEffect(Action)(
    yield* Effect.fromResult(Yaml.parse(yield* fileSystem.readFileString("action.yml")))
  )
  const values = new Map([
    ["github.action_path", folders.action],
    ["runner.temp", folders.temp],
    ...Object.entries(inputs).map(([name, input]) => [`inputs.${name}`, given[name] ?? input.default ?? ""] as const)
  ])
  const evaluated = (text: string) => text.replaceAll(/\$\{\{ (\S+) \}\}/g, (all, name) => values.get(name) ?? all)

  const own = `${folders.temp}/own`
  yield* fileSystem.makeDirectory(own, { recursive: true })
  yield* fileSystem.writeFileString(`${own}/node`, ownNode, { mode: 0o755 })
  // The runner puts the folders of GITHUB_PATH before the PATH of each later step, even if that step sets its own.
  let added: ReadonlyArray<string> = []
  const addToPath = (folder: string) => void (added = [...new Set([folder, ...added])])
  const pathWith = (...first: ReadonlyArray<string>) => [...added, ...first, own, process.env["PATH"]].join(delimiter)

  let last = { code: 0, output: "" }
  for (const { env = {}, id, "working-directory": cwd = folders.workspace, run: script, uses } of runs.steps) {
    if (uses?.startsWith("actions/setup-node@")) {
      addToPath(dirname(process.execPath))
    } else if (script !== undefined && last.code === 0) {
      const [GITHUB_OUTPUT, GITHUB_PATH] = yield* Effect.replicateEffect(fileSystem.makeTempFileScoped(), 2)
      const variables = Object.fromEntries(Object.entries(env).map(([name, value]) => [name, evaluated(value)]))
      const all = { ...ofCaller, ...variables, GITHUB_OUTPUT, GITHUB_PATH, RUNNER_TEMP: folders.temp, PATH: pathWith() }
      last = yield* ending(all, evaluated(cwd), "bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", script)
      for (const [, name, value] of (yield* fileSystem.readFileString(GITHUB_OUTPUT)).matchAll(/^(\w+)=(.*)/gm)) {
        values.set(`steps.${id}.outputs.${name}`, value!)
      }
      for (const folder of (yield* fileSystem.readFileString(GITHUB_PATH)).match(/.+/g) ?? []) {
        addToPath(folder)
      }
    }
  }
  const report = runs.steps.find(({ uses }) => uses?.startsWith("actions/upload-artifact@"))?.with?.["path"] ?? ""
  const later = (script: string, ...first: ReadonlyArray<string>) =>
    Effect.map(ending({ PATH: pathWith(...first) }, folders.workspace, "bash", "-c", script), ({ output }) => output)
  return { ...last, report: evaluated(String(report)), later }
})

/** The Node of a workflow. The programs that it runs can tell, and glomers refuses it. */
const ownNode = `#!/bin/sh
exec "${process.execPath}" --import "data:text/javascript,Object.defineProperty(process.versions,'node',{value:'22.0.0'})" "$@"
`

layer(NodeServices.layer, { excludeTestServices: true })("the action", (it) => {
  it.effect(
    "tests a program on the workflow's own Node, fails if the run is invalid, and keeps a report either way",
    () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const path = yield* Path.Path
        const folder = yield* fileSystem.makeTempDirectoryScoped()
        const action = path.join(folder, "action")
        const temp = path.join(folder, "temp")
        const workspace = path.join(folder, "workspace")
        yield* run(folder, "git", "clone", "--quiet", yield* Packed.repository, "action")
        yield* fileSystem.makeDirectory(temp)
        yield* fileSystem.makeDirectory(workspace)
        yield* fileSystem.writeFileString(path.join(workspace, "node"), node, { mode: 0o755 })

        const flags = "--time-limit 1 --rate 20 --nemesis= -- "
        for (const [argument, code] of [
          ["unique", 0],
          ["same", 1]
        ] as const) {
          const inputs = { challenge: "2", bin: "./node", flags: flags + argument }
          const result = yield* runAction({ action, temp, workspace }, inputs)
          assert.strictEqual(result.code, code, result.output)
          const files = yield* fileSystem.readDirectory(result.report, { recursive: true })
          assert.lengthOf(
            files.filter((name) => name.endsWith("report.html")),
            1
          )
          yield* fileSystem.remove(result.report, { recursive: true })
        }
      }),
    600_000
  )

  it.effect("stops the runner's commands while a node's log may be printed, and resumes them after a failure", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped()
      const program = "process.stderr.write('  ::error::a line of the log'); process.exit(2)"
      yield* fileSystem.makeDirectory(`${folder}/dist`)
      yield* fileSystem.writeFileString(`${folder}/dist/glomers.mjs`, program, { mode: 0o755 })
      const folders = { action: folder, temp: folder, workspace: folder }
      const { code, output } = yield* runAction(folders, { challenge: "1", bin: "./node" })
      assert.strictEqual(code, 2)
      assert.match(output, /^::stop-commands::(\w{32})\n {2}::error::a line of the log\n::\1::\n$/)
    })
  )

  it.effect("leaves later steps their own Node, and the programs that they put first on their PATH", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped()
      for (const name of ["dist", "own", "venv"]) {
        yield* fileSystem.makeDirectory(`${folder}/${name}`)
        yield* fileSystem.writeFileString(`${folder}/${name}/tool`, `#!/bin/sh\necho ${name}\n`, { mode: 0o755 })
      }
      yield* fileSystem.writeFileString(`${folder}/dist/glomers.mjs`, "")
      const folders = { action: folder, temp: folder, workspace: folder }
      const { later } = yield* runAction(folders, { challenge: "1", bin: "node" })
      assert.strictEqual(yield* later("node -p process.versions.node; tool"), "22.0.0\nown\n")
      assert.strictEqual(yield* later("tool", `${folder}/venv`), "venv\n")
    })
  )
})

/** A node that hands out ids, as its argument says. It runs only on the Node of the workflow. */
const node = `#!/usr/bin/env node
require("node:assert").equal(process.versions.node, "22.0.0")
let id
let count = 0
require("node:readline").createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, body } = JSON.parse(line)
  id ??= body.node_id
  const result = process.argv[2] === "unique" ? id + "-" + ++count : "same"
  const reply = { type: body.type + "_ok", in_reply_to: body.msg_id, id: result }
  console.log(JSON.stringify({ src: id, dest: src, body: reply }))
})
`
