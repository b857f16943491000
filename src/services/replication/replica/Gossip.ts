/**
 * The message of replicas as it is on the wire: one flat record, whose optional fields make up the tagged parts that
 * `Message` decodes and explains. It is not a tagged union, because one message carries several parts under one report,
 * and because nodes of earlier releases must understand it. `test/services/replication/transcripts` has examples.
 */
import { Schema } from "effect"
import { Json } from "../../../protocol/Json.ts"
import * as OneWay from "../../../protocol/OneWay.ts"
import { Count } from "../VersionVector.ts"
import { Incarnation } from "../../shared/Incarnation.ts"

/** The name of a log: the index of its node among all nodes, and the incarnation of the node that appends to it. */
export const LogName = Schema.Tuple([Count, Incarnation])
export type LogName = typeof LogName.Type

/**
 * Items or elements that a peer has sent. They are checked one by one with {@link isReadable}: if one of them made its
 * message malformed, every repetition of the message would be refused too, and the rest would never arrive.
 */
export const Unchecked = Schema.Array(Schema.Any) as unknown as Schema.Codec<ReadonlyArray<Schema.Json>>

/** Whether this node could store a value and send it on. A number such as `1e400`, for example, is read as infinity. */
export const isReadable: (value: unknown) => boolean = Schema.is(Json)

/**
 * A run: consecutive items of one log. It has the log's index in `have`, the number of the first item, the items, and
 * perhaps the numbers that a {@link Packing} has moved out of each item.
 */
const Run = Schema.Tuple([Count, Count, Unchecked, Schema.optionalKey(Schema.Array(Schema.Array(Schema.Int)))])
type Run = typeof Run.Type

/** Shortens items that refer to logs, by referring to the report of their message instead. */
export interface Packing {
  refersToLogs(item: Schema.Json): boolean
  pack(run: Run, reported: Reported): Run
  unpack(run: Run, reported: Reported): ReadonlyArray<Schema.Json>
}

/** The logs that a message reports, with their counts, in the order of the message's `have`. */
export type Reported = ReadonlyArray<readonly [node: string, incarnation: number, count: number]>

/** A range of items without their values: the log's index in `have`, the first number, and the exclusive end. */
const Range = Schema.Tuple([Count, Count, Count])

const gossipFields = {
  /** The names of all logs that the sender knows, or only an id for them (its view) if the receiver knows that id. */
  logs: Schema.Union([Count, Schema.Array(LogName)]),
  /**
   * How many items the sender has of each log in `logs`. If `logs` is a view's id, the counts are those of each node's
   * current log, in the order of the nodes.
   */
  have: Schema.Array(Count),
  runs: Schema.Array(Run),
  /** Marks a short push, which names only the sender's own log, and does not report the sender's other counts. */
  brief: Schema.optionalKey(Schema.Literal(true)),
  /** How many items of each log all nodes have, as far as the sender knows. In the order of `have`. */
  stable: Schema.optionalKey(Schema.Array(Count)),
  /** Set if the sender knows that all nodes share its view: the same logs, and the same items of closed logs. */
  settled: Schema.optionalKey(Schema.Literal(true)),
  /** While its view is not settled: the sender has retired all closed logs of that view except for these. */
  retiredExcept: Schema.optionalKey(Schema.Array(LogName)),
  /** The indexes of the nodes to forward this message to; and in a forwarded message, the original sender's index. */
  forward: Schema.optionalKey(Schema.Array(Count)),
  from: Schema.optionalKey(Count),

  // The parts `Ask`, `Answer` (with `dropped`, in the order of `have`), `Offer` and `Accept` (with `missing`).
  ask: Schema.optionalKey(Schema.Literals(["always", "difference"])),
  answer: Schema.optionalKey(Schema.Literals(["items", "snapshot"])),
  dropped: Schema.optionalKey(Schema.Array(Count)),
  offer: Schema.optionalKey(Count),
  accept: Schema.optionalKey(Count),
  missing: Schema.optionalKey(Schema.Array(Range))
}

export const gossip = (name: string) => OneWay.make(`replicate ${name}`, gossipFields)
export type Gossip = OneWay.Payload<ReturnType<typeof gossip>>

/** Whether a message that `sender` has sent to `receiver` refers only to cluster nodes and to logs that it names. */
export const isSound = (message: Gossip, sender: number, receiver: number, nodes: number): boolean => {
  const { forward = [], from = sender, have, logs, missing = [], runs, stable = have } = message
  const isPairs = (numbers: ReadonlyArray<number>) =>
    numbers.length % 2 === 0 && numbers.every((log, index) => index % 2 === 1 || log in have)
  return (
    [from, ...forward].every((node) => node < nodes && node !== receiver) &&
    stable.length === have.length &&
    runs.every(([log, , , packed]) => log < have.length && (packed?.every(isPairs) ?? true)) &&
    missing.every(([log]) => log < have.length) &&
    (typeof logs === "number" ||
      (logs.length === have.length &&
        logs.every(([node]) => node < nodes) &&
        logs.some(([node]) => node === from) &&
        new Set(logs.map(String)).size === logs.length))
  )
}
