/** Evidence: the smallest proof of each kind of anomaly, with the faults and messages that led to it. */
import { Schema } from "effect"
import { Anomaly } from "../checkers/Verdict.ts"
import * as Finding from "../checkers/findings/Finding.ts"
import { type Call, entries, isClientOperation, nodeName } from "../record/History.ts"
import { canonical } from "../data/JsonValue.ts"
import { FaultInForce } from "../record/FaultsInForce.ts"
import { isClient } from "../record/isClient.ts"
import { reasonFor } from "./Reason.ts"
import { index, type Reason, type Run, type Setting } from "./IndexedRun.ts"
import * as Transfers from "../record/Transfers.ts"
import { isBetweenServers, isLost, type RawTransfer, type Role, Transfer } from "../record/Transfers.ts"
import * as ValueLife from "./ValueLife.ts"

/** A fault with its duration, and the number of values whose first lost message it dropped. */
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
 * - `count`: the number of anomalies of this kind. The anomaly shown has the fewest operations.
 * - `causes`: if messages were lost, the faults that caused the first losses.
 * - `faults`: the faults in force between the first operation and the last. If all operations belong to the final
 *   phase, earlier faults are included. They may or may not be the cause, but a partition is named only if it dropped a
 *   message that matters. If there are too many, those that affected the nodes concerned are preferred.
 * - `faultsLeftOut`: the number of omitted faults.
 * - `life`: the fate of the value, if the anomaly is about a single value.
 * - `messages`: the messages that carried the values concerned, the requests and replies of the operations, and the
 *   calls that their nodes made to stores meanwhile.
 * - `messagesLeftOut`: the number of omitted messages.
 * - `decisive`: the id of the decisive message: the last of the cause, the first lost message, or the wrong reply.
 */
export const Evidence = Schema.Struct({
  ...Anomaly.fields,
  count: Schema.Int,
  causes: Schema.optionalKey(Schema.Array(Cause)),
  faults: Schema.optionalKey(Schema.Array(FaultInForce)),
  faultsLeftOut: Schema.optionalKey(Schema.Int),
  life: Schema.optionalKey(ValueLife.ValueLife),
  messages: Schema.Array(Transfer),
  messagesLeftOut: Schema.Int,
  decisive: Schema.optionalKey(Schema.Int)
})
export interface Evidence extends Schema.Schema.Type<typeof Evidence> {}

export type { Setting } from "./IndexedRun.ts"

/** Selects the smallest proof of every kind of anomaly, and orders them by size. */
export const select = (anomalies: ReadonlyArray<Anomaly>, setting: Setting): ReadonlyArray<Evidence> => {
  if (anomalies.length === 0) {
    return []
  }
  const run = index(setting)
  const single = anomalies
    .map((anomaly) => ({ anomaly, values: valuesOf(run, anomaly) }))
    .filter(({ values }) => values.length === 1)
  const values = single.flatMap((each) => each.values)
  const lives = new Map(ValueLife.tell(values, run).map((life, place) => [single[place]!.anomaly, life]))
  const kinds = Map.groupBy(anomalies, (anomaly) => `${anomaly.name} ${lives.get(anomaly)?.fate}`)
  const proofs = Array.from(kinds.values(), (alike): Evidence => {
    const smallest = alike.reduce((least, next) => (next.operations.length < least.operations.length ? next : least))
    const losses = alike.flatMap((anomaly) => lives.get(anomaly)?.carriers.find(isLost) ?? [])
    const causes = causesOf(run, losses)
    return { ...proofOf(run, smallest), count: alike.length, ...(causes.length > 0 && { causes }) }
  })
  // An anomaly without operations, such as "nothing was tested", is usually a consequence of the others.
  const size = ({ operations }: Evidence) => (operations.length === 0 ? Number.MAX_SAFE_INTEGER : operations.length)
  return proofs.toSorted((left, right) => size(left) - size(right))
}

const callsIn = ({ callAt }: Run, { operations }: Anomaly): ReadonlyArray<Call> => [
  ...new Set(operations.flatMap(({ index }) => callAt(index) ?? []))
]

/** The values that an anomaly is about, each with the request that brought it to a node. */
const valuesOf = (run: Run, anomaly: Anomaly): ReadonlyArray<ValueLife.Born> => {
  const { about, finding } = anomaly
  const written = callsIn(run, anomaly).flatMap(({ invocation }) => run.workload.written?.(invocation) ?? [])
  const values = finding?.kind === "endless-messages" ? [] : about === undefined ? written : [{ value: about }]
  return values.flatMap((value) => {
    const writer = run.writerOf(value)
    const request = writer && run.requestOf(writer)
    return request === undefined ? [] : [{ ...value, request }]
  })
}

/** The faults that dropped these messages, each with the number of messages. */
const causesOf = ({ culpritOf }: Run, losses: ReadonlyArray<RawTransfer>): ReadonlyArray<Cause> => {
  const faults = losses.flatMap((lost) => culpritOf(lost) ?? [])
  return Array.from(Map.groupBy(faults, ({ from, name }) => `${name} ${from}`).values(), (alike) => {
    const { from, name, to } = alike[0]!
    return { fault: name, from, ...(to !== undefined && { to }), count: alike.length }
  })
}

const maxMessages = 30

/** Proofs with more operations are shown without messages, which would explain nothing. */
const maxOperations = 10

const proofOf = (run: Run, anomaly: Anomaly): Omit<Evidence, "count"> => {
  const concerned = callsIn(run, anomaly)
  const isLarge = anomaly.operations.length > maxOperations
  const values = isLarge ? [] : valuesOf(run, anomaly)
  const wrong = blamed(anomaly, concerned)
  const until = wrong.length === 1 ? Transfers.endOf(wrong[0]!) : Infinity
  const lives = anomaly.message === "" ? ValueLife.tell(values, run) : ValueLife.verified(values, run, until)
  const life = values.length === 1 ? lives[0] : undefined
  const reason = anomaly.cause === undefined ? reasonFor(run, anomaly, concerned, lives) : undefined
  const carriers = life === undefined && reason?.explainsAll ? [] : lives.flatMap(({ carriers }) => carriers)
  const roles = isLarge ? new Map<RawTransfer, Role>() : rolesOf(run, anomaly, wrong, carriers, reason)

  // The messages of clients and of the cause are always shown, as are those that spread the value of an example.
  const spreads = ({ message: { dest }, received }: RawTransfer) =>
    anomaly.message === "" && life?.had.some(([node, since]) => node === dest && since === received) === true
  const groups = Map.groupBy(
    roles.keys(),
    (each) => !isBetweenServers(each) || roles.get(each) === "cause" || spreads(each)
  )
  const always = groups.get(true) ?? []
  const shown = [...always, ...ends(groups.get(false) ?? [], Math.max(0, maxMessages - always.length))]
  // A loss does not matter if the value reached that node before the wrong operation began.
  const began = wrong[0]?.invocation.time ?? Infinity
  const isMadeUpFor = (node: string) =>
    life?.had.some(([other, since]) => other === node && since <= began) && !life.lacked.includes(node)
  const losses = [...roles.keys()].filter((each) => isLost(each) && !isMadeUpFor(each.message.dest))
  const decisive =
    reason?.messages.at(-1) ??
    losses.find((each) => roles.get(each) === "carrier") ??
    shown.findLast((each) => roles.get(each) === "wrong")
  const transactions =
    anomaly.finding?.transactions?.flatMap((entry) => run.callAt(entry) ?? []).map(run.exchange) ?? []
  const messages = shown.toSorted(Transfers.inOrder).map((transfer): Transfer => {
    const transaction = isBetweenServers(transfer) ? 0 : transactions.findIndex((all) => all.includes(transfer)) + 1
    const stored = Transfers.parsed(transfer, run.culpritOf(transfer)?.description)
    return Object.assign(stored, { role: roles.get(transfer)! }, transaction > 0 && { transaction })
  })
  return {
    ...(reason === undefined ? anomaly : Finding.because(anomaly, reason.cause)),
    ...faultsOf(run, anomaly, losses, life !== undefined || reason?.explainsAll === true),
    ...(life !== undefined && { life: ValueLife.stored(life) }),
    messages,
    messagesLeftOut: roles.size - shown.length,
    ...(decisive !== undefined && shown.includes(decisive) && { decisive: decisive.message.id })
  }
}

/** The operations whose results are wrong. An anomaly without a message is an example of a correct run. */
const blamed = (anomaly: Anomaly, concerned: ReadonlyArray<Call>): ReadonlyArray<Call> => {
  const { blames = anomaly.message === "" ? "none" : undefined } = Finding.description(anomaly)
  const { entry = anomaly.operations.at(-1)?.index } = anomaly.finding ?? {}
  // If final reads disagree, the writes before them are not to blame.
  const finals = blames === "all" ? concerned.filter(({ invocation }) => invocation.final === true) : []
  return (finals.length > 1 ? finals : concerned).filter(({ completion, invocation }) =>
    blames === undefined ? completion?.index === entry || invocation.index === entry : blames === "all"
  )
}

/** The messages of an anomaly with their roles, the most important first. */
const rolesOf = (
  run: Run,
  anomaly: Anomaly,
  wrong: ReadonlyArray<Call>,
  carriers: ReadonlyArray<RawTransfer>,
  reason: Reason | undefined
): Map<RawTransfer, Role> => {
  const { finding } = anomaly
  const concerned = callsIn(run, anomaly)
  const roles = new Map<RawTransfer, Role>()
  const assign = (role: Role, transfers: ReadonlyArray<RawTransfer>) => {
    for (const transfer of transfers.filter((each) => (roles.get(each) ?? "context") === "context")) {
      roles.set(transfer, role)
    }
  }
  const { calls: types } = Finding.description(anomaly)
  for (const call of new Set([...concerned, ...(reason?.calls ?? [])])) {
    const exchanged = run.exchange(call)
    const ofClient = exchanged.filter((each) => !isBetweenServers(each))
    const requests = ofClient.filter(({ message }) => isClient(message.src))
    const named = requests.filter(({ message }) => (types ?? [call.invocation.f]).includes(message.body.type))
    const own = named.length > 0 ? named : requests
    const replies = ofClient.filter((reply) => own.includes(run.counterpart(reply)!))
    assign("request", own)
    assign(wrong.includes(call) ? "wrong" : "reply", replies)
    assign("context", ofClient)
    // The calls of nodes that never stop sending would crowd out all other messages.
    if (finding?.kind !== "endless-messages" && concerned.includes(call)) {
      // Calls to stores may explain a wrong result, unless the cause is known or they may be about other keys.
      assign(
        !reason && wrong.includes(call) && finding?.key === undefined ? "call" : "context",
        exchanged.filter(isBetweenServers)
      )
    }
  }
  assign("cause", reason?.messages ?? [])
  concerned.forEach((call) => assign("carrier", firstCarriers(run, call)))
  const isOfAnswer = finding?.kind === "final-read-unacceptable" || run.workload.rewritten !== undefined
  for (const call of concerned.filter(({ completion }) => isOfAnswer || completion?.type !== "ok")) {
    assign(reason ? "context" : "call", requestsToPeers(run, call))
  }
  const writes = carriers.filter((each) => !isBetweenServers(each))
  assign("request", writes)
  assign("carrier", [...carriers.filter(isLost), ...carriers])
  return roles
}

/**
 * The requests that the node of an operation sent to other nodes meanwhile, each with its reply. If the operation
 * succeeded, those that were answered in time. Otherwise the first three without an answer, for which the node probably
 * waited; it may have repeated them often.
 */
const requestsToPeers = ({ counterpart, nodeOf, nodes, transfers }: Run, call: Call): ReadonlyArray<RawTransfer> => {
  const peers = new Set(nodes.filter((peer) => peer !== nodeOf(call)))
  const pairs = Transfers.sentDuring(call, transfers)
    .filter((each) => each.message.src === nodeOf(call) && peers.has(each.message.dest) && Transfers.isRequest(each))
    .map((request) => [request, counterpart(request)] as const)
  const answered = pairs.filter(([, reply]) => reply && Transfers.arrival(reply) <= Transfers.endOf(call))
  const unanswered = pairs.filter(([, reply]) => reply === undefined || isLost(reply)).slice(0, 3)
  return (call.completion?.type === "ok" ? answered : unanswered).flat().filter((each) => each !== undefined)
}

/** The messages that first carried a value to each node, if clients write the same value repeatedly. */
const firstCarriers = (run: Run, call: Call): ReadonlyArray<RawTransfer> => {
  const { rewritten = () => [] } = run.workload
  const values = rewritten(call.invocation)
  const request = values.length === 0 ? undefined : run.requestOf(call)
  if (request === undefined) {
    return []
  }
  const isSame = ({ invocation }: Call) => canonical(rewritten(invocation)) === canonical(values)
  const again = run.calls.find((other) => other.invocation.time > call.invocation.time && isSame(other))
  const born = values.map(({ key, value }) => ({ key, value, request }))
  const carriers = ValueLife.tell(born, run)
    .flatMap((life) => life.carriers)
    .filter((carrier) => carrier !== request && carrier.sent < (again?.invocation.time ?? Infinity))
  return [...Map.groupBy(carriers, ({ message }) => message.dest).values()].flatMap((alike) => alike.slice(0, 1))
}

const maxFaults = 6

/**
 * The faults that were in force during the operations of an anomaly. All faults are healed before the final phase, but
 * a loss that this phase reveals may be much older. A partition counts only if it dropped one of the `losses`; if the
 * messages that matter are not known and it was not healed long ago, any message will do. Pauses that were over count
 * only if these messages are not known.
 */
const faultsOf = (
  run: Run,
  anomaly: Anomaly,
  losses: ReadonlyArray<RawTransfer>,
  areKnown: boolean
): Pick<Evidence, "faults" | "faultsLeftOut"> => {
  const operations = anomaly.operations.filter(isClientOperation)
  const concerned = callsIn(run, anomaly)
  const times = [...operations, ...concerned.flatMap(entries)].map(({ time }) => time)
  const nodes = new Set(operations.map((operation) => nodeName(operation, run)))
  const isOver = operations.every(({ final }) => final === true)
  const candidates = areKnown || isOver ? losses : run.transfers.filter(isLost)
  const hasTaken = ({ from, name }: FaultInForce) =>
    candidates.some((lost) => run.culpritOf(lost)?.from === from && run.culpritOf(lost)?.name === name)
  const mayMatter = (fault: FaultInForce, effect: unknown) =>
    effect === "isolated"
      ? run.journal === undefined || hasTaken(fault)
      : effect !== "paused" || !areKnown || !(isOver || anomaly.finding?.kind === "endless-messages")
  const from = isOver ? -Infinity : Math.min(...times)
  const faults = times.length === 0 ? [] : run.faultsIn({ from, to: Math.max(...times), nodes, mayMatter })
  const concerns = (fault: FaultInForce) => fault.nodes.length === 0 || fault.nodes.some((node) => nodes.has(node))
  const shown = [...faults.filter(concerns), ...faults.filter((fault) => !concerns(fault))]
    .slice(0, maxFaults)
    .toSorted((left, right) => left.from - right.from)
  return faults.length === 0 ? {} : { faults: shown, faultsLeftOut: faults.length - shown.length }
}

/** The first and last elements of a list, at most `room` in total. */
const ends = <A>(list: ReadonlyArray<A>, room: number): ReadonlyArray<A> =>
  list.length <= room
    ? list
    : [...list.slice(0, Math.ceil(room / 2)), ...list.slice(list.length - Math.floor(room / 2))]
