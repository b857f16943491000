/**
 * The messages of a proof as text for other tools: Mermaid (https://mermaid.js.org) for issues and documents, and
 * ShiViz (https://bestchai.bitbucket.io/shiviz/).
 */
import type { Evidence } from "../../explain/Evidence.ts"
import type { Transfer } from "../../record/Transfers.ts"
import { shortText } from "./PageData.ts"

export const sequenceDiagram = ({ life, message, messages }: Evidence): string => {
  const parties = new Set(messages.flatMap(({ message: { dest, src } }) => [src, dest]))
  return [
    "sequenceDiagram",
    ...[...parties].map((name) => `  participant ${name}`),
    ...messages.map(({ isInFlight, message: { body, dest, src }, received }) => {
      const arrow = isInFlight ? "--)" : received === undefined ? "-x" : "->>"
      return `  ${src}${arrow}${dest}: ${escaped(shortText(JSON.stringify(body)))}`
    }),
    ...(life === undefined ? [] : [`  Note over ${[...parties][0]}: ${escaped(`${message}`)}`])
  ].join("\n")
}

/** Removes the characters that end a line of Mermaid. */
const escaped = (text: string): string => text.replaceAll(/[;#]/g, " ")

/**
 * A log for ShiViz's default parser: a host with its vector clock on one line, and a send or a receive on the next. A
 * receive comes before a send at the same instant, because without latency a reply is sent when its request arrives.
 */
export const shivizLog = ({ messages }: Evidence): string => {
  const clocks = new Map<string, Clock>()
  const sent = new Map<Transfer, Clock>()
  const lines: Array<string> = []
  const tick = (host: string, text: string, received: Clock = new Map()): Clock => {
    const clock = new Map(clocks.get(host))
    for (const [other, count] of received) {
      clock.set(other, Math.max(count, clock.get(other) ?? 0))
    }
    clock.set(host, (clock.get(host) ?? 0) + 1)
    clocks.set(host, clock)
    lines.push(`${host} ${JSON.stringify(Object.fromEntries(clock))}`, text.trim())
    return clock
  }
  const receipts = messages
    .filter(({ received }) => received !== undefined)
    .toSorted((left, right) => left.received! - right.received! || left.message.id - right.message.id)
  const receiveUntil = (time: number) => {
    while (receipts.length > 0 && receipts[0]!.received! <= time && sent.has(receipts[0]!)) {
      const transfer = receipts.shift()!
      const { body, dest, src } = transfer.message
      tick(dest, `receive ${shortText(JSON.stringify(body))} from ${src}`, sent.get(transfer))
    }
  }
  for (const transfer of messages) {
    const { body, dest, src } = transfer.message
    receiveUntil(transfer.sent)
    const missed = transfer.isInFlight ? ", which was still in flight at the end" : ", which did not arrive"
    const fate = transfer.received === undefined ? missed : ""
    sent.set(transfer, tick(src, `send ${shortText(JSON.stringify(body))} to ${dest}${fate}`))
  }
  receiveUntil(Number.POSITIVE_INFINITY)
  return lines.join("\n")
}

/** A vector clock: for each host, the number of its events that happened before. */
type Clock = ReadonlyMap<string, number>
