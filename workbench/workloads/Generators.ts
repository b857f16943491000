/** Generators that several workloads share: reads and writes of unique values, and the final reads. */
import { Duration, type Random } from "effect"
import * as Draw from "../world/time/Draw.ts"
import { isTimeout } from "./Completions.ts"
import type { Generator, Invocation } from "./Workload.ts"

/** A read or write of a key. Keys count from 0; the values written to a key are 1, 2, 3, … */
export type ReadOrWrite =
  | { readonly f: "r"; readonly key: number }
  | { readonly f: "w"; readonly key: number; readonly value: number }

export interface UniqueWritesOptions {
  /** How many keys are in use at any time. Default: 10. */
  readonly keyCount: number | undefined
  /** How many writes a key receives before a new key replaces it. */
  readonly maxWritesPerKey: number
}

/**
 * An endless sequence of reads and writes, equally likely, in which no two writes set the same key to the same value.
 *
 * After `elle.txn/wr-txns`: there is a pool of keys, some of which are used much more than others. A key that was
 * written often enough is replaced by a new one, so a long test does not grow long versions of a few keys.
 */
export const uniqueWrites = (
  random: Random.Random,
  { keyCount = 10, maxWritesPerKey }: UniqueWritesOptions
): { readonly next: () => ReadOrWrite } => {
  const pool = Array.from({ length: keyCount }, (_, key) => ({ key, writes: 0 }))
  let newestKey = keyCount - 1

  return {
    next: () => {
      for (;;) {
        const f = Draw.pick(random, ["r", "w"])
        const index = Draw.exponentialIndex(random, keyCount)
        const entry = pool[index]!
        if (f === "r") {
          return { f, key: entry.key }
        }
        if (entry.writes < maxWritesPerKey) {
          return { f, key: entry.key, value: ++entry.writes }
        }
        // As in Elle, both are drawn again, which makes reads somewhat more frequent than writes.
        pool[index] = { key: ++newestKey, writes: 0 }
      }
    }
  }
}

/** A read of a node's whole state. */
export interface Read extends Invocation {
  readonly f: "read"
  readonly value: null
}

/** How often a client tries a final request that gets no reply. */
export const maxAttempts = 3

/** How often a client tries a final request that is refused: for about ten seconds. */
const maxRefusals = 10

/** A final phase in which every client reads its node's state once. Unlike in Maelstrom, a failed read is repeated. */
export const finalRead = (): ((thread: number) => Generator<Read>) => () => {
  const left: Array<Read & { readonly final: true }> = [{ f: "read", value: null, final: true }]
  return repeating({ next: () => left.pop() })
}

/**
 * Repeats every request of a client that gets no reply, or is refused for now. Otherwise the state of a node would go
 * unchecked on a slow or lossy network, or if clients conflict. The wait doubles after each refusal, and differs from
 * client to client. `attemptsOf` limits the attempts of a request that gets no reply.
 */
export const repeating = <Op extends Invocation>(
  { next, observe }: Generator<Op>,
  attemptsOf: (request: Op) => number = () => maxAttempts
): Generator<Op> => {
  let latest: Op | undefined
  let isRepeated = false
  let timeouts = 0
  let refusals = 0
  let client = 0
  return {
    next: (thread) => {
      client = thread
      latest = isRepeated ? latest : next(thread)
      return latest
    },
    pause: () => Duration.millis(isRepeated && refusals > 0 ? (10 + client) * 2 ** (refusals - 1) : 0),
    observe: (operation) => {
      const { error, type } = operation
      if (type === "invoke") {
        return
      }
      isRepeated = isTimeout(error)
        ? ++timeouts < attemptsOf(latest!)
        : type !== "ok" && isRefusedForNow(error) && ++refusals < maxRefusals
      if (!isRepeated) {
        timeouts = 0
        refusals = 0
        observe?.(operation)
      }
    }
  }
}

/** Whether a node has refused an operation that may succeed later, for instance because of another transaction. */
const isRefusedForNow = (error: unknown): boolean =>
  temporary.has(Array.isArray(error) ? error[0] : String(error).split(": ")[1])

const temporary: ReadonlySet<unknown> = new Set(["abort", "temporarily-unavailable", "txn-conflict"])
