/**
 * The steps of an explanation as a strip: a row for each step, and a lane for each server. The strip adds only what a
 * terminal has no room for: the nodes' variables after each step, and the lines of the program. It is plain data, so a
 * page can store it.
 */
import { Predicate } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Evidence } from "../../explain/Evidence.ts"
import type { Explanation, Step } from "../../explain/Explanation.ts"
import { textOf } from "../../explain/Values.ts"
import { isClient } from "../../record/isClient.ts"
import type { TurningPoint } from "../../search/TurningPoint.ts"
import type { Watch } from "../../world/guests/Watch.ts"
import * as Ending from "./Ending.ts"

export interface Strip extends Omit<Explanation, "steps" | "hints"> {
  readonly rows: ReadonlyArray<Row>
  /** Nodes in their order, with the stores in the middle. Empty if there are too many. */
  readonly lanes: ReadonlyArray<string>
  /** All nodes of the run. A node may have no lane if it takes no part in the steps. */
  readonly nodes: ReadonlyArray<string>
  readonly ending?: Ending.Ending
  /** The index of the first row with a final read, which the size of a run does not count as an operation. */
  readonly firstFinal?: number
}

export interface Row extends Step {
  /** The variables of the nodes that take part in the step, after the step. */
  readonly variables: ReadonlyArray<{ readonly node: string; readonly name: string; readonly text: string }>
  /** The nodes that have the value in question in a list or a set, after the step. */
  readonly holders: ReadonlyArray<string>
  /** The links that are cut after the step. */
  readonly cut: ReadonlyArray<readonly [src: string, dest: string]>
  /** The nodes that are down after the step. */
  readonly down: ReadonlyArray<string>
  readonly marks: ReadonlyArray<Mark>
}

/** A line of the program that sent the message of a row, or that names its type as a handler does. */
export interface Mark {
  readonly kind: "sent" | "handled"
  readonly file: string
  readonly line: number
  readonly source: string
  readonly note: string
}

/** The facts of a run that its evidence lacks. */
interface Context {
  readonly finalReads?: ReadonlyArray<Ending.FinalRead>
  readonly nodes: ReadonlyArray<string>
  readonly watch?: Watch | undefined
  /** The strip opens within this stretch if it has a step there. */
  readonly pinpoint?: TurningPoint | undefined
}

/** Undefined if the evidence has no steps. */
export const make = (evidence: Evidence, { finalReads = [], nodes, pinpoint, watch }: Context): Strip | undefined => {
  const { about, explanation, life } = evidence
  if (explanation === undefined) {
    return undefined
  }
  const { hints: _hints, steps, ...words } = explanation
  // An example follows the value that its first operation wrote.
  const value = evidence.name === "example" ? life?.value : about
  const ending = Ending.of(finalReads, value)
  // A headline that counts nodes needs all of them in the picture.
  const lanes = lanesOf(steps, nodes, ending !== undefined && nodes.length <= maxLanes)
  let cut: Row["cut"] = []
  let down: Row["down"] = []
  let position = 0
  const rows = steps.map((step, index): Row => {
    const { event, message, node } = step
    // A step may be complete only after the next has begun, and variables must not seem to go back.
    position = Math.max(position, step.position)
    if (event?.kind === "cut" || event?.kind === "heal") {
      cut = event.links
    } else if (event?.kind === "crash" || event?.kind === "restart") {
      down = event.kind === "crash" ? [...down, ...event.nodes] : down.filter((name) => !event.nodes.includes(name))
    }
    const variablesOf = (name: string) =>
      Object.entries(
        (down.includes(name) ? undefined : watch)?.turns.findLast(
          (turn) => turn.node === name && turn.position <= position
        )?.variables ?? {}
      ).filter(([, value]) => value !== undefined)
    const involved = lanes.filter((name) => [node, message?.src, message?.dest].includes(name))
    return {
      ...step,
      variables: involved.flatMap((node) =>
        variablesOf(node)
          .slice(0, maxVariables)
          .map(([name, value]) => ({ node, name, text: textOf(value, maxItems) }))
      ),
      holders: lanes.filter((name) => ending && variablesOf(name).some(([, data]) => contains(data, value))),
      cut,
      down,
      marks: watch === undefined ? [] : [...writerOf(steps, index, nodes, watch), ...marksOf(step, nodes, watch)]
    }
  })
  const isPinpointed = (index: number) =>
    pinpoint?.verdict === "stretch" && pinpoint.from <= steps[index]!.time && steps[index]!.time <= pinpoint.to
  const decisive = [words.decisive, ...steps.keys()].find(isPinpointed) ?? words.decisive
  const finalTime = evidence.operations.find(({ final }) => final === true)?.time ?? Infinity
  const firstFinal = steps.findIndex(
    ({ message, time }) => time >= finalTime && isClient((message?.src ?? "") as NodeId)
  )
  return { ...words, decisive, rows, lanes, nodes, ...(ending && { ending }), ...(firstFinal >= 0 && { firstFinal }) }
}

const maxLanes = 9
const maxVariables = 6

/** The number of items that a variable shows of each list or object. */
const maxItems = 4

const lanesOf = (steps: ReadonlyArray<Step>, nodes: ReadonlyArray<string>, hasAll: boolean): ReadonlyArray<string> => {
  const names = new Set(steps.flatMap(({ message, node }) => (message ? [message.src, message.dest] : [node])))
  const stores = [...names].filter((name) => name !== "" && !isClient(name as NodeId) && !nodes.includes(name))
  const own = nodes.filter((name) => hasAll || names.has(name))
  return own.length > maxLanes ? [] : own.toSpliced(Math.ceil(own.length / 2), 0, ...stores)
}

/** Whether a list or a set within the data has the value. */
const contains = (data: unknown, value: unknown): boolean =>
  Array.isArray(data) || data instanceof Set
    ? Array.from<unknown>(data).some((item) => item === value || contains(item, value))
    : Predicate.isObject(data) && Object.values(data).some((field) => contains(field, value))

/** The handler of the last other request before a wrong read. The read may only return what that handler left. */
const writerOf = (
  steps: ReadonlyArray<Step>,
  index: number,
  nodes: ReadonlyArray<string>,
  watch: Watch
): ReadonlyArray<Mark> => {
  const { isWrong, message: read } = steps[index]!
  const at = steps.findLastIndex(
    ({ message }, place) => place < index && isClient((message?.src ?? "") as NodeId) && message!.type !== "read"
  )
  const write = steps[at]?.message
  const handler =
    isWrong &&
    read?.type === "read" &&
    write &&
    marksOf(steps[at]!, nodes, watch).find(({ kind }) => kind === "handled")
  return handler ? [{ ...handler, note: `${write.dest} handled the ${write.type} of step ${at + 1} here` }] : []
}

const marksOf = ({ message }: Step, nodes: ReadonlyArray<string>, watch: Watch): ReadonlyArray<Mark> => {
  if (message === undefined) {
    return []
  }
  const { dest, fate, id, src, text, type } = message
  const lines = [...watch.sources].flatMap(([file, code]) =>
    code.split("\n").map((source, index) => ({ file, line: index + 1, source: source.trim() }))
  )
  const place = watch.sentFrom.get(id)
  const sender = lines.find(({ file, line }) => file === place?.file && line === place.line)
  const handler = lines.find(({ source }) => /(?:\bon\(|\bcase |=== ?)["'`](.*?)["'`]/.exec(source)?.[1] === type)
  const sent = `${src} → ${dest}: ${text}${fate === "lost" ? ", lost" : ""}`
  return [
    ...(sender ? [{ ...sender, kind: "sent", note: sent } as const] : []),
    ...(handler && fate === "arrived" && nodes.includes(dest)
      ? [{ ...handler, kind: "handled", note: `${dest} handles the ${type} here` } as const]
      : [])
  ]
}
