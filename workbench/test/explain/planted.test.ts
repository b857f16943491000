import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { NodeLayer } from "../../../src/services/NodeProgram.ts"
import * as Evidence from "../../explain/Evidence.ts"
import { fate } from "../../checkers/findings/fates.ts"
import * as InProcessTest from "../../run/InProcessTest.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { judge } from "../../run/TestResult.ts"
import { type WorkloadName, workloads } from "../../workloads/Workloads.ts"
import * as Broadcast from "../nodes/reference/broadcast.ts"
import * as Kafka from "../nodes/reference/kafka.ts"
import { storedCounter } from "../nodes/broken/counter.ts"
import { copies } from "../nodes/broken/replicatedRegisters.ts"

/** The evidence for an anomaly in the first run that has it. */
const find = Effect.fnUntraced(function* (
  layer: NodeLayer,
  workload: WorkloadName,
  name: string,
  more: Parameters<typeof TestOptions.make>[0]
) {
  for (let seed = 0; seed < 20; seed++) {
    const options = TestOptions.make({
      nodeCount: 3,
      concurrency: 6,
      rate: 20,
      timeLimit: "5 seconds",
      recovery: "2 seconds",
      ...more,
      seed: String(seed)
    })
    const record = yield* InProcessTest.run(layer, workloads[workload], options)
    const { anomalies, warnings } = judge(workload, options, record)
    const setting = { ...record, ...options, workload: workloads[workload] }
    const found = Evidence.select([...anomalies, ...warnings], setting).find((evidence) => evidence.name === name)
    if (found !== undefined) {
      return found
    }
  }
  return yield* Effect.die(`no run has the anomaly ${name}`)
})

/** The messages in the evidence, one per line, and the fate of the value. */
const tell = (...args: Parameters<typeof find>) => Effect.map(find(...args), linesOf)

const linesOf = (evidence: Evidence.Evidence) => [
  ...evidence.messages.map(({ lostTo, message: { body, dest, src }, received }) => {
    const { in_reply_to: _answered, msg_id: _id, type, ...rest } = body
    const fate = received === undefined ? ` lost: ${lostTo}` : ""
    return `${src} → ${dest} ${type} ${JSON.stringify(rest).slice(0, 60)}${fate}`
  }),
  ...(evidence.life === undefined ? [] : [fate(evidence)])
]

describe("the messages that explain an anomaly", () => {
  it.effect("are the messages with the value that a partition dropped and that were never resent", () =>
    Effect.gen(function* () {
      const once = Broadcast.make({ repeat: () => Effect.void })
      assert.deepStrictEqual(yield* tell(once, "broadcast", "lost", { nemesis: ["partition"] }), [
        'c6 → n0 broadcast {"message":0}',
        'n0 → n1 news {"value":0}',
        'n0 → n2 news {"value":0} lost: n2 was deaf to n0',
        "n0 → c6 broadcast_ok {}",
        "c11 → n2 read {}",
        'n2 → c11 read_ok {"messages":[1,2,4,6,7,8,10,11,12,16,17,19,22,24,25,26,28,31',
        "Lost messages were never resent: n2 never had 0."
      ])
    })
  )

  it.effect("come with the faults that caused the other anomalies of the same kind", () =>
    Effect.gen(function* () {
      const once = Broadcast.make({ repeat: () => Effect.void })
      const { causes, count } = yield* find(once, "broadcast", "lost", {
        nemesis: ["partition"],
        nemesisInterval: "1 second"
      })
      assert.isAbove(causes!.length, 1)
      assert.isTrue(causes!.every(({ fault, from, to }) => fault === "partition" && to! > from))
      assert.strictEqual(
        causes!.reduce((sum, cause) => sum + cause.count, 0),
        count
      )
    })
  )

  it.effect("are the send of a record and the polls that lack it", () =>
    Effect.gen(function* () {
      const forgetful = Kafka.make((broker, logs) => ({
        ...broker,
        send: (request) =>
          Effect.tap(broker.send(request), ({ offset }) =>
            Effect.sync(() => request.msg === 3 && logs.get(request.key)!.splice(offset, 1, "nothing"))
          )
      }))
      assert.deepStrictEqual(yield* tell(forgetful, "kafka", "lost-write", {}), [
        'c3 → n0 send {"key":"9","msg":3}',
        'n0 → c3 send_ok {"offset":2}',
        'c12 → n2 poll {"offsets":{"2":1,"4":1,"5":5,"6":3,"7":6,"8":13,"9":15,"10"',
        'n2 → c12 poll_ok {"msgs":{"2":[],"4":[],"5":[],"6":[],"7":[],"8":[],"9":[[15,',
        'c12 → n2 commit_offsets {"offsets":{"9":15}}',
        "n2 → c12 commit_offsets_ok {}",
        "n0 never sent 3 of log 9 to another node."
      ])
    })
  )

  it.effect("are a node's requests to its store if a counter is wrong", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(
        yield* tell(storedCounter.broken[0]!.layer, "g-counter", storedCounter.broken[0]!.finds, storedCounter.options),
        [
          // The store's reply was stale.
          'n0 → seq-kv write {"key":"n0","value":55}',
          "c4 → n1 read {}",
          'n1 → seq-kv read {"key":"n0"}',
          'seq-kv → n1 read_ok {"value":53}',
          'n1 → seq-kv read {"key":"n1"}',
          'seq-kv → n1 read_ok {"value":32}',
          'n1 → seq-kv read {"key":"n2"}',
          'seq-kv → n1 read_ok {"value":36}',
          'n1 → c4 read_ok {"value":121}'
        ]
      )
    })
  )

  it.effect("are the requests, replies and replication messages if transactions are wrong", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(
        yield* tell(copies.broken[0]!.layer, "txn-rw-register", copies.broken[0]!.finds, copies.options),
        [
          'c2 → n0 txn {"txn":[["w",0,7],["w",1,11],["w",6,1],["w",6,2]]}',
          'c4 → n0 txn {"txn":[["r",6,null]]}',
          'n0 → n1 written {"count":57,"by":"n0","writes":[[0,7]]}',
          'n0 → n1 written {"count":59,"by":"n0","writes":[[1,11]]}',
          'n0 → n1 written {"count":61,"by":"n0","writes":[[6,1]]}',
          'n0 → c4 txn_ok {"txn":[["r",6,1]]}',
          'n0 → n1 written {"count":62,"by":"n0","writes":[[6,2]]}',
          'n0 → c2 txn_ok {"txn":[["w",0,7],["w",1,11],["w",6,1],["w",6,2]]}'
        ]
      )
    })
  )
})
