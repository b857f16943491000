/**
 * An incarnation is one run of a node, from its start to its next crash. Put its number into stored values or messages
 * to tell them from those of the node's earlier runs.
 */
export { Incarnation, make } from "../shared/Incarnation.ts"
