/**
 * An intervention: a fault at a chosen time, or the fate of a chosen message.
 *
 * Results, links and the command line write it as `2.5 cut n0 n1`, `lose n0 n1 4` or `lose lin-kv n0 cas_ok`.
 */
import { Effect, Option, Record, Schema, SchemaGetter, SchemaIssue, Struct } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"

const ofLinks = ["cut", "drop", "heal"] as const
const oneMessage = { src: NodeId, dest: NodeId, type: Schema.optionalKey(Schema.String), nth: Schema.Int }

/**
 * All actions on a node. The `effect` is recorded in the history, and explanations put it after "n1 was".
 *
 * - `part`: the part of the node that it affects. If two faults strike the same part, only the later fault can be
 *   ended.
 * - `fault`: the name of the fault that it begins or ends.
 * - `undo`: the action that ends the fault, if this action begins a fault.
 */
export const ofNodes = {
  crash: { part: "process", fault: "crash", undo: "restart", effect: "crashed" },
  restart: { part: "process", fault: "crash", effect: "restarted" },
  "crash-for-good": { part: "process", fault: "crash", undo: "never", effect: "crashed" },
  stop: { part: "process", fault: "crash", undo: "restart", effect: "stopped" },
  pause: { part: "process", fault: "pause", undo: "resume", effect: "paused" },
  resume: { part: "process", fault: "pause", effect: "resumed" },
  "fail-disk": { part: "disk", fault: "disk", undo: "mend-disk", effect: "unable to write to disk" },
  "hang-disk": { part: "disk", fault: "disk", undo: "mend-disk", effect: "waiting for disk writes in vain" },
  "mend-disk": { part: "disk", fault: "disk", effect: "writing again" },
  skew: { part: "clock", fault: "clock", undo: "correct", effect: "skewed" },
  correct: { part: "clock", fault: "clock", effect: "corrected" }
} as const

export type NodeAction = keyof typeof ofNodes

/**
 * An action on nodes at `seconds` of the history's time:
 *
 * - `cut`: cuts the link between two nodes, or all links of one node.
 * - `drop`: loses everything that the first node sends to the second, but not the opposite direction.
 * - `heal`: restores the same links, or all cut links if no node is named.
 * - `crash`, `restart`, `crash-for-good`, `pause`, `resume`: like the random faults, for one node.
 * - `stop`: asks the node to end, as a deployment does. Processes crash.
 * - `fail-disk`, `hang-disk`: writes to the node's disk fail, or do not return, until `mend-disk`.
 * - `correct`: sets the node's clock right, see {@link Skew}.
 */
const Action = Schema.Struct({
  what: Schema.Literals([...ofLinks, ...Record.keys(Struct.omit(ofNodes, ["skew"]))]),
  seconds: Schema.Finite,
  nodes: Schema.Array(NodeId)
})
export interface Action extends Schema.Schema.Type<typeof Action> {}

/** Sets a node's clock ahead, and lets it run fast by so many parts per million. Both may be negative. */
const Skew = Schema.Struct({
  what: Schema.Literal("skew"),
  seconds: Schema.Finite,
  nodes: Schema.Tuple([NodeId]),
  aheadMillis: Schema.Finite,
  driftPpm: Schema.Finite
})
export interface Skew extends Schema.Schema.Type<typeof Skew> {}

/**
 * The fate of one message: the `nth` message from `src` to `dest`, from 1. So it names the same message even if
 * messages on other links change. With a `type`, only messages of that type count, so the name also survives most edits
 * of a node.
 *
 * - `lose`: it does not arrive.
 * - `delay`: it takes `millis`.
 * - `repeat`: it arrives once more after `millis`.
 */
const OfMessage = Schema.Union([
  Schema.Struct({ what: Schema.Literal("lose"), ...oneMessage }),
  Schema.Struct({ what: Schema.Literals(["delay", "repeat"]), ...oneMessage, millis: Schema.Finite })
])
export type OfMessage = typeof OfMessage.Type

export const isOfMessage = (intervention: Intervention): intervention is OfMessage => !("seconds" in intervention)

/** Whether an intervention begins a fault. All other interventions end a fault. */
export const isStrike = ({ what }: Intervention): boolean =>
  what in ofNodes ? "undo" in ofNodes[what as NodeAction] : what !== "heal"

const Parts = Schema.Union([Action, Skew, OfMessage])
type Parts = typeof Parts.Type

/** The expected form of interventions, for error messages. */
export const expected =
  "interventions such as 2.5 cut n0 n1, 3 heal, 4 crash n2, 5 restart n2, 6 pause n1, 7 resume n1, lose n0 n1 4, " +
  "lose lin-kv n0 cas_ok, delay n0 n1 gossip 2 250"

const parse = (text: string): Option.Option<Parts> => {
  const words = text.trim().split(/\s+/)
  return words[0] === "lose" || words[0] === "delay" || words[0] === "repeat"
    ? parseOfMessage(words[0], words.slice(1))
    : parseAction(words)
}

const parseOfMessage = (what: OfMessage["what"], words: ReadonlyArray<string>): Option.Option<OfMessage> => {
  const [src, dest, ...name] = what === "lose" ? words : words.slice(0, -1)
  const type = /^[^\d+.-]/.test(name[0] ?? "") ? name[0] : undefined
  const [nth = "1", ...excess] = type === undefined ? name : name.slice(1)
  if (name.length === 0 || excess.length > 0 || !/^[1-9]\d{0,8}$/.test(nth)) {
    return Option.none()
  }
  const message = { src: NodeId.make(src!), dest: NodeId.make(dest!), ...(type && { type }), nth: Number(nth) }
  const millis = words.at(-1)!
  if (what === "lose") {
    return Option.some({ what, ...message })
  }
  return isNumber(millis) ? Option.some({ what, ...message, millis: Number(millis) }) : Option.none()
}

const parseAction = ([time = "", what, ...names]: ReadonlyArray<string>): Option.Option<Action | Skew> => {
  if (what === "skew") {
    const [name, ahead = "", drift = "0"] = names
    const isFit =
      isNumber(time) && names.length <= 3 && [ahead, drift].every((text) => isNumber(text.replace(/^-/, "")))
    const clock = { aheadMillis: Number(ahead), driftPpm: Number(drift) }
    return isFit ? Option.some({ what, seconds: Number(time), nodes: [NodeId.make(name!)], ...clock }) : Option.none()
  }
  const nodes = names.map((name) => NodeId.make(name))
  return isNumber(time) && isAction(what) && (counts[what] ?? [1]).includes(nodes.length)
    ? Option.some({ what, seconds: Number(time), nodes })
    : Option.none()
}

/** Accepts exponents, since numbers below a millionth are printed with them. */
const isNumber = (text: string): boolean => /^\d+(\.\d+)?(e[+-]?\d+)?$/.test(text) && Number(text) <= 1e9

/** How many nodes the actions on links may name. All other actions name one node. */
const counts: { readonly [what: string]: ReadonlyArray<number> } = { cut: [1, 2], drop: [2], heal: [0, 1, 2] }

const isAction = Schema.is(Action.fields.what)

const print = (intervention: typeof Parts.Encoded): string => {
  if ("seconds" in intervention) {
    const { nodes, seconds, what } = intervention
    const clock = what === "skew" ? [intervention.aheadMillis, intervention.driftPpm] : []
    return [seconds, what, ...nodes, ...clock].join(" ")
  }
  const { dest, nth, src, type, what } = intervention
  const name = type === undefined ? [nth] : nth === 1 ? [type] : [type, nth]
  return [what, src, dest, ...name, ...("millis" in intervention ? [intervention.millis] : [])].join(" ")
}

/** An intervention, encoded as its text. */
export const Intervention = Schema.String.pipe(
  Schema.decodeTo(Parts, {
    decode: SchemaGetter.transformEffect((text: string, options) =>
      Effect.fromOption(parse(text)).pipe(
        Effect.mapError(() => new SchemaIssue.InvalidValue({ expected }, text, options))
      )
    ),
    encode: SchemaGetter.transform(print)
  })
)
export type Intervention = typeof Intervention.Type

/** Reads interventions that are separated by commas. None if any of them is wrong. */
export const parseAll = (text: string): Option.Option<ReadonlyArray<Intervention>> =>
  Option.all(text.split(",").flatMap((part) => (part.trim() === "" ? [] : [parse(part)])))

/** Like {@link parseAll}, for the option of a test. Throws a `TypeError` if the text is wrong. */
export const parseOrThrow = (text: string): ReadonlyArray<Intervention> =>
  Option.getOrThrowWith(parseAll(text), () => new TypeError(`interventions is "${text}", expected ${expected}`))

/** The inverse of {@link parseAll}. */
export const printAll = (interventions: ReadonlyArray<Intervention>): string => interventions.map(print).join(", ")

export const named = (interventions: ReadonlyArray<Intervention>): ReadonlyArray<NodeId> => [
  ...new Set(interventions.flatMap((each) => ("nodes" in each ? each.nodes : [each.src, each.dest])))
]
