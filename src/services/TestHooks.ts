/** Lets a test see the defects of a node, play its peers, and end the node without advancing its clock. */
import { Cause, Context, Effect } from "effect"
import type { Message } from "../protocol/Message.ts"

export interface TestHooks {
  /** Receives a defect that the node survives. `message` is the message whose handler has died. */
  onFailure(cause: Cause.Cause<unknown>, message?: Message): Effect.Effect<void>

  /** Receives a defect that stops the node. */
  onHalt(cause: Cause.Cause<unknown>): Effect.Effect<void>

  /** Completes when a stopping node must stop waiting for its running handlers. */
  readonly endOfGrace: Effect.Effect<void>
}

/** `TestNode` provides these hooks. The default ignores failures, and never cuts a shutdown short. */
export const TestHooks = Context.Reference<TestHooks>("glomers/services/TestHooks", {
  defaultValue: () => ({ onFailure: () => Effect.void, onHalt: () => Effect.void, endOfGrace: Effect.never })
})

/** Whether a test plays the node's peers and stores, without a network between them. */
export const HasFakePeers = Context.Reference<boolean>("glomers/services/HasFakePeers", { defaultValue: () => false })

/** Passes a defect to the test's hooks. An expected error, such as a timeout, is not passed on. */
export const reportDefect = (cause: Cause.Cause<unknown>, message?: Message): Effect.Effect<void> =>
  Cause.hasDies(cause) ? TestHooks.use((hooks) => hooks.onFailure(cause, message)) : Effect.void
