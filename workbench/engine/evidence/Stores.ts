/**
 * Follows the keys of stores through a run: which write undid which, and which read returned an old value.
 *
 * A store answers when a request arrives, so its replies are in the order of its changes. Only a simulated store can
 * report that it acknowledged a write without applying it to its newest state.
 */
import type { Body } from "../../../src/protocol/Message.ts"
import { append } from "../collections/MultiMap.ts"
import type { Call } from "../history/History.ts"
import { canonical } from "../json/JsonValue.ts"
import type { Reason, Run } from "./Run.ts"
import { isBetweenServers, type RawTransfer } from "./Transfers.ts"

/** A read of a key or a write that succeeded, with its value. The value is undefined if the key did not exist. */
interface Access {
  readonly asked: RawTransfer
  readonly answer: RawTransfer
  readonly key: string
  readonly value: unknown
}

/** A reason with the amount that a number lost by it. */
interface Loss extends Reason {
  readonly lost: number
}

/**
 * - `writes`: each with the amount by which its sender meant to change a number.
 * - `overwrites`: writes that replaced a value which their sender had not seen, or had replaced itself. One `isSeen` if
 *   it was still the latest when a node read the key, or at the end.
 * - `stale`: reads of an old value.
 */
export const follow = ({ transfers, unapplied }: Run) => {
  const writes: Array<Access & { readonly by: number }> = []
  const overwrites: Array<Loss & { readonly key: string; isSeen: boolean }> = []
  const stale: Array<Loss & Access> = []
  /** For each key: its last write, the first of the writes that gave it this value, and what the last write undid. */
  const contents = new Map<
    string,
    { last: Access; since: Access; overwrite: (typeof overwrites)[number] | undefined }
  >()
  const known = new Map<string, Array<Access>>()
  for (const access of accesses(transfers).filter(({ asked }) => !unapplied?.has(asked.message.id))) {
    const { answer, asked, key, value } = access
    const { body, dest: store, src: node } = asked.message
    const place = `${store} ${key}`
    const content = contents.get(place)
    const isSame = content !== undefined && canonical(content.last.value) === canonical(value)
    if (body.type !== "read") {
      const before = known
        .get(`${node} ${place}`)
        ?.findLast(({ answer }) => (answer.received ?? Infinity) <= asked.sent)
      const undone = body.type === "write" && content !== undefined ? undo(content.last, access, before) : undefined
      const overwrite = undone && { ...undone, key, isSeen: false }
      overwrites.push(...(overwrite ? [overwrite] : []))
      contents.set(place, { last: access, since: isSame ? content.since : access, overwrite })
      writes.push({ ...access, by: Number(value) - Number(body.type === "cas" ? body["from"] : (before?.value ?? 0)) })
    } else if (content !== undefined && !isSame) {
      const { since } = content
      stale.push({
        ...access,
        cause: {
          kind: "stale-read",
          store,
          key,
          node,
          value: value === undefined ? "none" : canonical(value),
          newer: writeOf(since)
        },
        messages: [since.asked, asked, answer],
        explainsAll: true,
        lost: Number(since.value) - Number(value ?? 0)
      })
    } else if (content?.overwrite !== undefined) {
      content.overwrite.isSeen = true
    }
    append(known, `${node} ${place}`, access)
  }
  for (const { overwrite } of contents.values()) {
    if (overwrite !== undefined) {
      overwrite.isSeen = true
    }
  }
  return { writes, overwrites, stale }
}

/** A write during one of these operations that undid a write during another, to a key that is named after a log. */
export const race = (run: Run, log: string, calls: ReadonlyArray<Call>): Reason | undefined => {
  const during = new Set(calls.flatMap(run.exchange))
  return follow(run).overwrites.find(
    ({ key, messages }) => key.split(/[\W_]+/).includes(log) && messages.slice(-2).every((write) => during.has(write))
  )
}

/** A write without a value that replaced the last write with it. `carriers` are the messages that have the value. */
export const erased = (run: Run, carriers: ReadonlyArray<RawTransfer>): Reason | undefined => {
  const last = carriers.findLast(({ message, received }) => message.dest.endsWith("-kv") && received !== undefined)
  return (
    last &&
    follow(run).overwrites.find(({ messages }) => messages.at(-2) === last && !carriers.includes(messages.at(-1)!))
  )
}

const accesses = (transfers: ReadonlyArray<RawTransfer>): ReadonlyArray<Access> => {
  const requests = new Map<string, Array<RawTransfer>>()
  return transfers.filter(isBetweenServers).flatMap((transfer) => {
    const { dest, src } = transfer.message
    if (dest.endsWith("-kv")) {
      append(requests, `${src} ${dest} ${JSON.stringify(transfer.message.body.msg_id)}`, transfer)
    }
    const body = src.endsWith("-kv") ? transfer.message.body : undefined
    const asked = requests
      .get(`${dest} ${src} ${JSON.stringify(body?.in_reply_to)}`)
      ?.find(({ received }) => received === transfer.sent)
    if (asked === undefined || body === undefined || (body.type === "error" && !isMissingKey(asked, body))) {
      return []
    }
    const request = asked.message.body
    const value = request.type === "read" ? body["value"] : request.type === "write" ? request["value"] : request["to"]
    return { asked, answer: transfer, key: canonical(request["key"]), value }
  })
}

const isMissingKey = (asked: RawTransfer, answer: Body): boolean =>
  asked.message.body.type === "read" && answer["code"] === 20

/** What a write undid, given the last access from which its sender knew the key. */
const undo = (last: Access, write: Access, known: Access | undefined): Loss | undefined => {
  const [first, second] = [writeOf(last), writeOf(write)]
  const place = { store: write.asked.message.dest, key: write.key }
  const messages = [last.asked, write.asked]
  if (first.node === second.node) {
    const cause = { kind: "overtaken-write", ...place, older: second, newer: first } as const
    const isLate = second.sent < first.sent && first.value !== second.value
    return isLate ? { cause, messages, explainsAll: true, lost: Number(last.value) - Number(write.value) } : undefined
  }
  return canonical(known?.value) === first.value
    ? undefined
    : {
        cause: { kind: "blind-write", ...place, older: first, newer: second },
        messages: [...(known === undefined ? [] : [known.answer]), ...messages],
        explainsAll: true,
        lost: Number(last.value) - Number(known?.value ?? 0)
      }
}

const writeOf = ({ asked: { message, received, sent }, value }: Access) => ({
  node: message.src,
  value: canonical(value),
  sent,
  at: received!
})
