/**
 * The anomalies of logs that make a run invalid, in this order: conflicting offsets, the order within an operation, the
 * order from one send to the next, messages that polls should not return, and messages that no poll returned.
 *
 * All follow `jepsen.tests.kafka`, with its names.
 */
import { append, getOrInsert } from "../../data/MultiMap.ts"
import type { ClientOperation } from "../../record/History.ts"
import * as Integer from "../../data/Integer.ts"
import { untyped } from "../../data/JsonValue.ts"
import { type AnomalyCase, clientOf, valuesOf } from "./AnomalyCase.ts"
import type { Log, Message, Observations } from "./Observations.ts"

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
    return Array.from(new Set(several.map(({ message }) => message)), (message): AnomalyCase => {
      const { placements } = message
      const offsets = placements.map(({ offset }) => offset!).toSorted(Integer.order)
      const sent = placements.find(({ witness }) => witness.f === "send")
      const record = recordOf(message)
      return {
        type: "duplicate",
        details: { ...record, count: offsets.length, offsets: offsets.map(Integer.toJson) },
        about: [message],
        operations: placements.slice(0, 2).map(({ witness }) => witness),
        describe: () => ({ kind: "duplicate", ...record, offsets: offsets.map(String), sent: sent && `${sent.offset}` })
      }
    })
  })

/**
 * `int-poll-skip`, `int-nonmonotonic-poll`, `int-send-skip` and `int-nonmonotonic-send`: the records that one operation
 * sends to a key, or polls from it, must follow the log one by one. An operation that leaves out records skips; an
 * operation that goes back or repeats a record is nonmonotonic.
 */
export function* internalOrder({ completions }: Observations, f: "poll" | "send"): Iterable<AnomalyCase> {
  for (const { operation, polls, sends } of completions) {
    for (const [log, placements] of f === "poll" ? polls : sends) {
      let before: number | undefined
      for (const [at, { message }] of placements.entries()) {
        const index = log.indexOf.get(message)
        if (before !== undefined && index !== undefined && index - before !== 1) {
          yield step(operation, f, [placements[at - 1]!.message, message], [before, index])
        }
        before = index
      }
    }
  }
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
 * `nonmonotonic-send`: each of a client's sends to a key must be later in the log than its previous send.
 *
 * Jepsen forgets a client's sends to a key when an assign leaves out that key, though an assign only concerns polls.
 * The cases that Jepsen finds are `within` assigns; cases with such an assign in between are `across` assigns.
 */
export const sendOrder = ({ completions }: Observations): Record<"within" | "across", ReadonlyArray<AnomalyCase>> => {
  const within: Array<AnomalyCase> = []
  const across: Array<AnomalyCase> = []
  const lastSends = new Map<number, Map<Log, { operation: ClientOperation; message: Message; unassigned: boolean }>>()
  for (const { assigned, operation, sends } of completions.filter(({ operation }) => operation.type !== "fail")) {
    const last = getOrInsert(lastSends, operation.process, () => new Map())
    for (const [log, send] of operation.f === "assign" ? last : []) {
      send.unassigned ||= !assigned.includes(log)
    }
    for (const [log, placements] of sends) {
      const previous = last.get(log)
      const to = placements[0]!.message
      if (previous !== undefined && log.indexOf.get(to)! <= log.indexOf.get(previous.message)!) {
        const cases = previous.unassigned ? across : within
        cases.push(stepBack("nonmonotonic-send", [previous.operation, operation], [previous.message, to]))
      }
      last.set(log, { operation, message: placements.at(-1)!.message, unassigned: false })
    }
  }
  return { within, across }
}

/** An operation that began at or before the last record of its client's previous operation. */
export const stepBack = (
  type: "nonmonotonic-poll" | "nonmonotonic-send",
  operations: readonly [previous: ClientOperation, next: ClientOperation],
  about: readonly [from: Message, to: Message],
  offsets?: ReadonlyArray<string>
): AnomalyCase => {
  const [{ log }] = about
  const delta = log.indexOf.get(about[1])! - log.indexOf.get(about[0])!
  return {
    type,
    details: { key: log.key, values: valuesOf(about), delta, ops: operations.map(({ index }) => index) },
    about,
    operations,
    describe: () => ({
      kind: type,
      ...clientOf(log, operations[1]),
      from: about[0].value,
      to: about[1].value,
      ...(offsets && { offsets })
    })
  }
}

/**
 * The messages from index `from` up to, but not including, index `to`. The range must not be empty. `witness` sent or
 * polled the first message, which proves that they exist.
 */
export const skipped = ({ byIndex, offsets, placements }: Log, from: number, to: number) => ({
  messages: byIndex.slice(from, to),
  values: valuesOf(byIndex.slice(from, to)),
  offsets: offsets.slice(from, to).map(String),
  witness: placements[from]![0]!.witness
})

/**
 * `G1a`, `garbage-read`, `precommitted-read` and `G1c-realtime`: messages that polls should not return.
 *
 * `G1c-realtime` is a cycle of dependencies. Sends and polls are single micro-operations here, so such a cycle can only
 * come from a poll that ended before the send of its message began. Pairs whose spans overlap belong to one cycle, as
 * Elle counts strongly connected components.
 */
export function* wrongReads({ completions }: Observations): Iterable<AnomalyCase> {
  let cycleEnd = -1
  for (const { operation, polls, sends } of completions) {
    for (const [log, placements] of polls) {
      const own = sends.get(log)
      for (const { message } of placements) {
        const { aborted, attempt, value } = message
        if (attempt === undefined) {
          yield {
            type: "garbage-read",
            details: { key: log.key, value, reader: operation.index },
            about: [message],
            operations: [operation],
            describe: () => ({ kind: "garbage-record", ...clientOf(log, operation), value, alike: lookalike(message) })
          }
        } else if (operation.type === "ok" && aborted !== undefined) {
          yield misread("G1a", operation, message, [aborted, operation])
        }
        if (operation.type === "ok" && attempt !== undefined && attempt.index > operation.index) {
          yield* operation.index >= cycleEnd ? [misread("G1c-realtime", operation, message, [operation, attempt])] : []
          cycleEnd = Math.max(cycleEnd, attempt.index)
        }
        if (own?.some((sent) => sent.message === message)) {
          yield {
            type: "precommitted-read",
            details: { key: log.key, value, op: operation.index },
            about: [message],
            operations: [operation],
            describe: () => ({ kind: "precommitted-read", ...clientOf(log, operation), value })
          }
        }
      }
    }
  }
}

/** The value that a client did send and that only differs in its JSON type, as `5` for `"5"`. */
const lookalike = ({ log, value }: Message): unknown =>
  [...log.messages.values()].find((other) => other.attempt !== undefined && untyped(other.value) === untyped(value))
    ?.value

const recordOf = ({ log, value }: Message) => ({ key: log.key, value })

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
export function* lostWrites({ logs }: Observations): Iterable<AnomalyCase> {
  for (const log of [...logs.values()].filter(({ seen }) => seen.some(({ message }) => isUnseen(message)))) {
    const indexes = new Map<Message, Array<number>>()
    log.placements.forEach((some, index) => some.forEach(({ message }) => append(indexes, message, index)))
    const read = [...indexes].filter(([{ reader }]) => reader !== undefined)
    const bound = read.at(-1)?.[1][0] ?? -1
    const furthest = read.find(([, [first]]) => first === bound)?.[0].reader
    for (const [message, at] of indexes) {
      if (furthest !== undefined && at.at(-1)! <= bound && isUnseen(message)) {
        const writer = message.acknowledged!
        const witnesses = { "max-read-index": bound, writer: writer.index, "max-read": furthest.index }
        yield {
          type: "lost-write",
          details: { ...recordOf(message), index: at[0]!, ...witnesses },
          about: [message],
          operations: [writer, furthest],
          describe: () => ({ kind: "lost-record", ...recordOf(message), entry: furthest.index })
        }
      }
    }
  }
}

/**
 * `unseen`: an acknowledged message that no successful poll returned. The last poll of its log belongs to the proof if
 * it began after the acknowledgement, which shows that a client looked for the message.
 */
export const unseen = ({ logs }: Observations): ReadonlyArray<AnomalyCase> => {
  const missing = [...logs.values()].flatMap(({ messages }) => [...messages.values()].filter(isUnseen))
  return missing.map((message): AnomalyCase => {
    const { acknowledged, log, value } = message
    const poll = log.lastPoll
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
