import { existsSync, writeFileSync } from "node:fs"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Queue } from "effect"
import { Nats } from "../../../../nats/Nats.ts"
import * as NatsServer from "../../../../testbed/NatsServer.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { run, start } from "../../../support/cli/Process.ts"

describe.skipIf(!NatsServer.isInstalled)("a worker", () => {
  it.live("starts no program that a task names, answers with the reason, and goes on working", () =>
    Effect.gen(function* () {
      const folder = yield* temporaryDirectory
      const { url } = yield* NatsServer.NatsServer
      const { request, subscribe } = yield* Nats
      const sweep = run(["sweep", "1", "--seeds", "1..1", "--time-limit", "1", "--transport", url, "--out", folder])
      yield* start(["worker", "--transport", url, "--cores", "1"])
      // An ordinary sweep shows the subject and the form of a task.
      const tasks = yield* subscribe("glomers_sweep_tasks.>")
      assert.strictEqual((yield* sweep).code, 0)
      const seen = yield* Queue.take(tasks)
      const task = seen.json<{ readonly plan: object }>()

      const bin = `${folder}/program`
      writeFileSync(bin, `#!/bin/sh\ntouch "${folder}/started"\n`, { mode: 0o755 })
      for (const kind of ["guest", "process"]) {
        const answers = yield* subscribe(`glomers_sweep_answers.${kind}.>`)
        const plan = { ...task.plan, nodes: { kind, bin, args: [], digest: "" } }
        const subject = `${seen.subject.split(".", 2).join(".")}.${kind}.1-1`
        yield* request((connection) => connection.request(subject, JSON.stringify({ ...task, sweep: kind, plan })))
        const answer = (yield* Queue.take(answers)).string()
        assert.isFalse(existsSync(`${folder}/started`))
        assert.include(answer, "workers run only the built-in nodes")
      }
      assert.strictEqual((yield* sweep).code, 0)
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layerConnected, NodeServices.layer, Bundle.layer]))
  )
})
