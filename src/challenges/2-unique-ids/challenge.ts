/** Challenge 2: unique ids, even during partitions. */
import type { Challenge } from "../Challenge.ts"
import { official } from "../Official.ts"
import * as counter from "./counter.ts"
import * as simple from "./simple.ts"
import * as sequential from "./published/sequential.ts"
import * as snowflake from "./published/snowflake.ts"
import * as uuid from "./published/uuid.ts"

/** 2: three nodes, totally available during partitions. */
export const challenge2: Challenge = {
  id: "2",
  title: "Unique ID generation",
  ...official["2"],
  strategies: {
    counter: {
      summary: "node id, incarnation and a counter, no messages",
      layer: counter.layer,
      survivesCrash: true
    },
    simple: { summary: "node id, start time and a counter, no messages", layer: simple.layer, survivesCrash: true },
    snowflake: {
      summary: "time-ordered 63-bit ids, no messages, unique over crashes unless the clock steps back",
      layer: snowflake.layer,
      survivesCrash: true
    },
    sequential: { summary: "0, 1, 2, … by compare-and-set on lin-kv", layer: sequential.layer, survivesCrash: true },
    uuid: { summary: "random UUIDs, no messages", layer: uuid.layer, survivesCrash: true, isPublished: true }
  }
}
