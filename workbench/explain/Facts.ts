/** The facts under the steps. Each follows from the trace alone, whatever the messages between nodes mean. */
import { list } from "../data/list.ts"
import { isClient } from "../record/isClient.ts"
import type { Traced } from "../record/Trace.ts"
import type { Run } from "./IndexedRun.ts"
import type { Reach } from "./Knowledge.ts"
import * as Reactions from "./Reactions.ts"
import { eventsIn, ownEvents, type Row, type Subject } from "./Rows.ts"

/**
 * A sentence, and the index of the row that it points to.
 *
 * - `lost`, `unsent`: no chain of messages led from a write to the wrong answer, with or without a lost message.
 * - `forgotten`: every chain leads across a restart.
 * - `reached`: the node that answered can have known of the write.
 */
export interface Fact {
  readonly kind: "lost" | "unsent" | "forgotten" | "reached" | "overlap" | "unanswered"
  readonly text: string
  readonly row?: number | undefined
}

export const find = (run: Run, { proof, reaches }: Subject, rows: ReadonlyArray<Row>): ReadonlyArray<Fact> => {
  const indexes = new Map<Traced | undefined, number>()
  rows.forEach((row, at) => eventsIn(row).forEach(({ traced }) => indexes.has(traced) || indexes.set(traced, at)))
  const context = { run, rows, rowOf: (traced: Traced) => indexes.get(traced) }
  const { answer } = proof
  // Writes with the same fate share a sentence.
  const alike = Map.groupBy(answer ? reaches : [], (reach) => knowledge(context, reach, answer!, "…")?.text)
  const ofWrites = [...alike.values()].flatMap((some) => {
    const writes = steps(some.map(({ request }) => context.rowOf(request)))
    return knowledge(context, some[0]!, answer!, writes) ?? []
  })
  const isStrong = ({ kind }: Fact) => Number(kind !== "reached")
  const asked = rows
    .flatMap(ownEvents)
    .flatMap(({ isArrival, traced }) => (isArrival && isClient(traced!.message.src) ? traced! : []))
  return [
    ...ofWrites.toSorted((left, right) => isStrong(right) - isStrong(left)).slice(0, 2),
    ...overlaps(context, asked).slice(0, 2),
    ...unanswered(context, asked)
  ]
}

interface Context {
  readonly run: Run
  readonly rows: ReadonlyArray<Row>
  readonly rowOf: (traced: Traced) => number | undefined
}

/** Whether the node that answered can have known of a write, which is called `what`. */
const knowledge = (context: Context, reach: Reach, answer: Traced, what: string): Fact | undefined => {
  const { rowOf, rows, run } = context
  const { informed, remembering, request } = reach
  const [from, node, carriers] = [request.message.dest, answer.message.src, [...reach.carriers]]
  if (!informed.has(node)) {
    const others = [...informed.keys()].slice(1)
    const stuck = carriers.filter(({ message }) => !informed.has(message.dest))
    const fates = tally(context, stuck, answer)
    const why =
      others.length > 0
        ? `Messages led from there only to ${list(others)}${fates && `. Of those that were sent further, ${fates}`}`
        : fates === ""
          ? `${from} had sent nothing to another node or a store since`
          : `Of the messages that ${from} had sent since, ${fates}`
    const lost = stuck.filter((each) => run.trace.fateOf(each).kind === "lost")
    const decisive = lost.find(({ message }) => message.dest === node) ?? lost[0]
    const text = `${node} cannot have known of ${what} when it answered. ${why}.`
    return { kind: decisive ? "lost" : "unsent", text, row: decisive && rowOf(decisive) }
  }
  if (!remembering.has(node)) {
    const restarts = run.trace.restarts.filter(
      ({ message, position }) =>
        (informed.get(message.dest)?.receivedAt ?? Infinity) < position && position < answer.position
    )
    const at = restarts
      .map(({ position }) => rows.findIndex(({ event }) => event.order === position))
      .map((row) => (row < 0 ? undefined : row))
    const nodes = list([...new Set(restarts.map(({ message }) => message.dest))].toSorted())
    const text = `${node} can have known of ${what} only from a disk: a restart erased the memory of ${nodes} (${steps(at)}).`
    return { kind: "forgotten", text, row: at[0] }
  }
  if (from === node) {
    return undefined
  }
  const incoming = carriers.filter(({ message }) => message.dest === node)
  const arrived = incoming.filter((each) => hasArrived(each, answer))
  const [direct, through] = [
    incoming.filter(({ message }) => message.src === from),
    arrived.filter(({ message }) => message.src !== from)
  ]
  const copies = arrived
    .filter((each) => reach.duplicated.has(each))
    .map((each) =>
      rows.findIndex((row) => eventsIn(row).some(({ order, traced }) => traced === each && order > each.receivedAt!))
    )
    .map((row) => (row < 0 ? undefined : row))
  const { at, hasChanges } = Reactions.of(run)
  const period = `${what} and the answer of ${node}`
  const parts = [
    direct.length > 0
      ? `Of the messages that ${from} sent to ${node} between ${period}, ${tally(context, direct, answer)}.`
      : `Between ${period}, ${from} sent nothing to ${node} itself.`,
    copies.length > 0 &&
      `${copies.length} ${copies.length > 1 ? "messages" : "message"} to ${node} arrived more than once (${steps(copies)}).`,
    through.length > 0 &&
      `News could ${through.length < arrived.length ? "also" : "only"} come through ` +
        `${list([...new Set(through.map(({ message }) => message.src))].toSorted())} (${steps(through.map(rowOf))}).`,
    hasChanges &&
      arrived.length > 0 &&
      arrived.every(
        (each) => at.get(each.receivedAt!)?.changes.length === 0 && run.trace.requestOf(each) === undefined
      ) &&
      `No change was seen in the variables of ${node} when ${arrived.length > 1 ? "they" : "it"} arrived.`
  ]
  const text = parts.filter(Boolean).join(" ")
  const exact = arrived.map(rowOf).find((row) => row !== undefined && !rows[row]!.isLoose)
  const lost = incoming.find((each) => rowOf(each) !== undefined && run.trace.fateOf(each).kind === "lost")
  return { kind: "reached", text, row: exact ?? (lost && rowOf(lost)) }
}

const hasArrived = ({ receivedAt = Infinity }: Traced, answer: Traced): boolean => receivedAt < answer.position

/** The fates of messages at the time of the answer: `2 arrived (step 4) and 1 was lost (step 3)`. */
const tally = ({ rowOf, run }: Context, messages: ReadonlyArray<Traced>, answer: Traced): string => {
  const byFate = Map.groupBy(messages, (each) =>
    hasArrived(each, answer) ? 0 : run.trace.fateOf(each).kind === "lost" ? 1 : 2
  )
  return list(
    [
      ["arrived", "arrived"],
      ["was lost", "were lost"],
      ["had not arrived yet", "had not arrived yet"]
    ].flatMap(([one, many], fate) => {
      const some = byFate.get(fate as 0) ?? []
      const shown = some.some((each) => rowOf(each) !== undefined) ? ` (${steps(some.map(rowOf))})` : ""
      return some.length === 0 ? [] : `${some.length} ${some.length > 1 ? many : one}${shown}`
    })
  )
}

const overlaps = ({ rowOf, run }: Context, asked: ReadonlyArray<Traced>): ReadonlyArray<Fact> =>
  asked.flatMap((second): Fact | [] => {
    const { message, receivedAt = 0 } = second
    const first = asked.findLast(
      (each) =>
        each.message.dest === message.dest &&
        each.receivedAt! < receivedAt &&
        receivedAt < (run.trace.replyTo(each)?.position ?? -1)
    )
    const text = first && `${steps([rowOf(second)])} arrives before ${steps([rowOf(first)])} is answered`
    return text ? { kind: "overlap", text: `Two requests overlap on ${message.dest}: ${text}.` } : []
  })

const unanswered = ({ rowOf, run }: Context, asked: ReadonlyArray<Traced>): ReadonlyArray<Fact> =>
  asked
    .filter((request) => run.trace.replyTo(request) === undefined)
    .slice(0, 1)
    .map((request) => {
      const [{ body, dest }, row] = [request.message, rowOf(request)]
      const f = run.calls.find((call) => run.requestsOf(call).includes(request))?.invocation.f ?? body.type
      const so = f === body.type ? "" : `, so the ${f} that it belongs to did not succeed`
      return { kind: "unanswered", text: `${dest} never answered the ${body.type} of ${steps([row])}${so}.`, row }
    })

/** Names rows by their indexes, of which `undefined` is not shown: `steps 3 and 6`. */
const steps = (indexes: ReadonlyArray<number | undefined>): string => {
  const numbers = [...new Set(indexes)]
    .flatMap((at) => (at === undefined ? [] : at + 1))
    .toSorted((left, right) => left - right)
  const named = numbers.length > 5 || indexes.includes(undefined) ? [...numbers.slice(0, 3), "others"] : numbers
  return numbers.length === 0 ? "not shown" : `${numbers.length > 1 ? "steps" : "step"} ${list(named.map(String))}`
}
