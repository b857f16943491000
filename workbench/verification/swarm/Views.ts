/** What a successful reply shows of its node's data, for each workload. */
import type { WorkloadName } from "../../../src/challenges/Official.ts"
import type { AnyRpc } from "../../../src/protocol/Rpc.ts"
import { KeyValue } from "../../../src/protocol/Services.ts"
import { Broadcast, Counter, GrowOnlySet, Kafka, ListAppend, Txn } from "../../../src/protocol/WorkloadCalls.ts"
import * as Digits from "./Digits.ts"

/** What a reply shows of one thing, such as a set, a log or a register. */
export interface View {
  readonly of: string
  /** The key of the log to which a send has written. */
  readonly log?: string
  /** The elements, offsets or values that the reply has acknowledged or returned. */
  readonly shows: ReadonlyArray<number>
  /** The element, offset or value that a write has added. */
  readonly writes?: number
  /** Whether a read shows the sum of the writes, and not the writes themselves. */
  readonly isSum?: true
  /** Whether the reply is older than something that was shown before its request. Only a read can be. */
  readonly lacks?: (shown: number, wasShownBefore: (value: number) => boolean) => boolean
  /** A request that reads the same thing, and changes nothing. */
  readonly read: readonly [rpc: AnyRpc, request: object]
}

/** Each digit of a counter is a sum of its own. */
const ofCounter = (type: string, { delta }: any, { value }: any): ReadonlyArray<View> =>
  Digits.names.flatMap((name, digit): ReadonlyArray<View> => {
    const [of, amount] = [`the sum of ${name}`, Digits.at(digit, delta ?? value)]
    if (type === "read") {
      return [{ ...highest(of, amount, [Counter.read, {}]), isSum: true }]
    }
    return amount === 0 ? [] : [part(of, amount, [Counter.read, {}])]
  })

/** The other workloads have no data. */
export const viewsOf: {
  readonly [Name in WorkloadName]?: (type: string, request: any, reply: any) => ReadonlyArray<View>
} = {
  broadcast: (type, { message }, { messages }) => [
    type === "read" ? whole("the set", messages, [Broadcast.read, {}]) : part("the set", message, [Broadcast.read, {}])
  ],

  "g-set": (type, { element }, { value }) => [
    type === "read" ? whole("the set", value, [GrowOnlySet.read, {}]) : part("the set", element, [GrowOnlySet.read, {}])
  ],

  "g-counter": ofCounter,
  "pn-counter": ofCounter,

  // The checker of linearizability demands the rest.
  "lin-kv": (_type, { key }) => [{ of: `the register ${key}`, shows: [], read: [KeyValue.read, { key }] }],

  // A record need not be visible when it is acknowledged, since it may wait for its place in the log.
  kafka: (type, { key: sentTo, keys = [], offsets = {} }, reply) => {
    const asked = Object.entries<number>(offsets)
    switch (type) {
      case "send":
        return [
          {
            of: `the log ${sentTo}`,
            log: sentTo,
            shows: [],
            writes: reply.offset,
            read: [Kafka.poll, { offsets: { [sentTo]: reply.offset } }]
          }
        ]
      case "poll":
        return asked.map(([key, from]) => polled(key, from, reply.msgs))
      case "commit_offsets":
        return asked.map(([key, offset]) => part(`the commit of ${key}`, offset, listOf(key)))
      default:
        return keys.map((key: string) => highest(`the commit of ${key}`, reply.offsets[key], listOf(key)))
    }
  },

  // So does an append.
  "txn-list-append": (_type, _request, { txn }) =>
    (txn as Operations<ReadonlyArray<number> | null>).map(([f, key, list]): View => {
      const [of, read] = [`the list ${key}`, [ListAppend.txn, { txn: [["r", key, null]] }]] as const
      return f === "r" ? whole(of, list ?? [], read) : { of, shows: [], writes: Number(list), read }
    }),

  "txn-rw-register": (_type, _request, { txn }) =>
    (txn as Operations<number | null>).flatMap(([f, key, value], index, all): ReadonlyArray<View> => {
      const isWritten = (others: typeof all) => others.some((other) => other[0] === "w" && other[1] === key)
      const read: View["read"] = [Txn.txn, { txn: [["r", key, null]] }]
      if (f === "w") {
        return isWritten(all.slice(index + 1)) ? [] : [part(`the register ${key}`, value!, read)]
      }
      const lacks: View["lacks"] = (shown, wasShownBefore) =>
        value === null || (value !== shown && wasShownBefore(value))
      return isWritten(all.slice(0, index)) ? [] : [{ of: `the register ${key}`, shows: defined(value), lacks, read }]
    })
}

export const isSameRead = (one: View["read"], other: View["read"]): boolean =>
  one[0].type === other[0].type && JSON.stringify(one[1]) === JSON.stringify(other[1])

type Operations<Value> = ReadonlyArray<readonly [f: string, key: number, value: Value]>

const listOf = (key: string): View["read"] => [Kafka.list_committed_offsets, { keys: [key] }]

const defined = (value: number | null | undefined): ReadonlyArray<number> => (typeof value === "number" ? [value] : [])

/** An acknowledged write. */
const part = (of: string, value: number, read: View["read"]): View => ({ of, shows: [value], writes: value, read })

/** A read of a collection that only grows. */
const whole = (of: string, shows: ReadonlyArray<number>, read: View["read"]): View => {
  const all = new Set(shows)
  return { of, shows, lacks: (shown) => !all.has(shown), read }
}

/** A read of a number that only grows. */
const highest = (of: string, value: number | undefined, read: View["read"]): View => ({
  of,
  shows: defined(value),
  lacks: (shown) => value === undefined || value < shown,
  read
})

/** A poll may end early, but only once it has some record. */
const polled = (key: string, from: number, logs: { readonly [key: string]: ReadonlyArray<[number]> }): View => {
  const shows = (logs[key] ?? []).map(([offset]) => offset)
  const end = Object.values(logs).some(({ length }) => length > 0) ? (shows.at(-1) ?? -1) : Infinity
  return {
    of: `the log ${key}`,
    shows,
    lacks: (shown) => from <= shown && shown <= end && !shows.includes(shown),
    read: [Kafka.poll, { offsets: { [key]: from } }]
  }
}
