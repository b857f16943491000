/** Explains a wrong total of a counter: the addition that is missing or counted twice, if the run proves it. */
import { firstWhere } from "../data/Sorted.ts"
import { type Addition, payload } from "../checkers/findings/Cause.ts"
import type { Call } from "../record/History.ts"
import type { Reason, Run } from "./IndexedRun.ts"
import * as Stores from "./Stores.ts"
import { arrival, byArrival, endOf, isBetweenServers, isLost, type RawTransfer, sentOf } from "../record/Transfers.ts"

export const wrongTotal = (run: Run, read: Call): Reason | undefined => {
  const counter = counterOf(run, read)
  const { lack, reader } = counter
  const { overwrites, stale } = Stores.follow(run)
  const inStores = [
    ...stale.filter(({ asked }) => asked.message.src === reader && asked.sent >= read.invocation.time),
    ...overwrites.filter(({ isSeen }) => isSeen)
  ].filter(({ lost }) => lost > 0 && lost <= lack)
  return (
    inStores.find(({ lost }) => lost === lack) ??
    inStores[0] ??
    takenBack(counter) ??
    (lack > 0
      ? (refused(counter) ?? crashed(counter) ?? uncounted(counter) ?? lostMessages(counter) ?? missing(counter))
      : (countedTwice(counter) ?? resent(counter) ?? missing(counter) ?? surplus(counter)))
  )
}

/** An operation with the amount that it added or the total that it returned. */
type Counted = Addition & { readonly call: Call; readonly ended: number }

type Counter = ReturnType<typeof counterOf>

/** A run with its operations by outcome, and the amount by which a read is below the acknowledged additions. */
const counterOf = (run: Run, read: Call) => {
  const counted: Record<"ok" | "info" | "fail" | "reads", Array<Counted>> = { ok: [], info: [], fail: [], reads: [] }
  for (const call of run.calls) {
    const { completion, invocation } = call
    const amount = run.workload.added?.(invocation)
    const facts = { call, node: run.nodeOf(call), at: invocation.time, ended: endOf(call) }
    if (amount === undefined && completion?.type === "ok") {
      counted.reads.push({ ...facts, amount: Number(completion.value) })
    } else if (amount !== undefined && amount !== 0) {
      counted[completion?.type === "ok" || completion?.type === "fail" ? completion.type : "info"].push({
        ...facts,
        amount
      })
    }
  }
  const { fail: failed, info: unknown, ok: acknowledged, reads } = counted
  const lack = sum(acknowledged) - Number(read.completion?.value)
  const writes = Map.groupBy(Stores.follow(run).writes, ({ asked, by }) => `${asked.message.src} ${by}`)
  /** The writes by which a node added an amount in a store before it answered, even if the client had given up. */
  const writesOf = ({ amount, at, call, ended, node }: Counted) => {
    const until = run.counterpart(run.requestOf(call))?.sent ?? ended
    return writes.get(`${node} ${amount}`)?.filter(({ asked }) => at <= asked.sent && asked.sent <= until) ?? []
  }
  const traffic = run.transfers.filter(isBetweenServers)
  return { ...run, acknowledged, unknown, failed, reads, reader: run.nodeOf(read), lack, writesOf, traffic }
}

const sum = (all: ReadonlyArray<{ readonly amount: number }>): number =>
  all.reduce((total, { amount }) => total + amount, 0)

const factsOf = ({ amount, at, node }: Counted): Addition => ({ node, amount, at })

/** A reason whose proof is a few operations, and perhaps some messages. */
const proved = (cause: Reason["cause"], operations: ReadonlyArray<Counted>, ...messages: Array<RawTransfer>): Reason =>
  ({ cause, messages, calls: operations.map(({ call }) => call), explainsAll: true }) as const

/** An addition that its node made twice in a store, while only one client asked for it. */
const countedTwice = ({ acknowledged, lack, unknown, writesOf }: Counter): Reason | undefined => {
  const all = [...acknowledged, ...unknown]
  for (const addition of all.filter(({ amount }) => amount > 0 && amount <= -lack)) {
    const { amount, at, node } = addition
    const [first, second] = writesOf(addition)
    // Another addition of this amount may explain the second write, unless another node wrote that addition.
    const isAlike = (other: Counted) =>
      other.amount === amount &&
      other.at <= second!.asked.sent &&
      other.ended >= at &&
      (other.node === node || writesOf(other).length === 0)
    if (first && second && first.asked !== second.asked && all.filter(isAlike).length === 1) {
      const { answer, asked, place } = first
      const times = { at: answer.sent, answered: answer.received ?? null, again: second.answer.sent }
      const cause = { kind: "counted-twice", node, amount, ...place, ...times } as const
      return proved(cause, [addition], asked, answer, second.answer, second.asked)
    }
  }
  return undefined
}

/** An addition that its node acknowledged after a store had refused it, if the total lacks all unwritten additions. */
const refused = ({ acknowledged, counterpart, exchange, lack, writesOf }: Counter): Reason | undefined => {
  const unwritten = acknowledged.filter((addition) => writesOf(addition).length === 0)
  const [addition] = sum(unwritten) <= lack ? unwritten : []
  const refusal = addition && exchange(addition.call).findLast(({ message }) => message.body["code"] === 22)
  const asked = counterpart(refusal)
  return (
    asked && proved({ kind: "refused-addition", ...factsOf(addition!), ...sentOf(asked) }, [addition!], asked, refusal!)
  )
}

/** An addition whose node crashed before any later message of it reached a server, if that node uses no disk. */
const crashed = ({ acknowledged, crashes, disks, lack, traffic }: Counter): Reason | undefined => {
  const sent = Map.groupBy(traffic, (each): string => (isLost(each) ? "" : each.message.src))
  for (const addition of acknowledged.filter(({ amount }) => amount > 0 && amount <= lack)) {
    const { at, ended, node } = addition
    const crash = disks?.[node]?.length === 0 ? crashes.get(node)?.find((time) => time >= ended) : undefined
    const own = sent.get(node) ?? []
    if (crash !== undefined && (own[firstWhere(own, ({ sent }) => sent >= at)]?.sent ?? Infinity) > crash) {
      return proved({ kind: "crashed-with-addition", ...factsOf(addition), crashed: crash }, [addition])
    }
  }
  return undefined
}

/**
 * Two reads of a node between which only its own additions can have changed its total, and did not. This counts only
 * if nodes usually show their own additions at once, and the final total lacks all that they failed to show.
 */
const uncounted = ({ acknowledged, crashes, lack, reads, traffic, unknown }: Counter): Reason | undefined => {
  const spans = [...Map.groupBy(reads, ({ node }) => node)].flatMap(([node, own]) => {
    const additions = [...acknowledged, ...unknown].filter((each) => each.node === node)
    const arrivals = traffic.filter(({ message }) => message.dest === node).map(arrival)
    const disturbances = [...arrivals, ...(crashes.get(node) ?? [])].toSorted((left, right) => left - right)
    return own.slice(1).flatMap((after, index) => {
      const before = own[index]!
      const between = additions.filter(({ at, ended }) => at <= after.ended && ended >= before.at)
      const isQuiet = (disturbances[firstWhere(disturbances, (at) => at >= before.at)] ?? Infinity) > after.ended
      const [from, to] = [before.call.completion!.index, after.call.invocation.index]
      const isInOrder = between.every(
        ({ call: { completion, invocation } }) =>
          completion?.type === "ok" && invocation.index > from && completion.index < to
      )
      const amount = before.amount + sum(between) - after.amount
      return isQuiet && isInOrder && between.length > 0 ? { before, after, between, amount } : []
    })
  })
  const wrong = spans.filter(({ amount }) => amount !== 0)
  const [shortest] = wrong.toSorted((left, right) => left.between.length - right.between.length)
  if (!shortest || wrong.some(({ amount }) => amount < 0) || sum(wrong) > lack || 2 * wrong.length > spans.length) {
    return undefined
  }
  const { after, before, between } = shortest
  const facts = { node: after.node, before: before.amount, after: after.amount, additions: between.map(factsOf) }
  return proved({ kind: "uncounted-additions", ...facts }, [before, ...between.slice(0, 3), after])
}

/** The numbers other than 0 in the fields of messages. */
const numbersIn = (transfers: ReadonlyArray<RawTransfer>) =>
  transfers.flatMap((transfer) => {
    const { in_reply_to: _answered, msg_id: _id, type, ...fields } = transfer.message.body
    return Object.entries(fields)
      .map(([name, value]) => ({ transfer, field: `${type} ${name}`, amount: Number(value) }))
      .filter(({ amount }) => amount !== 0)
  })

/** The messages whose numbers in one field add up to an amount, if there is such a field. */
const addingUpTo = (amount: number, transfers: ReadonlyArray<RawTransfer>): ReadonlyArray<RawTransfer> => {
  const byField = [...Map.groupBy(numbersIn(transfers), ({ field }) => field).values()]
  return byField.find((numbers) => sum(numbers) === amount)?.map(({ transfer }) => transfer) ?? []
}

/** Lost messages to the reader that add up to what its total lacks. */
const lostMessages = ({ lack, reader, traffic }: Counter): Reason | undefined => {
  const suspects = traffic.filter((each) => each.message.dest === reader && isLost(each))
  const lost = addingUpTo(lack, suspects)
  const facts = lost[0] && { ...sentOf(lost[0]), at: lost[0].sent, amount: lack, count: lost.length }
  return facts && proved({ kind: "lost-messages", ...facts }, [], ...lost.slice(0, 3).toReversed())
}

const textOf = ({ message }: RawTransfer): string => `${message.src} ${message.dest} ${payload(message.body)}`

/** Requests that reached the reader again after its reply was lost, if they add up to its surplus. */
const resent = ({ counterpart, lack, reader, traffic }: Counter): Reason | undefined => {
  const lostReplies = traffic.filter((each) => each.message.src === reader && isLost(each))
  const repeated = addingUpTo(
    -lack,
    lostReplies.flatMap((reply) => counterpart(reply) ?? [])
  )
  const [first] = repeated
  const again =
    first && traffic.find((each) => each.sent > first.sent && !isLost(each) && textOf(each) === textOf(first))
  const facts = again && { ...sentOf(again), at: again.sent, amount: -lack, count: repeated.length }
  return facts && proved({ kind: "resent-messages", ...facts }, [], first!, counterpart(first)!, again!)
}

/** Unacknowledged additions whose message was lost and whose negation arrived, if the total is off by their sum. */
const takenBack = ({ failed, lack, traffic, unknown }: Counter): Reason | undefined => {
  const numbers = numbersIn(traffic)
  // A field that is ever negative holds amounts, because ids and counts are never negative.
  const signed = new Set(numbers.filter(({ amount }) => amount < 0).map(({ field }) => field))
  const changes = numbers.filter(({ field }) => signed.has(field))
  const undone = [...failed, ...unknown].flatMap((addition) => {
    const { amount, at, node } = addition
    const own = changes.filter(({ transfer }) => transfer.message.src === node && transfer.sent >= at)
    const lost = own.find((each) => each.amount === amount)?.transfer
    const back = own.find((each) => each.amount === -amount && !isLost(each.transfer))?.transfer
    return lost && back && isLost(lost) ? { addition, amount, lost, back } : []
  })
  const [first] = sum(undone) === lack ? undone : []
  return (
    first &&
    proved(
      { kind: "taken-back", ...factsOf(first.addition), ...sentOf(first.back) },
      [first.addition],
      first.lost,
      first.back
    )
  )
}

/** The additions that make up the lack: all before a crash, all small enough, all of peers, or the only selection. */
const missing = (counter: Counter): Reason | undefined => {
  const { acknowledged, crashes, lack, reader, unknown } = counter
  const forgotten = acknowledged.filter(({ ended, node }) => crashes.get(node)?.some((at) => at >= ended))
  const onlyGrows = acknowledged.every(({ amount }) => amount > 0)
  const small = acknowledged.filter(({ amount }) => !onlyGrows || amount <= lack)
  const foreign = onlyGrows ? acknowledged.filter(({ node }) => node !== reader) : []
  const suspects = unknown.length > 0 ? [] : [small, foreign, onlyGrows ? onlySelection(small, lack) : []]
  const absent = [forgotten, forgotten.filter(({ node }) => node === reader), ...suspects].find(
    (some) => some.length > 0 && sum(some) === lack
  )
  const kind = absent?.every((each) => forgotten.includes(each)) ? "forgotten-additions" : "missing-additions"
  return absent && (dropped(counter, absent) ?? proved({ kind, additions: absent.map(factsOf) }, absent.slice(0, 3)))
}

/** The additions with this sum, or none if several selections have it. Only short lists are searched. */
const onlySelection = (additions: ReadonlyArray<Counted>, amount: number): ReadonlyArray<Counted> => {
  const selections = Array.from({ length: additions.length > 12 ? 0 : 2 ** additions.length }, (_, bits) =>
    additions.filter((_addition, index) => (bits >> index) & 1)
  ).filter((some) => sum(some) === amount)
  return selections.length === 1 ? selections[0]! : []
}

/** Missing additions of one node that this node's own last read lacks too, if it uses no store and never crashed. */
const dropped = (counter: Counter, absent: ReadonlyArray<Counted>): Reason | undefined => {
  const { acknowledged, crashes, lack, nodes, reads, traffic } = counter
  const { ended, node } = absent[0]!
  const own = reads.findLast((read) => read.node === node && acknowledged.every((each) => each.ended <= read.at))
  const received = traffic.filter((each) => each.message.dest === node && !isLost(each))
  const [next] = received.filter((each) => arrival(each) >= ended).toSorted(byArrival)
  const isOwn = absent.every((each) => each.node === node) && own?.amount === sum(acknowledged) - lack
  const isSelfReliant = !crashes.get(node)?.length && received.every(({ message }) => nodes.includes(message.src))
  if (!isOwn || !isSelfReliant || next === undefined || arrival(next) > own.at) {
    return undefined
  }
  const facts = { additions: absent.map(factsOf), ...sentOf(next), total: own.amount, at: own.at }
  return proved({ kind: "dropped-additions", ...facts }, [...absent.slice(0, 3), own], next)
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
      const alike = additions.slice(0, begun).filter((each) => each.amount === amount)
      return proved({ kind: "surplus", ...factsOf(read), amount, total: read.amount }, [...alike.slice(-1), read])
    }
  }
  return undefined
}
