/**
 * What each node shows in the end. After faults are healed, a client of every node polls all logs from the beginning,
 * until it has every known record or the time is up.
 *
 * Maelstrom only requires that some poll returned each acknowledged record. So it accepts a node that shows less than
 * the others.
 */
import { type ClientBinding, type ClientOperation, nodeName } from "../../history/History.ts"
import * as Integer from "../../json/Integer.ts"
import { type AnomalyCase, clientOf, valuesOf } from "./AnomalyCase.ts"
import { type Completion, highestOffset, indexFrom, type Log, type Message, type Observations } from "./Observations.ts"

/**
 * `hidden-records`: a client read a log from the beginning until a poll returned nothing, and acknowledged records were
 * still missing. Records that no client ever polled are `unseen` instead, and skipped ones a `poll-skip`.
 */
export const hiddenRecords = ({ completions }: Observations, binding: ClientBinding): ReadonlyArray<AnomalyCase> =>
  [...Map.groupBy(completions, ({ operation }) => operation.process).values()].flatMap((ofClient) => {
    const start = ofClient.findLastIndex(({ operation: { f, type } }) => f === "assign" && type === "ok")
    const assign = ofClient[start]
    // Clients only seek to the beginning at the end of a test.
    const isFinal = assign?.operation["seek-to-beginning"] === true
    const polls = isFinal ? ofClient.slice(start).filter(({ operation }) => operation.f === "poll") : []
    const last = polls.at(-1)
    const isAtEnd = last?.operation.type === "ok" && [...last.polls.values()].every((records) => records.length === 0)
    return assign === undefined || !isAtEnd
      ? []
      : assign.assigned.flatMap((log) => {
          const records = polls.flatMap((poll) => poll.polls.get(log) ?? [])
          return hidden(log, highestOffset(records), last, binding)
        })
  })

const hidden = (
  log: Log,
  highest: Integer.Integer,
  { invocation, operation: poll }: Completion,
  binding: ClientBinding
): ReadonlyArray<AnomalyCase> => {
  const isKnown = (write: ClientOperation | undefined) => write !== undefined && write.index < invocation.index
  // A record that also has a lower offset is a `duplicate`, and was shown there.
  const isShown = ({ placements }: Message) =>
    placements.some(({ offset }) => offset !== undefined && offset <= highest)
  const missing = log.byIndex
    .slice(indexFrom(log, Integer.plus(highest, 1)))
    .filter((message) => isKnown(message.acknowledged) && message.reader !== undefined && !isShown(message))
  const [first] = missing
  return first === undefined
    ? []
    : [
        {
          type: "hidden-records",
          about: missing,
          operations: [first.acknowledged!, poll],
          describe: () => ({
            kind: "hidden-records",
            ...clientOf(log, poll),
            node: nodeName(poll, binding),
            values: valuesOf(missing)
          })
        }
      ]
}
