import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as NatsServer from "../../../../testbed/NatsServer.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { run, start } from "../../../support/cli/Process.ts"

const mirror = `${import.meta.dirname}/../../../fixtures/nodes/mirror.mjs`

const glomers = Effect.fnUntraced(function* (...args: ReadonlyArray<string>) {
  return yield* run(args, { NATS_URL: (yield* NatsServer.NatsServer).url })
})

/** Waits until a process logs a text, and dies if the process ends first. */
const logs = ({ ending, errorOutput }: Effect.Success<ReturnType<typeof start>>, text: RegExp) =>
  Effect.raceFirst(
    errorOutput(text),
    Effect.flatMap(ending, ({ stderr }) => Effect.die(stderr))
  )

/** Starts `bridge` with Node as its program, and waits until its node is up. */
const bridge = Effect.fnUntraced(function* (...args: ReadonlyArray<string>) {
  const env = { NATS_URL: (yield* NatsServer.NatsServer).url }
  const started = yield* start(["bridge", "--bin", process.execPath, ...args], { env })
  yield* logs(started, /(n\d is up)/)
  return started
})

const layer = [NatsServer.layer(), Bundle.layer, NodeServices.layer] as const

describe.skipIf(!NatsServer.isInstalled)("a program behind a bridge", () => {
  it.live.each([
    { form: "without a challenge", args: ["--", mirror, "--data-dir", "1"], expected: ["--data-dir", "1"] },
    { form: "with a challenge", args: ["1", "--", mirror, "--nodes", "2"], expected: ["--nodes", "2"] },
    { form: "with a challenge and no --", args: ["1", mirror, "3b"], expected: ["3b"] }
  ])("gets its arguments and any request, $form", ({ args, expected }) =>
    Effect.gen(function* () {
      yield* bridge("--nodes", "1", ...args)
      const fields = '{"lock":{"name":"a"},"token":12345678901234567891}'
      const { stderr, stdout } = yield* glomers("call", "n0", "acquire", fields)
      assert.strictEqual(stdout, `{"args":${JSON.stringify(expected)},"fields":${fields}}`, stderr)
    }).pipe(Effect.scoped, Effect.provide(layer))
  )

  it.live("is replaced only by a bridge whose file can be executed", () =>
    Effect.gen(function* () {
      const folder = yield* temporaryDirectory
      writeFileSync(`${folder}/node`, "#!/bin/sh\n")
      mkdirSync(`${folder}/bin`)
      const env = { NATS_URL: (yield* NatsServer.NatsServer).url, PATH: `${folder}:${folder}/bin` }
      const replacing = (bin: string) => ["bridge", "--bin", bin, "--node", "n0", "--", mirror, "new"]
      const old = yield* bridge("--nodes", "1", "--", mirror, "old")
      for (const bin of [`${folder}/misspelt/node`, `${folder}/node`, "node"]) {
        const { code, stderr } = yield* run(replacing(bin), env)
        assert.include((yield* glomers("call", "n0", "acquire")).stdout, '"args":["old"]')
        assert.include(stderr, `there is no executable file ${bin}`)
        assert.strictEqual(code, 2)
      }
      symlinkSync(process.execPath, `${folder}/bin/node`)
      yield* logs(yield* start(replacing("node"), { env }), /(n0 is up)/)
      assert.include((yield* old.ending).stderr, "another process is n0")
    }).pipe(Effect.scoped, Effect.provide(layer))
  )

  it.live("ends its bridge, even if a child of the program keeps stdout open", () =>
    Effect.gen(function* () {
      const folder = yield* temporaryDirectory
      const env = { NATS_URL: (yield* NatsServer.NatsServer).url }
      // The child leaves a file if the bridge still runs after a minute.
      const child = `for _ in $(seq 600); do kill -0 $PPID || exit; sleep 0.1; done; touch ${folder}/outlived`
      const program = `read init; (${child}) 2> /dev/null & echo last words`
      const { code, stderr } = yield* run(["bridge", "--bin", "sh", "--nodes", "1", "--", "-c", program], env)
      assert.isFalse(existsSync(`${folder}/outlived`))
      assert.match(stderr, /last words[^]*sh has ended/)
      assert.strictEqual(code, 2)
    }).pipe(Effect.scoped, Effect.provide(layer))
  )

  it.live("may be installed while its bridge waits as a spare", () =>
    Effect.gen(function* () {
      const bin = `${yield* temporaryDirectory}/node`
      const old = yield* bridge("--nodes", "1", "--", mirror)
      const env = { NATS_URL: (yield* NatsServer.NatsServer).url }
      const spare = yield* start(["bridge", "--bin", bin, "--", mirror], { env })
      yield* logs(spare, /(waiting to take the place)/)
      symlinkSync(process.execPath, bin)
      yield* old.signal("SIGTERM")
      yield* logs(spare, /(n0 is up)/)
    }).pipe(Effect.scoped, Effect.provide(layer))
  )

  it.live("is not sent a malformed request, and cannot be tested without a challenge", () =>
    Effect.gen(function* () {
      yield* bridge("--nodes", "1", "--", mirror)
      const refusals = [
        ["call n0 acquire {", /invalid acquire request: not JSON/],
        ["call n0 acquire [1]", /invalid acquire request: Expected object/],
        ['call n0 acquire {"type":"shared"}', /invalid acquire request: type is a reserved field/],
        ["call n1 acquire", /there is no node n1, only n0/],
        ["call n0 fail", /the lock is held \(error 22, \{"owner":"a"\}\)/],
        ["test --cluster glomers", /runs node on 1 nodes; to test it, create it with a challenge/],
        [
          "bridge 1 --bin node",
          /runs node, and this node is 1 node; to keep its data, name .* file node, .* no challenge/
        ],
        ["bridge --bin node main.ts", /there is no challenge main\.ts.*; put the arguments of the program after --/]
      ] as const
      for (const [line, expected] of refusals) {
        const { code, stderr } = yield* glomers(...line.split(" "))
        assert.match(stderr, expected)
        assert.strictEqual(code, 2)
      }
    }).pipe(Effect.scoped, Effect.provide(layer))
  )
})
