/** Watches all replies to clients. It notes the requests that fail, and what each node has shown of its data. */
import { Array, Effect } from "effect"
import type { WorkloadName } from "../../../src/challenges/Official.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { CallError, Connection } from "../../world/clients/Client.ts"
import { isSameRead, type View, viewsOf } from "./Views.ts"

export interface Witness {
  watch(connection: Connection): Connection
  /** All requests, in the order in which they began. */
  readonly requests: ReadonlyArray<Request>
  /** What the successful replies have shown, in the order in which they arrived. */
  readonly sightings: ReadonlyArray<Sighting>
  readonly setbacks: ReadonlyArray<Setback>
  /** Requests that read the last things that a node has written or shown, the latest first. */
  readsOf(node: NodeId): ReadonlyArray<View["read"]>
}

export interface Request {
  readonly node: NodeId
  readonly type: string
  readonly kind: "read" | "write"
  /** The key of the log, if the request is a send. */
  readonly log: string | undefined
  readonly seconds: number
  /** `Infinity` while it is pending. */
  ended: number
  outcome: "pending" | "answered" | CallError
}

/** A view, with the seconds at which its request began and ended. */
export interface Sighting {
  readonly node: NodeId
  readonly view: View
  readonly began: number
  readonly ended: number
}

/** A reply that was older than something that its node had shown before. */
export interface Setback {
  readonly node: NodeId
  /** The seconds at which the node last showed the data, and at which it lacked the data. */
  readonly from: number
  readonly to: number
  readonly text: string
}

/** When a request began and ended, counted in requests and replies, and the seconds at which it began. */
interface Span {
  readonly began: number
  readonly ended: number
  readonly seconds: number
}

/** The requests that have shown a value, in the order of their replies. */
type Shown = Array.NonEmptyArray<Span>

export const make = (workload: WorkloadName, seconds: () => number): Witness => {
  const requests: Array<Request> = []
  const sightings: Array<Sighting> = []
  const setbacks: Array<Setback> = []
  const things = new Map<string, { node: NodeId; read: View["read"]; values: Map<number, Shown> }>()
  let events = 0

  const note = (node: NodeId, { lacks, of, read, shows }: View, now: Span): void => {
    const name = `${of} at ${node}`
    const values = things.get(name)?.values ?? new Map<number, Shown>()
    const lacking = [...(lacks === undefined ? [] : values)].filter(
      ([value, [{ began, ended }]]) =>
        ended < now.began && lacks!(value, (other) => (values.get(other)?.[0].ended ?? Infinity) < began)
    )
    if (lacking.length > 0) {
      // A concurrent request may have shown the value again, but this reply need not include that.
      const [value, latest] = lacking
        .map(([one, spans]) => [one, spans.findLast(({ ended }) => ended < now.began)!.seconds] as const)
        .reduce((one, other) => (other[1] > one[1] ? other : one))
      const text = `${name} has shown ${value}, but shows [${shows.slice(0, 9)}] at ${seconds().toFixed(2)} s`
      setbacks.push({ node, from: latest, to: seconds(), text })
    }
    for (const value of shows) {
      const earlier = values.get(value)
      if (earlier === undefined) {
        values.set(value, [now])
      } else {
        earlier.push(now)
      }
    }
    if (shows.length > 0 || lacks === undefined) {
      things.delete(name)
      things.set(name, { node, read, values })
    }
  }

  return {
    requests,
    sightings,
    setbacks,
    readsOf: (id) =>
      Array.dedupeWith(
        [...things.values()]
          .flatMap(({ node, read }) => (node === id ? [read] : []))
          .toReversed()
          .slice(0, 12),
        isSameRead
      ),
    watch: (connection) => ({
      ...connection,
      call: (rpc, payload) =>
        Effect.suspend(() => {
          const { node } = connection
          const request: Request = {
            node,
            type: rpc.type,
            kind: kindOf(rpc.type, payload),
            log: rpc.type === "send" ? (payload as { key: string }).key : undefined,
            seconds: seconds(),
            ended: Infinity,
            outcome: "pending"
          }
          const began = ++events
          requests.push(request)
          return connection.call(rpc, payload).pipe(
            Effect.ensuring(Effect.sync(() => (request.ended = seconds()))),
            Effect.tapError((error) =>
              Effect.sync(() => (request.outcome = isAnswer(workload, rpc.type, error) ? "answered" : error))
            ),
            Effect.map((reply) => {
              request.outcome = "answered"
              const now = { began, ended: ++events, seconds: request.seconds }
              for (const view of viewsOf[workload]?.(rpc.type, payload, reply) ?? []) {
                note(node, view, now)
                sightings.push({ node, view, began: request.seconds, ended: request.ended })
              }
              return reply
            })
          )
        })
    })
  }
}

/** A request counts as a write unless it only reads data. */
export const kindOf = (type: string, { txn }: any): Request["kind"] =>
  ["read", "poll", "list_committed_offsets"].includes(type) || txn?.every(([f]: [string]) => f === "r")
    ? "read"
    : "write"

/** Only `lin-kv` has errors that answer a request: a key may be missing, and a compare-and-set may find another value. */
const isAnswer = (workload: WorkloadName, type: string, { _tag }: CallError): boolean =>
  workload === "lin-kv" &&
  ((_tag === "KeyDoesNotExist" && type !== "write") || (_tag === "PreconditionFailed" && type === "cas"))
