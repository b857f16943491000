import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { Echo } from "../../../../../src/protocol/WorkloadCalls.ts"
import { nameOfFile, savedFile } from "../../../../pages/apps/workshop/savedFile.ts"
import * as Simulation from "../../../../run/Simulation.ts"
import * as BrowserScript from "../../../../world/guests/BrowserScript.ts"
import { programOf } from "../../../support/pages/programs.ts"
import { removeAll, write } from "../../../support/world/guests/programs.ts"

afterAll(removeAll)

const library = programOf("").files["maelstrom.mjs"]

/** The handler answers with the number of its own line, after a call that needs the library's timer. */
const handler = `const node = new Node()
node.on("echo", async () => {
  await node.call(node.id, { type: "none" }, 1).catch(() => {})
  return { echo: Number(/node\\.[cm]js:(\\d+)/.exec(new Error().stack)[1]) }
})
node.on("none", () => new Promise(() => {}))
node.run()`

const from = '"./maelstrom.mjs"'

const programs = [
  `import { Node } from ${from}\n${handler}`,
  `import { Node } from ${from};\n\n${handler}`,
  `import { Node } from ${from} \n${handler}`,
  `import { Node } from './maelstrom.mjs' // The library.\n\n${handler}`,
  `import{Node}from${from}\n${handler}`,
  `// Mine.\nimport {\n  MaelstromError,\n  Node,\n} from ${from}\n${handler}`,
  `import { Node as Base } from ${from}\nclass Node extends Base {}\n${handler}`,
  `import { "Node" as Node } from ${from}\n${handler}`,
  `import * as library from ${from}\nconst { Node } = library\n${handler}`,
  `import ${from}\nimport { Node } from ${from}\nimport { Node as Same } from ${from}\nif (Node !== Same) throw 1\n${handler}`,
  `\n${handler}\nimport { Node } from ${from}`,
  `let text = "one"\nimport { Node } from ${from};\n[text] = ["two"]\n\n${handler}`,
  `const { Node } = await import(${from})\n\n${handler}`,
  `import { Node } from ${from}\nexport { MaelstromError } from ${from}\nexport default 1\n${handler}`,
  `import { Node } from ${from}\nimport { createInterface } from "node:readline"\nconst loadMaelstrom = 1\n${handler}`,
  `import { Node } from ${from}\nimport { setTimeout } from "node:timers/promises"\nclass MaelstromError {}\n${handler}`,
  `import { Node } from ${from}\nif (\`\n\n\`.length !== 2 || !import.meta.url) throw 1\n${handler}`,
  `#!/usr/bin/env node\nimport { Node } from ${from}\n${handler}`,
  `const { Node } = require(${from})\n\nundeclared = require("node:crypto")\n${handler}`,
  `import { Node } from ${from}\nconst { randomUUID } = require("node:crypto")\nrandomUUID()\n${handler}`
]

const answerOf = (program: Parameters<typeof Simulation.run>[0]) =>
  Simulation.run(program, { size: 1 }, ({ nodes: [node] }) =>
    Effect.map(node.call(Echo.echo, { echo: "" }), ({ echo }) => echo)
  )

const lineOf = (code: string): number => code.split("\n").findIndex((line) => line.includes("new Error()")) + 1

describe("a saved program", () => {
  it.effect.each(programs)("answers as it does in the page, from the same line: %j", (code) =>
    Effect.gen(function* () {
      const file = write({ [nameOfFile(code)]: savedFile(code, library) })
      assert.strictEqual(yield* answerOf(BrowserScript.program(programOf(code).files)), lineOf(code))
      assert.strictEqual(yield* answerOf({ program: file }), lineOf(code))
      const init = { src: "c1", dest: "n0", body: { type: "init", msg_id: 1, node_ids: ["n0"] } }
      const { stdout } = spawnSync(process.execPath, [file], { input: `${JSON.stringify(init)}\n`, encoding: "utf8" })
      assert.include(stdout, "init_ok")
    })
  )

  it.effect.each([programs[0]!, programs.at(-2)!])("can be opened in the page, and saved again: %j", (code) =>
    Effect.gen(function* () {
      const saved = savedFile(code, library)
      assert.strictEqual(yield* answerOf(BrowserScript.program(programOf(saved).files)), lineOf(code))
      assert.strictEqual(savedFile(saved, library).split("class Node").length, 2)
      assert.strictEqual(
        yield* answerOf({ program: write({ [nameOfFile(saved)]: savedFile(saved, library) }) }),
        lineOf(code)
      )
    })
  )

  it.effect("has a library that works although the program hides every global that this library names", () =>
    Effect.gen(function* () {
      const hidden = [...new Set(library.match(/\w+/g))].filter((name) => name in globalThis && name !== "undefined")
      assert.includeMembers(hidden, ["JSON", "setTimeout"])
      const code = `import { Node } from ${from}\nlet ${hidden.join()}\nconst node = new Node()
node.on("fail", () => { throw 1 })
node.on("echo", () => node.call(node.id, { type: "fail" }).catch(({ code }) => ({ echo: code })))
node.run()`
      assert.strictEqual(yield* answerOf({ program: write({ "node.mjs": savedFile(code, library) }) }), 13)
    })
  )

  it("keeps a text that looks like the import, and a program with a syntax error", () => {
    for (const code of [`const text = \`\nimport { Node } from ${from}\n\``, `import { Node } from ${from}\nconst =`]) {
      assert.strictEqual(savedFile(code, library), `#!/usr/bin/env node\n${code}`)
    }
  })
})
