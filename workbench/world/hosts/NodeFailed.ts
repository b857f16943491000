/** The error of a node that has failed, and the lines of its log that explain it. */
import { Runtime, Schema } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Exceptions from "../../data/Exceptions.ts"

/** A node could not be started, ended on its own, or broke the protocol. `log` has its last lines. */
export class NodeFailed extends Schema.TaggedError<NodeFailed>()("NodeFailed", {
  node: NodeId,
  text: Schema.String,
  log: Schema.Array(Schema.String),
  /** The line on the stdout of a simulated program that was refused. */
  line: Schema.optionalKey(Schema.String),
  /** The bodies of the request that the node had to answer, and of its reply if it sent one. */
  exchange: Schema.optionalKey(Schema.Array(Schema.Record(Schema.String, Schema.Unknown)))
}) {
  override readonly [Runtime.errorExitCode] = 2
  override readonly message = `${this.node} ${this.text}`
}

/** The error of a node, with the last 20 lines of its log. A long stack trace does not push its exception out. */
export const failureOf = (
  node: NodeId,
  text: string,
  log: ReadonlyArray<string>,
  facts?: Pick<NodeFailed, "line" | "exchange">
): NodeFailed => {
  const last = log.slice(-20)
  const exception = Exceptions.summary(log)
  const isCut = exception !== undefined && exception !== Exceptions.summary(last)
  return new NodeFailed({
    node,
    text,
    log: isCut ? [exception, ...last.filter((line) => !exception.endsWith(line))] : last,
    ...facts
  })
}

/** Part of the error of a simulated node that never ends its turn. */
export const timeStandsStill = "and time stands still meanwhile"

/** Whether a node failed because it never ended its turn, which takes seconds to find out. */
export const isStuck = ({ text }: NodeFailed): boolean => text.includes(timeStandsStill)

/** The exception that a node logged, and its other last lines under a heading. Empty if it logged nothing. */
export const lastLines = (log: ReadonlyArray<string>): ReadonlyArray<string> => {
  const exception = Exceptions.summary(log)
  const others = Exceptions.condensed(log).filter((line) => line !== exception)
  return [
    ...(exception === undefined ? [] : [`It logged: ${exception}`]),
    ...(others.length === 0 ? [] : ["Its last lines on stderr:", ...others.map((line) => `  ${line}`)])
  ]
}
