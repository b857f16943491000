/** What happened in a run, for its checks. */
import type { Check } from "../../../src/challenges/Guarantees.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { History } from "../../record/History.ts"
import type { Conditions } from "./Conditions.ts"
import type { Meter } from "./Meter.ts"
import type { Subject } from "./Subjects.ts"
import type { View } from "./Views.ts"
import type { Request, Setback, Sighting } from "./Witness.ts"

export interface Outcome {
  readonly subject: Subject
  readonly conditions: Conditions
  readonly history: History
  readonly meter: Pick<Meter, "longest" | "reached" | "sent" | "useful" | "waiting">
  /** The nodes that did not start, that ended, or that logged an error. */
  readonly failures: ReadonlyArray<string>
  readonly crashes: ReadonlyArray<{ readonly node: NodeId; readonly seconds: number }>
  /** The requests of the load. */
  readonly requests: ReadonlyArray<Request>
  /** One write for each remaining node, after the final reads. Only a run in which a lasting fault has healed has them. */
  readonly finalWrites: ReadonlyArray<Request>
  readonly sightings: ReadonlyArray<Sighting>
  readonly setbacks: ReadonlyArray<Setback>
  /** Describes the long values that nodes have returned in a changed form. */
  readonly damaged: ReadonlySet<string>
  /** The nodes that are up in the end. */
  readonly remaining: ReadonlyArray<NodeId>
  /** For some final reads, the answer of each remaining node, if it gave one. */
  readonly replicas: ReadonlyArray<{ readonly read: View["read"]; readonly answers: ReadonlyArray<string | undefined> }>
  /** The time at which the final reads began. */
  readonly finalSeconds: number
  /** The simulated time of the run, without the final writes. */
  readonly seconds: number
}

/** A failure of one check. */
export interface Problem {
  readonly check: Check
  readonly text: string
}
