/** Starts clusters of processes on this machine, each with an HTTP port and a folder for every node. */
import { resolve } from "node:path"
import { Effect, FileSystem, Schedule, Schema, Stream } from "effect"
import { ChildProcess } from "effect/process"
import * as NatsServer from "../../testbed/NatsServer.ts"
import * as Ports from "../../testbed/Ports.ts"

export const services = ["lin-kv", "lock", "transfers", "transfers without ids", "etcd"] as const

export interface Subject {
  readonly name: (typeof services)[number]
  /** The folder of the built checkout whose programs run. */
  readonly checkout: string
}

export interface Cluster {
  /** The servers' processes, including the NATS server. */
  readonly pids: ReadonlyArray<number>
  /** The URL of a node that has this role now. Waits for an election. */
  urlOf(role: "leader" | "follower"): Effect.Effect<string>
  request(kind: "write" | "read", key: string, value: string): readonly [path: string, fields: object]
  /** The term of the latest leader, if it is known. */
  readonly term: () => number | undefined
  /** The number of messages so far, if they can be counted. */
  readonly messages: Effect.Effect<number | undefined>
}

/** Runs a cluster until the scope closes. */
export const start = Effect.fnUntraced(function* (subject: Subject, nodes: number) {
  const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped({ prefix: "glomers-bench-" })
  return subject.name === "etcd" ? yield* etcd(nodes, folder) : yield* glomers(subject, nodes, folder)
})

/** The programs that run under a bridge. */
export const programs: { readonly [name: string]: string } = {
  lock: "examples/raftLockMain.ts",
  transfers: "examples/transfersMain.ts",
  "transfers without ids": "workbench/bench/service/transfersWithoutIds.ts"
}

const glomers = Effect.fnUntraced(function* ({ checkout, name }: Subject, nodes: number, folder: string) {
  const [monitor, ...ports] = yield* Ports.reserve(nodes + 1)
  const nats = yield* NatsServer.make(["-m", String(monitor)])
  const logs = ports.map(() => "")
  const pids = yield* Effect.forEach(
    ports,
    Effect.fnUntraced(function* (port, index) {
      const member = `--cluster bench --nodes ${nodes} --node n${index} --transport ${nats.url} --http ${port}`.split(
        " "
      )
      const disk = ["--durability", "synced", "--data-dir", folder]
      const args =
        name !== "lin-kv"
          ? ["bridge", ...member, "--bin", process.execPath, "--", resolve(checkout, programs[name]!), ...disk]
          : ["node", "lin-kv", ...member, ...disk]
      const { pid, stderr } = yield* ChildProcess.make(
        process.execPath,
        [resolve(checkout, "dist/glomers.mjs"), ...args],
        {
          env: { XDG_STATE_HOME: folder },
          extendEnv: true
        }
      )
      yield* Effect.forkScoped(
        Stream.runForEach(Stream.decodeText(stderr), (text) => Effect.sync(() => (logs[index] += text)))
      )
      return pid
    })
  )
  const termsOfLeaders = () => logs.map((log) => Number([...log.matchAll(/leads in term (\d+)/g)].at(-1)?.[1] ?? 0))
  const leader = Effect.suspend(() => {
    const terms = termsOfLeaders()
    return Math.max(...terms) > 0 && logs.every((log) => log.includes(" is up"))
      ? Effect.succeed(terms.indexOf(Math.max(...terms)))
      : Effect.fail(new Error(`${name} has no leader:\n${logs.join("\n")}`))
  })
  const statistics = json(Schema.Struct({ in_msgs: Schema.Int }), `${local(monitor!)}/varz`)
  return {
    pids: [...pids, ...nats.pids],
    urlOf: urlOf(ports, leader),
    request: (kind, key, value) => {
      if (name === "lock") {
        return kind === "read" ? ["/holder", { lock: key }] : ["/acquire", { lock: key, owner: value, lease_ms: 0 }]
      }
      if (name !== "lin-kv") {
        const transfer = { from: key, to: value, amount: 0 }
        return kind === "read" ? ["/balance", { account: key }] : ["/transfer", { id: crypto.randomUUID(), transfer }]
      }
      return kind === "read" ? ["/read", { key }] : ["/write", { key, value }]
    },
    term: () => Math.max(...termsOfLeaders()),
    messages: Effect.orDie(Effect.map(statistics, ({ in_msgs }) => in_msgs))
  } satisfies Cluster
})

/** etcd with its defaults, which sync every write and read linearizably, through its JSON gateway. */
const etcd = Effect.fnUntraced(function* (nodes: number, folder: string) {
  const free = yield* Ports.reserve(2 * nodes)
  const [ports, peers] = [free.slice(0, nodes), free.slice(nodes).map(local)]
  const members = yield* Effect.forEach(ports, (port, index) => {
    const args = Object.entries({
      name: `n${index}`,
      "data-dir": `${folder}/n${index}`,
      "listen-client-urls": local(port),
      "advertise-client-urls": local(port),
      "listen-peer-urls": peers[index],
      "initial-advertise-peer-urls": peers[index],
      "initial-cluster": peers.map((url, peer) => `n${peer}=${url}`).join()
    }).map(([flag, value]) => `--${flag}=${value}`)
    return ChildProcess.make("etcd", args, { stdout: "ignore", stderr: "ignore", killSignal: "SIGKILL" })
  })
  const Status = Schema.Struct({ header: Schema.Struct({ member_id: Schema.String }), leader: Schema.String })
  const leader = Effect.forEach(ports, (port) =>
    json(Status, `${local(port)}/v3/maintenance/status`, { method: "POST", body: "{}" })
  ).pipe(
    Effect.map((all) => all.findIndex((status) => status.leader === status.header.member_id)),
    Effect.filterOrFail((index) => index >= 0)
  )
  return {
    pids: members.map(({ pid }) => pid),
    urlOf: urlOf(ports, leader),
    request: (kind, key, value) =>
      kind === "read" ? ["/v3/kv/range", { key: btoa(key) }] : ["/v3/kv/put", { key: btoa(key), value: btoa(value) }],
    term: () => undefined,
    messages: Effect.undefined
  } satisfies Cluster
})

const urlOf =
  (ports: ReadonlyArray<number>, leader: Effect.Effect<number, unknown>): Cluster["urlOf"] =>
  (role) =>
    leader.pipe(
      Effect.retry({ schedule: Schedule.spaced("100 millis"), times: 1_200 }),
      Effect.map((index) => local(ports[(index + (role === "leader" ? 0 : 1)) % ports.length]!)),
      Effect.orDie
    )

const local = (port: number): string => `http://127.0.0.1:${port}`

const json = <A>(schema: Schema.Codec<A, unknown>, url: string, options?: RequestInit): Effect.Effect<A, unknown> =>
  Effect.tryPromise(() => fetch(url, options).then((response) => response.json())).pipe(
    Effect.flatMap(Schema.decodeUnknownEffect(schema))
  )
