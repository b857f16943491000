import { fileURLToPath } from "node:url"
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import * as echo from "../../../src/challenges/1-echo/echo.ts"
import * as sequentialIds from "../../../src/challenges/2-unique-ids/other-authors/sequential.ts"
import * as InProcessTest from "../../run/InProcessTest.ts"
import * as Nemesis from "../../world/faults/Nemesis.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import type { TestRecord } from "../../run/TestProgram.ts"
import { type WorkloadName, workloads } from "../../workloads/Workloads.ts"
import * as Draw from "../../world/time/Draw.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import * as broadcast from "../../testbed/reference/broadcast.ts"
import * as counter from "../../testbed/reference/counter.ts"
import * as kafka from "../../testbed/reference/kafka.ts"
import * as lists from "../../testbed/reference/lists.ts"
import * as registers from "../../testbed/reference/registers.ts"
import * as store from "../../testbed/reference/store.ts"
import * as storedCounter from "../../testbed/reference/storedCounter.ts"
import { programNamed } from "../support/nodes/programs.ts"

const subjects: ReadonlyArray<{ readonly workload: WorkloadName; readonly node: NodeLayer }> = [
  { workload: "echo", node: echo.layer },
  { workload: "unique-ids", node: sequentialIds.layer },
  { workload: "broadcast", node: broadcast.layer },
  { workload: "g-counter", node: storedCounter.layer },
  { workload: "pn-counter", node: counter.layer },
  { workload: "g-set", node: broadcast.makeSet() },
  { workload: "kafka", node: kafka.layer },
  { workload: "lin-kv", node: store.layer },
  { workload: "txn-list-append", node: lists.layer },
  { workload: "txn-rw-register", node: registers.locked }
]

/** Everything that can go wrong, does. */
const options = TestOptions.make({
  nodeCount: 5,
  concurrency: 10,
  rate: 50,
  timeLimit: "6 seconds",
  latency: "20 millis",
  latencyDist: "exponential",
  nemesis: Nemesis.kinds,
  nemesisInterval: "1 second",
  faults: { loss: 0.05, duplicate: 0.1, reorder: 0.2 },
  recovery: "1 second"
})

const run = ({ node, workload }: (typeof subjects)[number], seed: string) =>
  InProcessTest.run(node, workloads[workload], { ...options, seed })

const guest = (name: string) => ({ program: fileURLToPath(new URL(`../fixtures/guests/${name}`, import.meta.url)) })

/** The parts of a record as texts, so the order of keys counts too. */
const texts = ({ history, journal, logs }: TestRecord) => ({
  history: JSON.stringify(history),
  journal: JSON.stringify(journal),
  logs: JSON.stringify(logs)
})

describe.each(subjects)("a test of $workload", (subject) => {
  it.effect("is identical byte for byte for the same seed", () =>
    Effect.gen(function* () {
      const once = yield* run(subject, "a seed")
      const twice = yield* run(subject, "a seed")
      assert.isAbove(once.history.length, 100)
      assert.deepStrictEqual(texts(twice), texts(once))
    })
  )

  it.effect("does not depend on other runs in the same process", () =>
    Effect.gen(function* () {
      const alone = yield* run(subject, "a seed")
      const [among] = yield* Effect.all([run(subject, "a seed"), run(subject, "another"), run(subject, "a third")], {
        concurrency: "unbounded"
      })
      assert.deepStrictEqual(texts(among), texts(alone))
    })
  )

  it.effect("differs for another seed", () =>
    Effect.gen(function* () {
      const one = texts(yield* run(subject, "a seed"))
      const other = texts(yield* run(subject, "another"))
      assert.notStrictEqual(other.history, one.history)
      assert.notStrictEqual(other.journal, one.journal)
    })
  )
})

describe.each([
  ...subjects.map(({ node, workload }) => ({ what: `a layer for ${workload}`, workload, node })),
  { what: "a program in JavaScript", workload: "broadcast" as const, node: { program: programNamed("sends-once") } },
  { what: "WebAssembly", workload: "echo" as const, node: guest("echo.wasm") }
])("futures of a run of $what", ({ node, workload }) => {
  it.effect.each([undefined, 3])("have the same messages until they diverge, with %s change points", (changePoints) =>
    Effect.gen(function* () {
      const timeLimit = Duration.seconds(2)
      const all = { ...options, timeLimit, seed: "a seed", ...(changePoints !== undefined && { changePoints }) }
      const messages = (future?: Seeds.Future) =>
        Effect.map(InProcessTest.run(node, workloads[workload], all, { future }), ({ journal }) => [...journal])
      const run = yield* messages()
      const random = Seeds.random(workload, "moments")
      for (const seed of ["1", "2", "3"]) {
        const fromNanos = Draw.integerBelow(random, Duration.toMillis(timeLimit) * 1e6)
        const future = yield* messages({ fromNanos, seed })
        const shared = run.findIndex(({ timeNanos }) => timeNanos >= fromNanos)
        assert.isAbove(shared, 0)
        assert.strictEqual(JSON.stringify(future.slice(0, shared)), JSON.stringify(run.slice(0, shared)))
        assert.isAtLeast(future[shared]!.timeNanos, fromNanos)
        assert.notStrictEqual(JSON.stringify(future), JSON.stringify(run))
      }
    })
  )
})
