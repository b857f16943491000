/**
 * A connection to a NATS server, which carries messages between machines and keeps stores and queues for them.
 *
 * ```ts
 * const program = Effect.gen(function* () {
 *   const nats = yield* Nats
 *   const orders = yield* nats.subscribe("orders.*")
 *   nats.connection.publish("orders.new", "7")
 *   const { data } = yield* Queue.take(orders)
 * })
 * program.pipe(Effect.scoped, Effect.provide(Nats.layer({ address: Settings.local })))
 * ```
 */
import type { Msg, NatsConnection, NodeConnectionOptions } from "@nats-io/transport-node"
import {
  Context,
  Deferred,
  Duration,
  Effect,
  FileSystem,
  Layer,
  Predicate,
  Queue,
  Redacted,
  Schedule,
  Schema,
  Scope,
  Stream
} from "effect"
import * as Settings from "./Settings.ts"

/** The minimum time before the client tries to reconnect. */
export const ReconnectWait = Context.Reference<Duration.Duration>("glomers/nats/Nats/ReconnectWait", {
  defaultValue: () => Duration.millis(250)
})

/** The interval of pings. After two without an answer the connection is considered lost. */
export const Heartbeat = Context.Reference<Duration.Duration>("glomers/nats/Nats/Heartbeat", {
  defaultValue: () => Duration.seconds(5)
})

/** The maximum time that connecting and logging in may take. */
export const ConnectTimeout = Context.Reference<Duration.Duration>("glomers/nats/Nats/ConnectTimeout", {
  defaultValue: () => Duration.seconds(5)
})

/** A connection that is restored with all its subscriptions whenever it is lost, until its scope closes. */
export class Nats extends Context.Service<
  Nats,
  {
    /**
     * The client itself, for messages without a response: `publish` delivers at most once, and messages are lost while
     * there is no connection.
     */
    readonly connection: NatsConnection

    /** Sends a request to the server. Fails at once, with `Disconnected`, while there is no connection. */
    request<A>(ask: (connection: NatsConnection) => Promise<A>): Effect.Effect<A, NatsError>

    /**
     * The messages published on a subject from now on, in the order of each sender, until the scope closes. If several
     * subscribers name the same `group`, each message is delivered to one of them. Fails if the server does not permit
     * it.
     */
    subscribe(subject: string, group?: string): Effect.Effect<Queue.Dequeue<Msg>, NatsError, Scope.Scope>

    readonly isConnected: () => boolean

    /** The number of reconnections. If it has not changed, and there is a connection, no message was lost. */
    readonly reconnections: () => number

    /** Fails when the connection will not be restored, for instance because the server rejects the login. */
    readonly closed: Effect.Effect<never, NatsError>
  }
>()("glomers/nats/Nats") {
  /** Connects. Fails if there is no server, or if it rejects the login. */
  static readonly layer = (settings: Settings.Settings): Layer.Layer<Nats, NatsError, FileSystem.FileSystem> =>
    Layer.effect(
      Nats,
      Effect.gen(function* () {
        const connection = yield* Effect.acquireRelease(connect(settings), (connection) =>
          // Flushes the published messages, if the server still answers.
          Effect.promise(() => connection.flush().catch(() => {})).pipe(
            Effect.timeoutOption("1 second"),
            Effect.andThen(Effect.promise(() => connection.close()))
          )
        )
        const where = Settings.show(settings.address)
        const closed = yield* Deferred.make<never, NatsError>()
        let isConnected = true
        let reconnections = 0
        let hasReported = false

        yield* Stream.fromAsyncIterable(connection.status(), fromClient).pipe(
          Stream.runForEach((status) => {
            if (status.type === "disconnect" && isConnected) {
              isConnected = false
              return Effect.logWarning(`Lost the connection to ${where}`).pipe(ofNats)
            }
            if (status.type === "reconnect") {
              isConnected = true
              reconnections += 1
              return Effect.logInfo(`Connected to ${where} again`).pipe(ofNats)
            }
            // A message that is not permitted is lost. Only the first is logged, since all others may be refused too.
            if (status.type === "error" && !hasReported) {
              hasReported = true
              return Effect.logError(status.error.message).pipe(ofNats)
            }
            return Effect.void
          }),
          Effect.ignore,
          Effect.forkScoped
        )
        yield* Effect.promise(() => connection.closed()).pipe(
          Effect.flatMap((error) => {
            isConnected = false
            return Deferred.fail(closed, error ? fromClient(error) : new Disconnected({ text: "disconnected" }))
          }),
          Effect.forkScoped
        )

        const request = <A>(ask: (connection: NatsConnection) => Promise<A>): Effect.Effect<A, NatsError> =>
          Effect.suspend(() =>
            isConnected
              ? Effect.tryPromise({ try: () => ask(connection), catch: fromClient })
              : Effect.fail(new Disconnected({ text: `there is no connection to ${where}` }))
          )

        return Nats.of({
          connection,
          request,
          subscribe: Effect.fnUntraced(function* (subject, group) {
            const messages = yield* Queue.unbounded<Msg>()
            let refusal: Error | undefined
            const callback = (error: Error | null, message: Msg) => {
              if (error === null) {
                Queue.offerUnsafe(messages, message)
              } else {
                refusal = error
              }
            }
            yield* Effect.acquireRelease(
              Effect.try({
                try: () => connection.subscribe(subject, { callback, ...(group !== undefined && { queue: group }) }),
                catch: fromClient
              }),
              (subscription) => Effect.sync(() => subscription.unsubscribe())
            )
            // The server has accepted or refused the subscription once it answers a request sent after it.
            yield* request((connection) => connection.flush())
            return yield* refusal === undefined ? Effect.succeed(messages) : Effect.fail(fromClient(refusal))
          }),
          isConnected: () => isConnected,
          reconnections: () => reconnections,
          closed: Deferred.await(closed)
        })
      })
    )
}

/**
 * Runs `attempt` in a scope of its own, and again after a pause as long as it fails with an error that `isAway`,
 * meaning that the server is temporarily down. Fails when the connection will not be restored.
 */
export const retryWhileAway = <A, E, R>(
  attempt: Effect.Effect<A, E, R>,
  isAway: (error: E) => boolean,
  pause: Schedule.Schedule<unknown> = Schedule.spaced("500 millis")
): Effect.Effect<A, E | NatsError, Exclude<R, Scope.Scope> | Nats> =>
  Nats.use(({ closed }) =>
    Effect.scoped(attempt).pipe(Effect.retry({ while: isAway, schedule: pause }), Effect.raceFirst(closed))
  )

const connect = Effect.fnUntraced(function* (settings: Settings.Settings) {
  const { address, ca, cert, creds, key } = settings
  const fileSystem = yield* FileSystem.FileSystem
  const [reconnectWait, heartbeat] = [yield* ReconnectWait, yield* Heartbeat]
  const { connect, credsAuthenticator } = yield* Effect.promise(() => import("@nats-io/transport-node"))

  const login = Effect.fnUntraced(function* (file: string) {
    const content = yield* Effect.mapError(
      fileSystem.readFile(file),
      () => new Refused({ text: `the file ${file} cannot be read`, code: 0 })
    )
    const authenticator = credsAuthenticator(content)
    // Otherwise the client would report this only when it logs in, and without the name of the file.
    return yield* Effect.try({
      try: () => {
        authenticator("")
        return authenticator
      },
      catch: () => new Refused({ text: `the file ${file} has no credentials of NATS`, code: 0 })
    })
  })
  const { password = address.password, token = address.token, user = address.user } = settings
  const tls = { ...(ca && { caFile: ca }), ...(cert && { certFile: cert }), ...(key && { keyFile: key }) }
  const options: NodeConnectionOptions = {
    servers: [...address.servers],
    maxReconnectAttempts: -1,
    reconnectTimeWait: Duration.toMillis(reconnectWait),
    pingInterval: Duration.toMillis(heartbeat),
    timeout: Duration.toMillis(yield* ConnectTimeout),
    noAsyncTraces: true,
    ...(user !== undefined && { user }),
    ...(password && { pass: Redacted.value(password) }),
    ...(token && { token: Redacted.value(token) }),
    ...(creds !== undefined && { authenticator: yield* login(creds) }),
    ...((address.isEncrypted || Object.keys(tls).length > 0) && { tls })
  }
  const error = (cause: unknown) => {
    const problem = fromClient(cause, Settings.show(address))
    // A server that requires a certificate closes the connection, which the client does not notice.
    const isSilent = cause instanceof Error && cause.name === "TimeoutError"
    return isSilent && options.tls && cert === undefined
      ? new NoAnswer({ text: `${problem.text}; it may ask for the certificate of a client` })
      : problem
  }
  return yield* Effect.tryPromise({ try: () => connect(options), catch: error })
})

const ofNats = Effect.annotateLogs({ component: "Nats" })

/** Definite: the request had no effect, because there is no connection or no responder for now. Try again later. */
export class Disconnected extends Schema.TaggedError<Disconnected>()("Disconnected", { text: Schema.String }) {
  override readonly message = this.text
}

/** Definite: the server, or the client library, rejected the request. `code` is from JetStream's API, or 0. */
export class Refused extends Schema.TaggedError<Refused>()("Refused", { text: Schema.String, code: Schema.Int }) {
  override readonly message = this.text
}

/** Indefinite: there was no response, or the connection was lost before it. The request may have had its effect. */
export class NoAnswer extends Schema.TaggedError<NoAnswer>()("NoAnswer", { text: Schema.String }) {
  override readonly message = this.text
}

/** The ways in which a request to a NATS server fails, by what is known about its effect. */
export type NatsError = Disconnected | Refused | NoAnswer

/**
 * Converts an error of the client library. It is recognised by its name and its code, since the library, and so its
 * classes, are loaded only when needed. Unknown errors are indefinite. `server` is named in the text if given.
 */
export const fromClient = (cause: unknown, server?: string): NatsError => {
  const { message, name } = cause instanceof Error ? cause : new Error(String(cause))
  // The client wraps the server's refusals in another error.
  if (Predicate.hasProperty(cause, "cause") && Predicate.hasProperty(cause.cause, "operation")) {
    return fromClient(cause.cause, server)
  }
  const code = Predicate.hasProperty(cause, "code") ? cause.code : undefined
  const problem = words.get(code) ?? words.get(name) ?? message
  const text = server === undefined ? problem : `${server}: ${problem}`
  if (Predicate.isNumber(code)) {
    return passing.has(code) ? new Disconnected({ text }) : new Refused({ text, code })
  }
  if (refusals.has(name) || unknownAuthority.has(code)) {
    return new Refused({ text, code: /max_payload/.test(message) ? tooLong : 0 })
  }
  return name === "JetStreamNotEnabled" || message.startsWith("no responders")
    ? new Disconnected({ text })
    : new NoAnswer({ text })
}

/** JetStream's code for a cluster of servers that is still starting, and for storage that is full. */
const insufficientResources = 10023

/**
 * JetStream's codes for a cluster of servers that is still starting or electing a leader: incomplete, too few peers for
 * all replicas, not assigned, not available, no leader, or insufficient resources. From `errors.json` of nats-server.
 */
const passing: ReadonlySet<number> = new Set([10004, 10005, 10007, 10008, 10009, insufficientResources])

/** JetStream's code for a value that is longer than a stream accepts, even if it exceeds the message limit too. */
export const tooLong = 10054

/** Codes of Node.js for a certificate without a trusted signature. */
const unknownAuthority = new Set<unknown>([
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE"
])

/** Explanations for errors whose own text is unclear, by code or name. */
const words = new Map<unknown, string>([
  ...Array.from(
    unknownAuthority,
    (code) => [code, "no authority that is known here vouches for its certificate"] as const
  ),
  [insufficientResources, "JetStream has insufficient resources, its storage may be full"],
  ["TimeoutError", "NATS gave no answer in time"],
  ["JetStreamNotEnabled", "the server has no JetStream, or not yet: nats-server -js has it"]
])

const refusals = new Set([
  "AuthorizationError",
  "InvalidArgumentError",
  "InvalidSubjectError",
  "PermissionViolationError",
  "UserAuthenticationExpiredError"
])
