/** Builds the strip of a run from its steps, and finds the row that decided the outcome. */
import type { Evidence } from "../../explain/Evidence.ts"
import * as Finding from "../../checkers/findings/Finding.ts"
import { isClient } from "../../record/isClient.ts"
import { maxLoggedLines } from "../../world/guests/Watch.ts"
import type { TurningPoint } from "../../search/TurningPoint.ts"
import { duration } from "./Numbers.ts"
import * as Captions from "./Captions.ts"
import * as Lanes from "./Lanes.ts"
import { type Hop, type Run, select, type Step, turnAfter } from "./Steps.ts"
import type { Cell, Field, Message, Row, Strip, Words } from "./Strip.ts"
import * as Values from "./Values.ts"

/**
 * Undefined if the evidence has no messages, or too many nodes for lanes. `isProblem`: the evidence proves a failure.
 * The strip opens within the stretch of `pinpoint` if it has a step there.
 */
export const makeStrip = (
  run: Run,
  evidence: Evidence,
  isProblem: boolean,
  pinpoint?: TurningPoint
): Strip | undefined => {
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

  /** For each lane, its open request and the value that it has read for that request. */
  const notes = lanes.map(() => new Map<string, string>())
  const reached = new Set<string>()
  const down = new Set<string>()
  let cut: Row["cut"] = []
  /** The rows with a fact that may explain a wrong answer. */
  const suspects = { atStore: [] as Array<number>, atNode: [] as Array<number> }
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
      // A write that is not shown must not look like the effect of this step.
      const state = Lanes.compared(held, heldAt(name, isStore ? until - Number(at === to) : since))
      const noted = Lanes.compared(
        notes[at]!,
        new Map([...notesBefore[at]!].filter(([note, text]) => notes[at]!.get(note) === text))
      )
      const isLit = reached.has(name) && ((!isStore && held.size === 0) || [...held.values()].some(hasValue))
      const main = (fields: ReadonlyArray<Field>) => fields.find(({ text }) => hasValue(text)) ?? fields[0]
      const brief =
        (at === own && isWrong ? undefined : main(state.filter(Lanes.isChanged))) ??
        noted.findLast(Lanes.isChanged) ??
        ((index === 0 || isLast) && !(isStore && held.size > 1) ? main(state.filter(isLive)) : undefined)
      const turns = run.watch?.turns.filter(
        ({ node, position }) => node === name && since < position && position <= until
      )
      return {
        fields: isDown && step.kind !== "crash" ? [] : Lanes.fieldsOf(noted, state, isLive),
        ...(brief && { brief }),
        logged: (turns ?? [])
          .flatMap(({ logged }) => logged.map((line) => Values.cut(line, 160)))
          .slice(-maxLoggedLines),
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
    const isAtStore = lanes[to]?.isStore === true
    const suspicion = hop && (isAtStore ? atStore(hop, hops) : atNode(hop, changesNothing))
    if (suspicion !== undefined) {
      suspects[isAtStore ? "atStore" : "atNode"].push(index)
    }
    const remark = isWrong ? Finding.remark(evidence) : undefined
    const transaction = evidence.messages.find(({ message }) => message.id === reply?.id)?.transaction
    const isLost = [hop, answer].some((each) => each !== undefined && each.arrived === undefined)
    const pause = index === 0 ? 0 : (step.nanos - steps[index - 1]!.nanos) / 1e6
    return {
      words: Captions.wordsOf(step, run, [
        suspicion ?? [""],
        [`${transaction ? ` This is T${transaction}.` : ""}${remark === undefined ? "" : ` ${remark}`}`]
      ]),
      isBad: isLost || isWrong || step.kind === "crash" || (isProblem && isAtStore && suspicion !== undefined),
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
  const retry = rows.findIndex(
    ({ message }, at) =>
      lost?.isLost && at > named && message?.isLost === false && contentOf(message) === contentOf(lost)
  )
  const candidates = [
    roles.get(evidence.decisive!) === "wrong" || retry >= 0 ? -1 : named,
    suspects.atStore[0] ?? -1,
    suspects.atNode.at(-1) ?? -1,
    rows.findIndex(({ cells }, at) => cells.some(({ isLit }, lane) => !isLit && rows[at - 1]?.cells[lane]!.isLit)),
    retry,
    named,
    rows.findIndex(({ isBad }) => isBad)
  ].filter((at) => isProblem && at >= 0)
  const isPinpointed = (at: number) => {
    const time = steps[at]!.nanos - run.originNanos
    return pinpoint?.verdict === "stretch" && pinpoint.from <= time && time <= pinpoint.to
  }
  const decisive = [...candidates, ...steps.keys()].find(isPinpointed) ?? candidates[0] ?? rows.length - 1
  return { lanes, nodeCount: run.nodes.length, rows, decisive, ...(value !== undefined && { value }), leftOut }
}

const maxLanes = 9
const longestPauseMillis = 250

const contentOf = (message: Message): string => JSON.stringify([message.dest, message.fields])

/** The position of the journal at which a step is complete. A turn begins one position after its arrival. */
const untilOf = (step: Step): number =>
  step.kind !== "message"
    ? Math.ceil(step.position)
    : (step.answer?.sent ?? step.position + Number(step.hop.arrived === step.position))

const messageOf = ({ arrived, body, dest, src }: Hop, held: Values.Fields) => {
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

/** Remarks on a stale read, a write that is blind or has no effect, and a refused `cas` that is not retried. */
const atStore = (hop: Hop, hops: ReadonlyArray<Hop>): Words | undefined => {
  const { body, origin, reply } = hop
  if (reply === undefined) {
    return undefined
  }
  const stored = Lanes.storedAt(hops, hop, reply.sent - 1)
  if (reply.body.type === "read_ok" || (body.type === "read" && reply.body["code"] === 20)) {
    return Captions.readText(reply) === stored
      ? undefined
      : [" That is out of date: the latest write was ", stored, "."]
  }
  const next = hops.find((other) => other.src === hop.src && other.origin === origin && other.sent > hop.sent)
  const isIdle = body.type === "write" && Values.textOf(body["value"]) === stored
  if (isIdle && next?.body.type === "read" && next.dest === hop.dest && atStore(next, hops) !== undefined) {
    return [` The key already has that value, so this write changes nothing, and ${hop.src} may still read old values.`]
  }
  const own = hops.filter((other) => origin !== undefined && other.origin === origin && Lanes.isSameKey(other, hop))
  if (body.type === "cas") {
    const isIgnored = reply.body.type === "error" && own.at(-1) === hop && origin!.reply?.body.type.endsWith("_ok")
    return isIgnored ? [` Nothing is stored, and ${hop.src} does not try again.`] : undefined
  }
  const read = own.findLast((other) => other.body.type === "read" && other.sent < hop.sent)?.reply
  const isBlind = body.type === "write" && read !== undefined && Captions.readText(read) !== stored
  return isBlind ? [" That replaces ", stored, ", which it has not read."] : undefined
}

/** Remarks on a message between nodes that has data, but neither changes a variable nor gets data in return. */
const atNode = ({ body, dest, reply, request, src }: Hop, changesNothing: boolean): Words | undefined => {
  const isUpdate = !isClient(src) && !request && Values.hasData(body) && !(reply && Values.hasData(reply.body))
  return changesNothing && isUpdate ? [` The variables of ${dest} stay the same.`] : undefined
}
