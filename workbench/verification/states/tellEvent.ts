/** Describes an event at a node, in the words of the reports. */
import type { NodeId } from "../../../src/protocol/NodeId.ts"

type Told =
  | string
  | { readonly _tag: string; readonly from?: NodeId; readonly message?: unknown; readonly timer?: string }

export const tellEvent = (node: NodeId, event: Told): string =>
  typeof event === "string"
    ? `${node} ${event}`
    : event.from === undefined
      ? `${node} timer ${event.timer}`
      : `${event.from} → ${node} ${JSON.stringify(event.message)}`
