/**
 * Measures how many ranges of seeds per second the queue of a sweep handles. Workers in this process reply at once,
 * with the result of a real range.
 */
import { Array, Clock, Duration, Effect, FileSystem, Option } from "effect"
import { countAll } from "../../cli/commands/sweep/countAll.ts"
import * as Workers from "../../cli/threads/Workers.ts"
import { countSeeds } from "../../search/Tally.ts"
import * as SweepRecord from "../../stored-runs/SweepRecord.ts"
import * as Tally from "../../search/Tally.ts"
import type { TestPlan } from "../../plan/TestPlan.ts"
import { Nats } from "../../nats/Nats.ts"
import * as Settings from "../../nats/Settings.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { busyMillis } from "./busyMillis.ts"

const plan: TestPlan = {
  challenge: "3c",
  workload: "broadcast",
  nodes: { kind: "layer", strategy: "replicated" },
  options: TestOptions.make({ timeLimit: "5 seconds", rate: 10, nemesis: ["partition"] }),
  limits: null,
  strict: false
}

/** The number of cores that work on the sweep. */
const takers = 64

export const connection = (url: string) => Nats.layer({ address: Option.getOrThrow(Settings.parse(url)) })

/** Answers every task, until the process is killed. */
export const answerAtOnce = Effect.gen(function* () {
  const { answers, tasks } = yield* Workers.openQueues()
  const take = yield* tasks.taker(Workers.build)
  // About a second of work, reported as one second, so each seed becomes a range.
  const counted = { ...(yield* countSeeds(plan, { first: 1, last: 30 })), millis: 1000 }
  const next = Effect.gen(function* () {
    for (const { done, value } of yield* take(1, Duration.seconds(30))) {
      yield* answers.put(Workers.nameOf(value), { seeds: value.seeds, counted })
      yield* done
    }
  })
  yield* Effect.all(Array.replicate(Effect.forever(next), takers), { concurrency: takers, discard: true })
})

/** Sweeps a number of ranges. Returns the ranges per second, and the CPU milliseconds per range. */
export const throughput = Effect.fnUntraced(function* (ranges: number, server: number) {
  const fileSystem = yield* FileSystem.FileSystem
  const store = yield* fileSystem.makeTempDirectoryScoped()
  const record: SweepRecord.SweepRecord = {
    id: globalThis.crypto.randomUUID(),
    plan,
    arguments: [],
    seeds: { first: 1, last: ranges },
    version: "",
    began: yield* Clock.currentTimeMillis,
    millis: 0,
    sizes: [{ first: 1, size: 1 }],
    done: [],
    tally: Tally.none,
    shown: {}
  }
  const folder = yield* SweepRecord.makeFolder(store, record)
  const workers = yield* Workers.remote(record)
  const before = { own: process.cpuUsage(), server: busyMillis(server) }
  const { millis } = yield* countAll(folder, record, workers, {
    shown: () => ({}),
    counted: () => Effect.void,
    failed: () => Effect.void
  })
  const own = process.cpuUsage(before.own)
  return {
    perSecond: (ranges * 1000) / millis,
    sweepMillis: (own.user + own.system) / 1000 / ranges,
    serverMillis: (busyMillis(server) - before.server) / ranges
  }
}, Effect.scoped)
