import { Raft } from "glomers/raft"
type Step = typeof Raft.StepOfServer.Service
type Server = Parameters<Step>[0]
type Event = Parameters<Step>[1]
type Action = ReturnType<Step>[number]
const step = Raft.StepOfServer.defaultValue()

const unreachable = (value: never): never => {
  throw new Error(`unexpected: ${JSON.stringify(value)}`)
}

const describeEvent = (event: Event): string => {
  switch (event._tag) {
    case "Started":
      return `Started ${event.isNew && event.chance < 1 ? "new" : "again"}`
    case "Received":
      return event.message._tag === "Committed" ? `Committed ${event.message.place.index}` : event.message._tag
    case "ReadWanted":
      return `ReadWanted ${event.upTo}`
    case "TimerFired":
    case "Synced":
    case "SnapshotTaken":
    case "Submitted":
    case "GivenUp":
      return event._tag
    default:
      return unreachable(event)
  }
}

const describeAction = (action: Action): string => {
  switch (action._tag) {
    case "Arm":
      return `Arm ${action.timer} ${action.millis}`
    case "Readable":
      return `Readable ${action.upTo}`
    case "Send":
    case "Store":
    case "Compact":
    case "Sync":
    case "Apply":
    case "Restore":
    case "TakeSnapshot":
    case "Unknown":
    case "Log":
      return action._tag
    default:
      return unreachable(action)
  }
}

const describeServer = ({ armed, requests, role, settings, snapshot }: Server): string =>
  role._tag === "Leader"
    ? `leads with ${[...armed].join()} every ${settings.heartbeatMillis} ms after ${snapshot.place.index}, ` +
      `told ${Array.from(role.progress.values(), ({ toldCommit }) => toldCommit).join()}, ${role.reads.length} reads`
    : `waits for ${requests.commands.size} commands from ${requests.sentTo}`

/** Notes everything that passes through a step. */
export const observing =
  (seen: Set<string>): Step =>
  (server, event, now) => {
    const actions = step(server, event, now)
    for (const text of [describeEvent(event), ...actions.map(describeAction), describeServer(server)]) {
      seen.add(text)
    }
    return actions
  }

/** A planted bug: a leader answers reads without asking its peers. */
export const staleReads: Step = (server, event, now) => {
  if (server.role._tag === "Leader") {
    Object.assign(server.settings, { hasLeases: true })
    server.role.confirmedAt = Number.POSITIVE_INFINITY
  }
  return step(server, event, now)
}

/** Takes a snapshot after every second entry, and empties its sessions. */
export const snapshotsWithoutSessions: Step = (server, event, now) => {
  server.settings = { ...server.settings, snapshotAfter: 2 }
  const actions = step(server, event, now)
  server.snapshot = { ...server.snapshot, sessions: [] }
  return actions
}
