/** Every command through the alias of the manual's "From another folder". */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { dirname, resolve } from "node:path"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as NatsServer from "../../../testbed/NatsServer.ts"
import { Bundle } from "../../support/cli/Bundle.ts"
import { fakes } from "../../support/cli/commands/maelstrom/standIn.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import * as Process from "../../support/cli/Process.ts"
import { newProject } from "../../support/exports/Projects.ts"

const echo = resolve("workbench/test/fixtures/nodes/echo.mjs")

/** Each command line with its exit code, or with the text that it prints once it runs. Later lines use earlier runs. */
const lines: ReadonlyArray<readonly [line: string, expected: number | RegExp]> = [
  ["learn", 0],
  ["init 1 project --lang js", 0],
  ["list", 0],
  ["doc 1", 0],
  ["node 1", 0],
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
  ["cluster up 3a --nodes 1 --cluster own", /n0 is up/],
  ["services --cluster own", /are up/],
  [`bridge 1 --bin node --nodes 1 --cluster bridged -- ${echo}`, /n0 is up/],
  ["call n0 read --cluster own", 0],
  ["cluster remove none", /there is no cluster none/]
]

/** Copies the program into a folder like a clone or an installed package, and returns a function that runs a line. */
const alias = Effect.gen(function* () {
  const [root, cwd] = [yield* newProject, yield* temporaryDirectory]
  cpSync(dirname((yield* Bundle).executable), `${root}/dist`, { recursive: true })
  cpSync(echo, `${root}/dist/site/index.html`)
  const { url } = yield* NatsServer.NatsServer
  // This program stands in for the browser.
  mkdirSync(`${root}/bin`)
  for (const name of ["xdg-open", "open"]) {
    writeFileSync(`${root}/bin/${name}`, "#!/bin/sh\n", { mode: 0o755 })
  }
  const env = { PATH: `${root}/bin:${process.env["PATH"]}`, NATS_URL: url, MAELSTROM: fakes }
  return (line: string) =>
    Process.start(line.split(" "), { env, cwd }).pipe(
      Effect.provideService(Bundle, { executable: `${root}/dist/glomers.mjs` }),
      Effect.tap((started) => Effect.addFinalizer(() => Effect.andThen(started.signal("SIGTERM"), started.ending))),
      Effect.tap(({ endInput }) => endInput)
    )
})

const services = Layer.mergeAll(NatsServer.layer(), Bundle.layer, NodeServices.layer)

describe("the program in another folder", () => {
  it("is tried with every command", () => {
    const commands = readFileSync("workbench/test/cli/surface.txt", "utf8").match(/(?<=^glomers ).+/gm)!
    assert.isEmpty(commands.filter((command) => !lines.some(([line]) => line.startsWith(command))))
  })

  it.live.skipIf(!NatsServer.isInstalled)("runs every command from a clone, through an alias", () =>
    Effect.gen(function* () {
      const glomers = yield* alias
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
})
