/** Requests that are timed by the faults. The ordinary load seldom arrives in the instant after a restart or a heal. */
import { Effect } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Draw from "../../world/time/Draw.ts"
import type * as Seeds from "../../world/time/Seeds.ts"
import type { Clients } from "./Clients.ts"
import type { Conditions } from "./Conditions.ts"
import { timeBelow } from "./Trouble.ts"
import type { Witness } from "./Witness.ts"

export const make = (conditions: Conditions, clients: Clients, witness: Witness, random: Seeds.Source) => {
  const { load, nodes, trouble } = conditions
  const isIdle = load.shape === "idle"

  const readLatest = (node: NodeId) =>
    Effect.suspend(() =>
      Effect.forEach(witness.readsOf(node).slice(0, 3), (read) => Effect.ignore(clients.connect(node).call(...read)), {
        concurrency: "unbounded",
        discard: true
      })
    )

  /** Asks a node for its latest things. An idle node also gets a write, before or after that, and is asked again. */
  const visit = (node: NodeId): Effect.Effect<unknown> =>
    Effect.suspend(() => {
      const first = Draw.shuffle(random, [readLatest(node), clients.runWrite(node)])
      return isIdle ? Effect.all([...first, readLatest(node)], { discard: true }) : readLatest(node)
    })
  const visitAll = Effect.forEach(nodes, visit, { concurrency: "unbounded", discard: true })

  /** An idle node would have nothing new at the end of a fault, so it gets a write shortly before. */
  const before = (seconds: number) =>
    (isIdle ? nodes : []).map((node) => ({ seconds: seconds - timeBelow(random, 1.5), effect: visit(node) }))

  return {
    visit,
    /** Visits all nodes around the heal of the lasting faults. */
    around: (heal: Effect.Effect<unknown>) => Effect.all([isIdle ? visitAll : Effect.void, heal, visitAll]),
    /** The visits before each crash, and around each heal. */
    timed: trouble.interventions.flatMap(({ nodes: [node], seconds, what }) => {
      if (what === "crash") {
        return before(seconds).concat({ seconds: seconds - 0.05, effect: readLatest(node!) })
      }
      return what === "heal" ? before(seconds).concat({ seconds: seconds + 0.001, effect: visitAll }) : []
    })
  }
}
