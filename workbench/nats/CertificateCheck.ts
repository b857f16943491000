/**
 * Decides which host a server's certificate must name, and so which servers get the login.
 *
 * A listed server needs a certificate for its own host, and an announced server needs a certificate for any listed
 * host. Under the user's own authority, a certificate for the announced host is enough too. A public authority does not
 * count there, because servers are announced before the encryption begins. Anyone on the way can add a host of their
 * own, for which a public authority signs a certificate.
 */
import type { PeerCertificate } from "node:tls"
import { domainToASCII } from "node:url"
import type { Server } from "@nats-io/transport-node"
import { Effect } from "effect"
import * as Settings from "./Settings.ts"

/** Returns the reason if the certificate does not fit the dialled server. Node.js has verified its signature. */
export type CertificateCheck = (server: Server, certificate: PeerCertificate) => Error | undefined

/** The check for all attempts of one connection. It logs each announced server that it skips only once. */
export const make = Effect.fnUntraced(function* ({
  address,
  ca
}: Settings.Settings): Effect.fn.Return<CertificateCheck> {
  const { checkServerIdentity } = yield* Effect.promise(() => import("node:tls"))
  const runFork = Effect.runForkWith(yield* Effect.context())
  const listed = address.servers.map(endpointOf)
  const skipped = new Set<string>()

  return (server, certificate) => {
    const check = (host: string): Error | undefined => checkServerIdentity(host, certificate)
    if (listed.some(({ hostname, port }) => hostname === server.hostname && port === server.port)) {
      return check(server.hostname)
    }
    const errors = (ca ? [...listed, server] : listed).map(({ hostname }) => check(hostname))
    if (errors.includes(undefined)) {
      return undefined
    }
    // The client reports no error of an announced server.
    if (!skipped.has(server.listen)) {
      skipped.add(server.listen)
      runFork(logSkipped(Settings.show({ ...address, servers: [server.listen] })))
    }
    return errors[0]
  }
})

/** Splits a listed `host:port`. The host is spelled as the client dials it: in lower case, and without brackets. */
const endpointOf = (server: string): Pick<Server, "hostname" | "port"> => {
  const colon = server.lastIndexOf(":")
  return {
    hostname: domainToASCII(server.slice(0, colon)).replace(/^\[(.*)\]$/, "$1"),
    port: Number(server.slice(colon + 1))
  }
}

const logSkipped = (url: string): Effect.Effect<void> =>
  Effect.logWarning(
    `Skipped the announced server ${url}, because its certificate names no host of --transport. ` +
      "If the server is yours, add it to --transport, with a host that its certificate names"
  ).pipe(Effect.annotateLogs({ component: "Nats" }))
