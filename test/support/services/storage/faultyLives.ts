/**
 * Runs the life of a log again and again, with each kind of fault at each of its file operations. In the end the log
 * must open, have every acknowledged record once and in order, and take writes again. As on Linux, the disk keeps its
 * page cache across a restart, and a failed sync marks its bytes as written.
 */
import { Cause, Effect, Exit, Logger, Record, Schema, Scope } from "effect"
import * as LogFormat from "../../../../src/services/storage/LogFormat.ts"
import { readLog } from "./readLog.ts"
import { Storage } from "../../../../src/services/storage/Storage.ts"
import * as TestDisk from "../TestDisk.ts"

export interface Life {
  /** The log's file before the first start. Its records count as acknowledged. */
  readonly stored?: Uint8Array
  /** Both a write and a checkpoint add one record. The node starts again after an ending. */
  readonly steps: ReadonlyArray<"write" | "checkpoint" | Ending>
}

type Ending = keyof typeof endings

const endings = {
  stops: () => {},
  "is killed": (disk) => disk.kill(),
  "loses power and its cache": (disk) => disk.crash({ names: "lost", bytes: "lost" }),
  "loses power and tears its writes": (disk) => disk.crash({ names: "kept", bytes: "torn" }),
  "loses power and its new names": (disk) => disk.crash({ names: "lost", bytes: "kept" })
} satisfies Record<string, (disk: TestDisk.TestDisk) => void>

/** What happens to a node after a step or a start that met a fault. */
export type Reaction = "goes on" | Ending

export const reactions: ReadonlyArray<Reaction> = ["goes on", ...Record.keys(endings)]

/**
 * Covers every series of up to `maxFaults` faults. Returns the number of these series, and a description of each run in
 * which the log broke a promise.
 *
 * Many faults leave the same disk behind, and a node that starts remembers nothing else. So a run ends after its last
 * fault as soon as its node starts in a state that an earlier run has reached. That run had no more faults, so it has
 * tested the rest of the life with every further fault.
 */
export const explore = Effect.fnUntraced(
  function* (life: Life, reaction: Reaction, maxFaults: number) {
    const plans: Array<Plan> = [new Map()]
    const failures: Array<string> = []
    /** The operations that follow each known state of a start. */
    const following = new Map<string, ReadonlyArray<TestDisk.Operation>>()
    let coveredSeries = 0
    // The loop also visits the plans that it adds.
    for (const plan of plans) {
      const machine = makeMachine(plan)
      const { operations } = machine
      const lastFault = Math.max(-1, ...plan.keys())
      const starts = new Map<string, number>()
      const isKnown = (state: string) =>
        operations.length > lastFault && (starts.set(state, operations.length), following.has(state))
      const exit = yield* Effect.exit(live(life, reaction, machine, isKnown))
      if (Exit.isFailure(exit)) {
        const met = Array.from(plan, ([at, fault]) => `operation ${at} (${operations[at]}) ${fault}`)
        failures.push(`${met.join(", and ")}: ${Cause.squash(exit.cause)}`)
        continue
      }
      const skipped = following.get([...starts.keys()].at(-1) ?? "") ?? []
      starts.forEach((at, state) => following.set(state, [...operations.slice(at), ...skipped]))
      if (plan.size < maxFaults) {
        coveredSeries += skipped.flatMap(faultsOf).length
        for (const [at, operation] of [...operations.entries()].slice(lastFault + 1)) {
          plans.push(...faultsOf(operation).map((fault) => new Map(plan).set(at, fault)))
        }
      }
    }
    return { series: plans.length + coveredSeries, failures }
  },
  Effect.provide(Logger.layer([]))
)

/** The faults of a run, by the number of their operation. */
type Plan = ReadonlyMap<number, string>

interface Kind {
  /** The operations that can have this fault. By default, all of them can. */
  readonly of?: ReadonlyArray<TestDisk.Operation>
  readonly before?: (disk: TestDisk.TestDisk) => void
  readonly fault?: TestDisk.Fault
  /** The operations that keep failing until the disk is mended. */
  readonly lastsFor?: "this operation" | "all operations"
}

const ioError = (effect: TestDisk.Fault["effect"]): TestDisk.Fault => ({ effect, end: "EIO" })

const removeCheckpoint = (disk: TestDisk.TestDisk) => disk.remove("items.log.new")

const kinds: Record<string, Kind> = {
  "fails before its effect": { fault: ioError("none") },
  "fails after its effect": { fault: ioError("all") },
  "fails halfway": { of: ["append", "overwrite", "sync"], fault: ioError("half") },
  "keeps failing": { fault: ioError("none"), lastsFor: "this operation" },
  "breaks the disk before its effect": { fault: ioError("none"), lastsFor: "all operations" },
  "breaks the disk after its effect": { fault: ioError("all"), lastsFor: "all operations" },
  "is killed": { fault: { effect: "none", end: "kill" } },
  "is killed halfway": { of: ["append", "overwrite"], fault: { effect: "half", end: "kill" } },
  "finds the disk full": { of: ["append"], before: (disk) => disk.resize(0) },
  "fills the disk": { of: ["append"], before: (disk) => disk.resize(disk.size() + 5) },
  "is repeated by NFS": { of: ["rename"], fault: { effect: "all", end: "ENOENT" } },
  "finds its file removed": { of: ["rename"], before: removeCheckpoint },
  "fails after its file was removed": { of: ["rename"], before: removeCheckpoint, fault: ioError("none") }
}

const faultsOf = (operation: TestDisk.Operation) =>
  Record.keys(Record.filter(kinds, ({ of }) => of?.includes(operation) ?? true))

/** A disk with the faults of a plan. */
const makeMachine = (plan: Plan) => {
  const disk = TestDisk.make()
  const operations: Array<TestDisk.Operation> = []
  const failing = new Set<TestDisk.Operation | "all operations">()
  /** What has happened since the current step or start began. */
  const met = { newFault: false, error: false, kill: false }
  disk.inject((operation) => {
    const kind = kinds[plan.get(operations.push(operation) - 1) ?? ""]
    kind?.before?.(disk)
    if (kind?.lastsFor !== undefined) {
      failing.add(kind.lastsFor === "this operation" ? operation : kind.lastsFor)
    }
    const fault = kind?.fault ?? (failing.has(operation) || failing.has("all operations") ? ioError("none") : undefined)
    met.newFault ||= kind !== undefined
    met.error ||= fault !== undefined
    met.kill ||= fault?.end === "kill"
    return fault
  })

  /** Runs a step or a start. A lasting fault also spoils the next attempt, after which the disk is mended. */
  const attempt = Effect.fnUntraced(function* <A, E>(effect: Effect.Effect<A, E>) {
    Object.assign(met, { newFault: false, error: false, kill: false })
    const exit = yield* Effect.exit(effect)
    if (!met.newFault) {
      failing.clear()
      disk.resize(Infinity)
    }
    return { ...met, exit: met.kill ? Exit.interrupt() : exit }
  })
  return { disk, operations, failing, attempt }
}

const recordsIn = (bytes: Uint8Array) => Effect.map(Effect.fromResult(readLog(bytes)), ({ records }) => records)

const knownState = Symbol("the node starts in a known state")

/** Runs one life until it ends or a start has a known state. Fails with the first promise that the log breaks. */
const live = Effect.fnUntraced(
  function* (
    { steps, stored }: Life,
    reaction: Reaction,
    { attempt, disk, failing }: ReturnType<typeof makeMachine>,
    isKnown: (state: string) => boolean
  ) {
    /** An upgrade writes a second file, so that start needs room, and fails if the file is removed. */
    const needsUpgrade = () => stored !== undefined && !disk.read("items.log").includes(LogFormat.header)
    /** The records that the node has, of which the first `acknowledged` must survive. */
    let records = yield* recordsIn(stored ?? Buffer.alloc(0))
    let acknowledged = records.length
    let last = records.length
    let stepsBegun = 0

    const check = (found: ReadonlyArray<Schema.Json>) =>
      found.length >= acknowledged && found.every((record, at) => record === records[at])
        ? Effect.void
        : Effect.fail(`its file has [${found}] of [${records}], of which ${acknowledged} are acknowledged`)

    const end = (scope: Scope.Closeable, how: Reaction) => {
      endings[how === "goes on" ? "stops" : how](disk)
      return Effect.exit(Scope.close(scope, Exit.void))
    }

    const start = Effect.gen(function* () {
      for (let refusals = 0; ; refusals++) {
        if (isKnown(JSON.stringify([disk.state(), [...failing], records, acknowledged, last, stepsBegun, refusals]))) {
          return yield* Effect.fail(knownState)
        }
        const scope = yield* Scope.make()
        const open = Storage.use((storage) => storage.open("items", Schema.Int))
        const { error, exit } = yield* attempt(open.pipe(Scope.provide(scope), Effect.provide(disk.storage())))
        if (Exit.isSuccess(exit)) {
          const { log, recovered } = exit.value
          yield* check(recovered)
          // A node may show the records that it has recovered, so they must survive too.
          records = recovered
          acknowledged = records.length
          return { log, scope }
        }
        if (refusals === 10 || !(error || needsUpgrade())) {
          return yield* Effect.fail(`it refuses to start: ${Cause.squash(exit.cause)}`)
        }
        yield* end(scope, reaction)
      }
    })

    if (stored !== undefined) {
      disk.write("items.log", stored)
    }
    let node = yield* start
    const restart = Effect.fnUntraced(function* (how: Reaction) {
      yield* end(node.scope, how)
      node = yield* start
    })

    /** As in a fold, a checkpoint covers a record that was not synced. Returns whether the record is acknowledged. */
    const add = Effect.fnUntraced(function* (step: "write" | "checkpoint") {
      records = [...records, ++last]
      node.log.append(last)
      const stores = step === "write" ? node.log.sync : node.log.replace(records as ReadonlyArray<number>)
      const { exit, kill, newFault } = yield* attempt(stores)
      if (Exit.isSuccess(exit)) {
        acknowledged = records.length
        // A later checkpoint or power failure could hide that a record went to the wrong file.
        yield* check(yield* recordsIn(Buffer.from(disk.read("items.log"))))
      }
      if (kill || (newFault && reaction !== "goes on")) {
        yield* restart(reaction)
      }
      return Exit.isSuccess(exit)
    })

    for (const step of steps) {
      stepsBegun++
      yield* step === "write" || step === "checkpoint" ? add(step) : restart(step)
    }
    stepsBegun++
    disk.inject(() => undefined)
    disk.resize(Infinity)
    if (!(yield* add("write"))) {
      return yield* Effect.fail("it takes no writes on a mended disk")
    }
    yield* restart("loses power and its cache")
    yield* end(node.scope, "stops")
  },
  Effect.catchIf(
    (error) => error === knownState,
    () => Effect.void
  )
)
