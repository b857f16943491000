/**
 * `--transport` and `--nats-…`: the NATS server of commands that use several machines, and the credentials for it. The
 * environment variables are those of the `nats` command.
 */
import { Config, Effect, type FileSystem, Layer, Option, Record, Redacted } from "effect"
import { CliError, type Command, Flag } from "effect/cli"
import { type Candidate, checkReplicas, ClusterName } from "../../nats/NatsCluster.ts"
import { Nats, type Options } from "../../nats/Nats.ts"
import * as Settings from "../../nats/Settings.ts"
import { CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import { checked, nodeCount, whole } from "./CommonFlags.ts"

const address = Flag.mapEffect((url: string) =>
  Effect.mapError(
    Effect.fromResult(Settings.parse(url)),
    (expected) =>
      new CliError.InvalidValue({ option: "transport", value: Settings.withoutLogin(url), expected, kind: "flag" })
  )
)

export const usualCluster = ClusterName.make("glomers")

/** `--cluster`, for commands where it is optional. */
export const anyCluster = Flag.String("cluster").pipe(
  Flag.withSchema(ClusterName),
  Flag.withDescription(`The name of the cluster: letters, digits, - and _ (default: ${usualCluster})`),
  Flag.optional
)

export const cluster = Flag.map(
  anyCluster,
  Option.getOrElse(() => usualCluster)
)

export const nodes = whole("nodes", nodeCount).pipe(
  Flag.withDescription("Number of nodes; required to create a cluster")
)

export const replicas = checked(Flag.Int("replicas"), "1, 3 or 5", (count) => [1, 3, 5].includes(count)).pipe(
  Flag.withDescription(
    "Number of NATS servers that replicate the stores: 1, 3 or 5; fixed when the cluster is created"
  ),
  Flag.optional
)

/** The node that asks to join a cluster. Fails with `OtherCluster` if the server is too old for `--replicas`. */
export const candidate = (
  program: Pick<Candidate, "challenge" | "strategy" | "build">,
  { nodes, replicas }: { readonly nodes: Option.Option<number>; readonly replicas: Option.Option<number> }
) => {
  const found: Candidate = { ...program, ...Record.getSomes({ size: nodes, replicas }) }
  return Effect.as(checkReplicas(found.replicas ?? 1), found)
}

/** `--transport`, for commands where it is optional. */
export const transport = Flag.String("transport").pipe(
  address,
  Flag.withDescription("The NATS server that carries the messages, such as nats://127.0.0.1:4222"),
  Flag.optional
)

/** `--transport`, for commands that need a server. */
export const server = Flag.String("transport").pipe(
  Flag.withFallbackConfig(Config.String("NATS_URL")),
  address,
  Flag.withDescription("The NATS server (default: NATS_URL, or else nats://127.0.0.1:4222)"),
  Flag.withDefault(Settings.local)
)

/** The given server, or the default of {@link server}. */
export const orUsual = Effect.fnUntraced(function* (named: Option.Option<Settings.Address>) {
  const url = yield* Effect.orDie(Config.option(Config.String("NATS_URL")))
  return Option.isSome(named) || Option.isNone(url)
    ? Option.getOrElse(named, () => Settings.local)
    : // The URL is not printed, as it may contain a password.
      yield* Effect.mapError(Effect.fromResult(Settings.parse(url.value)), (expected) =>
        cannotRun(`NATS_URL is not ${expected}`)
      )
})

/** Parses a URL that does not come from a flag. */
export const read = (url: string): Effect.Effect<Settings.Address, CannotRun> =>
  Effect.mapError(Effect.fromResult(Settings.parse(url)), (expected) =>
    cannotRun(`expected ${expected}, got ${Settings.withoutLogin(url)}`)
  )

const variableOf = (name: string): string => `NATS_${name.toUpperCase()}`

const text = (name: string, description: string) =>
  Flag.String(`nats-${name}`).pipe(
    Flag.withFallbackConfig(Config.String(variableOf(name))),
    Flag.withDescription(`${description} (default: ${variableOf(name)})`),
    Flag.optional
  )

const secret = (name: string, description: string) =>
  Flag.Redacted(`nats-${name}`).pipe(
    Flag.withFallbackConfig(Config.Redacted(variableOf(name))),
    Flag.withDescription(`${description}; prefer ${variableOf(name)}, as other users may see the command line`),
    Flag.optional
  )

/** The credentials of this client, and the authority that the server's certificate must be signed by. */
export const login = {
  user: text("user", "User name at the NATS server"),
  password: secret("password", "The user's password"),
  token: secret("token", "Token, instead of a user"),
  creds: text("creds", "Credentials file, instead of a user"),
  ca: text("ca", "PEM file with the certificate authority of the server"),
  cert: text("cert", "PEM file with the certificate of this client"),
  key: text("key", "PEM file with the key of that certificate")
}

export interface Login extends Command.Command.Config.Infer<typeof login> {}

/**
 * Runs a command with a connection to a server. Its errors become `CannotRun`, as does a refused login or
 * subscription. A missing server is an error too, unless the command `waits`.
 */
export const connected =
  (address: Settings.Address, login: Login, options?: Options) =>
  <A, E extends { readonly message: string }, R>(
    command: Effect.Effect<A, E, R | Nats>
  ): Effect.Effect<A, CannotRun, Exclude<R, Nats> | FileSystem.FileSystem> =>
    command.pipe(
      Effect.raceFirst(Nats.use(({ closed }) => closed)),
      Effect.provide(layer(address, login, options)),
      Effect.mapError(CannotRun.because)
    )

/** A connection to a server. Fails with `CannotRun` if the server does not answer or refuses the login. */
export const layer = (
  address: Settings.Address,
  login: Login,
  options?: Options
): Layer.Layer<Nats, CannotRun, FileSystem.FileSystem> =>
  Nats.layer({ address, ...given(login) }, options).pipe(
    Layer.catch((error) => Layer.effect(Nats, cannotRun(error.text)))
  )

/** The flags that were given, as settings of the same names. */
const given = (login: Login): Omit<Settings.Settings, "address"> => Record.getSomes<string, unknown>({ ...login })

/** The login as variables for another process. Other users may see a command line, but not the environment. */
export const environment = (
  { isEncrypted: _isEncrypted, servers: _servers, ...ofUrl }: Settings.Address,
  login: Login
): { readonly [variable: string]: string } =>
  Record.mapEntries({ ...ofUrl, ...given(login) } as Record<string, string | Redacted.Redacted>, (value, name) => [
    variableOf(name),
    Redacted.isRedacted(value) ? Redacted.value(value) : value
  ])
