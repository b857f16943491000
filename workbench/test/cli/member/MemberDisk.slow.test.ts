/** A node of a cluster never starts empty in silence, and no command destroys its data. */
import { cpSync, globSync, mkdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as Lease from "../../../nats/Lease.ts"
import { ClusterName } from "../../../nats/NatsCluster.ts"
import * as NatsServer from "../../../testbed/NatsServer.ts"
import { Bundle } from "../../support/cli/Bundle.ts"
import { machine } from "../../support/cli/commands/cluster/machine.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import * as Process from "../../support/cli/Process.ts"

const services = Layer.mergeAll(NatsServer.layerConnected, Bundle.layer, NodeServices.layer)

const onServer = (test: () => Generator<any, void, any>) =>
  Effect.gen(test).pipe(Effect.scoped, Effect.provide(services)) as Effect.Effect<void>

const [demo, n0] = [ClusterName.make("demo"), NodeId.make("n0")]

const fixtures = `${import.meta.dirname}/../../fixtures/nodes`
const bridged = (flags: string, program: string) =>
  `bridge --bin ${process.execPath} ${flags} -- ${fixtures}/${program}`

const lin = { write: 'n0 write {"key":1,"value":77}', read: 'n0 read {"key":1}' }
const set = { write: 'n0 broadcast {"message":77}', read: "n0 read" }

/** Nodes whose peers cannot give their data back. */
const owners = [
  { name: "a node of Raft", line: (flags: string) => `node lin-kv ${flags}`, ...lin },
  { name: "a node with a local fold", line: (flags: string) => `node 3a ${flags}`, ...set },
  { name: "a bridged local fold", line: (flags: string) => bridged(flags, "folds.ts local"), ...set }
]

/** A run is valid only if a `cas` succeeds. In a short run on a busy machine, every random `cas` may miss. */
const matchingCalls = Array.from({ length: 10 }, (_, value) => [
  { f: "write", value: [0, value] },
  { f: "cas", value: [0, [value, value + 10]] },
  { f: "read", value: [0, null] }
]).flatMap((calls) => calls.map((call) => ({ time: 0, client: 0, ...call })))

const everything = (folder: string) => globSync("**/*", { cwd: folder })

describe.skipIf(!NatsServer.isInstalled).each(owners)("$name", ({ line, read, write }) => {
  it.live("refuses an empty or outdated folder before it takes the name, but takes a copy or a marked folder", () =>
    onServer(function* () {
      const [{ call, run, start }, root] = [yield* machine(), yield* temporaryDirectory]
      const inFolder = (name: string) => `${line("--nodes 1 --node n0")} --data-dir ${root}/${name}`
      const first = yield* start(inFolder("data"), "n0")
      yield* call(write)
      const { code, stderr } = yield* run(inFolder("date"))
      assert.strictEqual(code, 2)
      assert.match(stderr, /lacks the data that n0 had in \S+\/data, .* mkdir -p \S+\/date\/n0\/replaced/)
      assert.deepStrictEqual(globSync("*", { cwd: root }), ["data"])
      assert.include(yield* call(read), "77")
      yield* first.stop

      cpSync(`${root}/data`, `${root}/copy`, { recursive: true })
      const moved = yield* start(inFolder("copy"), "n0")
      assert.include(yield* call(read), "77")
      yield* moved.stop
      assert.include((yield* run(inFolder("data"))).stderr, "lacks the data")

      mkdirSync(`${root}/new/n0/replaced`, { recursive: true })
      const replaced = yield* (yield* start(inFolder("new"), "n0")).stop
      assert.include(replaced.stderr, "starts without the data")
      assert.notInclude(replaced.stderr, "To restore them")
      assert.notInclude(everything(`${root}/new`), "n0/replaced")
      assert.strictEqual(statSync(`${root}/new/n0`).mode & 0o777, 0o700)
    })
  )

  it.live("refuses a copy of its running folder once it has reported a later write, also after kill -9", () =>
    onServer(function* () {
      const [{ call, run, start }, root] = [yield* machine(), yield* temporaryDirectory]
      const inFolder = (name: string) => `${line("--nodes 1 --node n0")} --data-dir ${root}/${name}`
      const first = yield* start(inFolder("data"), "n0")
      cpSync(`${root}/data`, `${root}/copy`, { recursive: true, filter: (path) => !path.includes("/lock.") })
      yield* call(write)
      yield* Effect.andThen(Effect.sleep("10 seconds"), first.kill)
      assert.match((yield* run(inFolder("copy"))).stderr, /lacks the data .* an older or another folder/)
      yield* start(inFolder("data"), "n0")
      assert.include(yield* call(read), "77")
    })
  )

  it.live("keeps its data in its default folder, and lets no spare without that data take its name", () =>
    onServer(function* () {
      const [here, there] = [yield* machine(), yield* machine()]
      const first = yield* here.start(line("--nodes 1"), "n0")
      yield* here.call(write)
      yield* first.stop
      const spare = yield* there.start(line("--nodes 1"))
      yield* spare.errorOutput(/(does not become n0)/)
      assert.isEmpty(everything(there.state))
      yield* here.start(line("--nodes 1"), "n0")
      assert.include(yield* here.call(read), "77")
    })
  )

  it.live("refuses a new folder if its server has lost the cluster, and continues once the old one is renamed", () =>
    onServer(function* () {
      const [server, { call, run, start, state }] = [yield* NatsServer.NatsServer, yield* machine()]
      const empty = yield* server.backUp
      yield* server.start
      const first = yield* start(line("--nodes 1"), "n0")
      yield* Effect.andThen(call(write), first.stop)
      yield* server.kill.pipe(Effect.andThen(empty), Effect.andThen(server.start))
      const before = everything(state)
      yield* run(line("--nodes 1"))
      const { stderr } = yield* run(line("--nodes 1"))
      const [, old, next] = /whose data is in (\S+)\. .* to (\S+)\. /.exec(stderr) ?? assert.fail(stderr)
      assert.deepStrictEqual(everything(state), before)
      renameSync(old!, next!)
      yield* start(line("--nodes 1"), "n0")
      assert.include(yield* call(read), "77")
    })
  )
})

describe.skipIf(!NatsServer.isInstalled)("a member of a cluster", () => {
  it.live.each([
    { name: "built in", line: (flags: string) => `node 3b ${flags}` },
    { name: "bridged", line: (flags: string) => bridged(flags, "folds.ts gossip") }
  ])("that is $name and empty waits without a name until a peer with data is up", ({ line }) =>
    onServer(function* () {
      const [here, there] = [yield* machine(), yield* machine()]
      const [first, peer] = yield* Effect.forEach(["n0", "n1"], (id) => here.start(line(`--nodes 3 --node ${id}`), id))
      yield* here.call(set.write)
      yield* Effect.repeat(here.call("n1 read"), { until: (reply) => reply.includes("77") })
      yield* Effect.andThen(first!.stop, peer!.stop)
      // A peer that starts for the first time has no data.
      yield* there.start(line("--nodes 3 --node n2"), "n2")
      const before = everything(there.state)
      const next = yield* there.start(line("--nodes 3 --node n0"))
      yield* next.errorOutput(/(n0 waits: .* no peer with data is running)/)
      assert.isFalse(yield* Lease.isTaken(demo, n0))
      assert.deepStrictEqual(everything(there.state), before)
      yield* here.start(line("--nodes 3 --node n1"), "n1")
      yield* next.errorOutput(/(n0 starts without the data)/)
      yield* Effect.repeat(here.call(set.read), { until: (reply) => reply.includes("77") })
    })
  )

  it.live("is refused by cluster up if all replicas would wait, until their folders are marked", () =>
    onServer(function* () {
      const [{ call, run, start }, root] = [yield* machine(), yield* temporaryDirectory]
      const inFolder = (name: string) => `cluster up 3b --nodes 2 --data-dir ${root}/${name}`
      const first = yield* start(inFolder("data"), "n0", "n1")
      yield* Effect.all([call(set.write), call('n1 broadcast {"message":78}'), first.stop])
      const { code, stderr } = yield* run(inFolder("date"))
      assert.strictEqual(code, 2)
      assert.match(
        stderr,
        /no node has the data that the others would wait for.*date\/n0\/replaced.*date\/n1\/replaced/s
      )
      assert.deepStrictEqual(globSync("*", { cwd: root }), ["data"])
      for (const id of ["n0", "n1"]) {
        mkdirSync(`${root}/date/${id}/replaced`, { recursive: true })
      }
      yield* start(inFolder("date"), "n0", "n1")
    })
  )

  it.live("keeps running with its data if a second cluster up would replace all replicas by empty ones", () =>
    onServer(function* () {
      const [{ call, start }, root] = [yield* machine(), yield* temporaryDirectory]
      const inFolder = (name: string) => `cluster up 3b --nodes 2 --data-dir ${root}/${name}`
      const first = yield* start(inFolder("data"), "n0", "n1")
      yield* Effect.all([call(set.write), call('n1 broadcast {"message":78}'), first.stop])
      yield* start(inFolder("data"), "n0", "n1")
      const second = yield* start(inFolder("date"))
      assert.match(yield* second.errorOutput(/(would replace the running nodes|n\d is up)/), /would replace/)
      assert.strictEqual((yield* second.ending).code, 2)
      assert.deepStrictEqual(globSync("*", { cwd: root }), ["data"])
      assert.include(yield* call(set.read), "77")
    })
  )

  it.live("needs no folder if it has never opened a journal", () =>
    onServer(function* () {
      const [here, there] = [yield* machine(), yield* machine()]
      const line = `bridge --bin ${process.execPath} --nodes 1 --node n0 -- src/challenges/main.ts 1`
      yield* (yield* here.start(line, "n0")).stop
      yield* there.start(line, "n0")
      assert.isEmpty([...everything(here.state), ...everything(there.state)])
    })
  )

  it.live("says once that it continues with the data of an earlier cluster, and does not wait for a running one", () =>
    onServer(function* () {
      const [{ remove, start }, root] = [yield* machine(), yield* temporaryDirectory]
      const line = `node 3a --nodes 1 --node n0 --data-dir ${root}`
      const warns = Effect.flatMap(start(line, "n0"), ({ stop }) => stop).pipe(
        Effect.map(({ stderr }) => /n0 has the data of an earlier cluster: n0 continues/.test(stderr))
      )
      assert.deepStrictEqual([yield* warns, yield* warns], [false, false])
      yield* remove
      assert.deepStrictEqual([yield* warns, yield* warns], [true, false])
      yield* start(line, "n0")
      const { url } = yield* NatsServer.NatsServer
      const other = yield* Process.run(`${line} --cluster other --transport ${url}`.split(" "))
      assert.match(other.stderr, /n0 is in use by process/)
    })
  )

  it.live("of Raft is backed up, replaced and restored as the manual says, and never joins two histories", () =>
    onServer(function* () {
      const [{ call, remove, run, start }, root] = [yield* machine(), yield* temporaryDirectory]
      const line = (id: string) => `node lin-kv --nodes 3 --node ${id} --data-dir ${root}/data`
      const up = (id: string) => start(line(id), id)
      const write = (id: string, value: number) => call(`${id} write {"key":1,"value":${value}}`)
      const read = (id: string) => call(`${id} read {"key":1}`, /error 20/)
      const empty = (id: string) => rmSync(`${root}/data/${id}`, { recursive: true, force: true })
      const restore = (id: string) => (empty(id), cpSync(`${root}/backup`, `${root}/data/${id}`, { recursive: true }))
      const replace = (id: string) => (empty(id), mkdirSync(`${root}/data/${id}/replaced`, { recursive: true }))
      const nodes = yield* Effect.all({ n0: up("n0"), n1: up("n1"), n2: up("n2") }, { concurrency: "unbounded" })

      yield* Effect.andThen(write("n2", 77), nodes.n2.stop)
      cpSync(`${root}/data/n2`, `${root}/backup`, { recursive: true })
      nodes.n2 = yield* up("n2")
      yield* write("n2", 78)

      yield* nodes.n2.stop
      restore("n2")
      assert.match((yield* run(line("n2"))).stderr, /lacks the data.*Backing up and restoring/)
      yield* Effect.andThen(write("n0", 79), write("n1", 80))
      replace("n2")
      nodes.n2 = yield* up("n2")
      assert.include(yield* read("n2"), "80")

      yield* Effect.forEach(Object.values(nodes), ({ stop }) => stop)
      yield* remove
      cpSync(`${root}/data/n1`, `${root}/missed/n1`, { recursive: true })
      // The other nodes begin empty by mistake.
      ;["n0", "n1"].forEach(empty)
      restore("n2")
      const fresh = yield* up("n0")
      const before = everything(`${root}/data/n2`)
      assert.include((yield* run(line("n2"))).stderr, "began in another cluster")
      assert.deepStrictEqual(everything(`${root}/data/n2`), before)
      yield* fresh.stop

      ;["n0", "n2"].forEach(restore)
      yield* up("n2")
      const missed = yield* run(line("n1").replace("/data", "/missed"))
      assert.match(missed.stderr, /does not fit that of the other nodes.*Backing up and restoring/)
      yield* up("n0")
      assert.include((yield* run(line("n1"))).stderr, "have brought their data from an earlier cluster")
      replace("n1")
      yield* up("n1")
      for (const id of ["n0", "n1", "n2"]) {
        assert.include(yield* read(id), "77")
      }
    })
  )

  it.live("of Raft is restored although a start in one copy of the backup came to nothing", () =>
    onServer(function* () {
      const [{ call, remove, start }, root] = [yield* machine(), yield* temporaryDirectory]
      const up = (id: string) => start(`node lin-kv --nodes 2 --node ${id} --data-dir ${root}`, id)
      const nodes = [yield* up("n0"), yield* up("n1")]
      yield* Effect.all([call(lin.write), ...nodes.map(({ stop }) => stop), remove])
      rmSync(`${root}/n1`, { recursive: true })
      cpSync(`${root}/n0`, `${root}/n1`, { recursive: true })

      yield* Effect.andThen((yield* up("n1")).stop, remove)
      yield* Effect.forEach(["n1", "n0"], up)
      assert.include(yield* call(lin.read), "77")
    })
  )

  it.live("of Raft counts an unused folder as empty, and ends a paused node whose history is displaced", () =>
    onServer(function* () {
      const [{ call, remove, start }, root] = [yield* machine(), yield* temporaryDirectory]
      const up = (id: string, name: string) =>
        start(`node lin-kv --nodes 2 --node ${id} --data-dir ${root}/${name}`, id)
      yield* Effect.andThen((yield* up("n0", "data")).stop, remove)
      const nodes = [yield* up("n0", "data"), yield* up("n1", "data")]
      yield* call(lin.write)
      assert.include((yield* nodes[0].stop).stderr, "n0 begins with an empty log")
      yield* Effect.andThen(nodes[1].stop, remove)

      const mistyped = yield* up("n1", "dtaa")
      yield* mistyped.signal("SIGSTOP")
      yield* up("n0", "data")
      yield* mistyped.signal("SIGCONT")
      assert.include((yield* mistyped.ending).stderr, "another process is n1")
      yield* up("n1", "data")
      assert.include(yield* call(lin.read), "77")
    })
  )

  it.live(
    "continues in the folder to which it has moved since the backup of its server, but in no foreign folder",
    () =>
      onServer(function* () {
        const [server, { call, run, start }, root] = [
          yield* NatsServer.NatsServer,
          yield* machine(),
          yield* temporaryDirectory
        ]
        const inFolder = (name: string) => `node lin-kv --nodes 1 --node n0 --data-dir ${root}/${name}`
        yield* (yield* start(inFolder("first"), "n0")).stop
        const restore = yield* server.backUp
        yield* server.start
        for (let starts = 0; starts < 3; starts++) {
          yield* (yield* start(inFolder("first"), "n0")).stop
        }
        cpSync(`${root}/first`, `${root}/second`, { recursive: true })
        const moved = yield* start(inFolder("second"), "n0")
        yield* Effect.andThen(call(lin.write), moved.stop)
        yield* server.kill.pipe(Effect.andThen(restore), Effect.andThen(server.start))

        const { url } = yield* NatsServer.make()
        for (let starts = 0; starts < 6; starts++) {
          const other = yield* Process.start(`${inFolder("foreign")} --cluster demo --transport ${url}`.split(" "))
          yield* other.errorOutput(/(n0 is up)/)
          yield* Effect.andThen(other.signal("SIGTERM"), other.ending)
        }
        assert.include((yield* run(inFolder("foreign"))).stderr, "lacks the data")

        const next = yield* start(inFolder("second"), "n0")
        assert.include(yield* call(lin.read), "77")
        yield* next.stop
        assert.include((yield* run(inFolder("first"))).stderr, "lacks the data")
      })
  )

  it.live("starts beside the folder of a cluster of the same name on another server", () =>
    onServer(function* () {
      const { call, start, state } = yield* machine()
      yield* Effect.andThen(start("node 3a --nodes 1", "n0"), call(set.write))
      const { url } = yield* NatsServer.make()
      const line = `node 3a --nodes 1 --cluster demo --transport ${url}`
      yield* (yield* Process.start(line.split(" "), { env: { XDG_STATE_HOME: state } })).errorOutput(/(n0 is up)/)
      assert.lengthOf(globSync("glomers/clusters/*", { cwd: state }), 2)
    })
  )

  it.live.each([
    "cluster up lin-kv --nodes 1",
    `bridge --bin ${process.execPath} --nodes 1 -- src/challenges/main.ts lin-kv`
  ])("keeps its disk under a level that is without effect: %s", (command) =>
    onServer(function* () {
      const { call, start } = yield* machine()
      const line = `${command} --durability replicated`
      const first = yield* start(line, "n0")
      yield* Effect.andThen(call(lin.write), first.stop)
      yield* start(line, "n0")
      assert.include(yield* call(lin.read, /error 20/), "77")
    })
  )

  it.live("that is bridged may move without a journal that is empty, or without a log file of another kind", () =>
    onServer(function* () {
      const [{ start }, root] = [yield* machine(), yield* temporaryDirectory]
      mkdirSync(`${root}/old/n0`, { recursive: true })
      writeFileSync(`${root}/old/n0/debug.log`, "a line of text that is no record\n")
      for (const name of ["old", "new"]) {
        yield* (yield* start(bridged("--nodes 2 --node n0", `folds.ts gossip --data-dir ${root}/${name}`), "n0")).stop
      }
      assert.include(everything(root), "new/n0/values.log")
    })
  )

  it.live("explains a default folder that its bridged fold cannot use", () =>
    onServer(function* () {
      const { run, state } = yield* machine()
      writeFileSync(`${state}/glomers`, "")
      assert.match((yield* run(bridged("--nodes 1", "folds.ts local"))).stderr, /--data-dir.*--durability memory/)
    })
  )

  it.live("keeps its folder from cluster remove while it is paused", () =>
    onServer(function* () {
      const { call, remove, start } = yield* machine()
      const node = yield* start("node 3a --nodes 1", "n0")
      yield* Effect.andThen(call(set.write), node.signal("SIGSTOP"))
      yield* Effect.addFinalizer(() => node.signal("SIGCONT"))
      const { stderr } = yield* Effect.repeat(remove, {
        until: (ending: any) => !ending.stderr.includes("end the nodes")
      })
      assert.match(stderr, /nothing is removed: .*n0 is in use by process/)
      yield* node.signal("SIGCONT")
      assert.include(yield* call(set.read), "77")
    })
  )

  it.live.each([
    ["3a", { type: "broadcast", message: 77 }, "--rate 60"],
    ["3b", { type: "broadcast", message: 77 }, "--rate 60"],
    ["lin-kv", { type: "write", key: 1, value: 77 }, `--operations ${JSON.stringify(matchingCalls)}`]
  ] as const)("of %s is tested with an old folder only if no client has written to it", ([challenge, request, load]) =>
    onServer(function* () {
      const [{ remove, run, start }, root] = [yield* machine(), yield* temporaryDirectory]
      for (const requests of [[], [request]]) {
        const flags = `--data-dir ${root}/${requests.length}`
        const earlier = yield* Process.start(`node ${challenge} ${flags}`.split(" "))
        for (const body of [{ type: "init", node_id: "n0", node_ids: ["n0"] }, ...requests]) {
          yield* earlier.write(`${JSON.stringify({ src: "c1", dest: "n0", body: { ...body, msg_id: 1 } })}\n`)
          yield* earlier.line
        }
        yield* Effect.andThen(earlier.endInput, earlier.ending)
        const line = `node ${challenge} --nodes 1 --node n0 ${flags}`
        yield* (yield* start(line, "n0")).stop
        const node = yield* start(line, "n0")
        const { code, stderr, stdout } = yield* run(
          `test --time-limit 2 ${load} --recovery 1 --nemesis= --out ${root}/store`
        )
        assert.strictEqual(stderr.includes("has started with a client's data"), requests.length > 0, stderr)
        assert.strictEqual(code, 2 * requests.length, stdout)
        yield* Effect.andThen(node.stop, remove)
      }
    })
  )

  it.live("reports the lack of a majority to glomers call", () =>
    onServer(function* () {
      const { run, start } = yield* machine()
      yield* start("node lin-kv --nodes 3", "n0")
      assert.include((yield* run(`call ${lin.read}`)).stderr, "no leader that a majority follows (error 11)")
    })
  )
})
