/** Challenge 2: unique ids, even during partitions. */
import type { Challenge } from "../Challenge.ts"
import { official } from "../Official.ts"
import * as Guarantees from "../Guarantees.ts"
import * as counter from "./counter.ts"
import * as simple from "./simple.ts"
import * as sequential from "./other-authors/sequential.ts"
import * as snowflake from "./other-authors/snowflake.ts"
import * as uuid from "./other-authors/uuid.ts"

const independent: Guarantees.Guarantees = { ...Guarantees.upToDate(), survivesCrash: true }

const byClock = Guarantees.except(independent, {
  faults: ["clockSkew"],
  onlyWith: "restart",
  waives: ["uniqueness"],
  consequence: "Ids can repeat."
})

/** 2: three nodes, totally available during partitions. */
export const challenge2: Challenge = {
  id: "2",
  title: "Unique ID generation",
  ...official["2"],
  strategies: {
    counter: { summary: "node id, incarnation and a counter, no messages", layer: counter.layer, ...independent },
    simple: { summary: "node id, start time and a counter, no messages", layer: simple.layer, ...byClock },
    snowflake: {
      summary: "time-ordered 63-bit ids, no messages, unique over crashes unless the clock steps back",
      layer: snowflake.layer,
      ...byClock
    },
    sequential: { summary: "0, 1, 2, … by compare-and-set on lin-kv", layer: sequential.layer, ...Guarantees.racing },
    uuid: { summary: "random UUIDs, no messages", layer: uuid.layer, ...independent, keepsFlaws: true }
  }
}
