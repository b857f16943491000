/**
 * Decides whether a node may start in a folder.
 *
 * Each start adds a random id to the folder's record, and then to the server's. So a folder has all data that the
 * server has heard of if it lists the server's last start, with at least the same progress. That holds wherever the
 * folder is, after a crash between the two writes, and after a restore of the server. `History` decides whether a
 * folder that the server does not know fits the folders of the other nodes.
 */
import { quoted } from "../../plan/Text.ts"
import type { Facts } from "./Facts.ts"
import * as History from "./History.ts"
import type { NodeRecord } from "./NodeRecord.ts"
import type { Origins } from "./Origins.ts"

export type Admission = Start | { readonly _tag: "Wait" | "Refuse"; readonly text: string }

export interface Start extends Pick<NodeRecord, "counts" | "starts">, History.Joined {
  readonly _tag: "Start"
  /** Whether the server knows this folder, or the folder of which it is a whole copy. */
  readonly isKnown: boolean
  /** Whether the folder's history takes the place of an unused one. */
  readonly displaces: boolean
  readonly warning: string | undefined
}

export const admit = (given: Facts): Admission => {
  const facts = ofPresentHistory(given)
  const { cluster, folder, history, isPeerUp, node, peers, recorded } = facts
  const own = folder.record?.starts ?? []
  const last = recorded?.starts.at(-1)
  const isKnown = own.some(({ id, progress }) => id === last?.id && progress >= last.progress)
  const isOf = (some: Origins) => History.includes(some, { origins: History.originsOf(folder) })
  // A restored server also knows a folder that has joined another history since the backup.
  const isOurs = isKnown && (folder.record!.cluster === cluster.id || isOf(history!))
  const joined = isOurs ? History.keep(history!, facts) : History.join(history, facts)
  if (joined === undefined && isUnused(facts) && !facts.isAnyRunning) {
    return { ...(admit({ ...facts, history: undefined, recorded: undefined, peers: [] }) as Start), displaces: true }
  }
  const lost = isKnown ? undefined : recorded
  if (lost !== undefined && !folder.isMarked) {
    if (lost.kind !== "replica" || cluster.size === 1) {
      const text = `${lacking(facts, lost)}. Acknowledged writes would be lost: ${waysOn(facts)}`
      return { _tag: "Refuse", text: lost.kind === "raft" ? `${text}. To restore all nodes, ${restoring}` : text }
    }
    if (lost.hasWrites && !isPeerUp) {
      const text = `${lacking(facts, lost)}, and no peer with data is running. Start such a peer, or ${waysOn(facts)}`
      return { _tag: "Wait", text }
    }
  }
  // A single node has no peer whose history could differ.
  const accepted = joined ?? (cluster.size === 1 ? History.join(undefined, facts) : undefined)
  if (accepted === undefined) {
    return { _tag: "Refuse", text: ofOtherHistory(facts) }
  }
  // A folder that replaces another one takes over its starts, since a backup of the server may name any of them.
  const all = mergeStarts([...own, ...(lost?.starts ?? [])])
  // However many starts crash before they reach the server, the folder keeps the server's last start.
  const starts = all.filter(({ id }, at) => id === last?.id || all.length - at < maxStarts)
  const known = History.mergeCounts(
    [isOf(accepted.history) ? folder.record : undefined, recorded, ...peers].map((record) => record?.counts ?? {})
  )
  const counts = { ...known, [node]: (known[node] ?? 0) + 1 }
  const warning = isKnown ? undefined : warningOf(facts, accepted)
  return { _tag: "Start", ...accepted, counts, displaces: false, isKnown, starts, warning }
}

/** The number of starts that a record keeps. A backup of the server that is older no longer recognises the folder. */
export const maxStarts = 1000

/**
 * Leaves out the records of a displaced history. In a cluster of an earlier release, only the records show a history.
 */
const ofPresentHistory = (facts: Facts): Facts => {
  const { cluster, peers, recorded } = facts
  const hasBegun = recorded !== undefined || peers.length > 0
  const history = facts.history ?? (hasBegun ? { origins: [cluster.id], members: {} } : undefined)
  const counts = (record: NodeRecord) => record.hasWrites || History.includes(history!, record)
  return {
    ...facts,
    history,
    peers: peers.filter(counts),
    recorded: recorded && counts(recorded) ? recorded : undefined
  }
}

/** Whether the cluster has begun empty, and no node has reported a write. */
const isUnused = ({ cluster, history, peers, recorded }: Facts): boolean =>
  history!.origins.includes(cluster.id) && ![recorded, ...peers].some((record) => record?.hasWrites)

const mergeStarts = (starts: NodeRecord["starts"]): NodeRecord["starts"] =>
  Array.from(
    Map.groupBy(starts, ({ id }) => id),
    ([id, same]) => ({ id, progress: Math.max(...same.map(({ progress }) => progress)) })
  )

const lacking = ({ folder, node }: Facts, { place }: NodeRecord): string =>
  `${folder.path} lacks the data that ${node} had in ${place}, as it is ${folder.journals ? "an older or another folder" : "empty"}`

const wayBack = ({ node }: Facts): string =>
  `start ${node} with the folder in which it last ran, or with a copy that was taken after it stopped`

const marking = ({ folder }: Facts): string =>
  `read "Replacing a disk" in docs/raft.md, and then run ${quoted(["mkdir", "-p", `${folder.path}/replaced`])}`

const waysOn = (facts: Facts): string => `${wayBack(facts)}. If that data is gone for good, ${marking(facts)}`

const restoring = 'follow "Backing up and restoring" in docs/raft.md'

const ofOtherHistory = (facts: Facts): string => {
  const { cluster, folder, history, node } = facts
  const { path, raft } = folder
  const cause = !raft?.hasCommands
    ? `${path} ${raft ? "has no command" : "is empty"}, and the other nodes have brought their data from an earlier cluster`
    : history!.origins.includes(cluster.id)
      ? `the data in ${path} began in another cluster than that of the other nodes`
      : `the data in ${path} does not fit that of the other nodes: they need either their own last folders of one cluster, or copies of one backup`
  const wayOn = isUnused(facts)
    ? `No node has reported a write, so if the others began empty by mistake, stop them, and start ${node} first. Otherwise`
    : "If a node began empty by mistake, or a restore has missed a node,"
  const step = raft?.hasCommands ? "move its folder away, " : ""
  return `${cause}. ${wayOn} ${restoring}. To give ${node} the data of the others, ${step}${marking(facts)}`
}

/** The warning for a node that starts in a folder which the server does not know. */
const warningOf = (facts: Facts, { isEmptied }: History.Joined): string | undefined => {
  const { cluster, folder, node, recorded } = facts
  if (recorded !== undefined) {
    const advice = folder.journals ? "If that folder was a mistake, stay with this one. Otherwise" : "To restore them,"
    const loss = `${node} starts without the data that it had in ${recorded.place}: writes that only ${node} had stored are missing`
    return folder.isMarked ? loss : `${loss}. ${advice} ${wayBack(facts)}`
  }
  if (isEmptied) {
    return `${folder.path} has a log of Raft without a command from an earlier start: ${node} begins with an empty log`
  }
  return folder.record === undefined || folder.record.cluster === cluster.id
    ? undefined
    : `${folder.path} has the data of an earlier cluster: ${node} continues with it. For an empty cluster, use another --data-dir`
}
