import * as replicated from "../../../../src/challenges/5-log/alternatives/replicated.ts"
import * as sharded from "../../../../src/challenges/5-log/sharded.ts"
import { keyOf } from "./keyOf.ts"

/** A log that n0 owns in a cluster of two nodes. */
export const key = keyOf("n0", ["n0", "n1"])

/** The strategies whose logs have owners, and how they forward a send whose id is its record. */
export const strategies = [
  {
    name: "sharded",
    layer: sharded.layer,
    forward: (msg: string) => ({ type: "forward_send", record: [key, msg, msg] })
  },
  {
    name: "replicated",
    layer: replicated.layer,
    forward: (msg: string) => ({ type: "forward_send", key, msg, name: msg })
  }
]
