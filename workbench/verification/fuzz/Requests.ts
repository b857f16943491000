/** Valid requests of every workload, drawn at random. */
import type { Random, Schema } from "effect"
import type { WorkloadName } from "../../workloads/Workloads.ts"
import * as Draw from "../../world/time/Draw.ts"

/** The body of a request, without its `msg_id`. */
export type Body = { readonly type: string; readonly [key: string]: Schema.Json }

/** A request of this workload. */
export const draw = (workload: WorkloadName, random: Random.Random): Body => {
  const small = () => Draw.integerBelow(random, 10)
  const value = () => Draw.integerBelow(random, 1_000_000)
  const one = (...bodies: ReadonlyArray<Body>) => Draw.pick(random, bodies)
  switch (workload) {
    case "echo":
      return { type: "echo", echo: value() }
    case "unique-ids":
      return { type: "generate" }
    case "broadcast":
      return one({ type: "broadcast", message: value() }, { type: "read" })
    case "g-set":
      return one({ type: "add", element: value() }, { type: "read" })
    case "g-counter":
    case "pn-counter":
      return one({ type: "add", delta: small() }, { type: "read" })
    case "kafka":
      return one(
        { type: "send", key: `${small()}`, msg: value() },
        { type: "poll", offsets: { [small()]: small(), [small()]: 0 } },
        { type: "commit_offsets", offsets: { [small()]: small() } },
        { type: "list_committed_offsets", keys: [`${small()}`] }
      )
    case "txn-rw-register":
    case "txn-list-append": {
      const write = workload === "txn-rw-register" ? "w" : "append"
      return {
        type: "txn",
        txn: [
          ["r", small(), null],
          [write, small(), value()]
        ]
      }
    }
    case "lin-kv":
      return one(
        { type: "read", key: small() },
        { type: "write", key: small(), value: small() },
        { type: "cas", key: small(), from: small(), to: small() }
      )
  }
}
