/** A broadcast node that keeps its values on its disk, and variants that lose values in crashes or on failing disks. */
import { Effect } from "effect"
import * as Correct from "../reference/storedBroadcast.ts"
import type { Trial } from "./BrokenNode.ts"

export const storedBroadcast: Trial = {
  name: "broadcast that is stored",
  workload: "broadcast",
  options: {
    nodeCount: 1,
    concurrency: 200,
    rate: 200,
    timeLimit: "5 seconds",
    nemesis: ["crash", "disk", "pause"],
    nemesisInterval: "300 millis",
    recovery: "1 second"
  },
  control: Correct.layer,
  broken: [
    {
      bug: "acknowledges values before they are on its disk",
      finds: "lost",
      besides: ["forgotten"],
      layer: Correct.make({
        alter: (log) => ({
          ...log,
          append: log.append,
          sync: Effect.asVoid(Effect.forkDetach(Effect.ignore(log.sync)))
        })
      })
    },
    {
      bug: "treats a value as stored when its disk has failed",
      finds: "lost",
      besides: ["forgotten"],
      layer: Correct.make({ alter: (log) => ({ ...log, append: log.append, sync: Effect.ignore(log.sync) }) })
    },
    {
      bug: "omits values that are still being synced from a checkpoint",
      finds: "lost",
      besides: ["forgotten"],
      layer: Correct.make({ checkpointsAll: false })
    }
  ]
}
