/** The address of a NATS server, and the login. Secrets are never printed. */
import { Redacted, Result } from "effect"

/** How to reach a server. Files are read when the connection is made. */
export interface Settings {
  readonly address: Address
  readonly user?: string | undefined
  readonly password?: Redacted.Redacted | undefined
  readonly token?: Redacted.Redacted | undefined
  /** The path of a file with a JWT and its key, as `nsc` writes it. */
  readonly creds?: string | undefined
  /** Paths of PEM files: the authority that signed the server's certificate, and this client's certificate and key. */
  readonly ca?: string | undefined
  readonly cert?: string | undefined
  readonly key?: string | undefined
}

/** The content of a URL: one or several servers of a cluster, each as `host:port`, and the login. */
export interface Address {
  readonly servers: ReadonlyArray<string>
  readonly isEncrypted: boolean
  readonly user?: string
  readonly password?: Redacted.Redacted
  readonly token?: Redacted.Redacted
}

/** The default address. */
export const local: Address = { servers: ["127.0.0.1:4222"], isEncrypted: false }

/**
 * Parses `nats://host:4222`, or `tls://…` for an encrypted connection. `user:password@` or `token@` may precede the
 * host, and further servers follow after commas. They share one scheme and one login, because a connection moves
 * between them. Fails with a description of the text that was expected.
 */
export const parse = (text: string): Result.Result<Address, string> =>
  Result.gen(function* () {
    const urls = yield* Result.all(text.split(",").map(parseOne))
    if (new Set(urls.map(({ protocol }) => protocol)).size > 1) {
      return yield* Result.fail("a list of servers that all use tls:// or all use nats://")
    }
    const logins = urls.filter(({ password, user }) => user !== "" || password !== "")
    const { password = "", user = "" } = logins[0] ?? {}
    if (logins.some((other) => other.user !== user || other.password !== password)) {
      return yield* Result.fail("a list of servers with the same login")
    }
    return {
      servers: urls.map(({ server }) => server),
      isEncrypted: urls[0]!.protocol === "tls:",
      ...(password !== "" && { user, password: Redacted.make(password) }),
      ...(password === "" && user !== "" && { token: Redacted.make(user) })
    }
  })

const parseOne = (text: string) =>
  Result.try({
    try: () => {
      const { hostname, password, port, protocol, username } = new URL(text.trim())
      const server = `${hostname}:${port === "" ? defaultPort : port}`
      return { hostname, protocol, server, user: decodeURIComponent(username), password: decodeURIComponent(password) }
    },
    catch: () => anyUrl
  }).pipe(
    Result.filterOrFail(
      ({ hostname, protocol }) => protocols.has(protocol) && hostname !== "",
      () => anyUrl
    )
  )

/** Removes possible secrets from a text that should have been a URL. */
export const withoutLogin = (text: string): string => text.replace(/^(\w+:\/\/)?.*@/s, "$1…@")

/** The URL of an address, without secrets. */
export const show = ({ isEncrypted, servers }: Address): string =>
  servers.map((server) => `${isEncrypted ? "tls" : "nats"}://${server}`).join(",")

const anyUrl = "the URL of a NATS server, such as nats://127.0.0.1:4222"
const protocols = new Set(["nats:", "tls:"])
const defaultPort = 4222
