/** Requests that are timed by the faults. The ordinary load seldom arrives in the instant after a restart or a heal. */
import { Effect } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Draw from "../../world/time/Draw.ts"
import type * as Seeds from "../../world/time/Seeds.ts"
import type { Clients } from "./Clients.ts"
import type { Conditions } from "./Conditions.ts"
import { timeBelow } from "./Trouble.ts"
import type { Request, Witness } from "./Witness.ts"

/** With this pause, writes are no more frequent than in the slowest steady load, so they are not a burst. */
const writeGap = "100 millis"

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

  /** Sends a node operations until one of them is a write, and returns that write. A node that is down gets no request. */
  const writeAt = Effect.fnUntraced(function* (node: NodeId): Effect.fn.Return<ReadonlyArray<Request>> {
    const count = witness.requests.length
    yield* Effect.delay(clients.runWrite(node), writeGap)
    const sent = witness.requests.slice(count)
    return sent[0]?.kind === "read" ? yield* writeAt(node) : sent
  })

  return {
    visit,
    /** Writes at one node after another, so that the writes do not race. No other request may be sent meanwhile. */
    writeAtAll: Effect.map(Effect.forEach(nodes, writeAt), (writes) => writes.flat()),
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
