/** Every command by the two routes of the manual's "From another folder", with a real Node 20 first on the PATH. */
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { dirname, resolve } from "node:path"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as NatsServer from "../../../testbed/NatsServer.ts"
import { Bundle } from "../../support/cli/Bundle.ts"
import { fakes } from "../../support/cli/commands/maelstrom/standIn.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import * as Process from "../../support/cli/Process.ts"
import { install, newProject } from "../../support/exports/Projects.ts"
import { once } from "../../support/once.ts"
import { run } from "../../support/Sources.ts"

const node20 = Effect.map(
  once("node20", (folder) => run(folder, "npm", ...install, "--prefix", folder, "node@20")),
  (folder) => `${folder}/node_modules/node/bin/node`
)

const echo = resolve("workbench/test/fixtures/nodes/echo.mjs")

/** Each command line with its exit code, or with the text that it prints once it runs. Later lines use earlier runs. */
const lines: ReadonlyArray<readonly [line: string, expected: number | RegExp, needsWorkbench?: false]> = [
  ["learn", 0, false],
  ["init 1 project --lang js", 0, false],
  ["list", 0, false],
  ["doc 1", 0, false],
  ["node 1", 0, false],
  ["sweep 1 --seeds 1..2 --time-limit 1", 0],
  [`play -w echo --bin ${echo} --simulated`, 0],
  ["compare 1 --time-limit 1", 0],
  [`grade 1 ${echo} --simulated --seeds 1..2 --time-limit 1`, 0],
  ["explore 3b --strategy flood --drops 1", 1],
  ["maelstrom 1 --out real", 0],
  ["test 3b --strategy flood --loss 0.3 --time-limit 1 --no-shrink", 1],
  ["open store/latest", 0],
  ["check store/latest", 1],
  ["replay store/latest", 1],
  ["shrink store/latest", 1],
  ["pinpoint store/latest", 0],
  ["serve --port 0", /shows the runs/],
  ["worker", /level=INFO/],
  ["cluster up 3a --nodes 1 --cluster own", /n0 is up/, false],
  ["services --cluster own", /are up/, false],
  [`bridge 1 --bin node --nodes 1 --cluster bridged -- ${echo}`, /n0 is up/, false],
  ["call n0 read --cluster own", 0, false],
  ["cluster remove none", /there is no cluster none/, false]
]

/** Copies the program into a folder like a clone or an installed package, and returns a function that runs a line. */
const alias = Effect.fnUntraced(function* (hasNewerNode: boolean) {
  const [root, cwd, node] = [yield* newProject, yield* temporaryDirectory, yield* node20]
  cpSync(dirname((yield* Bundle).executable), `${root}/dist`, { recursive: true })
  cpSync(echo, `${root}/dist/site/index.html`)
  if (hasNewerNode) {
    symlinkSync(resolve("node_modules"), `${root}/node_modules`)
  }
  const { url } = yield* NatsServer.NatsServer
  // This program stands in for the browser.
  mkdirSync(`${root}/bin`)
  for (const name of ["xdg-open", "open"]) {
    writeFileSync(`${root}/bin/${name}`, "#!/bin/sh\n", { mode: 0o755 })
  }
  const env = { PATH: `${dirname(node)}:${root}/bin:${process.env["PATH"]}`, NATS_URL: url, MAELSTROM: fakes }
  return (line: string) =>
    Process.start(line.split(" "), { node, env, cwd }).pipe(
      Effect.provideService(Bundle, { executable: `${root}/dist/glomers.mjs` }),
      Effect.tap((started) => Effect.addFinalizer(() => Effect.andThen(started.signal("SIGTERM"), started.ending))),
      Effect.tap(({ endInput }) => endInput)
    )
})

const services = Layer.mergeAll(NatsServer.layer(), Bundle.layer, NodeServices.layer)

describe("the program on Node 20", () => {
  it("is tried with every command", () => {
    const commands = readFileSync("workbench/test/cli/surface.txt", "utf8").match(/(?<=^glomers ).+/gm)!
    assert.isEmpty(commands.filter((command) => !lines.some(([line]) => line.startsWith(command))))
  })

  it.live.skipIf(!NatsServer.isInstalled)("runs every command from a clone, through an alias", () =>
    Effect.gen(function* () {
      const glomers = yield* alias(true)
      for (const [line, expected] of lines) {
        const { ending, errorOutput, line: firstLine, output } = yield* glomers(line)
        if (typeof expected === "number") {
          const [stdout, { code, stderr }] = [yield* output, yield* ending]
          assert.strictEqual(code, expected, `${line}\n${stdout}\n${stderr}`)
        } else {
          const printed = line.startsWith("serve ") ? firstLine : errorOutput(new RegExp(`(${expected.source})`))
          const ended = Effect.map(ending, ({ stderr }) => stderr)
          assert.match(yield* Effect.raceFirst(printed, ended), expected, line)
        }
      }
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live.skipIf(!NatsServer.isInstalled)(
    "names the Node that a command of the workbench needs, if it finds none",
    () =>
      Effect.gen(function* () {
        const glomers = yield* alias(false)
        for (const [line] of lines.filter(([, , needsWorkbench = true]) => needsWorkbench)) {
          const { code, stderr } = yield* (yield* glomers(line)).ending
          assert.match(stderr, /^glomers: the workbench needs Node 26 or later, and this is 20\./, line)
          assert.strictEqual(code, 2)
        }
      }).pipe(Effect.scoped, Effect.provide(services))
  )
})
