/**
 * The anomalies of logs that make a run invalid, in this order: conflicting offsets, the order within an operation, the
 * order from one send to the next, messages that polls should not return, and messages that no poll returned.
 *
 * All follow `jepsen.tests.kafka`, with its names.
 */
import { getOrInsert } from "../../collections/MultiMap.ts"
import type { ClientOperation } from "../../history/History.ts"
import * as Integer from "../../json/Integer.ts"
import { untyped } from "../../json/JsonValue.ts"
import { type AnomalyCase, clientOf, valuesOf } from "./AnomalyCase.ts"
import type { Completion, Log, Message, Observations } from "./Observations.ts"

/** `inconsistent-offsets`: several messages at one offset. */
export const inconsistentOffsets = ({ logs }: Observations): ReadonlyArray<AnomalyCase> =>
  [...logs.values()].flatMap((log) =>
    [...log.placements.entries()]
      .filter(([, placements]) => placements.length > 1)
      .map(([index, placements]): AnomalyCase => {
        const about = placements.map(({ message }) => message)
        const offset = log.offsets[index]!
        return {
          type: "inconsistent-offsets",
          details: { key: log.key, offset: Integer.toJson(offset), index, values: valuesOf(about) },
          about,
          operations: placements.slice(0, 2).map(({ witness }) => witness),
          describe: () => ({ kind: "inconsistent-offsets", key: log.key, offset: `${offset}`, values: valuesOf(about) })
        }
      })
  )

/** `duplicate`: one message at several offsets. */
export const duplicates = ({ logs }: Observations): ReadonlyArray<AnomalyCase> =>
  [...logs.values()].flatMap((log) => {
    const several = log.seen.filter(({ message }) => message.placements.length > 1)
    return [...Map.groupBy(several, ({ message }) => message)]
      .filter(([, placements]) => placements.length > 1)
      .map(([message, placements]): AnomalyCase => {
        const offsets = placements.map(({ offset }) => offset!).toSorted(Integer.order)
        const sent = placements.find(({ witness }) => witness.f === "send")
        return {
          type: "duplicate",
          details: { ...recordOf(message), count: offsets.length, offsets: offsets.map(Integer.toJson) },
          about: [message],
          operations: placements.slice(0, 2).map(({ witness }) => witness),
          describe: () => ({
            kind: "duplicate",
            ...recordOf(message),
            offsets: offsets.map(String),
            sent: sent && `${sent.offset}`
          })
        }
      })
  })

/**
 * `int-poll-skip`, `int-nonmonotonic-poll`, `int-send-skip` and `int-nonmonotonic-send`: the records that one operation
 * sends to a key, or polls from it, must follow the log one by one. An operation that leaves out records skips; one
 * that goes back or repeats a record is nonmonotonic.
 */
export const internalOrder = ({ completions }: Observations): ReadonlyArray<AnomalyCase> =>
  completions.flatMap(({ operation, polls, sends }) => [
    ...stepsIn(operation, "poll", polls),
    ...stepsIn(operation, "send", sends)
  ])

const stepsIn = (
  operation: ClientOperation,
  f: "poll" | "send",
  records: Completion["polls"]
): ReadonlyArray<AnomalyCase> => {
  const anomalies: Array<AnomalyCase> = []
  for (const [log, placements] of records) {
    let before: number | undefined
    for (const [at, { message }] of placements.entries()) {
      const index = log.indexOf.get(message)
      if (before !== undefined && index !== undefined && index - before !== 1) {
        anomalies.push(step(operation, f, [placements[at - 1]!.message, message], [before, index]))
      }
      before = index
    }
  }
  return anomalies
}

/** A step that is not to the next record of the log. */
const step = (
  operation: ClientOperation,
  f: "poll" | "send",
  about: readonly [first: Message, second: Message],
  [from, to]: readonly [from: number, to: number]
): AnomalyCase => {
  const [{ log }] = about
  const details = { key: log.key, values: valuesOf(about), delta: to - from }
  const facts = { ...clientOf(log, operation), from: about[0].value, to: about[1].value }
  if (to <= from) {
    return {
      type: `int-nonmonotonic-${f}` as const,
      details: { ...details, op: operation.index },
      about,
      operations: [operation],
      describe: () => ({ kind: `int-nonmonotonic-${f}`, ...facts, isRepeated: to === from })
    }
  }
  const { messages, witness, ...skip } = skipped(log, from + 1, to)
  return {
    type: `int-${f}-skip` as const,
    details: { ...details, skipped: skip.values, op: operation.index },
    about: messages,
    operations: [operation, witness],
    describe: () => ({ kind: `int-${f}-skip`, ...facts, ...skip, hasSeveralOffsets: messages.includes(about[1]) })
  }
}

/**
 * `nonmonotonic-send`: each of a client's sends to a key must be later in the log than the one before.
 *
 * Jepsen forgets a client's sends to a key when an assign leaves out that key, though an assign only concerns polls.
 * The cases that Jepsen finds are `within` assigns; those with an assign without the key in between are `across`
 * assigns.
 */
export const sendOrder = ({
  completions
}: Observations): { readonly within: ReadonlyArray<AnomalyCase>; readonly across: ReadonlyArray<AnomalyCase> } => {
  const within: Array<AnomalyCase> = []
  const across: Array<AnomalyCase> = []
  const lastSends = new Map<number, Map<Log, LastSend>>()
  for (const { assigned, operation, sends } of completions) {
    if (operation.type === "fail") {
      continue
    }
    const last = getOrInsert(lastSends, operation.process, () => new Map<Log, LastSend>())
    for (const [log, send] of operation.f === "assign" ? last : []) {
      send.unassigned ||= !assigned.includes(log)
    }
    for (const [log, placements] of sends) {
      const previous = last.get(log)
      const [from, to] = [previous?.message, placements[0]!.message]
      if (previous !== undefined && from !== undefined && log.indexOf.get(to)! <= log.indexOf.get(from)!) {
        const cases = previous.unassigned ? across : within
        cases.push(stepBack("nonmonotonic-send", [previous.operation, operation], [from, to]))
      }
      last.set(log, { operation, message: placements.at(-1)!.message, unassigned: false })
    }
  }
  return { within, across }
}

interface LastSend {
  readonly operation: ClientOperation
  readonly message: Message
  unassigned: boolean
}

/** An operation that did not go on behind the end of its client's previous one. */
export const stepBack = (
  type: "nonmonotonic-poll" | "nonmonotonic-send",
  operations: readonly [previous: ClientOperation, next: ClientOperation],
  about: readonly [from: Message, to: Message]
): AnomalyCase => {
  const [{ log }] = about
  const [from, to] = about.map((message) => log.indexOf.get(message)!)
  return {
    type,
    details: {
      key: log.key,
      values: valuesOf(about),
      delta: to! - from!,
      ops: operations.map(({ index }) => index)
    },
    about,
    operations,
    describe: () => ({ kind: type, ...clientOf(log, operations[1]), from: about[0].value, to: about[1].value })
  }
}

/**
 * The messages from index `from` up to, but not including, index `to`. There must be at least one. `witness` sent or
 * polled the first of them, which proves that they exist.
 */
export const skipped = ({ byIndex, offsets, placements }: Log, from: number, to: number) => ({
  messages: byIndex.slice(from, to),
  values: valuesOf(byIndex.slice(from, to)),
  offsets: offsets.slice(from, to).map(String),
  witness: placements[from]![0]!.witness
})

/** `G1a`, `garbage-read` and `precommitted-read`: messages that polls should not return. */
export const wrongReads = ({ completions }: Observations): ReadonlyArray<AnomalyCase> => {
  const anomalies: Array<AnomalyCase> = []
  for (const { operation, polls, sends } of completions) {
    for (const [log, placements] of polls) {
      const own = sends.get(log)
      for (const { message } of placements) {
        if (message.attempt === undefined) {
          anomalies.push({
            type: "garbage-read",
            details: { key: log.key, value: message.value, reader: operation.index },
            about: [message],
            operations: [operation],
            describe: () => ({
              kind: "garbage-record",
              ...clientOf(log, operation),
              value: message.value,
              alike: lookalike(message)
            })
          })
        } else if (operation.type === "ok" && message.aborted !== undefined) {
          anomalies.push(misread("G1a", operation, message, [message.aborted, operation]))
        }
        if (own?.some((sent) => sent.message === message)) {
          anomalies.push({
            type: "precommitted-read",
            details: { key: log.key, value: message.value, op: operation.index },
            about: [message],
            operations: [operation],
            describe: () => ({ kind: "precommitted-read", ...clientOf(log, operation), value: message.value })
          })
        }
      }
    }
  }
  return anomalies
}

/** The value that a client did send and that only differs in its JSON type, as `5` for `"5"`. */
const lookalike = ({ log, value }: Message): unknown =>
  [...log.messages.values()].find((other) => other.attempt !== undefined && untyped(other.value) === untyped(value))
    ?.value

const recordOf = ({ log, value }: Message) => ({ key: log.key, value })

/**
 * `G1c-realtime`: a cycle of dependencies. Sends and polls are single micro-operations here, so such a cycle can only
 * come from a poll that ended before the send of its message began. Pairs whose spans overlap belong to one cycle, as
 * Elle counts strongly connected components.
 */
export const futureReads = ({ completions }: Observations): ReadonlyArray<AnomalyCase> => {
  const anomalies: Array<AnomalyCase> = []
  let end = -1
  for (const { operation, polls } of completions) {
    for (const placements of operation.type === "ok" ? polls.values() : []) {
      for (const { message } of placements) {
        const { attempt } = message
        if (attempt !== undefined && attempt.index > operation.index) {
          if (operation.index >= end) {
            anomalies.push(misread("G1c-realtime", operation, message, [operation, attempt]))
          }
          end = Math.max(end, attempt.index)
        }
      }
    }
  }
  return anomalies
}

const misread = (
  type: "G1a" | "G1c-realtime",
  reader: ClientOperation,
  message: Message,
  operations: ReadonlyArray<ClientOperation>
): AnomalyCase => ({
  type,
  details: { ...recordOf(message), writer: message.writer?.index ?? null, reader: reader.index },
  about: [message],
  operations,
  describe: () => ({
    kind: type === "G1a" ? "aborted-record" : "future-record",
    ...clientOf(message.log, reader),
    value: message.value
  })
})

/**
 * `lost-write`: an acknowledged message was never polled, though a later message of the log was.
 *
 * A message may have several offsets. To be safe, the furthest message read counts with its first index, and a message
 * that should have been read counts with its last.
 */
export const lostWrites = ({ logs }: Observations): ReadonlyArray<AnomalyCase> => {
  const anomalies: Array<AnomalyCase> = []
  for (const log of logs.values()) {
    if (!log.seen.some(({ message }) => isUnseen(message))) {
      continue
    }
    const { first, last } = firstAndLastIndexes(log)
    let bound = -1
    let furthest: ClientOperation | undefined
    for (const [{ reader }, index] of first) {
      if (reader !== undefined && index > bound) {
        bound = index
        furthest = reader
      }
    }
    for (const [message, index] of last) {
      if (furthest !== undefined && index <= bound && isUnseen(message)) {
        const writer = message.acknowledged!
        anomalies.push({
          type: "lost-write",
          details: {
            ...recordOf(message),
            index: first.get(message)!,
            "max-read-index": bound,
            writer: writer.index,
            "max-read": furthest.index
          },
          about: [message],
          operations: [writer, furthest],
          describe: () => ({ kind: "lost-record", ...recordOf(message), entry: furthest.index })
        })
      }
    }
  }
  return anomalies
}

const firstAndLastIndexes = (log: Log) => {
  const first = new Map<Message, number>()
  const last = new Map<Message, number>()
  for (const [index, placements] of log.placements.entries()) {
    for (const { message } of placements) {
      getOrInsert(first, message, () => index)
      last.set(message, index)
    }
  }
  return { first, last }
}

/**
 * `unseen`: an acknowledged message that no successful poll returned. The last poll of its log belongs to the proof if
 * it began after the acknowledgement, which shows that a client looked for the message.
 */
export const unseen = ({ completions, logs }: Observations): ReadonlyArray<AnomalyCase> => {
  const missing = [...logs.values()].flatMap(({ messages }) => [...messages.values()].filter(isUnseen))
  const lastPolls = new Map<Log, ClientOperation>()
  for (const { operation, polls } of missing.length === 0 ? [] : completions) {
    for (const log of operation.type === "ok" ? polls.keys() : []) {
      lastPolls.set(log, operation)
    }
  }
  return missing.map((message): AnomalyCase => {
    const { acknowledged, log, value } = message
    const poll = lastPolls.get(log)
    return {
      type: "unseen",
      details: { key: log.key, value },
      about: [message],
      operations: [acknowledged!, ...(poll !== undefined && poll.index > acknowledged!.index ? [poll] : [])],
      describe: () => ({ kind: "unseen", key: log.key, value })
    }
  })
}

const isUnseen = ({ acknowledged, reader }: Message): boolean => acknowledged !== undefined && reader === undefined
