import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { copyFileSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { build, type Plugin } from "rolldown"
import { bodyLength, inFlight } from "../../../pages/data/PageData.ts"
import type { Answer } from "../../../pages/apps/workshop/Answer.ts"
import * as Markdown from "../../support/docs/Markdown.ts"
import { browserPath, open } from "../../support/pages/Browser.ts"
import { fixture } from "../../support/pages/programs.ts"
import { Bundle, describeProgram } from "../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import { buildGo, buildRust, go, rust } from "../../../testbed/Toolchains.ts"
import { programNamed } from "../../support/nodes/programs.ts"

const root = join(import.meta.dirname, "../../../..")

/** A node for broadcast that loses a value now and then, in one language. */
interface Program {
  readonly language: "go" | "js" | "rust"
  /** Replaces the file of the template that has the handlers, and builds the program. */
  readonly make: (folder: string) => void
  readonly simulated: ReadonlyArray<string>
  readonly process: string
  /** Why it is not tested here, if it is not. */
  readonly missing?: string | false
}

const programs: ReadonlyArray<Program> = [
  {
    language: "go",
    make: (folder) => {
      // The page about a rare bug has this program for its readers.
      const page = readFileSync(join(root, "workbench/docs/course/rare-bug.md"), "utf8")
      writeFileSync(join(folder, "main.go"), Markdown.programs(page).get("lost/main.go")!)
      buildGo(folder)
    },
    simulated: ["--bin", "node.wasm"],
    process: "./node",
    missing: go === undefined && "Go 1.21 or later is not here"
  },
  {
    language: "rust",
    make: (folder) => {
      copyFileSync(programNamed("reply-clears-newer-values").replace(/mjs$/, "rs"), join(folder, "src/main.rs"))
      buildRust(folder)
    },
    simulated: ["--bin", "node.wasm"],
    process: "./node",
    missing: rust === undefined && "there is no rustc with a target for WASI"
  },
  {
    language: "js",
    make: (folder) => {
      // The file of the template stays executable.
      writeFileSync(join(folder, "node.mjs"), fixture("reply-clears-newer-values"))
    },
    simulated: ["--bin", "node.mjs", "--simulated"],
    process: "./node.mjs"
  }
]

/** A small test, in which the race never shows unless messages are reordered. */
const small = (nodeCount: number) => ["test", "3b", "--time-limit", "3", "--node-count", String(nodeCount)]

describeProgram("a program in", (it) => {
  for (const { language, make, missing, process, simulated } of programs) {
    const title = `${language} repeats to the byte, is judged as its processes are, and shows a race that is shrunk and replayed`
    if (typeof missing === "string") {
      it.effect.skip(`${title}: ${missing}`, () => Effect.void)
      continue
    }
    it.effect(title, () =>
      Effect.gen(function* () {
        const { executable } = yield* Bundle
        const cwd = yield* temporaryDirectory
        const glomers = (...args: ReadonlyArray<string>) => {
          const { status, stderr, stdout } = spawnSync("node", [executable, ...args], { cwd, encoding: "utf8" })
          return { status, printed: stdout + stderr }
        }
        glomers("init", "3b", "--lang", language)
        make(cwd)

        const messagesOf = (out: string, nodeCount: number, ...args: ReadonlyArray<string>) => {
          const { printed, status } = glomers(...small(nodeCount), ...args, "--out", out)
          assert.strictEqual(status, 0, printed)
          return readFileSync(join(cwd, out, "latest/messages.jsonl"), "utf8")
        }
        const first = messagesOf("first", 3, ...simulated)
        assert.include(first, '"type":"share"')
        assert.strictEqual(messagesOf("second", 3, ...simulated), first)

        // A single node loses nothing unless it crashes and forgets its values. In real time, more nodes might show the
        // race.
        const crash = ["--interventions", "2.5 crash n0, 2.8 restart n0", "--no-shrink", "--strict"]
        for (const bin of [simulated, ["--bin", process]]) {
          messagesOf("alone", 1, ...bin)
          const { printed, status } = glomers(...small(3), ...bin, ...crash)
          assert.strictEqual(status, 1, printed)
          // Which of the two it is depends on the node that is read last.
          assert.match(printed, /^ {2}(lost|final-reads-disagree): /m)
        }

        const found = glomers(...small(3), ...simulated, "--seeds", "1..20")
        assert.strictEqual(found.status, 1, found.printed)
        const [, seed] = /seed (\d+), invalid/.exec(found.printed)!
        const shrunk = glomers(...small(3), ...simulated, "--seed", seed!, "--search", "pct", "--out", "shrunk")
        // The size depends on how many runs this computer tries in 20 seconds.
        assert.match(
          shrunk.printed,
          /The smallest run (so far )?that fails like this has [23] nodes, \d+ operations? and (no|\d+) faults?/
        )
        const replayed = glomers("replay", "shrunk/latest/smallest")
        assert.match(replayed.printed, /^ {2}lost/m)

        if (browserPath !== undefined) {
          assert.deepStrictEqual(yield* messagesInBrowser(cwd, simulated[1]!), messagesIn(first))
        }
      })
    )
  }
})

/** The messages of a run without faults as lines: the time of sending, the latency, and the body. */
const messagesIn = (stored: string): ReadonlyArray<string> => {
  const entries = stored
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line))
  const received = new Map(
    entries.filter(({ event }) => event === "recv").map(({ message, time }) => [message.id, time])
  )
  return entries
    .filter(({ event }) => event === "send")
    .map(({ message: { body, dest, id, src }, time }) =>
      lineOf(
        src,
        dest,
        time / 1000,
        received.has(id) ? (received.get(id) - time) / 1000 : inFlight,
        JSON.stringify(body)
      )
    )
}

const lineOf = (src: string, dest: string, sent: number, took: number, body: string): string =>
  `${Math.round(sent)} ${src} ${dest} ${Math.round(took)} ${body.slice(0, bodyLength)}`

/** The messages of the same test, run by the worker of the site in a browser. */
const messagesInBrowser = Effect.fnUntraced(function* (folder: string, program: string) {
  const { page } = yield* open("about:blank")
  const scenario = { challenge: "3b", flags: { "node-count": "3", "time-limit": "3" } }
  const file = (name: string) => readFileSync(join(folder, name))
  const code = yield* Effect.promise(worker)
  const input = program.endsWith(".wasm")
    ? { scenario, wasm: file(program).toString("base64") }
    : { scenario, files: Object.fromEntries([program, "maelstrom.mjs"].map((name) => [name, `${file(name)}`])) }
  const answer = yield* Effect.promise(() =>
    page.evaluate(`new Promise((resolve, reject) => {
      const worker = new Worker(URL.createObjectURL(new Blob([${JSON.stringify(code)}])))
      worker.addEventListener("message", ({ data }) => ["progress", "judging"].includes(data.kind) || resolve(data))
      worker.addEventListener("error", ({ message }) => reject(new Error(message)))
      const { wasm, ...input } = ${JSON.stringify(input)}
      const bytes = wasm && Uint8Array.from(atob(wasm), (each) => each.charCodeAt(0)).buffer
      worker.postMessage({ scenario: input.scenario, program: bytes ? { wasm: bytes } : { files: input.files } })
    })`)
  )
  assert.strictEqual((answer as Answer).kind, "judged", JSON.stringify(answer))
  const { messages, parties } = (answer as Extract<Answer, { readonly kind: "judged" }>).run.data
  return messages.id.map((_, index) =>
    lineOf(
      parties[messages.src[index]!]!,
      parties[messages.dest[index]!]!,
      messages.sent[index]!,
      messages.took[index]!,
      messages.body[index]!
    )
  )
})

/** The worker as one script for a browser, as `tools/build/site.ts` builds the site's. */
const worker = async (): Promise<string> => {
  const withoutFiles: Plugin = {
    name: "without-files",
    resolveId: (id) => (/^(node:|echarts\/)/.test(id) ? `\0${id}` : null),
    load: (id) => (/^\0(node:|echarts\/)/.test(id) ? "export {}" : null)
  }
  const { output } = await build({
    input: join(root, "workbench/pages/apps/workshop/worker.ts"),
    platform: "browser",
    write: false,
    tsconfig: join(root, "workbench/pages/tsconfig.json"),
    plugins: [withoutFiles],
    logLevel: "silent",
    shimMissingExports: true,
    output: { format: "iife" }
  })
  return output[0].code
}
