/** Watches all replies to clients. It notes the requests that fail, and what each node has shown of its data. */
import { Effect } from "effect"
import type { WorkloadName } from "../../../../src/challenges/Official.ts"
import type { NodeId } from "../../../../src/protocol/NodeId.ts"
import type { CallError, Connection } from "../../../world/clients/Client.ts"
import { type View, viewsOf } from "./Views.ts"

export interface Witness {
  watch(connection: Connection): Connection
  /** All requests, in the order in which they began. */
  readonly requests: ReadonlyArray<Request>
  /** The replies that were older than something that their node had shown before. */
  readonly setbacks: ReadonlyArray<string>
  /** Requests that read the things that a node has written or shown, the latest first. */
  readsOf(node: NodeId): ReadonlyArray<View["read"]>
}

export interface Request {
  readonly node: NodeId
  readonly type: string
  readonly seconds: number
  outcome: "pending" | "answered" | CallError
}

/** When the first request that showed a value began and ended, counted in requests and replies. */
interface Shown {
  readonly began: number
  readonly ended: number
}

export const make = (workload: WorkloadName, seconds: () => number): Witness => {
  const requests: Array<Request> = []
  const setbacks: Array<string> = []
  const things = new Map<string, { node: NodeId; read: View["read"]; values: Map<number, Shown> }>()
  let events = 0

  const note = (node: NodeId, { lacks, of, read, shows }: View, now: Shown): void => {
    const name = `${of} at ${node}`
    const values = things.get(name)?.values ?? new Map<number, Shown>()
    const lacking = [...(lacks === undefined ? [] : values)].find(
      ([value, { began, ended }]) =>
        ended < now.began && lacks!(value, (other) => (values.get(other)?.ended ?? Infinity) < began)
    )
    if (lacking !== undefined) {
      setbacks.push(`${name} has shown ${lacking[0]}, but shows [${shows.slice(0, 9)}] at ${seconds().toFixed(2)} s`)
    }
    for (const value of shows.filter((value) => !values.has(value))) {
      values.set(value, now)
    }
    if (shows.length > 0 || lacks === undefined) {
      things.delete(name)
      things.set(name, { node, read, values })
    }
  }

  return {
    requests,
    setbacks,
    readsOf: (id) => [...things.values()].flatMap(({ node, read }) => (node === id ? [read] : [])).toReversed(),
    watch: (connection) => ({
      ...connection,
      call: (rpc, payload) =>
        Effect.suspend(() => {
          const { node } = connection
          const request: Request = { node, type: rpc.type, seconds: seconds(), outcome: "pending" }
          const began = ++events
          requests.push(request)
          return connection.call(rpc, payload).pipe(
            Effect.tapError((error) => Effect.sync(() => (request.outcome = isAnswer(error) ? "answered" : error))),
            Effect.map((reply) => {
              request.outcome = "answered"
              const now = { began, ended: ++events }
              viewsOf[workload]?.(rpc.type, payload, reply).forEach((view) => note(node, view, now))
              return reply
            })
          )
        })
    })
  }
}

/** These errors are a key-value store's answers. */
const isAnswer = ({ _tag }: CallError): boolean => _tag === "KeyDoesNotExist" || _tag === "PreconditionFailed"
