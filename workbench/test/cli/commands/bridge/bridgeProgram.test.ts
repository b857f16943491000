import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as NatsServer from "../../../../testbed/NatsServer.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { run, start } from "../../../support/cli/Process.ts"

const mirror = `${import.meta.dirname}/../../../fixtures/nodes/mirror.mjs`

const glomers = Effect.fnUntraced(function* (...args: ReadonlyArray<string>) {
  return yield* run(args, { NATS_URL: (yield* NatsServer.NatsServer).url })
})

/** Starts `bridge` with Node as its program, and waits until its node is up. */
const bridge = Effect.fnUntraced(function* (...args: ReadonlyArray<string>) {
  const env = { NATS_URL: (yield* NatsServer.NatsServer).url }
  const started = yield* start(["bridge", "--bin", process.execPath, ...args], { env })
  const ended = Effect.flatMap(started.ending, ({ stderr }) => Effect.die(stderr))
  yield* Effect.raceFirst(started.errorOutput(/(n\d is up)/), ended)
  return started
})

const layer = [NatsServer.layer(), Bundle.layer] as const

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
