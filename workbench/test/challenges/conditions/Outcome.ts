/** What happened in a run, for its checks. */
import type { History } from "../../../record/History.ts"
import type { Conditions } from "./Conditions.ts"
import type { Meter } from "./Meter.ts"
import type { Subject } from "./Subjects.ts"
import type { Request, Setback, Sighting } from "./Witness.ts"

export interface Outcome {
  readonly subject: Subject
  readonly conditions: Conditions
  readonly history: History
  readonly meter: Meter
  /** The requests of the load. */
  readonly requests: ReadonlyArray<Request>
  readonly sightings: ReadonlyArray<Sighting>
  readonly setbacks: ReadonlyArray<Setback>
  /** For some final reads, the answer of each node. */
  readonly copies: ReadonlyArray<{ readonly read: string; readonly answers: ReadonlyArray<string> }>
  /** The simulated time of the whole run. */
  readonly seconds: number
}
