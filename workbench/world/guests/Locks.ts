/**
 * `navigator.locks` for one start of a node, after https://w3c.github.io/web-locks. The host's own locks would be
 * shared by all nodes, and would outlast a crash.
 */
import { getOrInsert } from "../../data/MultiMap.ts"

interface Options {
  readonly mode?: Lock["mode"]
  readonly ifAvailable?: boolean
  readonly steal?: boolean
  readonly signal?: AbortSignal
}

interface Lock {
  readonly name: string
  readonly mode: "exclusive" | "shared"
}

/** Receives null if the lock is taken and was only wanted `ifAvailable`. */
type Work = (lock: Lock | null) => unknown

interface Request extends Lock {
  readonly begin: () => void
  readonly reject: (error: unknown) => void
}

/** The requests that hold the lock of one name, and those that wait for it, oldest first. */
type Queue = Readonly<Record<"held" | "pending", Set<Request>>>

export const make = (pid: number) => {
  const clientId = `node-${pid}-0`
  const queues = new Map<string, Queue>()
  const queueOf = (name: string): Queue => getOrInsert(queues, name, () => ({ held: new Set(), pending: new Set() }))

  const grant = (name: string): void => {
    const { held, pending } = queueOf(name)
    for (const next of pending) {
      if (!isCompatible(next.mode, held)) {
        return
      }
      pending.delete(next)
      held.add(next)
      next.begin()
    }
    if (held.size === 0) {
      queues.delete(name)
    }
  }

  const request = async (given: unknown, second: Options | Work | undefined, third?: Work): Promise<unknown> => {
    const [options, work] = third === undefined ? [undefined, second as Work] : [second as Options, third]
    const { ifAvailable = false, mode = "exclusive", signal, steal = false } = options ?? {}
    const name = String(given)
    signal?.throwIfAborted()
    const isContradictory = steal ? ifAvailable || mode === "shared" || signal : ifAvailable && signal
    if (isContradictory || name.startsWith("-")) {
      throw new DOMException("A lock cannot have this name or these options", "NotSupportedError")
    }
    const { held, pending } = queueOf(name)
    if (ifAvailable && (pending.size > 0 || !isCompatible(mode, held))) {
      return Promise.resolve(null).then(work)
    }
    const { promise, reject, resolve } = Promise.withResolvers()
    const leave = (from: Set<Request>, settle: (outcome: unknown) => void) => (outcome: unknown) => {
      if (from.delete(own)) {
        settle(outcome)
        grant(name)
      }
    }
    const unlessAborted = (lock: Lock): unknown => {
      signal?.throwIfAborted()
      return work(lock)
    }
    const begin = (): void =>
      void Promise.resolve({ name, mode }).then(unlessAborted).then(leave(held, resolve), leave(held, reject))
    const own: Request = { name, mode, begin, reject }
    signal?.addEventListener("abort", () => leave(pending, reject)(signal.reason), { once: true })
    if (steal) {
      held.forEach((holder) => holder.reject(new DOMException("The operation was aborted", "AbortError")))
      held.clear()
      held.add(own)
      begin()
    } else {
      pending.add(own)
      grant(name)
    }
    return promise
  }

  const list = (state: keyof Queue): ReadonlyArray<Lock> =>
    [...queues.values()].flatMap((queue) => Array.from(queue[state], ({ mode, name }) => ({ name, mode, clientId })))
  return { request, query: async () => ({ held: list("held"), pending: list("pending") }) }
}

/** The host's `navigator` with other locks. */
export const navigatorWith = (locks: ReturnType<typeof make>): object =>
  new Proxy(navigator, { get: (real, key) => (key === "locks" ? locks : Reflect.get(real, key)) })

/** All holders of a lock have the same mode, so the first one decides. */
const isCompatible = (mode: Lock["mode"], [holder]: ReadonlySet<Request>): boolean =>
  holder === undefined || (mode === "shared" && holder.mode === "shared")
