import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import { defaults, nodeIds } from "../../../run/TestOptions.ts"
import type { AnyWorkload } from "../../../workloads/Workload.ts"
import { workloadNames, workloads } from "../../../workloads/Workloads.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import { invoke } from "../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import { withoutThreads } from "../../support/cli/withoutThreads.ts"
import { programNamed } from "../../support/nodes/programs.ts"

const program = programNamed("reports-data-race")

/** The remarks of a command about flags. Such a flag must not end the command. */
const remarksOf = Effect.fnUntraced(function* (out: string, ...args: ReadonlyArray<string>) {
  const { code, stderr } = yield* withoutThreads(out)(invoke(args))
  assert.isBelow(code, 2, stderr)
  return stderr.match(/(?<=^glomers: ).* no effect .*/gm) ?? []
})

const test = (out: string, line: string) =>
  remarksOf(out, "test", ...line.replace("PROGRAM", program).split(" "), "--time-limit", "0.2", "--out", out)

layer(NodeServices.layer, { excludeTestServices: true })("a flag without effect", (it) => {
  it.effect.each([
    ["1 --topology line", "--topology has no effect on echo, only on broadcast"],
    ["lin-kv --key-count 2 --max-writes-per-key 3", "--key-count and --max-writes-per-key have no effect on lin-kv"],
    ["5a --max-txn-length 2 --consistency-models causal", "--max-txn-length and --consistency-models have no effect"],
    ["6a --recovery 1", "--recovery has no effect on a test of txn-rw-register without final operations"],
    ["1 --latency-dist uniform", "--latency-dist has no effect without --latency"],
    ["1 --nemesis-interval 1 --nemesis-targets one", "--nemesis-interval and --nemesis-targets have no effect without"],
    ["2 --rate 5 --operations []", "--rate has no effect with --operations"],
    ["1 --nodes a,b --node-count 1", "--nodes has no effect with --node-count"],
    ["1 --jitter 0 --jitter-share 0.5", "--jitter-share has no effect with --jitter 0"],
    ["1 --seeds 1..1 --shrink", "--shrink has no effect with --seeds"],
    ["1 --bin PROGRAM --shrink", "--shrink has no effect on processes"],
    ["1 --bin PROGRAM --simulated --fibers random", "--fibers has no effect on a program"],
    ["1 --nats-user ada", "--nats-user has no effect without --transport"]
  ])("gets a remark in glomers test %s", ([line, expected]) =>
    Effect.gen(function* () {
      const remarks = yield* test(yield* temporaryDirectory, line!)
      assert.deepStrictEqual(
        remarks.map((remark) => remark.slice(0, expected!.length)),
        [expected]
      )
    })
  )

  it.effect.each([
    "3a --topology line --recovery 1 --latency 5 --latency-dist uniform --fibers random --shrink",
    "6a --strict --recovery 1 --key-count 2 --max-txn-length 2 --consistency-models read-committed",
    "2 --rate 5 --nemesis-interval 1 --seeds 1..1 --no-shrink"
  ])("is not among those of glomers test %s", (line) =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* test(yield* temporaryDirectory, line), [])
    })
  )

  it.effect("gets a remark in glomers check", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      yield* test(out, "1")
      const flags = ["--initial-value", "0", "--consistency-models", "causal", "--no-limits", "--availability", "0"]
      assert.deepStrictEqual(yield* remarksOf(out, "check", `${out}/latest`, ...flags), [
        "--initial-value has no effect on echo, only on lin-kv",
        "--consistency-models has no effect on echo, only on txn-list-append and txn-rw-register",
        "--no-limits has no effect on a run without limits"
      ])
    })
  )

  it.each(workloadNames)("is one whose option the workload %s never reads", (name) => {
    const read = new Set<string>()
    const options = new Proxy<any>(
      { ...defaults, nodeIds: nodeIds(2), topology: {}, nextIndex: () => 0 },
      { get: (target, key: string) => (read.add(key), target[key]) }
    )
    const workload: AnyWorkload = workloads[name]
    const generator = workload.generator(options, Seeds.random("1", "generator"))
    Array.from({ length: 50 }, () => generator.next(0))
    workload.setup?.request(options)
    workload.check([], options)
    const special = ["topology", "keyCount", "maxTxnLength", "maxWritesPerKey", "consistencyModels", "initialValue"]
    assert.sameMembers(
      special.filter((option) => read.has(option)),
      [...(workload.specialOptions ?? [])]
    )
  })

  it.effect("is not --log-net-send if a node fails", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const args = ["test", "1", "--bin", program, "--simulated", "--log-net-send", "--out", out, "--", "crash"]
      assert.match((yield* withoutThreads(out)(invoke(args))).stderr, / send .*"type":"echo"/)
    })
  )
})
