/**
 * The explanation of an anomaly: the steps that led to it, and the facts that they prove. It is plain data that
 * includes its wording, so the terminal, the report and the workshop show the same text.
 */
import { Schema } from "effect"

/**
 * A message of a step. `id` is its id in the journal, and `text` its type and fields in short. A message that was
 * still in flight when the test ended is not lost.
 */
export const Sent = Schema.Struct({
  id: Schema.Int,
  src: Schema.String,
  dest: Schema.String,
  type: Schema.String,
  text: Schema.String,
  fate: Schema.Literals(["arrived", "lost", "in-flight"])
})
export interface Sent extends Schema.Schema.Type<typeof Sent> {}

/**
 * A variable of a node, or a key of a store, that changed. `before` is absent if the variable is new, and `after` if it
 * was removed. `text` is the whole change without the node, such as `seen: {} → {0}`.
 */
export const Change = Schema.Struct({
  node: Schema.String,
  name: Schema.String,
  before: Schema.optionalKey(Schema.String),
  after: Schema.optionalKey(Schema.String),
  text: Schema.String
})
export interface Change extends Schema.Schema.Type<typeof Change> {}

/** A fault that begins or ends. After a `cut` or a `heal`, `links` are all links that are cut, as `[src, dest]`. */
export const FaultEvent = Schema.Struct({
  kind: Schema.Literals(["cut", "heal", "crash", "restart", "other"]),
  nodes: Schema.Array(Schema.String),
  links: Schema.Array(Schema.Tuple([Schema.String, Schema.String]))
})
export interface FaultEvent extends Schema.Schema.Type<typeof FaultEvent> {}

/**
 * A message, a fault, or something that a node did on its own. A message is a step when it arrives. If it goes to a
 * client or has not arrived by the last step, it is a step when it is sent.
 *
 * - `time`: nanoseconds of the history's time. It is 0 for a step during the setup, which precedes the history.
 * - `position`: the length of the journal when the step is complete.
 * - `node`: where the step takes effect; empty for a fault.
 * - `text`: the step in words, such as `add 3  ⇒ ok` or `n1 crashes`.
 * - `answer`: the reply to `message`, if nothing happened between the request and the reply.
 * - `notes`: remarks on its fate, its repetitions, a disk, or what is wrong with it.
 * - `repeats`: the number of later steps that are folded into this step.
 */
export const Step = Schema.Struct({
  time: Schema.Number,
  position: Schema.Int,
  node: Schema.String,
  text: Schema.String,
  message: Schema.optionalKey(Sent),
  answer: Schema.optionalKey(Sent),
  event: Schema.optionalKey(FaultEvent),
  changes: Schema.Array(Change),
  logged: Schema.Array(Schema.Struct({ node: Schema.String, text: Schema.String })),
  notes: Schema.Array(Schema.String),
  repeats: Schema.Int,
  isWrong: Schema.Boolean
})
export interface Step extends Schema.Schema.Type<typeof Step> {}

/**
 * The steps and facts that explain one anomaly.
 * - `title`: which run the steps are from, and what is left out, without a full stop.
 * - `start`: the numbers and strings that the nodes' variables held before the first request.
 * - `steps`: in the order in which they took effect. Facts and notes number them from 1.
 * - `decisive`: the index of the step to look at first.
 * - `leftOut`: the number of messages and faults up to the last step that no step shows.
 * - `facts`: sentences that hold whatever the messages between nodes mean.
 * - `hints`: advice for the author of the node: at most one hint, which cites the steps that prove its premise, and at
 *   most one statement that begins with "In general".
 */
export const Explanation = Schema.Struct({
  title: Schema.String,
  start: Schema.Array(Change),
  steps: Schema.Array(Step),
  decisive: Schema.Int,
  leftOut: Schema.Int,
  facts: Schema.Array(Schema.String),
  hints: Schema.Array(Schema.String)
})
export interface Explanation extends Schema.Schema.Type<typeof Explanation> {}
