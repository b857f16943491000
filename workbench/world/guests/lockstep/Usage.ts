/** Reads from `/proc` what the processes of a node do and use. A process that has ended has no files. */
import { readdirSync, readFileSync } from "node:fs"

export interface Usage {
  /** The processes that descend from the launcher, each after its parent. */
  readonly processes: ReadonlyArray<{ readonly pid: number; readonly children: number }>
  readonly cpuMillis: number
  /** The resident memory, without mapped files, which the nodes share. */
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
    bytes: sum(bytesOf),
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

/** The number of the system call in which a thread sleeps that is not parked. Undefined if Linux shows none. */
export const blockingCall = (pid: number): number | undefined =>
  threadsOf(pid)
    .map((thread) => read(`${thread}/syscall`).split(" "))
    .filter((fields) => fields.length > 6 && fields.slice(2, 4).join(" ") !== parked)
    .map(([number]) => Number(number))[0]

/** The operation and value of the futex on which a thread waits for the baton, see `native/scheduler.c`. */
const parked = "0x80 0xba7011"

/** The command line of a process. */
export const commandOf = (pid: number): ReadonlyArray<string> =>
  Buffer.from(read(`/proc/${pid}/cmdline`), "latin1")
    .toString()
    .split("\0")
    .slice(0, -1)

const bytesOf = (pid: number): number =>
  [...read(`/proc/${pid}/status`).matchAll(/^Rss(?:Anon|Shmem):\s*(\d+)/gm)].reduce(
    (total, [, kibibytes]) => total + 1024 * Number(kibibytes),
    0
  )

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

/** The bytes of a file as characters. Empty if the file cannot be read. */
export const read = (path: string): string => {
  try {
    return readFileSync(path, "latin1")
  } catch {
    return ""
  }
}
