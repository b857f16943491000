/** Finds the `Troubles` of a run in its logs and its messages. */
import { Probe } from "../../src/services/node/Probe.ts"
import { truncate } from "../data/DisplayText.ts"
import { fatalToThread } from "../data/Exceptions.ts"
import * as LibraryLog from "../data/LibraryLog.ts"
import { list } from "../data/list.ts"
import { phrases } from "../data/Troubles.ts"
import { isClient } from "../record/isClient.ts"
import { type JournalEntry, SentMessage } from "../record/Journal.ts"
import * as Trace from "../record/Trace.ts"
import * as Services from "../world/stores/Services.ts"
import type { TestRecord } from "./TestProgram.ts"

type Source = Trace.Source & Pick<TestRecord, "logs" | "storedLogs" | "refusal">

/** The remarks on what went wrong in the nodes of a run. */
export const onNodes = (record: Source): ReadonlyArray<string> => {
  const logs = record.storedLogs ?? record.logs
  return [...LibraryLog.remarks(logs), ...deadThread(record, logs), ...missingHandlers(record, logs)]
}

/** The remarks on what a valid run has not tried. */
export const onUntried = (record: Source): ReadonlyArray<string> => [
  ...noArrival(record),
  ...(record.refusal?.remark === undefined ? [] : [record.refusal.remark])
]

/** A remark on the first node that lost a thread. A log has no times, so the exception is not called a cause. */
const deadThread = (record: Source, logs: TestRecord["logs"]): ReadonlyArray<string> =>
  Object.entries(logs)
    .flatMap(([node, log]) => {
      let isSilent: boolean | undefined
      const exception = fatalToThread(log, () => (isSilent ??= hasUnanswered(record, node)))
      return exception === undefined ? [] : `${phrases.deadThread} ${node} logged: ${truncate(exception, 400)}`
    })
    .slice(0, 1)

/** Whether a node has received more requests from clients than it has sent them replies. */
const hasUnanswered = ({ journal = [] }: Source, node: string): boolean =>
  journal.filter(({ event, message }) => event === "recv" && message.dest === node && isClient(message.src)).length >
  journal.filter(({ event, message }) => event === "send" && message.src === node && isClient(message.dest)).length

/** A one-way message gets no reply, so only the log of its receiver shows the refusal. */
const missingHandlers = (record: Source, logs: TestRecord["logs"]): ReadonlyArray<string> => {
  const logged = new Set(Object.values(logs).flatMap(LibraryLog.unhandledTypes))
  const isFromPeer = (type: string): boolean =>
    (record.journal ?? []).some((entry) => isBetweenNodes(entry) && Trace.bodyOf(entry).type === type)
  return [...new Set([...unhandledCalls(record), ...[...logged].slice(0, maxTypes).filter(isFromPeer)])]
    .filter((type) => type !== Probe.type)
    .slice(0, maxTypes)
    .map((type) => `${phrases.missingHandler}${truncate(type, 100)}, which a peer sent.`)
}

/** A program may compute the types of its messages, and so have thousands. */
const maxTypes = 5

/**
 * The types of the calls between nodes that got error 10. A handler may pass on that error from a call of its own, so
 * the error's text has to name the type.
 */
const unhandledCalls = (record: Source): ReadonlyArray<string> => {
  const refusals = (record.journal ?? []).filter(isNotSupported)
  const trace = refusals.length === 0 ? undefined : Trace.make(record)
  return refusals.flatMap((refusal) => {
    const request = trace!.requestOf(trace!.byId(refusal.message.id)!)
    const type = request === undefined ? "" : Trace.bodyOf(request).type
    const words = Trace.bodyOf(refusal).error!.text.split(/[\s"'`]+/)
    return type !== "" && words.includes(type) ? type : []
  })
}

/** A run may have millions of messages, so only a short body with the word `error` is parsed. */
const isNotSupported = (entry: JournalEntry): boolean =>
  entry.event === "send" &&
  Trace.isShort(entry) &&
  (!(entry.message instanceof SentMessage) || entry.message.text.includes('"error"')) &&
  isBetweenNodes(entry) &&
  Trace.bodyOf(entry).error?.code === notSupported

const notSupported = 10

/** Messages that were all still under way at the end of a run get no remark. */
const noArrival = (record: Source): ReadonlyArray<string> => {
  const { journal = [] } = record
  if (journal.some((entry) => entry.event === "recv" && isBetweenNodes(entry)) || !journal.some(isBetweenNodes)) {
    return []
  }
  const { fateOf, messages } = Trace.make(record)
  const sent = messages.filter(isBetweenNodes)
  const types = [...new Set(sent.map((each) => truncate(Trace.bodyOf(each).name, 100)))].slice(0, maxTypes)
  return sent.some((each) => fateOf(each).kind === "lost")
    ? [
        `No message${phrases.noArrival} (0 of ${sent.length}), so this run has not tested how a node handles ` +
          `${list(types)}. A longer test or fewer faults would let the nodes meet.`
      ]
    : []
}

const isBetweenNodes = ({ message: { dest, src } }: Pick<Trace.Traced, "message">): boolean =>
  src !== dest && isNode(src) && isNode(dest)

const isNode = (name: string): boolean => !isClient(name) && !stores.has(name)

const stores: ReadonlySet<string> = new Set(Services.names)
