import { existsSync, globSync, statSync, writeFileSync } from "node:fs"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as NatsServer from "../../../../testbed/NatsServer.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { machine } from "../../../support/cli/commands/cluster/machine.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import * as Process from "../../../support/cli/Process.ts"

const services = Layer.mergeAll(NatsServer.layer(), Bundle.layer, NodeServices.layer)

const onServer = (test: () => Generator<any, void, any>) => () =>
  Effect.gen(test).pipe(Effect.scoped, Effect.provide(services)) as Effect.Effect<void>

const foldersIn = (state: string) => globSync("glomers/clusters/*/n*", { cwd: state })

describe.skipIf(!NatsServer.isInstalled)("a built-in node on NATS", () => {
  it.live.each([
    { line: "cluster up lin-kv --nodes 1", isKept: true },
    { line: "node lin-kv --nodes 1", isKept: true },
    { line: "node lin-kv --nodes 1 --node n0 --durability synced", isKept: true },
    { line: "cluster up lin-kv --nodes 1 --durability memory", isKept: false }
  ])("keeps its writes under $line: $isKept", ({ isKept, line }) =>
    onServer(function* () {
      const { call, start, state } = yield* machine()
      const first = yield* start(line, "n0")
      yield* call('n0 write {"key":1,"value":77}')
      const { stderr } = yield* first.stop
      yield* start(line, "n0")
      assert.include(yield* call('n0 read {"key":1}', /77|KeyDoesNotExist|error 20/), isKept ? "77" : "20")
      assert.lengthOf(foldersIn(state), Number(isKept))
      assert.lengthOf(stderr.match(/n0 keeps its data in /g) ?? [], Number(isKept))
      foldersIn(state).forEach((folder) => assert.strictEqual(statSync(`${state}/${folder}`).mode & 0o777, 0o700))
    })()
  )

  it.live.each(["", "relative"])("has its folder in the home folder if XDG_STATE_HOME is '%s'", (XDG_STATE_HOME) =>
    onServer(function* () {
      const [HOME, cwd] = [yield* temporaryDirectory, yield* temporaryDirectory]
      const line = `node 3a --nodes 1 --transport ${(yield* NatsServer.NatsServer).url}`
      const node = yield* Process.start(line.split(" "), { cwd, env: { HOME, XDG_STATE_HOME } })
      yield* node.errorOutput(/(n0 is up)/)
      assert.lengthOf(foldersIn(`${HOME}/.local/state`), 1)
      assert.isEmpty(globSync("*", { cwd }))
    })()
  )

  it.live(
    "starts empty in a new cluster of the same name, even on a machine where the old cluster was not removed",
    onServer(function* () {
      const [here, there] = [yield* machine(), yield* machine()]
      const first = yield* here.start("node 3a --nodes 1", "n0")
      yield* here.call('n0 broadcast {"message":7}')
      yield* first.stop
      assert.strictEqual((yield* there.remove).code, 0)
      const second = yield* here.start("node 3a --nodes 1", "n0")
      assert.strictEqual(yield* here.call("n0 read"), '{"messages":[]}')
      assert.lengthOf(foldersIn(here.state), 2)
      yield* second.stop
      assert.include((yield* here.remove).stdout, "is removed, with the data of its nodes")
      assert.lengthOf(foldersIn(here.state), 1)
    })
  )

  it.live(
    "keeps its --data-dir when its cluster is removed",
    onServer(function* () {
      const [{ call, remove, start, state }, directory] = [yield* machine(), yield* temporaryDirectory]
      const cluster = yield* start(`cluster up 3a --nodes 1 --data-dir ${directory}`, "n0")
      yield* call('n0 broadcast {"message":7}')
      yield* cluster.stop
      assert.strictEqual((yield* remove).code, 0)
      assert.isTrue(existsSync(`${directory}/n0/values.log`))
      assert.isEmpty(globSync("*", { cwd: state }))
    })
  )

  it.live(
    "takes the name whose data its machine has, in whichever order the machines start",
    onServer(function* () {
      const [one, two] = [yield* machine(), yield* machine()]
      const nodes = [yield* one.start("node 5a --nodes 2", "n0"), yield* two.start("node 5a --nodes 2", "n1")]
      yield* one.call('n1 send {"key":"k","msg":77}')
      // The lease of n1 outlives its process, while n0 is free at once.
      yield* nodes[0]!.stop
      yield* nodes[1]!.kill
      assert.strictEqual(yield* (yield* two.start("node 5a")).errorOutput(/(n\d) is up/), "n1")
      assert.include(yield* one.call('n1 poll {"offsets":{"k":0}}'), ",77]")
    })
  )

  it.live.each(["node 3a --nodes 1", "node 3a --nodes 1 --node n0", "cluster up 3a --nodes 1"])(
    "names both ways out if its folder cannot be written, under %s",
    (line) =>
      onServer(function* () {
        const { run, state } = yield* machine()
        writeFileSync(`${state}/glomers`, "")
        const { code, stderr } = yield* run(line)
        assert.match(stderr, /--data-dir.*--durability memory/)
        assert.strictEqual(code, 2)
      })()
  )

  it.live(
    "has no folder if its strategy keeps its data in a store, and says so for --data-dir",
    onServer(function* () {
      const { start, state } = yield* machine()
      const { stderr } = yield* (yield* start(`cluster up 5b --nodes 1 --data-dir ${state}/named`, "n0")).stop
      assert.lengthOf(stderr.match(/5b sharded stores nothing in --data-dir/g)!, 1)
      yield* start("cluster up 5b --nodes 1", "n0")
      assert.isEmpty(globSync("*", { cwd: state }))
    })
  )
})
