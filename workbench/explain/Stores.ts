/** Finds lost updates and stale reads in the accesses to stores. */
import { Function } from "effect"
import { firstWhere } from "../data/Sorted.ts"
import type { Call } from "../record/History.ts"
import { canonical, label } from "../data/JsonValue.ts"
import * as Accesses from "../world/stores/Accesses.ts"
import type { Reason, Run } from "./IndexedRun.ts"
import { arrival, type RawTransfer, reaction } from "../record/Transfers.ts"

/** A read or a successful write. `value` is undefined if the key did not exist. `last` is the previous write. */
interface Access {
  readonly asked: RawTransfer
  readonly answer: RawTransfer
  readonly type: string
  readonly place: { readonly store: string; readonly key: string }
  readonly value: unknown
  readonly last: Access | undefined
}

/**
 * - `writes`: each with the amount by which its sender meant to change a number.
 * - `overwrites`: writes that replaced a value which their sender had not seen. An overwrite `isSeen` if nodes read its
 *   key, unless the next write replaced it unread.
 * - `stale`: reads of an old value.
 */
export const follow = Function.memoize((run: Run) => {
  const all = accessesOf(run)
  const [reads, writes] = [all.filter(isRead), all.filter((access) => !isRead(access))]
  const byNode = Map.groupBy(
    all.toSorted((left, right) => arrival(left.answer) - arrival(right.answer)),
    userOf
  )
  /** The last access to the key whose reply the node had received when it sent a write. */
  const basisOf = (write: Access): Access | undefined => {
    const [own, { message, sent }] = [byNode.get(userOf(write))!, write.asked]
    const isLater = ({ answer }: Access) => (arrival(answer) - sent || answer.message.id - message.id) > 0
    return own[firstWhere(own, isLater) - 1]
  }
  const returned = new Set(reads.map((read) => (isStale(read) ? undefined : read.last)))
  const [replaced, readKeys] = [new Set(writes.map(({ last }) => last)), new Set(reads.map(({ place }) => place.key))]
  const isSeen = (write: Access) => returned.has(write) || (!replaced.has(write) && readKeys.has(write.place.key))
  return {
    writes: writes.map((write) => {
      const from = write.type === "cas" ? write.asked.message.body["from"] : basisOf(write)?.value
      return { asked: write.asked, answer: write.answer, place: write.place, by: difference(write.value, from) }
    }),
    overwrites: writes.flatMap((write) => {
      const reason = write.type === "write" && write.last && undo(write.last, write, basisOf)
      return reason
        ? Object.assign(reason, { older: write.last, newer: write, basis: basisOf(write), isSeen: isSeen(write) })
        : []
    }),
    stale: reads.filter(isStale).map((read) => Object.assign(staleRead(read), { asked: read.asked }))
  }
})

/**
 * A lost update: a node read a key, and its next write undid the write of one of these operations. A key with numbers
 * in its name counts only if it is named after a key of these operations.
 */
export const race = (run: Run, calls: ReadonlyArray<Call>): Reason | undefined => {
  const during = new Set(calls.flatMap(run.exchange))
  const keys = calls.flatMap(({ invocation }) => run.workload.written?.(invocation) ?? []).map(({ key }) => key)
  const isRelated = (name: string) => !/\d/.test(name) || keys.some((key) => isNamedAfter(name, key))
  const updates = follow(run).overwrites.filter(
    ({ basis, older }) => basis && isRead(basis) && during.has(older.asked) && isRelated(older.place.key)
  )
  return updates.find(({ newer }) => during.has(newer.asked)) ?? updates[0]
}

/** Whether the name of a store's key contains a key of the workload, as `log-9` contains 9. */
export const isNamedAfter = (name: string, key: unknown): boolean => name.split(/[\W_]+/).includes(label(key))

/** A write that replaced the last write of a value, and lacks that value. `carriers` are the messages that have it. */
export const erased = (run: Run, carriers: ReadonlyArray<RawTransfer>): Reason | undefined => {
  const last = carriers.findLast(({ message, received }) => message.dest.endsWith("-kv") && received !== undefined)
  return (
    last && follow(run).overwrites.find(({ newer, older }) => older.asked === last && !carriers.includes(newer.asked))
  )
}

const accessesOf = (run: Run): ReadonlyArray<Access> => {
  const byId = new Map(run.transfers.map((transfer) => [transfer.message.id, transfer]))
  const all: Array<Access> = []
  // The journal may have been cut short. Without a simulated store, no access was recorded.
  const recorded = run.accesses?.length ? run.accesses.filter(({ reply }) => byId.has(reply)) : replay(run)
  for (const { last = -1, reply, request } of recorded) {
    const [asked, answer] = [byId.get(request)!, byId.get(reply)!]
    const { key, to, type, value } = asked.message.body
    const place = { store: asked.message.dest, key: canonical(key) }
    const content = type === "read" ? answer.message.body["value"] : type === "cas" ? to : value
    all.push({ asked, answer, type, place, value: content, last: all[last] })
  }
  return all
}

/** Restores the log of the stores from their replies, for stored runs and runs of Maelstrom. */
const replay = ({ counterpart, transfers }: Run): ReadonlyArray<Accesses.Access> => {
  const { accesses, record } = Accesses.makeLog()
  for (const reply of transfers.filter(({ message }) => message.src.endsWith("-kv"))) {
    const request = counterpart(reply)
    if (request !== undefined) {
      record(request.message, reply.message.body, reply.message.id)
    }
  }
  return accesses
}

const userOf = ({ asked, place }: Access): string => `${asked.message.src} ${place.store} ${place.key}`

const isRead = ({ type }: Access): boolean => type === "read"

const isStale = ({ last, value }: Access): boolean => last !== undefined && canonical(last.value) !== canonical(value)

const difference = (value: unknown, other: unknown): number => Number(value) - Number(other ?? 0)

/** A reason, with the amount that a number lost through it. */
type Loss = Reason & { readonly lost: number }

const staleRead = ({ answer, asked, last, place, value }: Access): Loss => {
  let newer = last!
  // A write that left the value unchanged hid nothing.
  while (newer.last !== undefined && !isStale(newer)) {
    newer = newer.last
  }
  const read = { node: asked.message.src, value: value === undefined ? "none" : canonical(value) }
  const cause = { kind: "stale-read", ...place, ...read, newer: writeOf(newer) } as const
  return { cause, messages: [newer.asked, asked, answer], explainsAll: true, lost: difference(newer.value, value) }
}

/** Why a write undid the previous one, if it did: it arrived late, or its sender did not know the replaced value. */
const undo = (last: Access, write: Access, basisOf: (write: Access) => Access | undefined): Loss | undefined => {
  const [first, second, basis] = [writeOf(last), writeOf(write), basisOf(write)]
  const messages = [last.asked, write.asked]
  if (first.node === second.node && second.sent < first.sent && first.value !== second.value) {
    const cause = { kind: "overtaken-write", ...write.place, older: second, newer: first } as const
    return { cause, messages, explainsAll: true, lost: difference(last.value, write.value) }
  }
  // A node knows its own writes, unless two of its handlers each read the key and then wrote it.
  const isUpdate = (each: Access, read = basisOf(each)) =>
    read !== undefined && isRead(read) && each.asked.sent - arrival(read.answer) < reaction
  const isKnown = first.node === second.node && !(last.asked !== write.asked && isUpdate(last) && isUpdate(write))
  return isKnown || canonical(basis?.value) === first.value
    ? undefined
    : {
        cause: { kind: "blind-write", ...write.place, older: first, newer: second },
        messages: basis === undefined ? messages : [basis.answer, ...messages],
        explainsAll: true,
        lost: difference(last.value, basis?.value)
      }
}

const writeOf = ({ answer, asked: { message, sent }, value }: Access) =>
  ({ node: message.src, value: canonical(value), sent, at: answer.sent }) as const
