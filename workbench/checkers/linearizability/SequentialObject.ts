/** Sequential objects: models of what a linearizable object does, one operation after the other. */

/**
 * A model of an object: a register, a queue, a lock, or anything else with a state and a transition for each operation.
 *
 * States and inputs are compared by content and must be immutable.
 *
 * ```ts
 * const counter: SequentialObject<number, "increment", number> = {
 *   initial: 0,
 *   step: (count, _input, output) => (output === undefined || output === count + 1 ? count + 1 : undefined)
 * }
 * ```
 */
export interface SequentialObject<State, Input, Output> {
  readonly initial: State

  /**
   * The state after an operation, or `undefined` if the object would not have answered `input` with `output` in this
   * state. If the output is `undefined`, it is unknown and any answer will do.
   */
  readonly step: (state: State, input: Input, output: Output | undefined) => State | undefined
}

/**
 * An operation on an object. Its beginning and end are positions in a common order, such as indexes of a history, and
 * no two are the same.
 */
export interface ObjectOperation<Input, Output> {
  readonly input: Input
  readonly began: number
  /**
   * The end of the operation and its output. Undefined if it is unknown whether the operation took place or ever will.
   */
  readonly ended: { readonly at: number; readonly output: Output } | undefined
}

/** The content of a register: the number of a value, or nothing yet. */
export type Content = number | "nothing"

export type Input =
  | { readonly f: "read" }
  | { readonly f: "write"; readonly value: number }
  | { readonly f: "cas"; readonly from: number; readonly to: number }

/** A read returns the content. Other operations return whether they succeeded. */
export type Output = Content | "done" | "refused"

/**
 * A register with compare-and-set: the model of each key in a store.
 *
 * It is initially empty. A compare-and-set is refused if the content is not `from`. One of unknown outcome may have
 * been refused, and then changed nothing.
 */
export const register: SequentialObject<Content, Input, Output> = {
  initial: "nothing",
  step: (content, input, output) => {
    switch (input.f) {
      case "read":
        return output === undefined || output === content ? content : undefined
      case "write":
        return input.value
      case "cas": {
        const taken = content === input.from ? "done" : "refused"
        const next = taken === "done" ? input.to : content
        return output === undefined || output === taken ? next : undefined
      }
    }
  }
}
