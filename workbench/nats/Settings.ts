/** The address of a NATS server, and the login. Secrets are never printed. */
import { Option, Redacted, Result } from "effect"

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
 * host, and further servers follow after commas. None if the text is something else.
 */
export const parse = (text: string): Option.Option<Address> => {
  const urls = text.split(",").map((part) => Result.getOrUndefined(Result.try(() => new URL(part.trim()))))
  if (!urls.every((url): url is URL => url !== undefined && protocols.has(url.protocol) && url.hostname !== "")) {
    return Option.none()
  }
  const first = urls[0]!
  const login = Result.try(() => [decodeURIComponent(first.username), decodeURIComponent(first.password)] as const)
  if (Result.isFailure(login)) {
    return Option.none()
  }
  const [user, password] = login.success
  return Option.some({
    servers: urls.map(({ hostname, port }) => `${hostname}:${port === "" ? defaultPort : port}`),
    isEncrypted: first.protocol === "tls:",
    ...(password !== "" && { user, password: Redacted.make(password) }),
    ...(password === "" && user !== "" && { token: Redacted.make(user) })
  })
}

/** Removes possible secrets from a text that should have been a URL. */
export const withoutLogin = (text: string): string => text.replace(/^(\w+:\/\/)?.*@/s, "$1…@")

/** The URL of an address, without secrets. */
export const show = ({ isEncrypted, servers }: Address): string =>
  servers.map((server) => `${isEncrypted ? "tls" : "nats"}://${server}`).join(",")

const protocols = new Set(["nats:", "tls:"])
const defaultPort = 4222
