/** Reads from `/proc` what the processes of a node do and use. A process that has ended has no files. */
import { readdirSync, readFileSync } from "node:fs"

export interface Usage {
  /** The processes that descend from the launcher, each after its parent. */
  readonly processes: ReadonlyArray<{ readonly pid: number; readonly children: number }>
  readonly cpuMillis: number
  /** The resident memory, without the files that processes share. */
  readonly bytes: number
  /** Whether all threads sleep. A thread that waits for a processor or for the disk does not. */
  readonly isAsleep: boolean
}

export const below = (launcherPid: number): Usage => {
  const all = childrenOf(launcherPid).flatMap(withDescendants)
  const sum = (amount: (pid: number) => number) => all.reduce((total, { pid }) => total + amount(pid), 0)
  return {
    processes: all,
    cpuMillis: sum((pid) => cpuMillisOf(pid, "own") + cpuMillisOf(pid, "children")),
    bytes: sum((pid) => 1024 * Number(/^RssAnon:\s*(\d+)/m.exec(read(`/proc/${pid}/status`))?.[1] ?? 0)),
    get isAsleep() {
      return all.every(({ pid }) => threadsOf(pid).every((thread) => !/^[RD]/.test(fieldsOf(thread)[0]!)))
    }
  }
}

/** The CPU time of a process, or of its children that have ended. Linux counts it in ticks of 10 ms. */
export const cpuMillisOf = (pid: number, whose: "own" | "children"): number => {
  const [user = 0, system = 0] = fieldsOf(`/proc/${pid}`).slice(whose === "own" ? 11 : 13)
  return (Number(user) + Number(system)) * 10
}

const withDescendants = (pid: number): Usage["processes"] => {
  const children = childrenOf(pid)
  return [{ pid, children: children.length }, ...children.flatMap(withDescendants)]
}

const childrenOf = (pid: number): ReadonlyArray<number> =>
  threadsOf(pid).flatMap((thread) => read(`${thread}/children`).match(/\d+/g)?.map(Number) ?? [])

const threadsOf = (pid: number): ReadonlyArray<string> => {
  try {
    return readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`)
  } catch {
    return []
  }
}

/** The fields of `stat` from the state on. The name before them may contain any character. */
const fieldsOf = (folder: string): ReadonlyArray<string> => {
  const text = read(`${folder}/stat`)
  return text.slice(text.lastIndexOf(")") + 2).split(" ")
}

const read = (path: string): string => {
  try {
    return readFileSync(path, "latin1")
  } catch {
    return ""
  }
}
