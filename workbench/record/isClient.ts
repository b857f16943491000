import type { NodeId } from "../../src/protocol/NodeId.ts"

/** Clients are recognised by the first letter of their name, as in Maelstrom. Services count as servers. */
export const isClient = (id: NodeId): boolean => id.startsWith("c")
