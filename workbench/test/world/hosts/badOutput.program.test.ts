/** Every host refuses the same output of a node, in the same words. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as World from "../../../run/World.ts"
import * as BrowserScript from "../../../world/guests/BrowserScript.ts"
import type { Program } from "../../../world/guests/Guest.ts"
import * as ProgramFile from "../../../world/guests/ProgramFile.ts"
import { hasLockStep, makeFolder } from "../../support/world/guests/lockstep/probes.ts"
import { printing } from "../../support/world/guests/wasiCalls.ts"
import * as ProcessCluster from "../../support/world/hosts/processCluster.ts"

const { write } = makeFolder()
/** The number of scripts so far. Each needs its own name, because the code of a file is cached. */
let files = 0
const n0 = NodeId.make("n0")

const message = '{"src":"n0","dest":"n0","body":{}}'

const outputs = [
  { what: "an empty line", text: `${message}\n\n`, problem: /^printed an empty line / },
  { what: "a line of spaces", text: " \t\r\n", problem: /^printed an empty line / },
  { what: "an empty line between two returns", text: `${message}\r\r\n`, problem: /^printed an empty line / },
  { what: "a byte order mark", text: `\uFEFF${message}\n`, problem: /^printed a byte order mark / },
  { what: "a byte order mark alone", text: "\uFEFF\n", problem: /^printed a byte order mark / },
  { what: "a later byte order mark", text: `${message}\r\n\uFEFF${message}\n`, problem: /^printed a byte order mark / },
  { what: "text after a message with CRLF", text: `${message}\r\nready\r\n`, problem: /is not JSON .*: ready$/ }
]

const inJavaScript = (text: string): string => `process.stdout.write(${JSON.stringify(text)})`

const inShell = (text: string): string => write("node", `#!/bin/sh\nprintf %s '${text}'\nwhile read line; do :; done\n`)

/** The problem with which a simulated node fails in its first second. */
const simulated = (program: Program) => {
  const { host, run } = World.make(program, { seed: "0", latency: 0, latencyDistribution: "constant" })
  const failure = Effect.flatMap(host.start(n0), (node) => Effect.flip(node.failure))
  return run(failure.pipe(Effect.timeout("1 second"), Effect.scoped))
}

const ofFile = (program: string) => Effect.flatMap(ProgramFile.start({ program }), simulated)

const asProcess = Effect.fnUntraced(function* (text: string) {
  const { host } = yield* ProcessCluster.make("echo.mjs", "", { bin: inShell(`${text}the end\n`), args: [] })
  return yield* Effect.flip((yield* host.start(n0)).failure)
})

describe.each([
  { host: "a process", fail: asProcess },
  { host: "simulated JavaScript", fail: (text: string) => ofFile(write(`${files++}.mjs`, inJavaScript(text))) },
  { host: "a browser", fail: (text: string) => simulated(BrowserScript.program({ "node.mjs": inJavaScript(text) })) },
  { host: "WebAssembly", fail: (text: string) => simulated(printing(text)) },
  { host: "lock step", fail: (text: string) => ofFile(inShell(text)), isMissing: !hasLockStep }
])("a node in $host", ({ fail, isMissing = false }) => {
  for (const { problem, text, what } of outputs) {
    it.live.skipIf(isMissing)(`fails if it prints ${what}`, () =>
      Effect.gen(function* () {
        assert.match((yield* fail(text)).text, problem)
      })
    )
  }
})
