/** Follows every client through the logs that it polls, and finds where a poll did not continue as it should. */
import { getOrInsert } from "../../collections/MultiMap.ts"
import type { ClientOperation } from "../../history/History.ts"
import * as Integer from "../../json/Integer.ts"
import { type AnomalyCase, clientOf } from "./AnomalyCase.ts"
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
 * removed the key. What it finds is `between` polls. Nodes can hide records where it does not look, so the cases
 * `elsewhere` come from each client's position, across assigns and empty polls. A client that is assigned a key anew
 * continues at the committed offset, a client that seeks to the beginning at the first record, and any other where its
 * last poll of the key ended:
 *
 * - `commit-skip`: after an assign, the first poll of a key skipped records by beginning beyond every offset that any
 *   client could have committed.
 * - `poll-skip`: a poll skipped records after an empty poll, or after a seek to the beginning.
 * - `nonmonotonic-poll`: a poll went back, with an empty poll in between.
 * - `unassigned-poll`: a poll returned records of a key that its client was not assigned.
 */
export const pollOrder = (
  { completions }: Observations,
  commits: Commits
): { readonly between: ReadonlyArray<AnomalyCase>; readonly elsewhere: ReadonlyArray<AnomalyCase> } => {
  const between: Array<AnomalyCase> = []
  const elsewhere: Array<AnomalyCase> = []
  const clients = new Map<number, Client>()
  for (const completion of completions) {
    const { f, process, type } = completion.operation
    const client = getOrInsert(clients, process, () => ({ polls: new Map(), positions: new Map() }))
    if (f === "assign") {
      clients.set(process, {
        polls: type === "fail" ? client.polls : only(client.polls, completion.assigned),
        positions: type === "ok" ? assigned(completion, client.positions, commits) : client.positions
      })
    } else if ((f === "poll" || f === "txn") && type === "fail") {
      forget(client.positions)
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

/** The last successful poll of each log, as far as Jepsen remembers it, and the client's position in each log. */
interface Client {
  readonly polls: Map<Log, Completion>
  readonly positions: Map<Log, Position>
}

const only = (polls: ReadonlyMap<Log, Completion>, kept: ReadonlyArray<Log>): Map<Log, Completion> =>
  new Map([...polls].filter(([log]) => kept.includes(log)))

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
    return stepBack("nonmonotonic-poll", [before, after], [last!.message, first!.message])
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
 * A client's position in a log: the lowest offset that it may not have passed. If it comes from commits, it is only a
 * bound. `origin` is the assign or the poll that it comes from.
 */
interface Position {
  readonly next: Integer.Integer
  readonly since: "commit" | "beginning" | "poll" | "unknown"
  readonly origin: ClientOperation
  readonly commit?: ClientOperation | undefined
}

const assigned = (completion: Completion, before: ReadonlyMap<Log, Position>, commits: Commits): Map<Log, Position> => {
  const origin = completion.operation
  const positions = new Map<Log, Position>()
  for (const log of completion.assigned) {
    const held = before.get(log)
    if (origin["seek-to-beginning"] === true) {
      positions.set(log, { next: 0, since: "beginning", origin })
    } else if (held !== undefined) {
      positions.set(log, held)
    } else {
      const highest = commits(log, origin.index)
      positions.set(log, { next: Integer.plus(highest.offset, 1), since: "commit", origin, commit: highest.operation })
    }
  }
  return positions
}

/** After a failed poll the position is unknown: only the commit may have failed, after the client had moved on. */
const forget = (positions: Map<Log, Position>): void => {
  for (const [log, { origin }] of positions) {
    positions.set(log, { next: Number.POSITIVE_INFINITY, since: "unknown", origin })
  }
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
  return since !== "poll" || first.offset! >= position.next
    ? undefined
    : {
        type: "nonmonotonic-poll",
        operations: [origin, poll],
        describe: () => ({
          kind: "rewound-poll",
          ...client,
          value: first.message.value,
          offset: `${first.offset}`,
          reached
        })
      }
}
