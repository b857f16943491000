/** The folders and the server's keys of 0.11.0 and 0.12.0 name a machine and a path, so the tests write them. */
import { cpSync, existsSync, rmSync, writeFileSync } from "node:fs"
import { hostname } from "node:os"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import * as Bucket from "../../../nats/Bucket.ts"
import * as NatsCluster from "../../../nats/NatsCluster.ts"
import * as NatsServer from "../../../testbed/NatsServer.ts"
import { Bundle } from "../../support/cli/Bundle.ts"
import { machine } from "../../support/cli/commands/cluster/machine.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import * as Process from "../../support/cli/Process.ts"

const demo = NatsCluster.ClusterName.make("demo")

describe.skipIf(!NatsServer.isInstalled)("a node of an earlier release", () => {
  it.live.each([
    { name: "0.12.0", hasCount: true, isPlaceLost: false },
    { name: "0.12.0, whose file place a crash has emptied", hasCount: true, isPlaceLost: true },
    { name: "0.11.0", hasCount: false, isPlaceLost: false }
  ])("continues only in a copy of its folder of $name", ({ hasCount, isPlaceLost }) =>
    Effect.gen(function* () {
      const [{ call, run, start }, root] = [yield* machine(), yield* temporaryDirectory]
      const earlier = yield* Process.start(["node", "lin-kv", "--data-dir", `${root}/old`])
      const bodies = [
        { type: "init", node_id: "n0", node_ids: ["n0"] },
        { type: "write", key: 1, value: 77 }
      ]
      for (const body of bodies) {
        yield* earlier.write(`${JSON.stringify({ src: "c1", dest: "n0", body: { ...body, msg_id: 1 } })}\n`)
        yield* earlier.line
      }
      yield* Effect.andThen(earlier.endInput, earlier.ending)
      rmSync(`${root}/old/n0/journals.json`)

      yield* NatsCluster.join(demo, { challenge: "lin-kv", strategy: "raft", build: "earlier", size: 1 })
      const keys = yield* Bucket.open(NatsCluster.bucket(demo, "record"), Schema.String)
      const place = `${hostname()}:${root}/old`
      yield* keys.write("folder/n0", place)
      writeFileSync(`${root}/old/n0/cluster`, yield* NatsCluster.createdAt(demo))
      writeFileSync(`${root}/old/n0/place`, isPlaceLost ? "" : place)
      if (hasCount) {
        yield* Effect.andThen(keys.write("starts/n0", "2"), keys.write("replica/n0", "false"))
        writeFileSync(`${root}/old/n0/starts`, `${yield* NatsCluster.idOf(demo)} 2`)
      }
      for (const name of ["copy", "outdated"]) {
        cpSync(`${root}/old`, `${root}/${name}`, { recursive: true })
      }
      writeFileSync(`${root}/outdated/n0/place`, `${hostname()}:${root}/outdated`)

      const inFolder = (name: string) => `node lin-kv --node n0 --data-dir ${root}/${name}`
      for (const name of ["empty", "outdated"]) {
        assert.include((yield* run(inFolder(name))).stderr, "lacks the data")
      }
      const node = yield* start(inFolder("copy"), "n0")
      assert.include(yield* call('n0 read {"key":1}'), "77")
      assert.notInclude((yield* node.stop).stderr, "WARN")
      assert.isTrue(existsSync(`${root}/copy/n0/node.json`))
      assert.include((yield* run(inFolder("old"))).stderr, "lacks the data")
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layerConnected, Bundle.layer, NodeServices.layer]))
  )
})
