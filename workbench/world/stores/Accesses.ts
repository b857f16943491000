/** The log of the key-value stores: their reads and successful writes in order, and which write replaced which. */
import type { Message } from "../../../src/protocol/Message.ts"
import { decode, type Raw } from "../../data/Bodies.ts"
import { canonical } from "../../data/JsonValue.ts"

/**
 * `request` and `reply` are ids of messages. `last` is the index of the previous write to the key: a write replaced its
 * value, and a read returned that value unless the read was stale.
 */
export interface Access {
  readonly request: number
  readonly reply: number
  readonly last: number | undefined
}

type Request = Omit<Message, "body"> & { readonly body: Raw }

export const makeLog = () => {
  const accesses: Array<Access> = []
  const lastWrites = new Map<string, number>()
  const record = ({ body: request, dest, id = -1 }: Request, answer: Raw, reply: number): void => {
    const [body, { type: outcome }] = [decode(request), decode(answer)]
    if (body.type === "read" || outcome === "write_ok" || outcome === "cas_ok") {
      const key = `${dest} ${canonical(body.at("key") ?? null)}`
      const index = accesses.push({ request: id, reply, last: lastWrites.get(key) }) - 1
      if (body.type !== "read") {
        lastWrites.set(key, index)
      }
    }
  }
  return { accesses, record }
}
