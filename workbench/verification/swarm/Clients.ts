/** Sends a workload's operations: at the ordinary rate however slow the replies are, and in bursts. */
import { Duration, type Effect } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Operation } from "../../record/History.ts"
import * as Interpreter from "../../run/Interpreter.ts"
import type { AnyWorkload, Generator, Invocation } from "../../workloads/Workload.ts"
import type { Connection } from "../../world/clients/Client.ts"
import type { Recorder } from "../../world/clients/Recorder.ts"
import { topologies } from "../../world/network/Topologies.ts"
import * as Draw from "../../world/time/Draw.ts"
import type * as Seeds from "../../world/time/Seeds.ts"
import type { Burst, Conditions } from "./Conditions.ts"
import * as Padding from "./Padding.ts"

export interface Clients {
  /** Sends this many writes to one node, each after the reply to the previous write. */
  runWrites(count: number): Effect.Effect<void>
  /** Sends operations until `isOver`, and waits for their replies. */
  runLoad(isOver: () => boolean): Effect.Effect<void>
  /** The workload's final operations, by one client of each node that is up. */
  readonly runFinal: Effect.Effect<void>
  /** Another client, whose calls are not part of the history. */
  connect(node: NodeId): Connection
}

export interface Options {
  readonly workload: AnyWorkload
  readonly conditions: Conditions
  readonly random: Seeds.Sources
  readonly recorder: Recorder
  readonly seconds: () => number
  readonly isUp: (node: NodeId) => boolean
  readonly connect: (node: NodeId) => Connection
  readonly watch: (connection: Connection) => Connection
}

/** Enough clients for the largest burst, and for the requests that wait meanwhile. */
export const concurrencyOf = ({ nodes }: Conditions): number => 200 * nodes.length

export const make = ({ conditions, isUp, random, recorder, seconds, workload, ...options }: Options): Clients => {
  const { load, nodes } = conditions
  const chance = random("load")
  const bursts = conditions.bursts.toSorted((one, other) => one.seconds - other.seconds)
  /**
   * The burst to which the latest operation belongs, and how many operations of that burst, or of `runWrites`, are
   * still to come.
   */
  let burst: Burst | undefined
  let left = 0

  // A register of `lin-kv` would get the values of a burst again and again, because it has only five.
  const meanLength = () => (workload.name === "lin-kv" ? load : (burst ?? load)).characters
  const padded = Padding.make(() => Draw.integerBelow(chance, 2 * meanLength()))
  const connect = (node: NodeId) => options.watch(padded(options.connect(node)))

  const settings = {
    nodeIds: nodes,
    concurrency: concurrencyOf(conditions),
    topology: topologies.grid(nodes),
    keyCount: load.keys,
    maxTxnLength: load.shape === "long" ? 1 : 4,
    // A read of a list returns all its values.
    maxWritesPerKey: Math.min(load.writesPerKey, workload.name === "txn-list-append" ? 4 : Infinity),
    finalReads: true,
    nextIndex: () => recorder.history.length,
    get rate() {
      return left > 0 ? 1e9 : load.rate
    }
  }
  const interpreter = Interpreter.make({
    workload,
    options: settings,
    connect,
    recorder,
    random: random("clients"),
    finalRank: () => 0
  })
  const main: Generator = workload.generator(settings, random("generator"))
  const nextOperation = mix(workload, main, conditions, chance)

  /** Asks only nodes that are up, and uses few clients, so each of them builds on its earlier operations. */
  const chooseClients = (free: ReadonlyArray<number>): ReadonlyArray<number> => {
    if (left === 0) {
      burst = (bursts[0]?.seconds ?? Infinity) <= seconds() ? bursts.shift() : undefined
      left = burst?.requests ?? 0
    }
    const asked = load.at[seconds() < load.seconds ? 0 : 1]
    const wanted = [burst?.at ?? Draw.pick(chance, asked), ...Draw.shuffle(chance, nodes)]
    const index = nodes.indexOf(wanted.find(isUp) ?? wanted[0]!)
    const own = free.filter((thread) => thread % nodes.length === index)
    return [Draw.pick(chance, own.length > 0 ? own.slice(0, 2) : free)]
  }

  return {
    connect,
    runWrites: (count) => {
      const write = mix(workload, main, { ...conditions, load: { ...load, reads: 0 } }, chance)
      const writer = Draw.integerBelow(chance, nodes.length)
      left = count
      const next = (thread: number) => (left === 0 ? undefined : (left--, write(thread)))
      return interpreter.runMain({ ...main, chooseClients: () => [writer], next }, Duration.hours(1))
    },
    runLoad: (isOver) => {
      const next = (thread: number) => {
        left = Math.max(0, left - 1)
        return isOver() ? undefined : nextOperation(thread)
      }
      return interpreter.runMain({ ...main, chooseClients, next }, Duration.hours(1))
    },
    get runFinal() {
      const final = workload.finalGenerator?.(settings, main, random("final generator"))
      const isAsked = (thread: number) => final !== undefined && thread < nodes.length && isUp(nodes[thread]!)
      return interpreter.runFinal(
        (thread) => (isAsked(thread) ? whileProgressing(final!(thread), seconds) : { next: () => undefined }),
        Duration.minutes(5)
      )
    }
  }
}

/**
 * A long log takes hundreds of small polls. So a poll that has returned records is followed by the next at once, and a
 * client gives up only once it has got no record for `finalSeconds`.
 */
const whileProgressing = (generator: Generator, seconds: () => number): Generator => {
  let hasRecords = false
  let progressAt = seconds()
  return {
    ...generator,
    next: (thread) => (seconds() - progressAt < finalSeconds ? generator.next(thread) : undefined),
    observe: (operation) => {
      hasRecords = polledBy(operation).length > 0
      progressAt = hasRecords ? seconds() : progressAt
      generator.observe?.(operation)
    },
    pause: () => (hasRecords ? Duration.zero : (generator.pause?.() ?? Duration.zero))
  }
}

const finalSeconds = 20

/** The records that an entry of the history has polled, each as its key and its value. */
const polledBy = ({ f, type, value }: Operation): ReadonlyArray<readonly [string, unknown]> => {
  const logs =
    f === "poll" && type === "ok" ? (value as [["poll", Record<string, Array<[unknown, unknown]>>]])[0][1] : {}
  return Object.entries(logs).flatMap(([key, records]) => records.map(([, record]) => [key, record] as const))
}

const isRead = ({ f }: Invocation): boolean => ["read", "poll", "assign", "crash"].includes(f)

/** Leaves out some reads, and lets the consumers of logs follow the latest keys. */
const mix = (workload: AnyWorkload, main: Generator, { load, speeds }: Conditions, random: Seeds.Source) => {
  // A read of a set returns all values, which would soon be most of the work, and more than a slow stdout can take.
  const isSet = workload.name === "broadcast" || workload.name === "g-set"
  const setReads = speeds.stdout === Infinity ? 0.1 : 0
  // The clients of `lin-kv` have fixed roles.
  const reads = workload.name === "lin-kv" ? 1 : load.reads * (isSet ? setReads : 1)
  let keys: ReadonlyArray<string> = []
  const next = (thread: number): Invocation => {
    const operation = main.next(thread)!
    if (isRead(operation) && !Draw.chance(random, reads)) {
      return next(thread)
    }
    if (operation.f === "send") {
      keys = [...new Set([String(workload.written!(operation)[0]!.key), ...keys])].slice(0, 3)
    }
    return operation.f === "poll" && Draw.chance(random, 0.25) ? { f: "assign", value: keys } : operation
  }
  return next
}
