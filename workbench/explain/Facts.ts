/** The facts under the steps. Each follows from the trace alone. */
import { list } from "../data/list.ts"
import { isClient } from "../record/isClient.ts"
import { isBetweenServers, type Traced } from "../record/Trace.ts"
import type { Run } from "./IndexedRun.ts"
import { eventsIn, ownEvents, type Row, type Subject } from "./Rows.ts"
import type { Trail } from "./Trails.ts"

/** A sentence, and the index of the row that it points to. Most kinds are conditions of hints, see `Condition`. */
export interface Fact {
  readonly kind: OfWrite | "repeated" | "overlap" | "interleaved" | "unanswered"
  readonly text: string
  readonly row?: number | undefined
}

type OfWrite = "lost" | "unsent" | "skipped" | "unaware" | "forgotten" | "arrived" | "reached"

export const find = (run: Run, { proof, repeated, trails }: Subject, rows: ReadonlyArray<Row>): ReadonlyArray<Fact> => {
  const indexes = new Map<Traced | undefined, number>()
  rows.forEach((row, at) => eventsIn(row).forEach(({ traced }) => indexes.has(traced) || indexes.set(traced, at)))
  const context = { run, rows, rowOf: (traced: Traced) => indexes.get(traced) }
  const telling = trails.filter(
    ({ answer, remembering, value }) => proof.isSmall || value !== undefined || !remembering.has(answer.message.src)
  )
  // Writes with the same fate share a sentence.
  const alike = Map.groupBy(telling, (trail) => knowledge(context, trail, "…")?.text)
  const ofWrites = [...alike.values()].flatMap(
    (some) => knowledge(context, some[0]!, steps(some.map(({ request }) => context.rowOf(request)))) ?? []
  )
  const isStrong = ({ kind }: Fact) => Number(kind !== "reached" && kind !== "arrived")
  const asked = rows
    .flatMap(ownEvents)
    .flatMap(({ isArrival, traced }) => (isArrival && isClient(traced!.message.src) ? traced! : []))
  const twice = repeated.slice(1).map((again): Fact => {
    const text = `${again.message.dest} received the same request from ${again.message.src} twice (${steps(repeated.map(context.rowOf))}).`
    return {
      kind: "repeated",
      text: `${text} The second was sent before a reply to the first had arrived.`,
      row: context.rowOf(again)
    }
  })
  return [
    ...(twice.length > 0 ? twice : ofWrites.toSorted((left, right) => isStrong(right) - isStrong(left)).slice(0, 2)),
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
const knowledge = (context: Context, trail: Trail, what: string): Fact | undefined => {
  const { rowOf, rows, run } = context
  const { answer, informed, remembering, request, value } = trail
  const [from, node] = [request.message.dest, answer.message.src]
  if (!informed.has(node)) {
    return unreached(context, trail, what)
  }
  if (!remembering.has(node)) {
    const restarts = run.trace.restarts.filter(
      ({ message: { dest }, position }) =>
        (value === undefined || dest === node) &&
        (informed.get(dest)?.receivedAt ?? Infinity) < position &&
        position < answer.position
    )
    const at = restarts.map(({ position }) => rows.findIndex(({ event }) => event.order === position))
    const nodes = list([...new Set(restarts.map(({ message }) => message.dest))].toSorted())
    const lead = value
      ? `No message with ${value} reached ${node} after`
      : `${node} can have known of ${what} only from a disk:`
    return { kind: "forgotten", text: `${lead} a restart erased the memory of ${nodes} (${steps(at)}).`, row: at[0] }
  }
  const incoming = [...trail.carriers].filter(({ message: { dest, src } }) => dest === node && (value || src === from))
  if (from === node || incoming.length === 0) {
    return undefined
  }
  const sent = value
    ? `with ${value} that were sent to ${node} before it answered`
    : `that ${from} sent to ${node} between ${what} and the answer of ${node}`
  const shown = incoming.filter((each) => rowOf(each) !== undefined && !rows[rowOf(each)!]!.isLoose)
  const decisive = shown.find((each) => hasArrived(each, answer)) ?? shown[0]
  const text = `Of the messages ${sent}, ${tally(context, incoming, answer)}.`
  return { kind: value ? "arrived" : "reached", text, row: decisive && rowOf(decisive) }
}

/** Where the trail of a write ended. */
const unreached = (context: Context, trail: Trail, what: string): Fact => {
  const { answer, carriers, informed, remembering, request, value } = trail
  const [from, node, others] = [request.message.dest, answer.message.src, [...informed.keys()].slice(1)]
  const stuck = [...carriers].filter(({ message }) => !informed.has(message.dest))
  const lost = stuck.filter((each) => context.run.trace.fateOf(each).kind === "lost")
  const isOver = lost.length === stuck.length
  const fates = tally(context, stuck, answer) + (value && isOver && stuck.length > 0 ? ", and none followed" : "")
  const [lead, way, none, some] = value
    ? [`No message with ${value} had reached ${node}`, "Such messages reached only", "no such message", "those"]
    : [
        `${node} cannot have known of ${what}`,
        "Messages led from there only to",
        "nothing to another node or a store",
        "the messages"
      ]
  const why =
    others.length > 0
      ? `${way} ${list(others)}${fates && `. Of those that were sent further, ${fates}`}`
      : fates === ""
        ? `${from} had sent ${none} since`
        : `Of ${some} that ${from} had sent since, ${fates}`
  const decisive = lost.find(({ message }) => message.dest === node) ?? lost[0] ?? trail.skipping
  // A message that is still under way, or a node that has restarted, is not a mistake in sending.
  const isOpen = !isOver || remembering.size < informed.size
  const kind = isOpen ? "unaware" : lost.length > 0 ? "lost" : trail.skipping ? "skipped" : "unsent"
  return { kind, text: `${lead} when it answered. ${why}.`, row: decisive && context.rowOf(decisive) }
}

const hasArrived = ({ receivedAt = Infinity }: Traced, answer: Traced): boolean => receivedAt < answer.position

/** The fates of messages at the time of the answer: `2 arrived (step 4) and 1 was lost (step 3)`. */
const tally = ({ rowOf, rows, run }: Context, messages: ReadonlyArray<Traced>, answer: Traced): string => {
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
      // A row is cited only if all that is folded into it is counted.
      const cited = [...Map.groupBy(some, rowOf)].map(([row, { length }]) =>
        row !== undefined && length === rows[row]!.repeats.length + 1 ? row : undefined
      )
      const shown = cited.some((row) => row !== undefined) ? ` (${steps(cited)})` : ""
      return some.length === 0 ? [] : `${some.length} ${some.length > 1 ? many : one}${shown}`
    })
  )
}

/**
 * A request can arrive early and still wait for its turn. The handlers are `interleaved` only if the second request
 * was answered first, or if the node changed a variable or sent a message in the instant of its arrival.
 */
const overlaps = ({ rowOf, rows, run }: Context, asked: ReadonlyArray<Traced>): ReadonlyArray<Fact> =>
  asked.flatMap((second): Fact | [] => {
    const { message, receivedAt = 0 } = second
    const endOf = (request: Traced) => run.trace.replyTo(request)?.position ?? Number.NaN
    const first = asked.findLast(
      (each) => each.message.dest === message.dest && each.receivedAt! < receivedAt && receivedAt < endOf(each)
    )
    if (first === undefined) {
      return []
    }
    const [arrived, next] = run.journal.slice(receivedAt, receivedAt + 2)
    const isInterleaved =
      endOf(second) < endOf(first) ||
      Boolean(rows[rowOf(second)!]!.event.reaction?.changes.length) ||
      (next?.message.src === message.dest &&
        next.timeNanos === arrived!.timeNanos &&
        isBetweenServers(next) &&
        next.event === "send")
    const text = `${steps([rowOf(second)])} arrives before ${steps([rowOf(first)])} is answered`
    return {
      kind: isInterleaved ? "interleaved" : "overlap",
      text: `Two requests overlap on ${message.dest}: ${text}.`
    }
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

/** Names rows by their indexes, of which `undefined` and -1 are not shown: `steps 3 and 6`. */
const steps = (indexes: ReadonlyArray<number | undefined>): string => {
  const all = [...new Set(indexes)].map((at = -1) => at + 1)
  const numbers = all.filter((number) => number > 0).toSorted((left, right) => left - right)
  const named = numbers.length > 5 || all.includes(0) ? [...numbers.slice(0, 3), "others"] : numbers
  return numbers.length === 0 ? "not shown" : `${numbers.length > 1 ? "steps" : "step"} ${list(named.map(String))}`
}
