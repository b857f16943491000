/** Finds lost updates and stale reads in the log of the key-value stores, whose messages have a known form. */
import { Function, Predicate } from "effect"
import type { Anomaly } from "../checkers/Verdict.ts"
import { canonical, label, same as isSameJson, toNumber } from "../data/JsonValue.ts"
import { maxOf, minOf } from "../data/Extremes.ts"
import { getOrInsert } from "../data/MultiMap.ts"
import { firstWhere } from "../data/Sorted.ts"
import type { Call } from "../record/History.ts"
import { isClient } from "../record/isClient.ts"
import { arrival, reaction } from "../record/Replies.ts"
import { bodyOf, type Traced } from "../record/Trace.ts"
import type { Change } from "./Explanation.ts"
import { endOf, type Reason, type Run } from "./IndexedRun.ts"
import * as LostCommit from "./LostCommit.ts"
import { isWrite, type Proof } from "./Proof.ts"
import * as Relevance from "./Relevance.ts"
import { confirmsWrite, restoreAccesses, writtenValue } from "./restoreAccesses.ts"
import { changeOf, entryOf, shortText } from "./Values.ts"

/**
 * Finds a stale value that a node read during a wrong operation, or kept reading before it. It is a cause only if the
 * anomaly is about the missed value, see `Relevance` and `LostCommit`. Otherwise it `isObserved`.
 */
export const findStaleRead = (run: Run, anomaly: Anomaly, proof: Proof): Reason | undefined => {
  const during = staleReadsIn(run, proof)
  const reads = during.length > 0 ? during : proof.blamed.flatMap((call) => stuckReadsBefore(run, call))
  const missed = reads.map(({ last, value }) => ({ had: value, missed: last!.value }))
  const commit = LostCommit.of(run, anomaly)
  const relevant = commit
    ? reads.find((read) => missesCommit(commit, read, read.last!))
    : reads[Relevance.staleRead(anomaly, proof, missed)]
  return relevant === undefined ? reads[0] && { ...staleRead(reads[0]), isObserved: true } : staleRead(relevant)
}

/**
 * Finds a write that overwrote a write of the proof without having read it. The proof of a counter names no write, so
 * there any overwrite is considered, preferably of a client's write. It is only observed unless it lost the
 * value in question, see `Relevance` and `LostCommit`.
 */
export const findOverwrite = (run: Run, anomaly: Anomaly, proof: Proof): Reason | undefined => {
  const { calls, changing, isInTime } = proof
  const begin = calls.every(run.isFinal) ? -Infinity : minOf(calls.map(({ invocation }) => invocation.time))
  const end = maxOf(calls.map(endOf))
  const related = accessesOf(run)
    .filter(({ answer, isRead, last }) => !isRead && last !== undefined && begin <= answer.sent && answer.sent <= end)
    .filter(({ answer, last }) => isInTime(answer) && (changing.length === 0 || isDuring(run, calls, last!.asked)))
    .flatMap((write) => overwritesOf(run)(write) ?? [])
    .filter(({ newer, reason }) => reason.cause.kind !== "blind-write" || !isRequested(run, newer))
  const [commit, isRelevant] = [LostCommit.of(run, anomaly), Relevance.overwrite(run, anomaly, proof)]
  const all = related.filter(({ basis, newer }) =>
    commit
      ? losesCommit(run, proof, commit, newer)
      : isRelevant({
          name: newer.place.key,
          basis: basis?.value,
          replaced: newer.last!.value,
          written: newer.value,
          later: () => writesAfter(run, newer).flatMap((write) => (isInTime(write.answer) ? [write.value] : []))
        })
  )
  // A node that has lost a race for one key may go on to write an unread key, whose name it has derived from the first.
  const races = all.filter(({ basis, newer }) => isUpdate(newer, basis)).map(({ newer }) => newer.asked)
  const followsRace = ({ message, position }: Traced) =>
    races.some((race) => race.message.src === message.src && race.position < position)
  const relevant = all.filter(({ basis, newer }) => basis !== undefined || !followsRace(newer.asked))
  const changed = relevant.filter(({ newer }) => !same(newer.value, newer.last!.value))
  const writes = run.calls.filter((call) => isWrite(run, call))
  const overwrite = changed.find(({ newer }) => isDuring(run, writes, newer.last!.asked)) ?? changed[0] ?? relevant[0]
  return overwrite?.reason ?? (related[0] && { ...related[0].reason, isObserved: true })
}

/** Whether the value of an access lacks a commit that an earlier write to its key had stored. */
const missesCommit = (commit: LostCommit.LostCommit, { place, value }: Access, earlier: Access): boolean =>
  LostCommit.isOnlyIn(commit, place.key, earlier.value, value)

/**
 * Whether a write undid a commit, which stayed missing until the last read that the node received before its wrong
 * answer. If that node made no such read, the last write without the commit takes the place of the read.
 */
const losesCommit = (run: Run, proof: Proof, commit: LostCommit.LostCommit, write: Access): boolean => {
  const lacksCommit = (access: Access) => same(access.place, write.place) && missesCommit(commit, access, write.last!)
  if (!lacksCommit(write)) {
    return false
  }
  const { answer, blamed, isInTime } = proof
  const reads = accessesOf(run)
    .filter((each) => each.isRead && isDuring(run, blamed, each.asked) && answeredAt(each) < (answer?.position ?? 0))
    .toSorted((left, right) => answeredAt(left) - answeredAt(right))
  const seen =
    reads.findLast(lacksCommit) ??
    accessesOf(run).findLast((each) => !each.isRead && isInTime(each.answer) && lacksCommit(each))!
  const since = write.answer.position
  return since <= seen.answer.position && writesBefore(seen, since).every(lacksCommit)
}

/** Whether a client asked for this very write to a register, whatever the register held. Such a write loses nothing. */
const isRequested = (run: Run, { asked, place, value }: Access): boolean => {
  // A node may give the keys of its clients a prefix.
  const calls = blindWritesOf(run).get(`${place.key.match(/\d+/g)} ${canonical(value)}`) ?? []
  return isDuring(run, calls, asked)
}

/** The operations that write a register without having read it, by the key and the value. */
const blindWritesOf = Function.memoize(({ calls, workload }: Run): ReadonlyMap<string, ReadonlyArray<Call>> => {
  const byWrite = new Map<string, Array<Call>>()
  for (const call of calls) {
    for (const { isBlind, key, value } of (workload.written ?? workload.rewritten)?.(call.invocation) ?? []) {
      if (isBlind === true) {
        getOrInsert(byWrite, `${key} ${canonical(value)}`, () => []).push(call)
      }
    }
  }
  return byWrite
})

/**
 * The last reads of a node before a final operation, if they returned the same stale value as the reads before them. A
 * single stale value proves little, since a correct node that reads on a timer gets the new value in its next round.
 */
const stuckReadsBefore = (run: Run, call: Call): ReadonlyArray<Access> => {
  const own = (run.isFinal(call) ? accessesOf(run) : []).filter(
    ({ answer, asked }) => asked.message.src === run.nodeOf(call) && arrival(answer) <= endOf(call)
  )
  return [...Map.groupBy(own, userOf).values()].flatMap((ofKey) => {
    const [before, last] = ofKey.slice(-2)
    return before && last && isStale(before) && same(before.value, last.value) && isStale(last) ? last : []
  })
}

/** Says that `seq-kv` was staler than Maelstrom's, if a node may have answered a client after a stale read of it. */
export const stalenessNote = (run: Run): string | undefined => {
  const answers = Map.groupBy(
    run.kv === "stale" ? run.trace.messages.filter(({ message }) => isClient(message.dest)) : [],
    ({ message }) => message.src
  )
  const mayBeUsed = (read: Access) => {
    const own = answers.get(read.asked.message.src) ?? []
    const answer = own[firstWhere(own, ({ position }) => position > answeredAt(read))]
    return answer !== undefined && read.place.store === "seq-kv" && !isRepeated(read, answer.position) && isStale(read)
  }
  return answers.size > 0 && accessesOf(run).some(mayBeUsed)
    ? "In this run, seq-kv was as stale as sequential consistency allows (--kv stale); Maelstrom's own store is usually fresher."
    : undefined
}

/** The last read before an answer that returned what another node had written to a store while it handled `request`. */
export const relayOf = (run: Run, request: Traced, answer: Traced): readonly [Traced, Traced] | undefined => {
  const end = run.trace.replyTo(request)?.position ?? Infinity
  const isOfRequest = ({ message, position }: Traced) =>
    message.src === request.message.dest && request.receivedAt! < position && position < end
  const read = accessesOf(run).findLast(
    (each) =>
      each.isRead &&
      each.asked.message.src === answer.message.src &&
      answeredAt(each) < answer.position &&
      each.last !== undefined &&
      isOfRequest(each.last.asked) &&
      same(each.value, each.last.value)
  )
  return read && [read.last!.asked, read.answer]
}

/** The reads of a wrong operation that reached a store before a write of the proof to that key, with those writes. */
export const missedWrites = (run: Run, { blamed, changing }: Proof): ReadonlyArray<Traced> => {
  const during = (calls: ReadonlyArray<Call>) => accessesOf(run).filter(({ asked }) => isDuring(run, calls, asked))
  const writes = during(changing).filter(({ isRead }) => !isRead)
  return during(blamed)
    .flatMap(({ answer, asked, isRead, place }) => {
      const write = writes.find((each) => isRead && same(each.place, place) && each.answer.position > answer.position)
      return write === undefined ? [] : [[asked, answer, write.asked]]
    })
    .slice(-3)
    .flat()
}

/** The requests that lowered a number in a store, each with the request that wrote the higher number. */
export const lowerings = (run: Run): ReadonlyArray<readonly [lower: Traced, higher: Traced]> =>
  accessesOf(run)
    .filter(({ isRead }) => !isRead)
    .flatMap(({ asked, last, value }) =>
      Number.isInteger(value) && toNumber(value) < toNumber(last?.value) ? [[asked, last!.asked] as const] : []
    )

/** The access of a request to a store, or of the store's reply. */
export const accessOf = (run: Run, traced: Traced): Access | undefined => byMessage(run).get(traced)

/** The earlier writes to the key of an access that the store executed after position `since`, the latest first. */
export const writesBefore = ({ last }: Access, since: number): ReadonlyArray<Access> => {
  const writes: Array<Access> = []
  for (let write = last; write !== undefined && write.answer.position > since; write = write.last) {
    writes.push(write)
  }
  return writes
}

/** The later writes to the key of an access. */
const writesAfter = (run: Run, { answer, place }: Access): ReadonlyArray<Access> =>
  accessesOf(run).filter((each) => !each.isRead && each.answer.position > answer.position && same(each.place, place))

/** The stale values that a node read during a wrong operation, and did not ask for again before it answered. */
export const staleReadsIn = (run: Run, { blamed }: Proof): ReadonlyArray<Access> => {
  const ends = blamed.map((call) => {
    const request = run.requestsOf(call).at(-1)
    return { call, end: (request && run.trace.replyTo(request)?.position) ?? Infinity }
  })
  const mayBeUsed = (read: Access) =>
    ends.some(({ call, end }) => isDuring(run, [call], read.asked) && answeredAt(read) < end && !isRepeated(read, end))
  return accessesOf(run).filter((access) => access.isRead && mayBeUsed(access) && isStale(access))
}

/**
 * Whether a node read a key again, or changed it by a cas that proves its knowledge, at once or before position `end`.
 * A repetition at once also counts after `end`, because the read may belong to another request of the same node.
 */
const isRepeated = (read: Access, end: number): boolean => {
  let { next } = read
  // An access that began before the answer arrived is no reaction to it, but belongs to a concurrent request.
  while (next !== undefined && next.asked.position < read.answer.receivedAt!) {
    next = next.next
  }
  const isAtOnce = next !== undefined && next.asked.sent - arrival(read.answer) < reaction
  return next !== undefined && next.type !== "write" && (answeredAt(next) < end || isAtOnce)
}

const isDuring = ({ nodeOf }: Run, calls: ReadonlyArray<Call>, { message, sent }: Traced): boolean =>
  calls.some((call) => call.invocation.time <= sent && sent <= endOf(call) && nodeOf(call) === message.src)

/** The change that a request made to a key of a store, if it made any. */
export const changesBy = (run: Run, request: Traced): ReadonlyArray<Change> => {
  const access = accessOf(run, request)
  const { dest } = request.message
  return access?.asked !== request || access.isRead || same(access.last?.value, access.value)
    ? []
    : [changeOf(dest, entryOf("", label(bodyOf(request).at("key"))), access.last?.value, access.value)]
}

/** If this reply of a store contains or confirms a stale value, the newer value that the store held at that time. */
export const newerThan = (run: Run, reply: Traced): string | undefined => {
  const access = accessOf(run, reply)
  const missed = access?.answer === reply && isStale(access) ? access.last : staleConfirmations(run).get(reply)
  return missed && shortText(missed.value)
}

/**
 * The replies to the writes that `seq-kv` executed on an old value of their key, each with the latest write to that
 * key. Such writes are missing from the log.
 */
const staleConfirmations = Function.memoize((run: Run): ReadonlyMap<Traced, Access> => {
  const [stale, latest] = [new Map<Traced, Access>(), new Map<string, Access>()]
  for (const reply of run.trace.messages.filter(({ message }) => message.src === "seq-kv")) {
    const access = accessOf(run, reply)
    if (access?.isRead === false) {
      latest.set(access.place.key, access)
    }
    const request = access === undefined && confirmsWrite(reply) ? run.trace.requestOf(reply) : undefined
    if (request !== undefined) {
      const last = latest.get(canonical(bodyOf(request).at("key")))
      if (last !== undefined && !same(last.value, writtenValue(request))) {
        stale.set(reply, last)
      }
    }
  }
  return stale
})

/** Whether a request wrote the value that a key of `seq-kv` had already, which makes no later read fresher. */
export const isIdleWrite = (run: Run, request: Traced): boolean => {
  const access = accessOf(run, request)
  return (
    access?.asked === request &&
    !access.isRead &&
    access.place.store === "seq-kv" &&
    same(access.last?.value, access.value)
  )
}

/**
 * A read or a successful write. `value` is undefined if the key did not exist. `last` is the previous write, and `next`
 * the same node's next access to the key.
 */
export interface Access {
  readonly asked: Traced
  readonly answer: Traced
  readonly type: string
  readonly isRead: boolean
  readonly place: { readonly store: string; readonly key: string }
  readonly value: unknown
  readonly last: Access | undefined
  next?: Access
}

/** The reads and the successful writes of all stores, in the order in which they were executed. */
export const accessesOf = Function.memoize((run: Run): ReadonlyArray<Access> => {
  const { byId } = run.trace
  const all: Array<Access> = []
  const latest = new Map<string, Access>()
  // The journal may have been truncated. Without a simulated store, no access was recorded.
  for (const { last = -1, reply, request } of run.accesses?.length
    ? run.accesses.filter(({ reply }) => byId(reply))
    : restoreAccesses(run.trace)) {
    const [asked, answer] = [byId(request)!, byId(reply)!]
    const body = bodyOf(asked)
    const [key, type] = [body.at("key"), body.type]
    const access: Access = {
      asked,
      answer,
      type,
      isRead: type === "read",
      place: { store: asked.message.dest, key: canonical(key) },
      last: all[last],
      // A value may be a whole database, so it is parsed only on demand.
      get value() {
        return type === "read" ? bodyOf(answer).at("value") : writtenValue(asked)
      }
    }
    const previous = latest.get(userOf(access))
    if (previous !== undefined) {
      previous.next = access
    }
    latest.set(userOf(access), access)
    all.push(access)
  }
  return all
})

/** The access of each request and reply. A duplicated request is executed twice, and maps to its first access. */
const byMessage = Function.memoize(
  (run: Run): ReadonlyMap<Traced, Access> =>
    new Map(
      accessesOf(run)
        .toReversed()
        .flatMap((access) => [[access.asked, access] as const, [access.answer, access] as const])
    )
)

/** Whether a read missed the latest write. Only a read that returned a value or error 20 (no such key) counts. */
const isStale = Function.memoize((access: Access): boolean => {
  if (!access.isRead || access.last === undefined) {
    return false
  }
  const { answer, last, value } = access
  return !same(last.value, value) && (value !== undefined || bodyOf(answer).error?.code === 20)
})

/** Returns a function that finds whether a write replaced a value that its node had not read. */
const overwritesOf = Function.memoize((run: Run) => {
  const all = accessesOf(run)
  const byUser = Map.groupBy(
    all.toSorted((left, right) => answeredAt(left) - answeredAt(right) || 0),
    userOf
  )
  /** The last access to the key whose reply the node had received when it sent a write. */
  const basisOf = (write: Access): Access | undefined => {
    const own = byUser.get(userOf(write))!
    return own[firstWhere(own, (access) => answeredAt(access) > write.asked.position) - 1]
  }
  // A key that no node reads cannot lose anything.
  const readKeys = new Set(all.flatMap(({ isRead, place }) => (isRead ? place.key : [])))
  return (newer: Access) => {
    const { asked, last, place, type } = newer
    const replaces = type === "write" && last !== undefined && readKeys.has(place.key)
    const reason = replaces && last.asked !== asked ? undo(last, newer, basisOf) : undefined
    // Writing the value that the key already has loses nothing, unless both writes are read-modify-write updates.
    const areUpdates = () => [newer, last!].every((write) => isUpdate(write, basisOf(write)))
    const isLoss = reason !== undefined && (!same(last!.value, newer.value) || areUpdates())
    return isLoss ? { newer, basis: basisOf(newer), reason } : undefined
  }
})

const userOf = ({ asked, place }: Access) => `${asked.message.src} ${place.store} ${place.key}`

const answeredAt = ({ answer }: Access) => answer.receivedAt ?? Infinity

/** Whether a node sent a write as soon as it had read the key. */
const isUpdate = (write: Access, basis: Access | undefined): boolean =>
  basis?.isRead === true && write.asked.sent - arrival(basis.answer) < reaction

/**
 * Why a write undid the previous write, if it did: it arrived late, or its sender had not read the replaced value. An
 * update that replaces the very value that it has read undoes nothing, however late it arrives.
 */
const undo = (last: Access, write: Access, basisOf: (write: Access) => Access | undefined): Reason | undefined => {
  const [first, second, basis] = [writeOf(last), writeOf(write), basisOf(write)]
  const messages = [last.asked, write.asked]
  const wasSeen = same(basis?.value, last.value)
  const isLate = first.node === second.node && write.asked.position < last.asked.position
  if (isLate && !(wasSeen && basis?.isRead === true)) {
    return { cause: { kind: "overtaken-write", ...write.place, older: second, newer: first }, messages }
  }
  // A node knows its own writes, unless two of its handlers each read the key and then wrote it.
  const isKnown = first.node === second.node && !(isUpdate(last, basisOf(last)) && isUpdate(write, basis))
  const read = basis?.isRead === true ? { read: textOf(basis.value) } : {}
  return isKnown || wasSeen
    ? undefined
    : {
        cause: { kind: "blind-write", ...write.place, older: first, newer: second, ...read },
        messages: basis?.isRead === true ? [basis.asked, basis.answer, ...messages] : messages
      }
}

const staleRead = ({ answer, asked, last, place, value }: Access): Reason => {
  let newer = last!
  // A write that left the value unchanged is not the write that the read missed.
  while (newer.last !== undefined && same(newer.last.value, newer.value)) {
    newer = newer.last
  }
  const read = { node: asked.message.src, value: textOf(value) }
  return {
    cause: { kind: "stale-read", ...place, ...read, newer: writeOf(newer) },
    messages: [newer.asked, asked, answer]
  }
}

const textOf = (value: unknown): string => (value === undefined ? "none" : canonical(value))

const writeOf = ({ answer, asked: { message, sent }, value }: Access) =>
  ({ node: message.src, value: canonical(value), sent, at: answer.sent }) as const

/**
 * Compares two values of a store. A missing key is undefined, and differs from null. The values may be whole databases,
 * so sorting their fields is the last resort.
 */
const same = (left: unknown, right: unknown): boolean =>
  Predicate.isObjectOrArray(left) && Predicate.isObjectOrArray(right)
    ? JSON.stringify(left) === JSON.stringify(right) || isSameJson(left, right)
    : left === right
