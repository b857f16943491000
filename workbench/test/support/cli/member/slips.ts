/**
 * Tries every sequence of an operator's slips on a model of one node, its folders and its server. The model takes the
 * steps of `FolderGuard`, and also tracks what each folder really holds, which `Admission` cannot see.
 * `restores.ts` has the slips that need the folders of several nodes.
 */
import { NodeId } from "../../../../../src/protocol/NodeId.ts"
import * as Admission from "../../../../cli/member/Admission.ts"
import type { Origins } from "../../../../cli/member/Origins.ts"
import type { NodeRecord } from "../../../../cli/member/NodeRecord.ts"

export interface Subject {
  readonly kind: NodeRecord["kind"]
  readonly size: number
}

/** The parts in which a test can plant a mistake. */
export interface Design {
  readonly admit: typeof Admission.admit
  readonly steps: ReadonlyArray<Step>
}

type Step = "origin" | "journal" | "folder" | "server" | "mark"

export const design: Design = { admit: Admission.admit, steps: ["origin", "journal", "folder", "server", "mark"] }

interface Folder {
  readonly record?: NodeRecord
  readonly isMarked?: boolean
  readonly hasJournal?: boolean
  /** What it really holds: "w" and a number for a write, "s" and a number for a start, in which Raft may vote. */
  readonly data: ReadonlyArray<string>
  readonly began?: string | undefined
}

interface Server {
  readonly id: string
  readonly history?: Origins
  readonly record?: NodeRecord
  /** What the folder held when the node last reported to this server, and the origin of the peers' data. */
  readonly heard: ReadonlyArray<string>
  readonly began?: string | undefined
  /** Whether a peer has started. It then keeps running. */
  readonly hasPeer?: boolean
}

interface State {
  readonly folder: Folder
  /** The folder in which the node last ran, while the operator uses another one. */
  readonly newest?: Folder | undefined
  readonly server: Server
  readonly place: string
  readonly isUp: boolean
  readonly isPeerUp: boolean
  readonly acknowledged: ReadonlyArray<string>
  readonly counter: number
  /** Every earlier state of the folder and the server is a possible backup. */
  readonly folders: ReadonlyArray<Folder>
  readonly servers: ReadonlyArray<Server>
}

export interface Findings {
  /** The shortest sequence of events for each kind of violation, and for each exception that was needed. */
  readonly violations: Map<string, string>
  readonly exceptions: Map<string, string>
  states: number
}

export const search = ({ kind, size }: Subject, depth: number, { admit, steps }: Design = design): Findings => {
  const findings: Findings = { violations: new Map(), exceptions: new Map(), states: 0 }
  let path = ""
  const note = (found: Map<string, string>, what: string) => void found.getOrInsert(what, path)

  const admitIn = ({ isPeerUp, server }: State, { data, hasJournal, isMarked = false, record }: Folder) => {
    const progress = writesOf(data).length
    return admit({
      node: NodeId.make("n0"),
      owner: undefined,
      cluster: { id: server.id, size },
      history: server.history,
      recorded: server.record,
      peers: [],
      isPeerUp,
      isAnyRunning: server.hasPeer === true,
      folder: {
        path: "data/n0",
        isMarked,
        hasList: hasJournal === true,
        raft: hasJournal && kind === "raft" ? { logs: ["raft.log"], hasCommands: progress > 0 } : undefined,
        record: hasJournal ? record && withProgress(record, progress) : undefined,
        journals: hasJournal ? { kind, progress, hasWrites: progress > 0 } : undefined
      }
    })
  }

  const judgeLoss = ({ acknowledged, folder, isPeerUp, server }: State) => {
    if (includes(folder.data, acknowledged)) {
      return
    }
    if (folder.isMarked) {
      note(findings.exceptions, "the mark")
    } else if (kind === "replica" && isPeerUp) {
      note(findings.exceptions, "a replica refills")
    } else if (!includes(folder.data, writesOf(server.heard))) {
      note(findings.violations, "a node starts without acknowledged data")
    } else {
      const cause = /lost server/.test(path) ? "a lost server" : /restored server/.test(path) ? "a restored server" : ""
      const isLate = /before its report/.test(path)
      note(cause || isLate ? findings.exceptions : findings.violations, cause || "a write that was not reported")
    }
  }

  /** Takes the first `count` steps of a start. A node that takes fewer than all has crashed. */
  const start = (before: State, count: number): State | undefined => {
    const admitted = admitIn(before, before.folder)
    if (admitted._tag !== "Start") {
      return undefined
    }
    const id = `s${before.counter}`
    const progress = writesOf(before.folder.data).length
    const { counts, displaces, history, isEmptied } = admitted
    const starts = [...admitted.starts, { id, progress }]
    const common = { cluster: before.server.id, servers: [], place: before.place }
    const record: NodeRecord = {
      ...common,
      node: "n0",
      origins: history.origins,
      counts,
      kind,
      hasWrites: progress > 0,
      starts
    }
    // A node that has emptied its log gets no entry until a majority has begun a new history.
    const isOpen = history.origins.length > 1 && history.origins.includes(before.server.id)
    const take = (state: State, step: Step): State => {
      const { folder, server } = state
      const began = folder.began ?? server.began ?? server.id
      switch (step) {
        case "origin":
          return {
            ...state,
            server: { ...server, history, ...(displaces && { began: undefined }) },
            folder: isEmptied ? { ...folder, began: undefined } : folder
          }
        case "journal":
          return { ...state, folder: { ...folder, hasJournal: true } }
        case "folder":
          return { ...state, folder: { ...folder, record, began: isOpen ? undefined : began } }
        case "mark":
          return { ...state, folder: { ...folder, isMarked: false } }
        case "server": {
          judgeLoss(before)
          if (kind === "raft" && size > 1 && began !== (server.began ?? began)) {
            note(findings.violations, "Raft mixes two origins")
          }
          const data = [...folder.data, id]
          const reported = {
            server: { ...server, began: server.began ?? began, record, heard: data },
            acknowledged: writesOf(data)
          }
          return { ...state, ...reported, newest: undefined, folder: { ...folder, data } }
        }
      }
    }
    return steps.slice(0, count).reduce(take, { ...before, isUp: count === steps.length, counter: before.counter + 1 })
  }

  /** A report has two steps, the folder's record and the server's. A node that takes fewer has crashed. */
  const write = (state: State, count: number): State => {
    const data = [...state.folder.data, `w${state.counter}`]
    const { history, id } = state.server
    const began = state.folder.began ?? state.server.began ?? id
    const origins = history!.origins.includes(id) ? [id] : history!.origins
    const server = { ...state.server, history: { ...history!, origins } }
    const record = { ...withProgress(state.folder.record!, writesOf(data).length), hasWrites: true, origins }
    return {
      ...state,
      isUp: count === 2,
      counter: state.counter + 1,
      acknowledged: writesOf(data),
      folder: { ...state.folder, began, data, ...(count > 0 && { record }) },
      server: count === 2 ? { ...server, record, heard: data } : server
    }
  }

  function* eventsIn(state: State): Iterable<readonly [string, State | undefined]> {
    const { counter, folder, newest, server } = state
    const stopped = { ...state, isUp: false }
    const use = (other: Folder): State => ({ ...stopped, folder: other, newest: newest ?? folder })
    yield ["a start", start(state, steps.length)]
    for (const [index, step] of steps.slice(0, -1).entries()) {
      yield [`a crash after the start's ${step}`, start(state, index + 1)]
    }
    if (state.isUp) {
      yield ["a write", write(state, 2)]
      yield ["a write with a crash before its report", write(state, 0)]
      yield ["a write with a crash before its report reaches the server", write(state, 1)]
    }
    yield ["a copy", use(folder)]
    for (const [index, older] of state.folders.entries()) {
      yield [index === 0 ? "an empty folder" : `the older copy ${index}`, use(older)]
    }
    yield ["the newest folder", newest && { ...stopped, folder: newest, newest: undefined }]
    yield ["a new host name", { ...stopped, place: "there" }]
    for (const [index, older] of state.servers.entries()) {
      yield [`the restored server ${index}`, { ...stopped, server: older }]
    }
    yield ["a lost server", { ...stopped, counter: counter + 1, server: { id: `c${counter}`, heard: [] } }]
    yield ["the mark", { ...stopped, folder: { ...folder, isMarked: true } }]
    if (kind === "replica") {
      yield ["a peer starts or stops", { ...state, isPeerUp: !state.isPeerUp }]
    } else if (size > 1 && server.history === undefined) {
      const history = { origins: [server.id], members: { n1: { owner: "peer", brought: null } } }
      yield ["an empty peer starts", { ...state, server: { ...server, history, began: server.id, hasPeer: true } }]
    }
  }

  const judgeNewest = (state: State) => {
    const { server } = state
    const newest = state.newest ?? state.folder
    if (admitIn(state, newest)._tag === "Start") {
      return
    }
    if (!includes(newest.data, server.heard)) {
      note(findings.exceptions, "a restored server knows other data")
    } else if (kind === "raft" && !server.history?.origins.includes(newest.began ?? server.id)) {
      note(findings.exceptions, "another origin")
    } else {
      note(findings.violations, "the newest folder cannot start")
    }
  }

  const [folder, server] = [{ data: [] }, { id: "c", heard: [] }]
  const backups = { folders: [folder], servers: [server] }
  const initial = {
    folder,
    server,
    ...backups,
    place: "here",
    isUp: false,
    isPeerUp: false,
    acknowledged: [],
    counter: 0
  }
  const seen = new Set<string>()
  let frontier: Array<readonly [State, string]> = [[initial, ""]]
  for (let length = 1; length <= depth && findings.violations.size === 0; length++) {
    const next: typeof frontier = []
    for (const [state, before] of frontier) {
      path = `${before}a start`
      for (const [event, after] of eventsIn(state)) {
        if (after === undefined) {
          continue
        }
        path = `${before}${event}`
        findings.states += 1
        judgeNewest(after)
        if (length < depth) {
          const reached = {
            ...after,
            folders: add(after.folders, after.folder),
            servers: add(after.servers, after.server)
          }
          const key = JSON.stringify(reached)
          if (!seen.has(key)) {
            seen.add(key)
            next.push([reached, `${path}; `])
          }
        }
      }
    }
    frontier = next
  }
  return findings
}

const writesOf = (data: ReadonlyArray<string>) => data.filter((item) => item.startsWith("w"))

const includes = (all: ReadonlyArray<string>, part: ReadonlyArray<string>) => part.every((item) => all.includes(item))

const withProgress = (record: NodeRecord, progress: number): NodeRecord => ({
  ...record,
  starts: [...record.starts.slice(0, -1), { id: record.starts.at(-1)!.id, progress }]
})

const add = <A>(all: ReadonlyArray<A>, one: A) => (all.includes(one) ? all : [...all, one])
