/** Explains a wrong total of a counter: the addition that is missing or counted twice, if the run proves it. */
import { append } from "../collections/MultiMap.ts"
import { firstWhere } from "../collections/Sorted.ts"
import type { Addition } from "../findings/Cause.ts"
import type { Call } from "../history/History.ts"
import type { Reason, Run } from "./Run.ts"
import * as Stores from "./Stores.ts"
import { isBetweenServers, type RawTransfer, sentOf } from "./Transfers.ts"

/** An operation that succeeded or may have, with the amount that it added or the total that it returned. */
interface Counted extends Addition {
  readonly call: Call
  readonly ended: number
}

/** The additions other than 0, and the successful reads. */
type Counter = Record<"acknowledged" | "unknown" | "reads", ReadonlyArray<Counted>>

export const wrongTotal = (run: Run, read: Call): Reason | undefined => {
  const counter = counterOf(run)
  const node = run.nodeOf(read)
  const lack = sum(counter.acknowledged) - Number(read.completion?.value)
  const { overwrites, stale, writes } = Stores.follow(run)
  const inStores = [
    ...stale.filter(({ asked }) => asked.message.src === node && asked.sent >= read.invocation.time),
    ...overwrites.filter(({ isSeen }) => isSeen)
  ].filter(({ lost }) => lost > 0 && lost <= lack)
  return (
    inStores.find(({ lost }) => lost === lack) ??
    inStores[0] ??
    countedTwice(counter, writes, -lack) ??
    (lack > 0
      ? (crashed(run, counter, lack) ?? uncounted(run, counter, lack) ?? lostMessages(run, node, lack))
      : undefined) ??
    missing(counter, node, lack) ??
    (lack < 0 ? surplus(counter) : undefined)
  )
}

const counterOf = ({ calls, nodeOf, workload }: Run): Counter => {
  const counter: Record<keyof Counter, Array<Counted>> = { acknowledged: [], unknown: [], reads: [] }
  for (const call of calls) {
    const { completion, invocation } = call
    const amount = workload.added?.(invocation)
    const facts = { call, node: nodeOf(call), at: invocation.time, ended: completion?.time ?? Number.POSITIVE_INFINITY }
    if (amount === undefined && completion?.type === "ok") {
      counter.reads.push({ ...facts, amount: Number(completion.value) })
    } else if (amount !== undefined && amount !== 0 && completion?.type !== "fail") {
      counter[completion?.type === "ok" ? "acknowledged" : "unknown"].push({ ...facts, amount })
    }
  }
  return counter
}

const sum = (all: ReadonlyArray<Counted>): number => all.reduce((total, { amount }) => total + amount, 0)

const factsOf = ({ amount, at, node }: Counted): Addition => ({ node, amount, at })

/** The rest of a reason whose proof is a few operations. */
const provedBy = (...operations: ReadonlyArray<Counted>) =>
  ({ messages: [], calls: operations.map(({ call }) => call), explainsAll: true }) as const

/** An addition that its node made twice in a store, while only one client asked for it. */
const countedTwice = (
  { acknowledged, unknown }: Counter,
  writes: ReturnType<typeof Stores.follow>["writes"],
  surplus: number
): Reason | undefined => {
  for (const addition of acknowledged.filter(({ amount }) => amount > 0 && amount <= surplus)) {
    const { amount, at, ended, node } = addition
    const [first, second] = writes.filter(
      ({ asked, by }) => by === amount && asked.message.src === node && asked.sent >= at && asked.sent <= ended
    )
    const isAlike = (other: Counted) => other.at <= ended && other.ended >= at && other.amount === amount
    if (first && second && [...acknowledged, ...unknown].filter(isAlike).length === 1) {
      const { answer, asked, key } = first
      const times = { at: answer.sent, answered: answer.received ?? null, again: second.answer.sent }
      return {
        ...provedBy(addition),
        cause: { kind: "counted-twice", node, amount, store: asked.message.dest, key, ...times },
        messages: [asked, answer, second.answer, second.asked]
      }
    }
  }
  return undefined
}

/** An addition whose node crashed before any later message of it reached a server, if that node uses no disk. */
const crashed = ({ crashes, disks, transfers }: Run, { acknowledged }: Counter, lack: number): Reason | undefined => {
  const sent = Map.groupBy(
    transfers.filter((each) => isBetweenServers(each) && each.received !== undefined),
    ({ message }): string => message.src
  )
  for (const addition of acknowledged.filter(
    ({ amount, node }) => amount > 0 && amount <= lack && disks?.[node]?.length === 0
  )) {
    const crash = crashes.get(addition.node)?.find((time) => time >= addition.ended)
    const own = sent.get(addition.node) ?? []
    if (crash !== undefined && (own[firstWhere(own, ({ sent }) => sent >= addition.at)]?.sent ?? Infinity) > crash) {
      return { cause: { kind: "crashed-with-addition", ...factsOf(addition), crashed: crash }, ...provedBy(addition) }
    }
  }
  return undefined
}

/**
 * Two reads of a node between which only its own additions can have changed its total, and did not. This counts only
 * if nodes usually show their own additions at once, and the final total lacks all that they failed to show.
 */
const uncounted = (
  { crashes, transfers }: Run,
  { acknowledged, reads, unknown }: Counter,
  lack: number
): Reason | undefined => {
  const spans = [...Map.groupBy(reads, ({ node }) => node)].flatMap(([node, own]) => {
    const additions = [...acknowledged, ...unknown].filter((each) => each.node === node)
    const disturbances = transfers
      .flatMap((each) => (each.message.dest === node && isBetweenServers(each) ? (each.received ?? []) : []))
      .concat(crashes.get(node) ?? [])
      .toSorted((left, right) => left - right)
    return own.slice(1).flatMap((after, index) => {
      const before = own[index]!
      const between = additions.filter(({ at, ended }) => at <= after.ended && ended >= before.at)
      const isQuiet = (disturbances[firstWhere(disturbances, (at) => at >= before.at)] ?? Infinity) > after.ended
      const isInOrder = between.every(
        ({ call: { completion, invocation } }) =>
          completion?.type === "ok" &&
          invocation.index > before.call.completion!.index &&
          completion.index < after.call.invocation.index
      )
      return isQuiet && isInOrder && between.length > 0
        ? { before, after, between, lost: before.amount + sum(between) - after.amount }
        : []
    })
  })
  const wrong = spans.filter(({ lost }) => lost !== 0)
  const [shortest] = wrong.toSorted((left, right) => left.between.length - right.between.length)
  const isLasting = wrong.every(({ lost }) => lost > 0) && wrong.reduce((all, { lost }) => all + lost, 0) <= lack
  if (shortest === undefined || !isLasting || 2 * wrong.length > spans.length) {
    return undefined
  }
  const { after, before, between } = shortest
  const totals = { node: after.node, before: before.amount, after: after.amount }
  return {
    cause: { kind: "uncounted-additions", ...totals, additions: between.map(factsOf) },
    ...provedBy(before, ...between.slice(0, 3), after)
  }
}

/** Messages to a node that were lost, if the numbers in one of their fields add up to what its total lacks. */
const lostMessages = ({ transfers }: Run, node: string, lack: number): Reason | undefined => {
  const byField = new Map<string, Array<readonly [RawTransfer, number]>>()
  for (const transfer of transfers) {
    if (transfer.received === undefined && transfer.message.dest === node && isBetweenServers(transfer)) {
      const { in_reply_to: _answered, msg_id: _id, type, ...fields } = transfer.message.body
      for (const [name, value] of Object.entries(fields).filter(([, value]) => Number(value) !== 0)) {
        append(byField, `${type} ${name}`, [transfer, Number(value)])
      }
    }
  }
  const lost = [...byField.values()].find((all) => all.reduce((total, [, value]) => total + value, 0) === lack)
  const [first] = lost?.[0] ?? []
  return (
    first && {
      cause: { kind: "lost-messages", ...sentOf(first), at: first.sent, amount: lack, count: lost!.length },
      messages: lost!
        .slice(0, 3)
        .map(([transfer]) => transfer)
        .toReversed(),
      explainsAll: true
    }
  )
}

/** The additions that make up the lack: all that are small enough, or all that other nodes acknowledged. */
const missing = ({ acknowledged, unknown }: Counter, node: string, lack: number): Reason | undefined => {
  const onlyGrows = acknowledged.every(({ amount }) => amount > 0)
  const absent = [
    acknowledged.filter(({ amount }) => !onlyGrows || amount <= lack),
    onlyGrows ? acknowledged.filter((each) => each.node !== node) : []
  ].find((some) => some.length > 0 && sum(some) === lack)
  return absent === undefined || unknown.length > 0
    ? undefined
    : { cause: { kind: "missing-additions", additions: absent.map(factsOf) }, ...provedBy(...absent.slice(0, 3)) }
}

/** The first total that is higher than all additions until then, and the last addition of the surplus amount. */
const surplus = ({ acknowledged, reads, unknown }: Counter): Reason | undefined => {
  const additions = [...acknowledged, ...unknown].filter(({ amount }) => amount > 0).toSorted((a, b) => a.at - b.at)
  let [begun, total] = [0, 0]
  for (const read of reads.toSorted((left, right) => left.ended - right.ended)) {
    for (; (additions[begun]?.at ?? Infinity) <= read.ended; begun++) {
      total += additions[begun]!.amount
    }
    if (read.amount > total) {
      const amount = read.amount - total
      const last = additions
        .slice(0, begun)
        .filter((each) => each.amount === amount)
        .slice(-1)
      return { cause: { kind: "surplus", ...factsOf(read), amount, total: read.amount }, ...provedBy(...last, read) }
    }
  }
  return undefined
}
