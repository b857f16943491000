/** Builds the strip of a run from its steps, and finds the row that decided the outcome. */
import type { Evidence } from "../../engine/evidence/Evidence.ts"
import * as Finding from "../../engine/findings/Finding.ts"
import { isClient } from "../../engine/network/Network.ts"
import { duration } from "../story/Numbers.ts"
import * as Captions from "./Captions.ts"
import * as Lanes from "./Lanes.ts"
import { type Hop, type Run, select, type Step, turnAfter } from "./Steps.ts"
import type { Cell, Field, Message, Row, Strip, Words } from "./Strip.ts"
import * as Values from "./Values.ts"

/** Undefined if the evidence has no messages, or too many nodes for lanes. `isProblem`: it is no mere example. */
export const makeStrip = (run: Run, evidence: Evidence, isProblem: boolean): Strip | undefined => {
  const { changes, hops, leftOut, roles, steps } = select(run, evidence)
  const { laneOf, lanes } = Lanes.make(steps, run.nodes)
  if (lanes.length === 0 || lanes.length > maxLanes) {
    return undefined
  }
  const value = evidence.life && Values.textOf(evidence.life.value)
  const hasValue = (text: string) => Values.atomsOf(text).includes(value!)
  const carries = ({ body, id, src }: Hop) =>
    isClient(src) ? roles.has(id) && [...Values.payloadOf(body).values()].some(hasValue) : roles.get(id) === "carrier"
  const heldAt = Lanes.heldAt(run, hops, steps)
  const untils = [steps[0]!.position - 1, ...steps.map(untilOf)]
  const live = new Set(
    [...changes].flatMap(([turn, names]) => (turn.position <= untils.at(-1)! ? names.map(Values.variableOf) : []))
  )
  const isLive = ({ name }: Field) => name.endsWith(":") || live.has(Values.variableOf(name))

  /** For each lane, its open request and what it has read for it. */
  const notes = lanes.map(() => new Map<string, string>())
  const reached = new Set<string>()
  const down = new Set<string>()
  let cut: Row["cut"] = []
  const suspects: Array<Suspicion | undefined> = []
  const rows = steps.map((step, index): Row => {
    const { answer, hop } = step.kind === "message" ? step : {}
    const [from, to] = hop === undefined ? [-1, -1] : [laneOf(hop.src, hop), laneOf(hop.dest, hop)]
    /** The lane that works for a client. */
    const own = from < 0 ? to : from
    const reply = [hop, answer].find((each) => each !== undefined && isClient(each.dest))
    const isWrong = isProblem && reply !== undefined && roles.get(reply.id) === "wrong"
    const notesBefore = notes.map((each) => new Map(each))
    if (hop?.arrived !== undefined && carries(hop)) {
      reached.add(hop.dest)
    } else if (step.kind === "cut" || step.kind === "heal") {
      cut = step.kind === "cut" ? [...cut, ...step.links] : cut.filter((link) => !step.links.includes(link))
    } else if (step.kind === "crash") {
      down.add(step.node)
      reached.delete(step.node)
    } else if (step.kind === "restart") {
      down.delete(step.node)
    }
    if (hop !== undefined && isClient(hop.src)) {
      notes[own] = new Map([["request:", Values.requestText(hop.body)]])
    }
    if (reply !== undefined) {
      notes[own]!.set("answer:", Values.answerText(reply.body))
    } else if (answer?.arrived !== undefined && hop!.body.type === "read") {
      notes[own]!.set("has read:", Captions.readText(answer))
    }

    const [since, until] = [untils[index]!, untils[index + 1]!]
    const isLast = index === steps.length - 1
    const cells = lanes.map(({ isStore, name }, at): Cell => {
      const isDown = down.has(name)
      const held = isDown ? new Map<string, string>() : heldAt(name, until)
      const state = Lanes.compared(held, heldAt(name, since))
      const noted = Lanes.compared(
        notes[at]!,
        new Map([...notesBefore[at]!].filter(([note, text]) => notes[at]!.get(note) === text))
      )
      const isLit = reached.has(name) && ((!isStore && held.size === 0) || [...held.values()].some(hasValue))
      const main = (fields: ReadonlyArray<Field>) => fields.find(({ text }) => hasValue(text)) ?? fields[0]
      const brief =
        (at === own && isWrong ? undefined : main(state.filter(Lanes.isChanged))) ??
        noted.findLast(Lanes.isChanged) ??
        (index === 0 || isLast ? main(state.filter(isLive)) : undefined)
      const turns = run.watch?.turns.filter(
        ({ node, position }) => node === name && since < position && position <= until
      )
      return {
        fields: isDown && step.kind !== "crash" ? [] : Lanes.fieldsOf(noted, state, isLive),
        ...(brief && { brief }),
        logged: (turns ?? []).flatMap(({ logged }) => logged.map((line) => Values.cut(line, 160))).slice(0, maxLines),
        isLit,
        isWrong:
          (at === own && isWrong) || (isProblem && isLast && !isLit && evidence.life?.lacked.includes(name) === true),
        isDown
      }
    })
    if (reply !== undefined) {
      notes[own]!.clear()
    }

    const changesNothing = hop !== undefined && live.size > 0 && changes.get(turnAfter(hop, run)!)?.length === 0
    const suspicion = hop && (lanes[to]?.isStore === true ? atStore(hop, hops) : atNode(hop, changesNothing))
    suspects.push(suspicion)
    const remark = isWrong ? Finding.remark(evidence) : undefined
    const transaction = evidence.messages.find(({ message }) => message.id === reply?.id)?.transaction
    const isLost = [hop, answer].some((each) => each !== undefined && each.arrived === undefined)
    const pause = index === 0 ? 0 : (step.nanos - steps[index - 1]!.nanos) / 1e6
    return {
      words: Captions.wordsOf(step, run, [
        suspicion?.words ?? [""],
        [`${transaction ? ` This is T${transaction}.` : ""}${remark === undefined ? "" : ` ${remark}`}`]
      ]),
      isBad: isLost || isWrong || step.kind === "crash" || (isProblem && suspicion?.kind === "store"),
      ...(pause > longestPauseMillis && { later: `${duration(pause)} later` }),
      ...(hop && { message: { ...messageOf(hop, heldAt(hop.dest, since)), from, to, carries: carries(hop) } }),
      cells,
      cut,
      marks: hop === undefined ? [] : Captions.marksOf(hop, changesNothing, run)
    }
  })

  // If the evidence knows only the wrong answer, or a loss that a retry made up for, another step may explain it.
  const named = steps.findIndex(
    (step) =>
      step.kind === "message" &&
      [step.hop, step.answer, ...step.repeats].some((hop) => hop && hop.id === evidence.decisive)
  )
  const lost = rows[named]?.message
  const isMadeUpFor =
    lost?.isLost === true &&
    rows.slice(named).some(({ message }) => message?.isLost === false && contentOf(message) === contentOf(lost))
  const candidates = [
    roles.get(evidence.decisive!) === "wrong" || isMadeUpFor ? -1 : named,
    suspects.findIndex((each) => each?.kind === "store"),
    suspects.findLastIndex((each) => each?.kind === "node"),
    rows.findIndex(({ cells }, at) => cells.some(({ isLit }, lane) => !isLit && rows[at - 1]?.cells[lane]!.isLit)),
    named,
    rows.findIndex(({ isBad }) => isBad)
  ]
  const decisive = candidates.find((at) => isProblem && at >= 0) ?? rows.length - 1
  return { lanes, rows, decisive, ...(value !== undefined && { value }), leftOut }
}

const maxLanes = 9
const maxLines = 6
const longestPauseMillis = 250

const contentOf = (message: Message): string => JSON.stringify([message.dest, message.fields])

/** The position of the journal at which a step is complete. A turn begins one position after its arrival. */
const untilOf = (step: Step): number =>
  step.kind !== "message"
    ? Math.ceil(step.position)
    : (step.answer?.sent ?? step.position + Number(step.hop.arrived === step.position))

const messageOf = (
  { arrived, body, dest, src }: Hop,
  held: Values.Fields
): Omit<Message, "from" | "to" | "carries"> => {
  const payload = Values.payloadOf(body)
  const had = new Set([...held.values()].flatMap(Values.atomsOf))
  return {
    src,
    dest,
    type: body.type,
    fields: Array.from(payload, ([name, text]) => ({ name: `${name}:`, text: Values.cut(text, 120) })),
    isLost: arrived === undefined,
    known: [...payload.values()].flatMap(Values.atomsOf).filter((atom) => /\d{4}$/.test(atom) && had.has(atom))
  }
}

/** A fact about a step that may explain a wrong answer. */
interface Suspicion {
  readonly kind: "store" | "node"
  readonly words: Words
}

/** A read that returned an old value, or a write that replaced another value than its request had read. */
const atStore = (hop: Hop, hops: ReadonlyArray<Hop>): Suspicion | undefined => {
  const { body, origin, reply } = hop
  if (reply === undefined) {
    return undefined
  }
  const stored = Lanes.storedAt(hops, hop, reply.sent - 1)
  if (reply.body.type === "read_ok" || (body.type === "read" && reply.body["code"] === 20)) {
    const isStale = Captions.readText(reply) !== stored
    return isStale ? { kind: "store", words: [" That is out of date: the latest write was ", stored, "."] } : undefined
  }
  const read = hops.findLast(
    (other) =>
      other.origin === origin && other.body.type === "read" && other.sent < hop.sent && Lanes.isSameKey(other, hop)
  )?.reply
  return body.type === "write" && origin !== undefined && read !== undefined && Captions.readText(read) !== stored
    ? { kind: "store", words: [" That replaces ", stored, ", which it has not read."] }
    : undefined
}

/** A message between nodes that has data, and neither changes a variable nor gets data in return. */
const atNode = ({ body, dest, reply, request, src }: Hop, changesNothing: boolean): Suspicion | undefined =>
  changesNothing &&
  !isClient(src) &&
  request === undefined &&
  Values.hasData(body) &&
  !(reply && Values.hasData(reply.body))
    ? { kind: "node", words: [` The variables of ${dest} stay the same.`] }
    : undefined
