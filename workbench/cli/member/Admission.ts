/**
 * Decides whether a node may start in a folder.
 *
 * Each start adds a random id to the folder's record, and then to the server's. So a folder has all data that the
 * server has heard of if it lists the server's last start, with at least the same progress. That holds wherever the
 * folder is, after a crash between the two writes, and after a restore of the server.
 */
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { quoted } from "../../plan/Text.ts"
import type { NodeRecord } from "./NodeRecord.ts"

export interface Facts {
  readonly node: NodeId
  /** The id of the cluster, its number of nodes, and the origin of its data once a node has claimed one. */
  readonly cluster: { readonly id: string; readonly size: number; readonly origin: string | undefined }
  /** The server's record of the node. A node that has never opened a journal has none. */
  readonly recorded: NodeRecord | undefined
  readonly folder: Folder
  /** Whether another node runs whose record has writes. */
  readonly isPeerUp: boolean
}

export interface Folder {
  readonly path: string
  /** Whether the operator has marked the folder as `replaced`. */
  readonly isMarked: boolean
  /** The folder's record, whose last start has the present progress. A folder without journals has none. */
  readonly record: NodeRecord | undefined
  readonly journals: (Pick<NodeRecord, "hasWrites" | "kind"> & { readonly progress: number }) | undefined
}

export type Admission = Start | { readonly _tag: "Wait" | "Refuse"; readonly text: string }

export interface Start extends Pick<NodeRecord, "origin" | "starts"> {
  readonly _tag: "Start"
  /** Whether the server knows this folder, or the folder of which it is a whole copy. */
  readonly isKnown: boolean
  readonly warning: string | undefined
}

export const admit = (facts: Facts): Admission => {
  const { cluster, folder, isPeerUp, recorded } = facts
  const own = folder.record?.starts ?? []
  const last = recorded?.starts.at(-1)
  const isKnown = own.some(({ id, progress }) => id === last?.id && progress >= last.progress)
  const lost = isKnown ? undefined : recorded
  if (lost !== undefined && !folder.isMarked) {
    if (lost.kind !== "replica" || cluster.size === 1) {
      return { _tag: "Refuse", text: `${lacking(facts, lost)}. Acknowledged writes would be lost: ${waysOn(facts)}` }
    }
    if (lost.hasWrites && !isPeerUp) {
      const text = `${lacking(facts, lost)}, and no peer with data is running. Start such a peer, or ${waysOn(facts)}`
      return { _tag: "Wait", text }
    }
  }
  // Two logs of Raft from different origins can agree in index and term, and still differ in their commands.
  const origin = originOf(facts, isKnown)
  if (cluster.size > 1 && cluster.origin !== undefined && origin !== cluster.origin) {
    return { _tag: "Refuse", text: ofOtherOrigin(facts) }
  }
  // A folder that replaces another one takes over its starts, since a backup of the server may name any of them.
  const all = mergeStarts([...own, ...(lost?.starts ?? [])])
  // However many starts crash before they reach the server, the folder keeps the server's last start.
  const starts = all.filter(({ id }, at) => id === last?.id || all.length - at < maxStarts)
  return { _tag: "Start", isKnown, origin, starts, warning: isKnown ? undefined : warningOf(facts) }
}

/** The number of starts that a record keeps. A backup of the server that is older no longer recognises the folder. */
export const maxStarts = 1000

/** Only the data of Raft brings its origin along. An empty folder begins here, unless it replaces a disk. */
const originOf = ({ cluster, folder: { isMarked, journals, record } }: Facts, isKnown: boolean): string | null =>
  journals?.kind === "raft"
    ? (record?.origin ?? cluster.origin ?? (journals.hasWrites && !isKnown ? null : cluster.id))
    : ((isKnown || isMarked ? cluster.origin : undefined) ?? cluster.id)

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

const ofOtherOrigin = (facts: Facts): string => {
  const { journals, path } = facts.folder
  const [cause, step] =
    journals?.kind === "raft"
      ? [`the data in ${path} began in another cluster than that of the other nodes`, "move its folder away, "]
      : [`${path} is empty, and the other nodes have brought their data from an earlier cluster`, ""]
  return (
    `${cause}. If a node began empty by mistake, follow "Backing up and restoring" in docs/raft.md. ` +
    `To give ${facts.node} the data of the others, ${step}${marking(facts)}`
  )
}

/** The warning for a node that starts in a folder which the server does not know. */
const warningOf = (facts: Facts): string | undefined => {
  const { cluster, folder, node, recorded } = facts
  if (recorded !== undefined) {
    const advice = folder.journals ? "If that folder was a mistake, stay with this one. Otherwise" : "To restore them,"
    const loss = `${node} starts without the data that it had in ${recorded.place}: writes that only ${node} had stored are missing`
    return folder.isMarked ? loss : `${loss}. ${advice} ${wayBack(facts)}`
  }
  return folder.record === undefined || folder.record.cluster === cluster.id
    ? undefined
    : `${folder.path} has the data of an earlier cluster: ${node} continues with it. For an empty cluster, use another --data-dir`
}
