/**
 * Tries an operator's slips on a model of three nodes of Raft whose server has a new cluster: every assignment of
 * folders to the nodes, in every order of starts. The model takes the steps of `FolderGuard`, and also tracks the
 * entries that each folder really holds, which `Admission` cannot see.
 */
import { NodeId } from "../../../../../src/protocol/NodeId.ts"
import type * as Admission from "../../../../cli/member/Admission.ts"
import * as History from "../../../../cli/member/History.ts"
import type { NodeRecord } from "../../../../cli/member/NodeRecord.ts"
import type { Origins } from "../../../../cli/member/Origins.ts"

/** The promises that the search checks. */
export const broken = {
  joins: "Raft joins two histories",
  misses: "a folder joins a restore that has missed it",
  locksOut: "a right folder cannot start"
} as const

interface Folder {
  /** The entries of the log: "t" and a number for the first entry of a term, and "w" and a number for a command. */
  readonly log?: ReadonlyArray<string>
  readonly record?: NodeRecord | undefined
}

const nodes = [0, 1, 2]

const orders = nodes.flatMap((first) => [1, 2].map((step) => nodes.map((at) => (first + at * step) % 3)))

/** Returns an example of each broken promise. The search ends early once it has found the one that is `sought`. */
export const searchRestores = (admit: typeof Admission.admit, sought?: string): ReadonlyMap<string, string> => {
  const violations = new Map<string, string>()
  const newCluster = makeModel(admit)
  const kinds = foldersOfThePast(newCluster)
  const names = Object.keys(kinds) as Array<keyof typeof kinds>
  const assignments = names.flatMap((a) => names.flatMap((b) => names.map((c) => [a, b, c])))
  for (const assigned of assignments) {
    const isOnly = (...allowed: typeof names) => assigned.every((name) => allowed.includes(name))
    const isData = !isOnly("empty", "unused")
    const isRight = !isData || isOnly(assigned[0]!)
    // The manual names this limit: no folder of 0.13.0 shows that n0 has run since its own backup.
    const isUndetectable =
      /^(Monday|Monday of 0\.13\.0|Tuesday)$/.test(assigned[0]!) && assigned.includes("last of 0.13.0", 1)
    for (const order of orders) {
      for (const before of isRight && isData ? befores : befores.slice(0, 1)) {
        for (const course of courses) {
          const story = `${before}; ${order.map((node) => `n${node} with ${assigned[node]}`).join(", ")}; ${course}`
          const note = (violation: string) => void violations.getOrInsert(violation, story)
          const cluster = newCluster()
          const mistyped = before === "a mistyped n0" ? [0] : before === "three mistyped nodes" ? nodes : []
          mistyped.forEach((node) => cluster.start(node, {}))
          cluster.stop(...nodes)
          const started = order.filter((node, at) => {
            if (course === "all stop before the last start" && at === 2) {
              cluster.stop(...nodes)
            }
            const isUp = cluster.start(node, kinds[assigned[node]!][node]!)
            if (cluster.hasSplit() && !isUndetectable) {
              note(broken.joins)
            }
            if (course !== "no client writes") {
              cluster.write()
            }
            return isUp
          })
          // A first folder without a command counts as empty, and so continues the history of the mistyped nodes.
          const isBehindMistake = mistyped.length > 0 && !hasCommands(kinds[assigned[order[0]!]!][order[0]!]!)
          if (isRight && started.length < 3 && !isBehindMistake) {
            note(broken.locksOut)
          }
          const withBackup = started.filter((node) => /^(Monday|Tuesday)$/.test(assigned[node]!))
          const isOther = (node: number) => assigned[node] === "last" && node !== 2
          if (
            withBackup.length > 0 &&
            (started.some(isOther) || withBackup.some((node) => assigned[node] !== assigned[withBackup[0]!]))
          ) {
            note(broken.misses)
          }
          // The nodes that have started must also start in the next cluster, whatever has led to their folders.
          cluster.stop(...nodes)
          const next = newCluster()
          if (
            before === befores[0] &&
            !cluster
              .joined()
              .toReversed()
              .every((node) => next.start(node, cluster.folders[node]!))
          ) {
            violations.getOrInsert(broken.locksOut, `${story}; a further cluster`)
          }
          if (sought !== undefined && violations.has(sought)) {
            return violations
          }
        }
      }
    }
  }
  return violations
}

const befores = ["a new cluster", "a mistyped n0", "three mistyped nodes"] as const

const courses = ["each majority writes", "no client writes", "all stop before the last start"] as const

/** For each kind of folder, the folder that each node would get. In the past, n2 stopped before the first command. */
const foldersOfThePast = (newCluster: ReturnType<typeof makeModel>) => {
  const [past, other, unused] = [newCluster(), newCluster(), newCluster()]
  for (const cluster of [past, other, unused]) {
    nodes.forEach((node) => cluster.start(node, {}))
  }
  other.write()
  past.stop(2)
  const backUp = () => {
    past.write()
    past.stop(0)
    const backup = past.folders[0]!
    past.start(0, backup)
    return backup
  }
  const [monday, tuesday] = [backUp(), backUp()]
  past.write()
  return {
    empty: everywhere({}),
    unused: unused.folders,
    foreign: other.folders,
    last: past.folders,
    "last of 0.13.0": past.folders.map(ofVersion1),
    Monday: everywhere(monday),
    Tuesday: everywhere(tuesday),
    "Monday of 0.13.0": everywhere(ofVersion1(monday)),
    "Monday of 0.12.0": everywhere({ log: monday.log! })
  }
}

const everywhere = (folder: Folder) => nodes.map(() => folder)

const ofVersion1 = ({ log, record }: Folder): Folder => ({
  log: log!,
  record: { ...record!, node: null, counts: {} }
})

const hasCommands = ({ log }: Folder): boolean => log?.some((entry) => entry.startsWith("w")) === true

const makeModel = (admit: typeof Admission.admit) => {
  let counter = 0
  return () => {
    const id = `c${counter++}`
    const folders: Array<Folder> = [{}, {}, {}]
    const records: Array<NodeRecord | undefined> = []
    const running = new Set<number>()
    /** The nodes that have started since the history was last displaced, or that were running at that time. */
    let joined = new Set<number>()
    let history: Origins | undefined
    let hasSplit = false
    const peersOf = (node: number) => records.filter((record, at): record is NodeRecord => at !== node && !!record)

    const report = () => {
      for (const node of running) {
        const { log, record } = folders[node]!
        const starts = [...record!.starts.slice(0, -1), { ...record!.starts.at(-1)!, progress: log!.length }]
        const learnt = History.learn(record!, history, peersOf(node))
        records[node] = { ...record!, ...learnt, starts, hasWrites: hasCommands({ log: log! }) }
        folders[node] = { log: log!, record: records[node] }
      }
    }

    /** If a majority runs, its longest log gets an entry, and reaches all running nodes. */
    const append = (kind: "t" | "w") => {
      const logs = [...running].map((node) => folders[node]!.log!).toSorted((one, other) => other.length - one.length)
      if (logs.length > 1) {
        const log = [...logs[0]!, `${kind}${counter++}`]
        running.forEach((node) => (folders[node] = { ...folders[node], log }))
      }
      report()
    }

    const start = (node: number, folder: Folder): boolean => {
      const { log, record } = folder
      const owner = `s${counter++}`
      const hasWrites = hasCommands(folder)
      const admitted = admit({
        node: NodeId.make(`n${node}`),
        owner,
        cluster: { id, size: 3 },
        history,
        recorded: records[node],
        peers: peersOf(node),
        isPeerUp: false,
        isAnyRunning: running.size > 0,
        folder: {
          path: `data/n${node}`,
          isMarked: false,
          hasList: record !== undefined,
          record,
          journals: log && { kind: "raft", hasWrites, progress: log.length },
          raft: log && { logs: ["raft.log"], hasCommands: hasWrites }
        }
      })
      if (admitted._tag !== "Start") {
        return false
      }
      history = admitted.history
      const kept = admitted.isEmptied ? [] : (log ?? [])
      const others = [...joined].filter(
        (peer) => !admitted.displaces || running.has(peer) || hasCommands(folders[peer]!)
      )
      const fits = (other: ReadonlyArray<string>) => other.every((entry, at) => (kept[at] ?? entry) === entry)
      hasSplit ||= others.some((peer) => peer !== node && !fits(folders[peer]!.log!))
      joined = new Set([...others, node])
      const starts = [...admitted.starts, { id: owner, progress: 0 }]
      const fixed = { cluster: id, servers: [], place: "here", kind: "raft", node: `n${node}`, hasWrites } as const
      folders[node] = { log: kept, record: { ...fixed, origins: history.origins, counts: admitted.counts, starts } }
      running.add(node)
      report()
      append("t")
      return true
    }

    const stop = (...stopped: ReadonlyArray<number>) => stopped.forEach((node) => running.delete(node))
    return { folders, hasSplit: () => hasSplit, joined: () => [...joined], start, stop, write: () => append("w") }
  }
}
