/**
 * Serves the requests of a node over HTTP: `POST /send` with the fields of the request as JSON returns the
 * fields of the reply.
 */
import { Effect, type Scope } from "effect"
import type { IncomingMessage, RequestListener } from "node:http"
import type { Challenge } from "../../../src/challenges/Challenge.ts"
import { Init } from "../../../src/protocol/Message.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Transport } from "../../../src/services/transport/Transport.ts"
import type { Lease } from "../../nats/Lease.ts"
import type { CannotRun } from "../../plan/CannotRun.ts"
import type { AnyWorkload } from "../../workloads/Workload.ts"
import { workloads } from "../../workloads/Workloads.ts"
import type { HttpAddress } from "../command-flags/CommonFlags.ts"
import * as Calls from "./Calls.ts"
import { describeCalls, paths } from "./describeCalls.ts"
import * as Listener from "./Listener.ts"
import * as LocalClient from "./LocalClient.ts"

/**
 * Serves a node until the scope ends, and returns the transport on which the node must run. Without a `challenge`, the
 * node gets a request of any type. Fails with `CannotRun` if the port is taken.
 */
export const serveNode = Effect.fn("serveNode")(function* (
  address: HttpAddress,
  challenge: Challenge | undefined,
  { answering, isAnswering, node }: Pick<Lease, "answering" | "isAnswering" | "node">,
  network: Transport["Service"]
): Effect.fn.Return<Transport["Service"], CannotRun, Scope.Scope> {
  const { client, transport } = yield* LocalClient.make(node, network)
  const offer = challenge === undefined ? anyCall : yield* offerOf(challenge, node)
  const answer = yield* Calls.make((type, payload) => answering(client.call(type, payload)))

  const listener: RequestListener = (request, response) => {
    const name = nameOf(request)
    const type = request.method === "POST" && name !== undefined ? offer.typeOf(name) : undefined
    const page = isRead(request) && name !== undefined ? offer.pageOf(name) : undefined
    if (type !== undefined) {
      answer(type, request, response)
    } else if (isHealthCheck(request)) {
      Listener.sendJson(response, client.isUp() && isAnswering() ? 200 : 503, "{}", { "cache-control": "no-store" })
    } else if (page !== undefined) {
      page(request, response)
    } else {
      Calls.refuse(response, "noSuchCall", `there is no such call, expected a POST to ${offer.expected}`)
    }
  }
  const url = yield* Listener.listen(listener, {
    address,
    free: "port 0",
    takesAnyHost: true,
    // A load balancer may check a node under any name.
    isHarmless: isHealthCheck,
    refusal: (reason) => Calls.textOfRefusal("forbidden", reason)
  })
  yield* Effect.logInfo(`${node} answers at ${url}`)
  if (!Listener.isLocal(address.host)) {
    yield* Effect.logWarning(`Every client that can reach this machine can send requests to ${node}`)
  }
  return transport
})

/** The calls and the pages of a node, by the names in their paths. */
interface Offer {
  typeOf(name: string): string | undefined
  pageOf(name: string): RequestListener | undefined
  /** The paths of the calls, for the response to an unknown path. */
  readonly expected: string
}

/** Every type except `init`, which only the cluster may send. */
const anyCall: Offer = {
  typeOf: (name) => (name === "" || name === Init.type ? undefined : name),
  pageOf: () => undefined,
  expected: "/<type>"
}

const offerOf = Effect.fnUntraced(function* (
  { id, title, workload }: Challenge,
  node: NodeId
): Effect.fn.Return<Offer, never, Scope.Scope> {
  const { rpcs, summary = "" }: AnyWorkload = workloads[workload]
  const pages = yield* Listener.ofRoutes(describeCalls(`${node}: ${id}, ${title}`, summary, rpcs.calls))
  const types = rpcs.calls.map(({ type }) => type)
  return {
    // The node decodes the request with the same schemas, as for any client.
    typeOf: (name) => types.find((type) => type === name.toLowerCase()),
    pageOf: (name) => (paths.includes(name) ? pages : undefined),
    expected: `one of: ${types.map((type) => `/${type}`).join(", ")}`
  }
})

/** The decoded path of a request without its outer slashes, or undefined if the path is malformed. */
const nameOf = ({ url = "" }: IncomingMessage): string | undefined => {
  try {
    return decodeURIComponent(
      url
        .replace(/^https?:\/\/[^/]*|[?#].*/g, "")
        .split("/")
        .filter(Boolean)
        .join("/")
    )
  } catch {
    return undefined
  }
}

const isRead = ({ method }: IncomingMessage): boolean => method === "GET" || method === "HEAD"

const isHealthCheck = (request: IncomingMessage): boolean => isRead(request) && nameOf(request) === "health"
