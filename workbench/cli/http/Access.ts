/** Tells the requests of a server's own pages and of programs from those of pages of other sites. */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http"
import * as Net from "node:net"

/** Whether a `Host` header names this server: an address, `localhost`, or the name that it was told to listen on. */
export const isOwnHost = (header: string | undefined, listensOn: string): boolean => {
  const [, name] = /^(\[[\da-f:.]+\]|[\w.-]+)(?::\d+)?$/i.exec(header ?? "") ?? []
  const host = name?.toLowerCase().replace(/^\[|\]$/g, "")
  return host !== undefined && (Net.isIP(host) !== 0 || host === "localhost" || host === listensOn.toLowerCase())
}

/** Whether a request was sent by a page of another site. Programs other than browsers send no origin. */
export const isForeign = ({ host, origin, "sec-fetch-site": site }: IncomingHttpHeaders): boolean =>
  (origin !== undefined && origin !== `http://${host}`) ||
  (site !== undefined && !["same-origin", "none"].includes(String(site)))

/**
 * Why a request is refused, if it may come from a page of another site. The server has no passwords, so it must
 * distinguish its own pages from others in the same browser:
 *
 * - DNS rebinding: a page of `evil.example`, whose name was changed to resolve to 127.0.0.1, could read all runs. Its
 *   requests still have `evil.example` as the host. Addresses are safe, since no name is resolved for them.
 * - Cross-site request forgery: any page can send a request that changes something. Browsers report its origin.
 *
 * A browser need not report the origin of a `GET`. So only a request of another method, without an origin, is
 * certainly from a program.
 */
export const refusalOf = (
  { headers, method }: Pick<IncomingMessage, "headers" | "method">,
  listensOn: string,
  takesAnyHost: boolean
): string | undefined => {
  const isRead = method === "GET" || method === "HEAD"
  const isOfProgram = !isRead && headers["origin"] === undefined && headers["sec-fetch-site"] === undefined
  if (!(takesAnyHost && isOfProgram) && !isOwnHost(headers["host"], listensOn)) {
    const requests = takesAnyHost ? "a GET, or a browser's request," : "requests"
    return `This server only accepts ${requests} for an IP address, localhost, or its configured host name.`
  }
  return !isRead && isForeign(headers) ? "Only this server's own pages may make changes." : undefined
}
