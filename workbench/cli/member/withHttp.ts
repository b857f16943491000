/** `--http`: lets a member of a cluster also take requests over HTTP. */
import { Effect, Option, Schedule } from "effect"
import type { Challenge } from "../../../src/challenges/Challenge.ts"
import type { Transport } from "../../../src/services/transport/Transport.ts"
import type { Lease } from "../../nats/Lease.ts"
import type { HttpAddress } from "../command-flags/CommonFlags.ts"

/** Wraps the transport of a node. Without a `challenge`, the node's calls are unknown, and every path is passed on. */
export const withHttp = (address: Option.Option<HttpAddress>, challenge?: Challenge) =>
  Effect.fnUntraced(function* (transport: Transport["Service"], lease: Lease) {
    if (Option.isNone(address)) {
      return transport
    }
    const { serveNode } = yield* Effect.promise(() => import("../http/serveNode.ts"))
    const served = serveNode(address.value, challenge, lease, transport)
    return yield* lease.isPredecessorGone
      ? served
      : Effect.catch(served, ({ text }) =>
          Effect.andThen(
            Effect.logWarning(`${lease.node} waits for its port, which its previous process may still hold: ${text}`),
            Effect.retry(served, Schedule.spaced("1 second"))
          )
        )
  })
