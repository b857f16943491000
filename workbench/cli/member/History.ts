/**
 * Keeps the folders of a cluster on one history of Raft. Two logs of different histories can agree in index and term,
 * and still differ in their commands, so Raft itself cannot tell them apart.
 *
 * A history is named by its origin: the cluster in which it began empty, or the restore of one backup into one cluster.
 * A folder that arrives from another cluster may fit several origins. For example, a node's own folder may continue
 * its old history, or may be the first of three copies of a backup. So each folder offers a set of origins, and the
 * cluster keeps their intersection. A folder that would make the intersection empty does not join.
 */
import type { Facts, Folder } from "./Facts.ts"
import type { Counts, NodeRecord } from "./NodeRecord.ts"
import type { Brought, Origins } from "./Origins.ts"

export interface Joined {
  readonly history: Origins
  /** Whether the folder's logs of Raft must be deleted, because their terms and entries are of another history. */
  readonly isEmptied: boolean
}

/** The history once the node's folder has joined it, or undefined if the folder does not fit. */
export const join = (history: Origins | undefined, facts: Facts): Joined | undefined => {
  const { cluster, folder, node, recorded } = facts
  const { hasList, isMarked, raft, record } = folder
  const shared = (offered: ReadonlyArray<string>) =>
    offered.filter((origin) => history?.origins.includes(origin) ?? true)
  // The operator vouches for a marked folder. A node that began empty may have crashed before it wrote its record.
  const member = history?.members[node]
  const isVouchedFor = recorded === undefined ? member !== undefined && !member.brought?.hasCommands : isMarked
  if (history !== undefined && record === undefined && isVouchedFor && (raft === undefined || hasList)) {
    return keep(history, facts)
  }

  const brought = raft === undefined || record?.cluster === cluster.id ? null : broughtIn(folder)
  const own = originsOf(folder)
  const kept = shared(brought === null ? own : [...(mayBeLast(history, facts) ? own : []), ...asBackup(facts)])
  const joined = (origins: ReadonlyArray<string>, isEmptied: boolean): Joined => ({
    history: withMember({ origins, members: history?.members ?? {} }, facts, brought),
    isEmptied
  })
  if (raft?.hasCommands) {
    const origins = kept.length === 0 && isMarked ? shared(own) : kept
    return origins.length === 0 ? undefined : joined(origins, false)
  }

  // A folder without a command counts as empty, unless its own history is already the cluster's.
  const isEmptied = raft !== undefined
  if (shared([cluster.id]).length > 0 && !(brought === null && kept.length > 0)) {
    // A minority elects no leader, so the data of its earlier cluster may still follow.
    const isMinority = 2 * new Set([node, ...Object.keys(history?.members ?? {})]).size <= cluster.size
    return joined([...new Set([cluster.id, ...(isMinority ? kept : [])])], isEmptied)
  }
  return kept.length > 0 ? joined(kept, false) : isMarked ? { ...keep(history!, facts), isEmptied } : undefined
}

/** The history once a folder has joined that is known to belong to it. */
export const keep = (history: Origins, facts: Facts): Joined => ({
  history: withMember(history, facts, null),
  isEmptied: false
})

/** Whether a record is of this history, and not of an unused one that this history has displaced. */
export const includes = ({ origins }: Pick<Origins, "origins">, record: Pick<NodeRecord, "origins">): boolean =>
  record.origins.some((origin) => origins.includes(origin))

/** What a running node learns for its record: the origins that remain, and the starts of its peers. */
export const learn = (
  own: Pick<NodeRecord, "counts" | "origins">,
  history: Origins | undefined,
  peers: ReadonlyArray<NodeRecord>
): Pick<NodeRecord, "counts" | "origins"> => {
  const { origins } = history !== undefined && includes(history, own) ? history : own
  const related = peers.filter((peer) => includes({ origins }, peer))
  return { origins, counts: mergeCounts([own, ...related].map(({ counts }) => counts)) }
}

/** The counts that a folder has once it has learnt of the starts in these records. */
export const mergeCounts = (all: ReadonlyArray<Counts>): Counts =>
  Object.fromEntries(all.flatMap((counts) => Object.entries(counts)).toSorted(([, one], [, other]) => one - other))

/** The origins of a folder's logs of Raft. All folders that name no cluster share one origin. */
export const originsOf = ({ raft, record }: Folder): ReadonlyArray<string> => {
  if (raft === undefined || record === undefined) {
    return raft === undefined ? [] : ["unrecorded"]
  }
  // A node that began empty may have crashed before it recorded that its commands are those of a new history.
  const hasBegunEmpty = record.node !== null && record.origins.includes(record.cluster)
  return raft.hasCommands && hasBegunEmpty ? [record.cluster] : record.origins
}

/**
 * The origins of a restore of this folder. All copies of a backup end with the same start and progress. A copy in which
 * a start has failed has another last start, but still the same logs.
 */
const asBackup = ({ cluster, folder: { digest, record } }: Facts): ReadonlyArray<string> => [
  ...(record?.starts.slice(-1) ?? []).map(({ id, progress }) => `${cluster.id} from ${id} at ${progress}`),
  ...(digest === undefined ? [] : [`${cluster.id} from the logs ${digest}`])
]

const broughtIn = ({ raft, record }: Folder): Brought => ({
  lastStart: record?.starts.at(-1)?.id ?? null,
  counts: record?.counts ?? {},
  hasCommands: raft?.hasCommands === true
})

/** Whether this folder and those of the peers can all be last folders: none is a copy, or lacks a known start. */
const mayBeLast = (history: Origins | undefined, { folder, node, peers }: Facts): boolean => {
  const own = broughtIn(folder)
  const agreesWith = (peer: string, { counts, lastStart }: Brought) =>
    !lists(folder.record, lastStart) &&
    (own.counts[node] ?? 0) >= (counts[node] ?? 0) &&
    (counts[peer] ?? 0) >= (own.counts[peer] ?? 0)
  return (
    (folder.record?.node ?? node) === node &&
    !peers.some((record) => lists(record, own.lastStart)) &&
    Object.entries(history?.members ?? {}).every(
      ([peer, { brought }]) => peer === node || !brought || agreesWith(peer, brought)
    )
  )
}

const lists = (record: NodeRecord | undefined, start: string | null): boolean =>
  record?.starts.some(({ id }) => id === start) === true

const withMember = ({ members, origins }: Origins, { node, owner }: Facts, brought: Brought | null): Origins => ({
  origins,
  members: {
    ...members,
    [node]: { owner: owner ?? members[node]?.owner ?? null, brought: brought ?? members[node]?.brought ?? null }
  }
})
