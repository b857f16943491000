/**
 * Hosts run the nodes of a test, in this process or as separate processes. Any host can stall its nodes. The term is
 * turmoil's; Jepsen calls it a `db`.
 */
import { Duration, Effect, Runtime, Schema, type Random, type Scope } from "effect"
import { Init, type Message } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { truncate } from "../../data/DisplayText.ts"
import * as Exceptions from "../../data/Exceptions.ts"
import type { Race } from "../../data/RaceReports.ts"
import type { FaultyDisk } from "../disk/SimulatedDisk.ts"
import * as Seeds from "../time/Seeds.ts"
import type { ClockSetting } from "../time/VirtualTime.ts"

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

/** Adds lines to the log of a program and keeps only the last ones, since it may log without end. */
export const keepLast = (log: Array<string>) => (line: string) => {
  if (log.push(truncate(withoutColours(line), keptLength)) > keptLines) {
    log.shift()
  }
}

/** Removes the escape sequences with which programs colour their output. */
// oxlint-disable-next-line no-control-regex -- These sequences begin with the control character ESC.
export const withoutColours = (text: string): string => text.replaceAll(/\u001b\[[\d;:]*m/g, "")

const keptLines = 1000
const keptLength = 4000

/** Truncates lines to {@link keptLength}, since a line that never ends would fill the memory. */
export const makeShortener = (): ((text: string) => string) => {
  let length = 0
  return (text) => {
    const lines = text.split("\n")
    const shortened = lines.map((line, index) => line.slice(0, Math.max(0, keptLength - (index === 0 ? length : 0))))
    length = (lines.length === 1 ? length : 0) + lines.at(-1)!.length
    return shortened.join("\n")
  }
}

/** The distributions of stalls and of the times between them: uniform from zero to twice the mean, or constant. */
export const jitterDistributions = ["uniform", "constant"] as const

/** How nodes stall now and then for some milliseconds, as on a machine with more processes than cores. */
export const Jitter = Schema.Struct({
  /** The mean length of a stall. Zero for no jitter. */
  mean: Schema.DurationFromMillis,
  /** The fraction of time that a node stalls, between 0 and 1. */
  share: Schema.Finite,
  distribution: Schema.Literals(jitterDistributions)
}).pipe(Schema.encodeKeys({ mean: "meanMillis" }))
export interface Jitter extends Schema.Schema.Type<typeof Jitter> {}

/** No jitter, and the defaults if only the mean is given. */
export const noJitter: Jitter = { mean: Duration.zero, share: 0.05, distribution: "uniform" }

/**
 * Pauses the nodes of another host now and then, until their scope closes. A node that other faults pause too resumes
 * after both pauses.
 */
export const withJitter = (
  host: NodeHost,
  { distribution, mean, share }: Jitter,
  random: (node: string) => Random.Random
): NodeHost => {
  if (Duration.isZero(mean)) {
    return host
  }
  const meanMillis = Duration.toMillis(mean)
  const meanGapMillis = (meanMillis * (1 - share)) / share
  return {
    start: Effect.fnUntraced(function* (id) {
      const node = yield* host.start(id)
      const source = random(id)
      let pauses = 0
      const pause = Effect.suspend(() => (++pauses === 1 ? node.pause : Effect.void))
      const resume = Effect.suspend(() => (--pauses === 0 ? node.resume : Effect.void))
      const upToTwice = (millis: number) =>
        Effect.suspend(() => Effect.sleep(Seeds.delay(source, (next) => next.nextDoubleUnsafe() * 2 * millis)))
      const time = (millis: number) => (distribution === "constant" ? Effect.sleep(millis) : upToTwice(millis))
      const stall = Effect.acquireUseRelease(
        pause,
        () => time(meanMillis),
        () => resume
      )
      const stalls = Effect.forever(Effect.andThen(stall, time(meanGapMillis)))
      yield* Effect.forkScoped(Effect.andThen(upToTwice(meanGapMillis), stalls))
      return { ...node, pause, resume }
    })
  }
}
