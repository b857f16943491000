/** Evidence: the smallest proof of each kind of anomaly, with the faults and messages that led to it. */
import { Schema } from "effect"
import { Anomaly } from "../checkers/Verdict.ts"
import {
  allNodes,
  type Call,
  calls as callsOf,
  type ClientBinding,
  type History,
  isClientOperation,
  nodeName,
  pairs
} from "../history/History.ts"
import { canonical } from "../json/JsonValue.ts"
import * as FaultsInForce from "../nemesis/FaultsInForce.ts"
import type { Journal } from "../network/Journal.ts"
import type { Faults } from "../network/Fate.ts"
import { isClient } from "../network/Network.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"
import * as Reason from "./Reason.ts"
import { exchanges, pair, parsed, type RawTransfer, requestsToPeers, Transfer } from "./Transfers.ts"
import * as ValueLife from "./ValueLife.ts"

/** A fault with the time that it lasted, and the number of values whose first lost message was lost to it. */
export const Cause = Schema.Struct({
  fault: Schema.String,
  from: Schema.Number,
  to: Schema.optionalKey(Schema.Number),
  count: Schema.Int
})
export interface Cause extends Schema.Schema.Type<typeof Cause> {}

/**
 * The proof of one kind of anomaly. Anomalies are of the same kind if they have the same name and, if they are about a
 * value, that value had the same fate.
 *
 * - `count`: the number of anomalies of this kind. The one shown has the fewest operations.
 * - `causes`: if messages were lost, the faults that caused the first losses.
 * - `faults`: the faults in force between the first operation and the last. If all operations belong to the final
 *   phase, earlier ones are included. They may or may not be the cause. If there are too many, those that affected the
 *   nodes concerned are preferred.
 * - `faultsLeftOut`: the number of further faults.
 * - `life`: what became of the value, if the anomaly is about a single one.
 * - `messages`: the messages that carried the values concerned, the requests and replies of the operations, and the
 *   calls that their nodes made to stores meanwhile.
 * - `messagesLeftOut`: the number of further messages.
 */
export const Evidence = Schema.Struct({
  ...Anomaly.fields,
  count: Schema.Int,
  causes: Schema.optionalKey(Schema.Array(Cause)),
  faults: Schema.optionalKey(Schema.Array(FaultsInForce.FaultInForce)),
  faultsLeftOut: Schema.optionalKey(Schema.Int),
  life: Schema.optionalKey(ValueLife.ValueLife),
  messages: Schema.Array(Transfer),
  messagesLeftOut: Schema.Int
})
export interface Evidence extends Schema.Schema.Type<typeof Evidence> {}

/** The test in which the anomalies were found. */
export interface Setting extends ClientBinding {
  readonly workload: Pick<AnyWorkload, "setup" | "written" | "rewritten">
  readonly history: History
  /** The messages, unless the history was saved without them. */
  readonly journal?: Journal
  /** The journal's time at which the history begins. */
  readonly originNanos?: number
  /** Faults of the network during the whole test, which no entry of the history names. */
  readonly faults?: Faults
}

const maxFaults = 6

/** Selects the smallest proof of every kind of anomaly, and orders them by size. */
export const select = (anomalies: ReadonlyArray<Anomaly>, setting: Setting): ReadonlyArray<Evidence> => {
  if (anomalies.length === 0) {
    return []
  }
  const transfers = pair(setting.journal ?? [], setting.originNanos ?? 0)
  const relevant = relevantMessages(setting, transfers)
  const faultsOf = faultsDuring(setting, transfers)
  const lives = relevant.livesOf(anomalies)
  const kinds = Map.groupBy(anomalies, (anomaly) => `${anomaly.name} ${lives.get(anomaly)?.fate}`)
  const proofOf = (alike: ReadonlyArray<Anomaly>): Evidence => {
    const smallest = alike.reduce((least, next) => (next.operations.length < least.operations.length ? next : least))
    const told = lives.get(smallest)
    const { carriers: _carriers, ...life } = told ?? {}
    const causes = relevant.causesOf(alike.flatMap((anomaly) => lives.get(anomaly) ?? []))
    const reason = relevant.reasonOf(smallest, told)
    const shown = relevant.of(smallest, told, reason)
    return {
      ...smallest,
      ...(reason !== undefined && { message: `${smallest.message} ${reason.text}` }),
      count: alike.length,
      ...(causes.length > 0 && { causes }),
      ...faultsOf(smallest, told !== undefined || reason?.explainsAll === true ? shown.messages : undefined),
      ...("fate" in life && { life }),
      ...shown
    }
  }
  // An anomaly without operations, such as "nothing was tested", is usually a consequence of the others.
  const size = ({ operations }: Evidence) => (operations.length === 0 ? Number.MAX_SAFE_INTEGER : operations.length)
  return [...kinds.values()].map(proofOf).toSorted((left, right) => size(left) - size(right))
}

/**
 * Finds the faults that were in force during the operations of an anomaly. All faults are healed before the final
 * phase, but what it reveals may have happened at any earlier time. If the messages that led to it are known,
 * partitions count only if they lost one of these. So do pauses that were over.
 */
const faultsDuring = (
  { faults: constant, history, journal, ...binding }: Setting,
  transfers: ReadonlyArray<RawTransfer>
) => {
  const counterparts = pairs(history)
  const faultsIn = FaultsInForce.make(history, constant)
  const lost = transfers.filter((transfer) => transfer.received === undefined && !isOfClient(transfer))
  // A message may have been on its way when the links were cut.
  const hasLostNothing = ({ from, to = Number.POSITIVE_INFINITY }: FaultsInForce.FaultInForce) =>
    journal !== undefined && !lost.some(({ sent }) => from - longestWay <= sent && sent <= to)
  return (anomaly: Anomaly, known?: ReadonlyArray<Transfer>): Pick<Evidence, "faults" | "faultsLeftOut"> => {
    const operations = anomaly.operations.filter(isClientOperation)
    const times = operations.flatMap((operation) => [operation.time, counterparts.get(operation)?.time ?? []]).flat()
    const nodes = new Set(operations.map((operation) => nodeName(operation, binding)))
    const concerns = (fault: FaultsInForce.FaultInForce) =>
      fault.nodes.length === 0 || fault.nodes.some((node) => nodes.has(node))
    const isOver = operations.every(({ final }) => final === true)
    const from = isOver ? Number.NEGATIVE_INFINITY : Math.min(...times)
    const hasLost = ({ from, to }: FaultsInForce.FaultInForce) =>
      known?.some(({ lostTo, sent }) => lostTo !== undefined && from - longestWay <= sent && sent <= (to ?? sent)) ??
      true
    const isCause = (fault: FaultsInForce.FaultInForce) =>
      FaultsInForce.isPartition(fault)
        ? !hasLostNothing(fault) && hasLost(fault)
        : !(isOver || anomaly.name === Reason.endless) || !FaultsInForce.isOfMessages(fault) || hasLost(fault)
    const faults = times.length === 0 ? [] : faultsIn({ from, to: Math.max(...times), nodes }).filter(isCause)
    const shown = [...faults.filter(concerns), ...faults.filter((fault) => !concerns(fault))]
      .slice(0, maxFaults)
      .toSorted((left, right) => left.from - right.from)
    return faults.length === 0 ? {} : { faults: shown, faultsLeftOut: faults.length - shown.length }
  }
}

/** In nanoseconds. */
const longestWay = 1e9

const maxMessages = 30

/** Proofs with more operations are shown without messages, which would explain nothing. */
const maxOperations = 10

/** Tells what the messages of a test show of its anomalies. */
const relevantMessages = (setting: Setting, transfers: ReadonlyArray<RawTransfer>) => {
  const { history, workload } = setting
  const { rewritten, written = () => [] } = workload
  const nodes = allNodes(setting)
  const calls = callsOf(history)
  const exchange = exchanges({ ...setting, transfers, calls, nodes, setup: workload.setup?.call.type })
  const culpritOf = FaultsInForce.culprits(history, setting.faults)
  const faultsIn = FaultsInForce.make(history)
  const byEntry = new Map<number, Call>()
  const byValue = new Map<string, Call>()
  for (const call of calls) {
    byEntry.set(call.invocation.index, call)
    byEntry.set(call.completion?.index ?? -1, call)
    for (const { key, value } of written(call.invocation)) {
      byValue.set(canonical([key, value]), call)
    }
  }

  const callsIn = ({ operations }: Anomaly): ReadonlyArray<Call> => [
    ...new Set(operations.flatMap(({ index }) => byEntry.get(index) ?? []))
  ]

  const valuesOf = (anomaly: Anomaly): ReadonlyArray<ValueLife.Born> => {
    const all =
      anomaly.about === undefined
        ? callsIn(anomaly).flatMap(({ invocation }) => written(invocation))
        : [{ value: anomaly.about }]
    return all.flatMap((value) => {
      const writer = byValue.get(canonical([value.key, value.value]))
      const request = writer && exchange(writer).find(({ message }) => isClient(message.src))
      return request === undefined ? [] : [{ ...value, request }]
    })
  }

  const tell = (values: ReadonlyArray<ValueLife.Born>) =>
    ValueLife.tell(values, { transfers, nodes, crashes: FaultsInForce.crashes(history) })

  /** The messages that first carried a value to each node, if clients write it again and again. */
  const firstCarriers = (call: Call): ReadonlyArray<RawTransfer> => {
    const request = exchange(call).find(({ message }) => isClient(message.src))
    const values = rewritten?.(call.invocation) ?? []
    if (request === undefined || values.length === 0) {
      return []
    }
    const isSame = ({ invocation }: Call) => canonical(rewritten!(invocation)) === canonical(values)
    const again = calls.find((other) => other.invocation.time > call.invocation.time && isSame(other))
    const carriers = tell(values.map(({ key, value }) => ({ key, value, request })))
      .flatMap((life) => life.carriers)
      .filter((carrier) => carrier !== request && carrier.sent < (again?.invocation.time ?? Number.POSITIVE_INFINITY))
    return [...Map.groupBy(carriers, ({ message }) => message.dest).values()].flatMap((alike) => alike.slice(0, 1))
  }

  return {
    /** The life of the value for each anomaly that is about a single one. */
    livesOf: (anomalies: ReadonlyArray<Anomaly>): ReadonlyMap<Anomaly, ValueLife.Told> => {
      const about = anomalies.flatMap((anomaly) => {
        const values = anomaly.name === Reason.endless ? [] : valuesOf(anomaly)
        return values.length === 1 ? [{ anomaly, value: values[0]! }] : []
      })
      const lives = tell(about.map(({ value }) => value))
      return new Map(about.map(({ anomaly }, index) => [anomaly, lives[index]!]))
    },

    /** The faults that caused the first loss of each value, with the number of values. */
    causesOf: (lives: ReadonlyArray<ValueLife.Told>): ReadonlyArray<Cause> => {
      const causes = lives.flatMap(({ carriers }) => {
        const lost = carriers.find(({ received }) => received === undefined)
        return (lost && culpritOf(lost.message.src, lost.message.dest, lost.sent)) ?? []
      })
      return [...Map.groupBy(causes, ({ from, name }) => `${name} ${from}`).values()].map(together)
    },

    /** Why an anomaly happened, as far as the messages show it. */
    reasonOf: (anomaly: Anomaly, life?: ValueLife.Told): Reason.Reason | undefined =>
      Reason.find(
        anomaly,
        { concerned: callsIn(anomaly), holders: holdersOf(life) },
        {
          transfers,
          nodes,
          calls,
          nodeOf: ({ invocation }) => nodeName(invocation, setting),
          isFaulty: (node, from, to) =>
            faultsIn({ from, to, nodes: new Set([node]) }).some(
              ({ nodes }) => nodes.length === 0 || nodes.includes(node)
            )
        }
      ),

    /** The messages of an anomaly in order of sending, see {@link Evidence}. */
    of: (
      anomaly: Anomaly,
      life?: ValueLife.Told,
      reason?: Reason.Reason
    ): Pick<Evidence, "messages" | "messagesLeftOut"> => {
      if (anomaly.operations.length > maxOperations) {
        return { messages: [], messagesLeftOut: 0 }
      }
      const isTold = life !== undefined || reason?.explainsAll === true
      const carriers = (isTold ? [life ?? []].flat() : tell(valuesOf(anomaly))).flatMap(({ carriers }) => carriers)
      const concerned = callsIn(anomaly)
      const isOfAnswer = anomaly.name === "final-read-unacceptable" || rewritten !== undefined
      const peers = concerned
        .filter(({ completion }) => isOfAnswer || completion?.type !== "ok")
        .map((call) => requestsToPeers(call, { ...setting, transfers, nodes }))
      // The calls of nodes that never stop sending would be all that is shown.
      const exchanged = concerned.flatMap(exchange)
      const relevant = new Set([
        ...(anomaly.name === Reason.endless ? exchanged.filter(isOfClient) : exchanged),
        ...(reason?.messages ?? []),
        ...peers.flatMap(({ answered }) => answered),
        ...concerned.flatMap(firstCarriers),
        ...peers.flatMap(({ unanswered }) => unanswered),
        ...carriers.filter(({ received }) => received === undefined),
        ...carriers
      ])
      // The requests and replies of clients are always shown.
      const ofClients = [...relevant].filter(isOfClient)
      const others = [...relevant].filter((transfer) => !isOfClient(transfer))
      const shown = [...ofClients, ...ends(others, Math.max(0, maxMessages - ofClients.length))]
      return {
        messages: shown
          .toSorted((left, right) => left.message.id - right.message.id)
          .map((transfer) => {
            const { dest, src } = transfer.message
            const isLost = transfer.received === undefined
            return parsed(transfer, isLost ? culpritOf(src, dest, transfer.sent)?.description : undefined)
          }),
        messagesLeftOut: relevant.size - shown.length
      }
    }
  }
}

/** The nodes that had a value which others lacked. */
const holdersOf = (life: ValueLife.Told | undefined): ReadonlyArray<string> =>
  life === undefined || life.lacked.length === 0 ? [] : life.had.map(([node]) => node)

const isOfClient = ({ message: { dest, src } }: RawTransfer): boolean => isClient(src) || isClient(dest)

const together = (alike: ReadonlyArray<FaultsInForce.FaultInForce>): Cause => {
  const [{ from, name, to }] = alike as readonly [FaultsInForce.FaultInForce]
  return { fault: name, from, ...(to !== undefined && { to }), count: alike.length }
}

/** The first and last elements of a list, at most `room` in total. */
const ends = <A>(list: ReadonlyArray<A>, room: number): ReadonlyArray<A> =>
  list.length <= room
    ? list
    : [...list.slice(0, Math.ceil(room / 2)), ...list.slice(list.length - Math.floor(room / 2))]
