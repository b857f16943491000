/** The application's side of a replica: translates between its typed callbacks and the JSON that the protocol moves. */
import { Cause, Exit, Schema } from "effect"
import { Json } from "../../../protocol/Json.ts"
import * as JsonCodec from "../../../protocol/JsonCodec.ts"
import type { NodeId } from "../../../protocol/NodeId.ts"
import { explain } from "../../../protocol/Text.ts"
import type { LogName } from "../replica/Gossip.ts"
import { isTombstone, type Items } from "../replica/Logs.ts"
import type { Action } from "../replica/ReplicaEvent.ts"
import type { Options, Origin } from "../ReplicationOptions.ts"

/** The application as a replica calls it. All functions are synchronous, as they run within the protocol's steps. */
export interface Application<A> {
  originOf(log: LogName): Origin
  /** Encodes an item as JSON. Throws if the item does not match its schema, or if a peer could not read it. */
  encode(item: A): Schema.Json
  /** Hands an action's items, snapshot, or retired or settled logs to the application. Returns the warnings to log. */
  apply(action: Action): ReadonlyArray<Action>
  /** Whether the application's state can change when the view settles, that is, when all nodes agree on the logs. */
  readonly observesSettling: boolean
  /** The elements of a snapshot of the application's state. */
  take(): Items
  merge(elements: Items): void
  /** Checks the elements of a peer's snapshot, and returns the reason if they do not fit this application's schema. */
  refusalOf(elements: Items): string | undefined
}

export const make = <A, S>(
  { deliver, item, name, placeholder, retire, settle, snapshots }: Options<A, S, unknown>,
  nodeIds: ReadonlyArray<NodeId>
): Application<A> => {
  const encode = Schema.encodeUnknownSync(JsonCodec.of(item))
  const decode = Schema.decodeUnknownExit(JsonCodec.of(item))
  const element: Schema.Codec<S, unknown> = snapshots?.element ?? Schema.Never
  const state = JsonCodec.listOf(element)
  const encodeSnapshot = JsonCodec.snapshotEncoder(name, element)
  const subject = `an item of "${name}"`

  const originOf = ([index, incarnation]: LogName): Origin => ({ node: nodeIds[index]!, incarnation })
  const merge = (elements: Items): void => snapshots?.merge(Schema.decodeUnknownSync(state)(elements))

  /** Items are decoded one by one, so a bad item does not keep the later items from the application. */
  const deliverAll = ({ first, items, log }: Extract<Action, { _tag: "Deliver" }>): ReadonlyArray<Action> => {
    const origin = originOf(log)
    const skip = (reason: string): string => {
      if (placeholder !== undefined) {
        deliver(placeholder, origin)
      }
      return reason
    }
    const deliverOne = (json: Schema.Json): unknown => {
      const decoded = decode(json)
      return Exit.isSuccess(decoded) ? deliver(decoded.value, origin) : skip(explain(Cause.squash(decoded.cause)))
    }
    return items.flatMap((json, index): ReadonlyArray<Action> => {
      const reason = isTombstone(json, log, first + index) ? skip("a node could not read it") : deliverOne(json)
      return typeof reason === "string"
        ? [{ _tag: "Log", level: "Warn", text: `Skipped an item of ${origin.node}`, details: [reason, json] }]
        : []
    })
  }

  return {
    originOf,
    encode: (item) => JsonCodec.naming(subject, () => checkJson(encode(item))),
    apply: (action) => {
      if (action._tag === "Merge") {
        merge(action.elements)
      } else if (action._tag === "Retired") {
        retire?.(originOf(action.log))
      } else if (action._tag === "Settled") {
        settle?.(action.current.map(originOf))
      }
      return action._tag === "Deliver" ? deliverAll(action) : []
    },
    observesSettling: retire !== undefined || settle !== undefined,
    take: () => encodeSnapshot(snapshots?.take() ?? []),
    merge,
    refusalOf: (elements) => {
      const decoded = Schema.decodeUnknownExit(state)(elements)
      return Exit.isSuccess(decoded) ? undefined : explain(Cause.squash(decoded.cause))
    }
  }
}

const checkJson = Schema.decodeUnknownSync(Json)
