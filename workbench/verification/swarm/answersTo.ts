/** Asks all nodes for the same data at the end of a run, for the check of convergence. */
import { Effect, Option } from "effect"
import type { Reply, Request } from "../../../src/protocol/Rpc.ts"
import { Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import type { Connection } from "../../world/clients/Client.ts"
import type { View } from "./Views.ts"

/** The reply of each node as a text, if there is a reply. Nodes that have the same data give the same text. */
export const answersTo = Effect.fnUntraced(function* (
  [rpc, request]: View["read"],
  nodes: ReadonlyArray<Connection>
): Effect.fn.Return<ReadonlyArray<string | undefined>> {
  const replies = yield* Effect.forEach(nodes, (node) => Effect.option(node.call(rpc, request)), atOnce)
  if (rpc !== Kafka.poll) {
    return replies.map(textOf)
  }
  // A poll may end early, as a forwarded poll of 5b does. So each node is polled up to the end of the longest reply.
  const key = Object.keys((request as Request<typeof Kafka.poll>).offsets)[0]!
  const polls = replies as ReadonlyArray<Option.Option<Poll>>
  const end = Math.max(...polls.flatMap(Option.toArray).map((poll) => lastOffset(poll, key) ?? -Infinity))
  const continued = yield* Effect.forEach(
    polls,
    (poll, index) => Effect.option(Effect.flatMap(Effect.fromOption(poll), continueTo(end, key, nodes[index]!))),
    atOnce
  )
  return continued.map(textOf)
})

type Poll = Reply<typeof Kafka.poll>

const atOnce = { concurrency: "unbounded" } as const

/** Adds the records of further polls, up to the offset `end`. A poll that fails or has no new record is the last. */
const continueTo = (end: number, key: string, node: Connection): ((poll: Poll) => Effect.Effect<Poll>) =>
  Effect.fnUntraced(function* (poll) {
    const last = lastOffset(poll, key)
    if (last === undefined || last >= end) {
      return poll
    }
    const { msgs } = yield* node
      .call(Kafka.poll, { offsets: { [key]: last + 1 } })
      .pipe(Effect.orElseSucceed((): Poll => ({ msgs: {} })))
    const longer: Poll = {
      msgs: { ...poll.msgs, [key]: [...poll.msgs[key]!, ...(msgs[key] ?? []).filter(([offset]) => offset <= end)] }
    }
    return lastOffset(longer, key)! > last ? yield* continueTo(end, key, node)(longer) : longer
  })

const lastOffset = ({ msgs }: Poll, key: string): number | undefined => msgs[key]?.at(-1)?.[0]

/** A set may list its values in any order. */
const textOf = (reply: Option.Option<unknown>): string | undefined =>
  JSON.stringify(Option.getOrUndefined(reply), (field, value) =>
    Array.isArray(value) && (field === "messages" || field === "value") ? value.toSorted() : value
  )
