/** Restores the log of the stores from their replies, for stored runs and runs of Maelstrom. */
import { canonical, same } from "../data/JsonValue.ts"
import { bodyOf, type Trace, type Traced } from "../record/Trace.ts"
import { type Access, makeLog } from "../world/stores/Accesses.ts"

/**
 * `seq-kv` may execute a cas from a value to the same value on an old state. That cas changes nothing, and is left out
 * of the log. No reply shows whether a plain write was executed on an old state, so such a write stays in the log.
 */
export const restoreAccesses = ({ messages, requestOf }: Trace): ReadonlyArray<Access> => {
  const { accesses, record } = makeLog()
  /** The latest write to each key of `seq-kv`. */
  const latest = new Map<string, Traced>()
  for (const reply of messages.filter(({ message }) => message.src.endsWith("-kv"))) {
    const request = requestOf(reply)
    if (request === undefined) {
      continue
    }
    if (reply.message.src === "seq-kv" && confirmsWrite(reply)) {
      const key = canonical(bodyOf(request).at("key") ?? null)
      const last = latest.get(key)
      if (last !== undefined && isConfirmation(request) && !same(writtenValue(request), writtenValue(last))) {
        continue
      }
      latest.set(key, request)
    }
    record(request.message, reply.message.body, reply.message.id)
  }
  return accesses
}

/** Whether a store's reply says that a write or a cas succeeded. */
export const confirmsWrite = (reply: Traced): boolean => ["cas_ok", "write_ok"].includes(bodyOf(reply).type)

/** The value that a write or a cas asks a store to set. A store takes a missing value for null. */
export const writtenValue = (write: Traced): unknown =>
  bodyOf(write).at(bodyOf(write).type === "cas" ? "to" : "value") ?? null

/** Whether a write is a cas from a value to the same value. */
const isConfirmation = (write: Traced): boolean =>
  bodyOf(write).type === "cas" && same(bodyOf(write).at("from"), writtenValue(write))
