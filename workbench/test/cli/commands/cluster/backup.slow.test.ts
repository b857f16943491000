import { cpSync, rmSync } from "node:fs"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as NatsServer from "../../../../testbed/NatsServer.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { machine } from "../../../support/cli/commands/cluster/machine.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"

describe.skipIf(!NatsServer.isInstalled)("a backup of the server and of all nodes", () => {
  it.live.each([
    {
      data: "the stores",
      cluster: "5b",
      write: (value: number) => `send {"key":"k","msg":${value}}`,
      read: 'poll {"offsets":{"k":0}}',
      // A call that times out is repeated, so the first record may be there several times.
      restored: /^{"msgs":{"k":\[\[0,1\](,\[\d+,1\])*\]}}$/
    },
    {
      data: "replicas",
      cluster: "3c",
      write: (value: number) => `broadcast {"message":${value}}`,
      read: "read",
      restored: /^{"messages":\[1\]}$/
    },
    {
      data: "Raft",
      cluster: "6c --strategy raft",
      write: (value: number) => `txn {"txn":[["w",1,${value}]]}`,
      read: 'txn {"txn":[["r",1,null]]}',
      restored: /^{"txn":\[\["r",1,1\]\]}$/
    }
  ])("brings back the data of $data, without later writes", ({ cluster, read, restored, write }) =>
    Effect.gen(function* () {
      const server = yield* NatsServer.NatsServer
      const { call, start, state } = yield* machine()
      const backup = yield* temporaryDirectory
      const callInNewStart = Effect.fnUntraced(function* (request: string) {
        yield* start(`cluster up ${cluster} --nodes 3`, "n0", "n1", "n2")
        return yield* call(`n0 ${request}`)
      }, Effect.scoped)

      yield* callInNewStart(write(1))
      const before = yield* callInNewStart(read)
      assert.match(before, restored)
      const restoreServer = yield* server.backUp
      cpSync(state, backup, { recursive: true })
      yield* server.start
      yield* callInNewStart(write(2))

      yield* Effect.andThen(server.kill, restoreServer)
      rmSync(state, { recursive: true })
      cpSync(backup, state, { recursive: true })
      yield* server.start
      assert.strictEqual(yield* callInNewStart(read), before)
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layer(), Bundle.layer, NodeServices.layer]))
  )
})
