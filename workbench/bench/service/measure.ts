/** Applies a load to a cluster, with a client that takes as little as possible of the cores that they share. */
import Undici from "@effect/platform-node/Undici"
import { Array, Effect, FileSystem } from "effect"
import { summary } from "../Summary.ts"
import type { Cluster } from "./Clusters.ts"

export interface Load {
  readonly kind: "write" | "read"
  /** The length of a written value. */
  readonly bytes: number
  readonly at: "leader" | "follower"
  /** The number of clients. Each has a connection, and waits for an answer before its next request. */
  readonly concurrency: number
}

export interface Speed {
  /** The requests a second, and their median latency. */
  readonly rate: number
  readonly millis: number
  /** For each request: the messages between the nodes, if they are known, and the CPU time of all servers. */
  readonly messages: number | undefined
  readonly cpuMicros: number
}

/** When a load ends: after a number of requests, or after a time. */
export type End = { readonly requests: number } | { readonly seconds: number }

const keys = 1_000

/** Dies if a request fails. Reads need no earlier load, because each client first writes the key that it reads. */
export const measure = Effect.fnUntraced(function* (cluster: Cluster, load: Load, end: End) {
  const url = yield* cluster.urlOf(load.at)
  const pool = yield* Effect.acquireRelease(
    Effect.sync(() => new Undici.Pool(url, { connections: load.concurrency })),
    (opened) => Effect.promise(() => opened.destroy())
  )
  const value = "x".repeat(load.bytes)
  const post = async (kind: Load["kind"], key: number) => {
    const [path, fields] = cluster.request(kind, `key ${key}`, value)
    const { body, statusCode } = await pool.request({ method: "POST", path, body: JSON.stringify(fields) })
    const text = await body.text()
    if (statusCode !== 200) {
      throw new Error(`${url}${path} answered ${statusCode}: ${text}`)
    }
  }
  const inEachClient = (work: (client: number) => Promise<void>) =>
    Effect.promise(() => Promise.all(Array.makeBy(load.concurrency, work)))
  const counters = Effect.all({ messages: cluster.messages, cpuMicros: cpuMicrosOf(cluster.pids) })

  yield* inEachClient((client) => post("write", client))
  const before = yield* counters
  const latencies: Array<number> = []
  const start = performance.now()
  let sent = 0
  const goesOn = (now: number) => ("requests" in end ? sent < end.requests : now - start < 1000 * end.seconds)
  yield* inEachClient(async (client) => {
    for (let now = start; goesOn(now); now = performance.now()) {
      const number = sent++
      // oxlint-disable-next-line no-await-in-loop -- A client has one request at a time.
      await post(load.kind, load.kind === "read" ? client : number % keys)
      latencies.push(performance.now() - now)
    }
  })
  const millis = performance.now() - start
  const after = yield* counters
  return {
    rate: (1000 * latencies.length) / millis,
    millis: summary(latencies).median,
    messages: after.messages && (after.messages - (before.messages ?? 0)) / latencies.length,
    cpuMicros: (after.cpuMicros - before.cpuMicros) / latencies.length
  } satisfies Speed
}, Effect.scoped)

/** The CPU time of processes and their children, from the ticks of 10 ms that Linux counts. */
const cpuMicrosOf = Effect.fnUntraced(function* (
  pids: ReadonlyArray<number>
): Effect.fn.Return<number, never, FileSystem.FileSystem> {
  const fileSystem = yield* FileSystem.FileSystem
  let micros = 0
  for (const pid of pids) {
    const read = (file: string) => Effect.orDie(fileSystem.readFileString(`/proc/${pid}/${file}`))
    const [user, system] = (yield* read("stat")).split(") ").at(-1)!.split(" ").slice(11, 13)
    const children = (yield* read(`task/${pid}/children`)).match(/\d+/g) ?? []
    micros += 10_000 * (Number(user) + Number(system)) + (yield* cpuMicrosOf(children.map(Number)))
  }
  return micros
})
