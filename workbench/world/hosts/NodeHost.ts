/** Hosts run the nodes of a test, in this process or as separate processes. The term is turmoil's; Jepsen says `db`. */
import type { Effect, Scope } from "effect"
import { Init, type Message } from "../../../src/protocol/Message.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Race } from "../../data/RaceReports.ts"
import type { FaultyDisk } from "../disk/SimulatedDisk.ts"
import type { ClockSetting } from "../time/VirtualTime.ts"
import type { NodeFailed } from "./NodeFailed.ts"

/** Starts nodes on the network of a test. */
export interface NodeHost {
  /** Starts a node with empty memory. It ends with the scope. It still needs an `init`. */
  start(id: NodeId): Effect.Effect<RunningNode, NodeFailed, Scope.Scope>
}

/** A node that a host has started, and the faults that a test can cause in it. */
export interface RunningNode {
  readonly id: NodeId

  /**
   * Ends the node at once, and clears its memory. A layer's finalizers reach neither network nor disk. Those that wait
   * go on in the background, for five simulated minutes. The test's end waits for them, and adds five more.
   */
  readonly crash: Effect.Effect<void>

  /** Asks the node to shut down, as a deployment does. Missing for processes. */
  readonly stop?: Effect.Effect<void>

  /** Restarts the node with empty memory, after crashing it if it runs or is paused. It needs an `init` again. */
  readonly restart: Effect.Effect<void, NodeFailed>

  /** Stops the node until {@link resume}. Its messages and timers wait. */
  readonly pause: Effect.Effect<void>
  readonly resume: Effect.Effect<void>

  /** Sets the clock of the node's machine, which survives a crash. Missing for processes, which share a machine. */
  readonly setClock?: (setting: ClockSetting) => Effect.Effect<void>

  /** The node's disk, which survives a crash. Missing for processes, whose shared disk cannot fail. */
  readonly disk?: FaultyDisk

  /** Fails if the node ends on its own or breaks the protocol. Never succeeds. */
  readonly failure: Effect.Effect<never, NodeFailed>

  /** The lines that the node has logged so far. */
  readonly log: Effect.Effect<ReadonlyArray<string>>

  /** The races that the node's race detector has reported so far. Only for programs. */
  readonly races?: Effect.Effect<ReadonlyArray<Race>>

  /** The ids of the messages that have reached the node's stdin in two chunks, see `Splits`. Only for programs. */
  readonly splitIds?: ReadonlyArray<number>

  /** Describes missing or incomplete output, as the end of a sentence about the node. Only for programs. */
  readonly complaint?: Effect.Effect<string | undefined>

  /** Whether the node has received `init`, and is still building its layer. Only for layers. */
  readonly isBuildingLayer?: Effect.Effect<boolean>
}

/**
 * Delivers `init` first, as programs expect. Messages in flight and client requests may reach a restarted node earlier,
 * and are held until then.
 */
export const initFirst = (deliver: (message: Message) => void): ((message: Message) => void) => {
  let early: Array<Message> | undefined = []
  return (message) => {
    if (early === undefined) {
      return deliver(message)
    }
    if (message.body.type !== Init.type) {
      return void early.push(message)
    }
    const following = early
    early = undefined
    deliver(message)
    following.forEach(deliver)
  }
}
