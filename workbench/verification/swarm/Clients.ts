/** Sends a workload's operations: at the ordinary rate however slow the replies are, and in bursts. */
import { Duration, Effect } from "effect"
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
import * as Digits from "./Digits.ts"
import * as Padding from "./Padding.ts"

export interface Clients {
  /** Sends one write to a node, if it is up, and waits for the reply. */
  runWrite(node: NodeId): Effect.Effect<void>
  /** Sends operations until `isOver`, and waits for their replies. */
  runLoad(isOver: () => boolean): Effect.Effect<void>
  /** The workload's final operations, by one client of each node that is up. */
  readonly runFinal: Effect.Effect<void>
  /** Another client, whose calls are not part of the history. */
  connect(node: NodeId): Connection
  /** Describes the long values that nodes have returned in a changed form. */
  readonly damaged: ReadonlySet<string>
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
  /** The burst to which the latest operation belongs, and how many operations of that burst are still to come. */
  let burst: Burst | undefined
  let left = 0

  // A register of `lin-kv` would get the values of a burst again and again, because it has only five.
  const meanLength = () => (workload.name === "lin-kv" ? load : (burst ?? load)).characters
  const padding = Padding.make(() => Draw.integerBelow(chance, 2 * meanLength()))
  const connect = (node: NodeId) => options.watch(padding.wrap(options.connect(node)))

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
  const nextOperation = mix(workload, main, conditions, seconds, chance)

  /** Uses few clients, so each of them builds on its earlier operations. */
  const clientOf = (node: NodeId, free: ReadonlyArray<number>): ReadonlyArray<number> => {
    const own = free.filter((thread) => nodes[thread % nodes.length] === node)
    return [Draw.pick(chance, own.length > 0 ? own.slice(0, 2) : free)]
  }

  /** Asks only nodes that are up. */
  const chooseClients = (free: ReadonlyArray<number>): ReadonlyArray<number> => {
    if (left === 0) {
      burst = (bursts[0]?.seconds ?? Infinity) <= seconds() ? bursts.shift() : undefined
      left = burst?.requests ?? 0
    }
    const asked = load.at[seconds() < load.seconds ? 0 : 1]
    const wanted = [burst?.at ?? Draw.pick(chance, asked), ...Draw.shuffle(chance, nodes)]
    return clientOf(wanted.find(isUp) ?? wanted[0]!, free)
  }

  return {
    connect,
    damaged: padding.damaged,
    runWrite: (node) =>
      Effect.suspend(() => {
        let unsent = isUp(node) ? 1 : 0
        const next = (thread: number) => (unsent-- > 0 ? nextOperation(thread, 0) : undefined)
        return interpreter.runMain({ ...main, chooseClients: (free) => clientOf(node, free), next }, Duration.nanos(1n))
      }),
    runLoad: (isOver) => {
      const next = (thread: number) => {
        left = Math.max(0, left - 1)
        return isOver() ? undefined : nextOperation(thread, load.reads)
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

/** Sends only a share of the reads, moves additions to their digits, and lets the consumers of logs follow the latest keys. */
const mix = (
  workload: AnyWorkload,
  main: Generator,
  { durability, load, nodes, speeds, trouble }: Conditions,
  seconds: () => number,
  random: Seeds.Source
) => {
  // A read of a set returns all values, which would soon be most of the work, and more than a slow stdout can take.
  const isSet = workload.name === "broadcast" || workload.name === "g-set"
  const setReads = speeds.stdout === Infinity ? 0.1 : 0
  // Reads that wait for `Durability` are answered together, and after a burst one set is larger than small limits.
  const readGap = isSet && load.shape === "bursts" && durability !== "memory" && load.characters > 0 ? 1 : 0
  let readAt = -Infinity
  const willCrash = (node: NodeId) =>
    trouble.lasting.some(({ down }) => down.includes(node)) ||
    trouble.interventions.some((one) => one.what === "crash" && one.nodes[0] === node && one.seconds >= seconds())
  let keys: ReadonlyArray<string> = []
  const next = (thread: number, reads: number): Invocation => {
    const operation = main.next(thread)!
    // The clients of `lin-kv` have fixed roles.
    if (workload.name !== "lin-kv" && isRead(operation) && !Draw.chance(random, reads * (isSet ? setReads : 1))) {
      return next(thread, reads)
    }
    if (isRead(operation)) {
      if (seconds() < readAt + readGap) {
        return next(thread, reads)
      }
      readAt = seconds()
    }
    const added = workload.added?.(operation)
    if (added !== undefined) {
      return { ...operation, value: Digits.place(added, willCrash(nodes[thread % nodes.length]!)) }
    }
    if (operation.f === "send") {
      keys = [...new Set([String(workload.written!(operation)[0]!.key), ...keys])].slice(0, 3)
    }
    return operation.f === "poll" && Draw.chance(random, 0.25) ? { f: "assign", value: keys } : operation
  }
  return next
}
