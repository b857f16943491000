/** Lets a test see the defects of a node, and end the node without advancing its clock. */
import { Cause, Context, Effect } from "effect"
import type { Message } from "../protocol/Message.ts"

export interface Supervisor {
  /** Receives a defect that the node survives. `message` is the message whose handler has died. */
  onFailure(cause: Cause.Cause<unknown>, message?: Message): Effect.Effect<void>

  /** Receives a defect that stops the node. */
  onHalt(cause: Cause.Cause<unknown>): Effect.Effect<void>

  /** Completes when a stopping node must stop waiting for its running handlers. */
  readonly endOfGrace: Effect.Effect<void>
}

/** The node's supervisor. `TestNode` provides one; the default ignores failures and never cuts a shutdown short. */
export const Supervisor = Context.Reference<Supervisor>("glomers/services/Supervisor", {
  defaultValue: () => ({ onFailure: () => Effect.void, onHalt: () => Effect.void, endOfGrace: Effect.never })
})

/** Passes a defect to the supervisor. An expected error, such as a timeout, is not passed on. */
export const reportDefect = (cause: Cause.Cause<unknown>, message?: Message): Effect.Effect<void> =>
  Cause.hasDies(cause) ? Supervisor.use((supervisor) => supervisor.onFailure(cause, message)) : Effect.void
