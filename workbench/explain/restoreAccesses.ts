/** Restores the log of the stores from their replies, for stored runs and runs of Maelstrom. */
import { fingerprint } from "../data/fingerprint.ts"
import { canonical } from "../data/JsonValue.ts"
import { getOrInsert } from "../data/MultiMap.ts"
import { bodyOf, type Trace, type Traced } from "../record/Trace.ts"
import { type Access, makeLog } from "../world/stores/Accesses.ts"

/**
 * `seq-kv` may execute a write on an old state in which the key had the written value. That write changes nothing, and
 * is left out of the log. If the replies leave open whether a write took effect, it is left out too, and the accesses
 * to its key have no `last` write until the key has certainly changed again.
 */
export const restoreAccesses = ({ messages, requestOf }: Trace): ReadonlyArray<Access> => {
  const { accesses, forget, record } = makeLog()
  const outcomeOf = outcomeFinder()
  for (const reply of messages.filter(({ message }) => message.src.endsWith("-kv"))) {
    const request = requestOf(reply)
    if (request !== undefined) {
      const outcome = reply.message.src === "seq-kv" ? outcomeOf(request, reply) : "logged"
      if (outcome === "logged") {
        record(request.message, reply.message.body, reply.message.id)
      } else if (outcome === "unknown") {
        forget(request.message)
      }
    }
  }
  return accesses
}

type Outcome = "logged" | "no-effect" | "unknown"

/** The positions of the journal between which a key may have had a value. */
interface Span {
  readonly from: number
  until: number
}

/** The spans of all values of a key, and the spans of the values that the key may have now. */
interface Key {
  readonly spans: Map<string, Span>
  readonly current: Set<Span>
}

/** Returns a function that takes the requests to `seq-kv` in their order, and finds the outcome of each. */
const outcomeFinder = (): ((request: Traced, reply: Traced) => Outcome) => {
  const keys = new Map<string, Key>()
  /** For each node, the position of the oldest state that the store may still show to that node. */
  const oldest = new Map<string, number>()
  return (request, reply) => {
    const [asked, answer, node, now] = [bodyOf(request), bodyOf(reply), request.message.src, reply.position]
    const { current, spans } = getOrInsert(keys, textOf(asked.at("key")), (): Key => ({
      spans: new Map(),
      current: new Set()
    }))
    const since = oldest.get(node) ?? -1
    if (answer.type === "read_ok") {
      oldest.set(node, Math.max(since, spans.get(textOf(answer.at("value")))?.from ?? -1))
    }
    if (answer.type !== "write_ok" && answer.type !== "cas_ok") {
      return "logged"
    }

    const isCas = answer.type === "cas_ok"
    const value = textOf(asked.at(isCas ? "to" : "value"))
    const span = getOrInsert(spans, value, () => ({ from: now, until: -1 }))
    if (current.size === 1 && current.has(span)) {
      return "logged"
    }
    if (isCas && current.size > 0 && value === textOf(asked.at("from"))) {
      return "no-effect"
    }
    const isCertain = isCas || span.until <= since
    if (isCertain) {
      current.forEach((replaced) => (replaced.until = now))
      current.clear()
      oldest.set(node, now)
    }
    span.until = Infinity
    current.add(span)
    return isCertain ? "logged" : "unknown"
  }
}

const textOf = (json: unknown): string => fingerprint(canonical(json ?? null))
