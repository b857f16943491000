/** The interface between the search through all states and the nodes, which are pure state machines. */

/**
 * An event at a node other than a message: a client begins an `operation`, a `timer` fires, or the node crashes and
 * restarts.
 */
export interface Own<Event> {
  readonly what: "operation" | "timer" | "crash"
  readonly event: Event
}

/** The effects of an event. */
export interface Transition<Message, Fact> {
  readonly sent: ReadonlyArray<{ readonly to: number; readonly message: Message }>
  /** Observations that must be consistent with the history. */
  readonly facts: ReadonlyArray<Fact>
  /** The number of possible outcomes, if the node draws random numbers. */
  readonly ways: number
}

/** Nodes whose state changes only by events. Events, messages, facts and the history are JSON. */
export interface Machine<Node, Event, Message, Fact, History> {
  readonly size: number

  /** A node before its first event, which is `start`. */
  make(index: number): Node
  readonly start: Event
  /** The event that more time has passed than any timeout. */
  readonly pass: Event
  receive(from: number, message: Message): Event

  /** Applies an event with one of its possible outcomes, from 0. Changes the node in place. */
  step(node: Node, event: Event, way: number): Transition<Message, Fact>

  /** The possible next events at a node, besides messages. */
  own(node: Node): ReadonlyArray<Own<Event>>

  /**
   * Everything that the behaviour of a node depends on. Nodes with equal keys count as the same state, so the key must
   * contain every field that can make a difference.
   */
  key(node: Node): unknown

  /** The history so far: as much of it as is needed to check facts. */
  readonly history: History
  learn(history: History, index: number, fact: Fact): History | Wrong

  /** The part of a node that {@link lacking} and {@link isDue} examine. */
  show(node: Node): unknown
  /** The problem that remains after a while without faults. Undefined if the cluster has recovered. */
  lacking(shown: ReadonlyArray<any>, history: History): string | undefined
  /** Whether a timer fires in a cluster without faults. By default, all timers do. */
  isDue?(timer: Event, shown: ReadonlyArray<any>): boolean

  /** Describes an event at a node in one line. */
  tell(index: number, event: Event): string
}

/** A violated guarantee. */
export class Wrong {
  readonly text: string
  constructor(text: string) {
    this.text = text
  }
}
