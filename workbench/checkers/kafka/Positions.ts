/** Follows every client through the logs that it polls, and finds polls that skip, repeat or hide records. */
import { getOrInsert } from "../../data/MultiMap.ts"
import { type ClientBinding, type ClientOperation, nodeName } from "../../record/History.ts"
import * as Integer from "../../data/Integer.ts"
import { type AnomalyCase, clientOf, valuesOf } from "./AnomalyCase.ts"
import { skipped, stepBack } from "./Anomalies.ts"
import type { Commits } from "./Commits.ts"
import {
  type Completion,
  highestOffset,
  indexFrom,
  type Log,
  type Observations,
  type Placement
} from "./Observations.ts"

/**
 * `poll-skip` and `nonmonotonic-poll`: a poll must begin where its client's last poll of the key ended. It skips if it
 * begins later, and is nonmonotonic if it begins at or before the end.
 *
 * Jepsen only compares neighbouring polls that both returned records of the key, and nothing across an assign that
 * removed the key. Its cases are `between` polls. Nodes can hide records where Jepsen does not look, so the cases
 * `elsewhere` come from each client's position, across assigns and empty polls. A client that is assigned a key anew
 * continues at the committed offset, a client that seeks to the beginning at the first record, and any other client
 * where its last poll of the key ended:
 *
 * - `commit-skip`: after an assign, the first poll of a key skipped records by beginning beyond every offset that any
 *   client could have committed.
 * - `poll-skip`: a poll skipped records after an empty poll, or after a seek to the beginning.
 * - `nonmonotonic-poll`: a poll went back, with an empty poll in between.
 * - `unassigned-poll`: a poll returned records of a key that its client was not assigned.
 */
export const pollOrder = ({ completions }: Observations, commits: Commits) => {
  const between: Array<AnomalyCase> = []
  const elsewhere: Array<AnomalyCase> = []
  /** Each client's last successful poll of each log, as far as Jepsen remembers it, and its position in each log. */
  const clients = new Map<number, { readonly polls: Map<Log, Completion>; readonly positions: Map<Log, Position> }>()
  for (const completion of completions) {
    const { f, process, type } = completion.operation
    const client = getOrInsert(clients, process, () => ({ polls: new Map(), positions: new Map() }))
    if (f === "assign") {
      clients.set(process, {
        polls: new Map([...client.polls].filter(([log]) => type === "fail" || completion.assigned.includes(log))),
        positions: type === "ok" ? assigned(completion, client.positions, commits) : client.positions
      })
    } else if ((f === "poll" || f === "txn") && type === "fail") {
      // The positions are unknown now: only the commit may have failed, after the client had moved on.
      for (const [log, { origin }] of client.positions) {
        client.positions.set(log, { next: Number.POSITIVE_INFINITY, since: "unknown", origin })
      }
    }
    for (const [log, placements] of completion.polls) {
      const previous = client.polls.get(log)
      const anomaly = previous && comparePolls(previous, completion, log)
      if (anomaly !== undefined) {
        between.push(anomaly)
      }
      if (type === "ok") {
        client.polls.set(log, completion)
        const other = advance(completion.operation, log, placements, client.positions)
        if (other !== undefined && other.type !== anomaly?.type) {
          elsewhere.push(other)
        }
      }
    }
  }
  return { between, elsewhere }
}

const comparePolls = (previous: Completion, next: Completion, log: Log): AnomalyCase | undefined => {
  const last = previous.polls.get(log)!.at(-1)
  const first = next.polls.get(log)!.at(0)
  const end = last && log.indexOf.get(last.message)
  const begin = first && log.indexOf.get(first.message)
  if (end === undefined || begin === undefined || begin - end === 1) {
    return undefined
  }
  const [before, after] = [previous.operation, next.operation]
  if (begin <= end) {
    const offsets = [`${last!.offset}`, `${first!.offset}`]
    return stepBack("nonmonotonic-poll", [before, after], [last!.message, first!.message], offsets)
  }
  const { messages, witness, ...skip } = skipped(log, end + 1, begin)
  return {
    type: "poll-skip",
    details: { key: log.key, delta: begin - end, skipped: skip.values, ops: [before.index, after.index] },
    about: messages,
    operations: [before, witness, after],
    describe: () => ({ kind: "poll-skip", ...clientOf(log, after), ...skip, after: "neighbour" })
  }
}

/**
 * A client's position in a log: the lowest offset that it may not have passed. A position that is derived from commits
 * is only a bound. `origin` is the assign or poll that set the position.
 */
interface Position {
  readonly next: Integer.Integer
  readonly since: "commit" | "beginning" | "poll" | "unknown"
  readonly origin: ClientOperation
  readonly commit?: ClientOperation | undefined
}

const assigned = (completion: Completion, before: ReadonlyMap<Log, Position>, commits: Commits): Map<Log, Position> => {
  const origin = completion.operation
  const committed = (log: Log): Position => {
    const highest = commits(log, origin.index)
    return { next: Integer.plus(highest.offset, 1), since: "commit", origin, commit: highest.operation }
  }
  const beginning: Position | undefined =
    origin["seek-to-beginning"] === true ? { next: 0, since: "beginning", origin } : undefined
  return new Map(completion.assigned.map((log) => [log, beginning ?? before.get(log) ?? committed(log)]))
}

/** Moves the client's position to the end of a poll, and reports a poll that did not begin at the position. */
const advance = (
  poll: ClientOperation,
  log: Log,
  placements: ReadonlyArray<Placement>,
  positions: Map<Log, Position>
): AnomalyCase | undefined => {
  const first = placements.find((placement) => placement.offset !== undefined)
  if (first === undefined) {
    // A client goes on to poll every log that a reply has named, even without records.
    getOrInsert(positions, log, (): Position => ({ next: Number.POSITIVE_INFINITY, since: "unknown", origin: poll }))
    return undefined
  }
  const position = positions.get(log)
  const client = clientOf(log, poll)
  const after = Integer.plus(highestOffset(placements, first.offset!), 1)
  const next = position?.since === "poll" ? Integer.max(position.next, after) : after
  positions.set(log, { next, since: "poll", origin: poll })
  if (position === undefined) {
    return { type: "unassigned-poll", operations: [poll], describe: () => ({ kind: "unassigned-poll", ...client }) }
  }
  const { commit, origin, since } = position
  const reached = `${Integer.plus(position.next, -1)}`
  const from = indexFrom(log, position.next)
  const to = indexFrom(log, first.offset!)
  if (from < to) {
    const { messages, witness, ...skip } = skipped(log, from, to)
    return {
      type: since === "commit" ? "commit-skip" : "poll-skip",
      about: messages,
      operations: [origin, ...(commit === undefined ? [] : [commit]), witness, poll],
      describe: () =>
        since === "commit"
          ? { kind: "commit-skip", ...client, ...skip, committed: position.next === 0 ? undefined : reached }
          : { kind: "poll-skip", ...client, ...skip, after: since === "beginning" ? since : "poll" }
    }
  }
  const rewound = { ...client, value: first.message.value, offset: `${first.offset}`, reached }
  return since === "poll" && first.offset! < position.next
    ? { type: "nonmonotonic-poll", operations: [origin, poll], describe: () => ({ kind: "rewound-poll", ...rewound }) }
    : undefined
}

/**
 * `hidden-records`: in the final phase, a client read a log from the beginning until a poll returned nothing, and
 * acknowledged records were still missing. Records that no client ever polled are `unseen` instead, and skipped records
 * are a `poll-skip`.
 *
 * Maelstrom only requires that some poll returned each acknowledged record. So it accepts a node that returns fewer
 * records than the other nodes.
 */
export function* hiddenRecords({ completions }: Observations, binding: ClientBinding): Iterable<AnomalyCase> {
  for (const ofClient of Map.groupBy(completions, ({ operation }) => operation.process).values()) {
    const start = ofClient.findLastIndex(({ operation: { f, type } }) => f === "assign" && type === "ok")
    // Clients only seek to the beginning at the end of a test.
    const isFinal = ofClient[start]?.operation["seek-to-beginning"] === true
    const polls = isFinal ? ofClient.slice(start).filter(({ operation }) => operation.f === "poll") : []
    const last = polls.at(-1)
    if (last?.operation.type !== "ok" || [...last.polls.values()].some((records) => records.length > 0)) {
      continue
    }
    const { invocation, operation: poll } = last
    for (const log of ofClient[start]!.assigned) {
      const highest = highestOffset(polls.flatMap((each) => each.polls.get(log) ?? []))
      const missing = log.byIndex
        .slice(indexFrom(log, Integer.plus(highest, 1)))
        .filter(({ acknowledged, reader }) => reader && acknowledged && acknowledged.index < invocation.index)
        // A record that also has a lower offset is a `duplicate`, and was returned at that offset.
        .filter(({ placements }) => placements.every(({ offset }) => offset! > highest))
      if (missing.length > 0) {
        const facts = { ...clientOf(log, poll), node: nodeName(poll, binding), values: valuesOf(missing) }
        const operations = [missing[0]!.acknowledged!, poll]
        yield {
          type: "hidden-records",
          about: missing,
          operations,
          describe: () => ({ kind: "hidden-records", ...facts })
        }
      }
    }
  }
}
