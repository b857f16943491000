/** The server as `Raft.StepOfServer` shows it: a live view of the server in `src`, under other names. */
import type { NodeId } from "../../../protocol/NodeId.ts"
import type * as Persistent from "../../raft/Persistent.ts"
import type { Progress } from "../../raft/Progress.ts"
import type { Timer } from "../../raft/RaftEvent.ts"
import type { Position } from "../../raft/RaftLog.ts"
import type { ReadAnswer } from "../../raft/RaftMessage.ts"
import type { Leader, PendingCommand, Server, Settings } from "../../raft/ServerState.ts"

export interface PublicServer extends Pick<Server, "now" | "term" | "vote" | "log" | "commit" | "applied" | "leader"> {
  settings: Omit<Settings, "maxUncommitted" | "limits"> & {
    readonly heartbeatMillis: number
    readonly retryMillis: number
  }
  peers: Array<NodeId>
  self: number
  armed: Set<Timer>
  snapshot: Snapshot
  incoming: Snapshot | undefined
  sessions: Map<number, { readonly node: number; readonly incarnation: number; floor: number; applied: Set<number> }>
  role: Exclude<Server["role"], Leader> | PublicLeader
  preVotes: Set<NodeId>
  heardAt: number
  electionAt: number
  electionTimeout: number
  requests: {
    incarnation: number
    commands: Map<number, Pick<PendingCommand, "request" | "command" | "isSent">>
    lastRead: number
    readableUpTo: number
    awaited: ReadonlyArray<{ readonly upTo: number; readonly index: number }>
    sentTo: NodeId | undefined
  }
}

export interface Snapshot extends Omit<Persistent.Snapshot, "lastIncluded"> {
  readonly place: Position
}

interface PublicLeader extends Pick<Leader, "synced" | "syncing" | "round" | "confirmed" | "confirmedAt"> {
  _tag: "Leader"
  first: number
  roundsAt: Map<number, number>
  progress: Map<NodeId, PublicProgress>
  reads: ReadonlyArray<ReadAnswer & { readonly from: NodeId; readonly round: number }>
}

interface PublicProgress extends Pick<Progress, "next" | "match" | "sentRound" | "answeredRound"> {
  flow:
    | { readonly _tag: "Probe"; resendAt: number }
    | { readonly _tag: "Replicate" }
    | { readonly _tag: "Snapshot"; readonly of: Snapshot; readonly received: number; readonly sentIn?: number }
  sentAt: number
  toldCommit: number
  awaitsCommit: number
}

/** The state that decides when timers fire, in milliseconds. The server in `src` leaves that to its schedules. */
export interface Delays {
  heartbeatMillis: number
  retryMillis: number
  electionAt: number
  electionTimeout: number
}

/** A view of a server that also has the fields of `extra`. */
export const publicServer = <Extra extends object>(
  server: Server,
  delays: Delays,
  extra: Extra
): PublicServer & Extra => {
  const settings = view<PublicServer["settings"]>(server.settings, {
    heartbeatMillis: field(delays, "heartbeatMillis"),
    retryMillis: field(delays, "retryMillis")
  })
  const requests = view<PublicServer["requests"]>(server, {
    commands: field<{ pending: PublicServer["requests"]["commands"] }, "pending">(server, "pending"),
    lastRead: field(server.reads, "last"),
    readableUpTo: field(server.reads, "released"),
    awaited: mapped(
      field(server.reads, "answers"),
      (answers): PublicServer["requests"]["awaited"] =>
        answers.map(({ index, reads }) => ({ upTo: reads.upTo, index })),
      (awaited) => awaited.map(({ index, upTo }) => ({ reads: { incarnation: server.incarnation, upTo }, index }))
    ),
    sentTo: field(server, "forwardedTo")
  })
  return view<PublicServer>(server, {
    ...Object.fromEntries(Object.keys(extra).map((key) => [key, field(extra, key as keyof Extra)])),
    settings: { get: () => settings, set: (changed) => void Object.assign(settings, changed) },
    requests: { get: () => requests, set: (changed) => void Object.assign(requests, changed) },
    armed: field(server, "timers"),
    snapshot: mapped(field(server, "snapshot"), publicSnapshot, innerSnapshot),
    incoming: mapped(
      field(server, "incoming"),
      (part) => part && publicSnapshot(part),
      (part) => part && innerSnapshot(part)
    ),
    sessions: mapped(field(server, "sessions"), withNodes, (sessions) => sessions),
    role: mapped(
      field(server, "role"),
      (role) => (role._tag === "Leader" ? publicLeader(role) : role),
      (role) => (role._tag === "Leader" ? innerLeader(role) : role)
    ),
    heardAt: field(server, "leaderSeenAt"),
    electionAt: field(delays, "electionAt"),
    electionTimeout: field(delays, "electionTimeout")
  }) as PublicServer & Extra
}

export const publicSnapshot = ({ lastIncluded, ...rest }: Persistent.Snapshot): Snapshot => ({
  ...rest,
  place: lastIncluded
})

export const innerSnapshot = ({ place, ...rest }: Snapshot): Persistent.Snapshot => ({ ...rest, lastIncluded: place })

/** Adds its node to each session in place, so changes of the map reach the server. */
const withNodes = (sessions: Server["sessions"]): PublicServer["sessions"] => {
  sessions.forEach((session, node) => Object.assign(session, { node }))
  return sessions as PublicServer["sessions"]
}

const publicLeader = (leader: Leader): PublicLeader =>
  view<PublicLeader>(leader, {
    progress: {
      get: () => new Map(Array.from(leader.progress, ([peer, progress]) => [peer, publicProgress(leader, progress)]))
    },
    reads: mapped(
      field(leader, "heldReads"),
      (held): PublicLeader["reads"] => held.map(({ answer, ...rest }) => ({ ...rest, ...answer })),
      (reads) => reads.map(({ from, round, ...answer }) => ({ from, round, answer }))
    )
  })

const innerLeader = (leader: PublicLeader): Leader => {
  const inner = targets.get(leader)
  if (inner === undefined) {
    throw new Error("Only an election can create a leader: change the fields of an existing one")
  }
  return inner as Leader
}

const publicProgress = (leader: Leader, progress: Progress): PublicProgress =>
  view<PublicProgress>(progress, {
    flow: mapped<Progress["flow"], PublicProgress["flow"]>(
      field(progress, "flow"),
      (flow) =>
        flow._tag === "Probe"
          ? { _tag: "Probe", resendAt: flow.isSent ? Infinity : -Infinity }
          : flow._tag === "Snapshot"
            ? { ...flow, of: publicSnapshot(flow.of), ...(flow.unanswered[0] && { sentIn: flow.unanswered[0].sentIn }) }
            : flow,
      (flow) =>
        flow._tag === "Probe"
          ? { _tag: "Probe", isSent: flow.resendAt === Infinity }
          : flow._tag === "Snapshot"
            ? { ...flow, of: innerSnapshot(flow.of), receivedIn: leader.round, unanswered: [] }
            : flow
    ),
    sentAt: { get: () => leader.roundsAt.get(progress.sentRound) ?? leader.confirmedAt },
    toldCommit: field(progress, "sentCommit"),
    awaitsCommit: field(progress, "awaitedCommit")
  })

/** A field of a view. Without `set` it is derived from other fields, and an assignment has no effect. */
interface Field<A> {
  readonly get: () => A
  readonly set?: (value: A) => void
}

const field = <T, K extends keyof T>(target: T, key: K): Required<Field<T[K]>> => ({
  get: () => target[key],
  set: (value) => void (target[key] = value)
})

const mapped = <A, B>({ get, set }: Required<Field<A>>, to: (inner: A) => B, from: (outer: B) => A): Field<B> => ({
  get: () => to(get()),
  set: (value) => set(from(value))
})

/** Reads and writes the given fields through their functions, and all other fields in `target`. */
const view = <View extends object>(target: object, fields: { readonly [K in keyof View]?: Field<View[K]> }): View => {
  const byKey = new Map<PropertyKey, Field<unknown>>(Object.entries(fields))
  const proxy = new Proxy(target, {
    has: (_, key) => byKey.has(key) || key in target,
    get: (_, key) => (byKey.get(key) ?? field(target, key as never)).get(),
    set: (_, key, value) => ((byKey.get(key) ?? field(target, key as never)).set?.(value as never), true)
  })
  targets.set(proxy, target)
  return proxy as View
}

/** The object behind each view. */
const targets = new WeakMap<object, object>()
