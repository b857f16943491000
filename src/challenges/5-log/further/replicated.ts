/**
 * Challenge 5c: logs in memory, each with one owner and a copy at every node.
 *
 * The owner assigns the offsets of its logs one after another, so they are unique and have no gaps. Other nodes forward
 * sends to the owner, at most once. The owner sends records to all nodes in batches and in order, so every copy is a
 * prefix of the owner's log, and any node can answer polls at once without skipping a record. Committed offsets travel
 * with the records and are merged by maximum. A node that lacks a commit returns a lower offset, which is safe.
 *
 * A record is acknowledged once it is as safe as `Durability` requires. With `memory` that is when its owner has it: if
 * the owner crashes before its next batch, at most 50 ms later, the record is lost.
 *
 * With `synced`, a restarted node has its logs. Otherwise it catches up from its peers before it accepts sends. It then
 * skips many offsets, because it may have assigned the next ones to records that it never sent: those records are lost,
 * and their offsets must not be used again. Consumers see a gap, which Kafka allows. Its new records depend on its
 * earlier records (`CausalOrder`), so other nodes show them in that order.
 */
import { Deferred, Effect, Schedule, Schema } from "effect"
import { isList, Json } from "../../../protocol/Json.ts"
import * as Rpc from "../../../protocol/Rpc.ts"
import { TemporarilyUnavailable, type RpcError } from "../../../protocol/RpcError.ts"
import type { Handler } from "../../../protocol/Rpcs.ts"
import { Kafka, Offset } from "../../../protocol/WorkloadCalls.ts"
import { makeIds } from "../../../services/Incarnation.ts"
import { Node } from "../../../services/Node.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import * as Policy from "../../../services/Policy.ts"
import * as CausalOrder from "../../../services/replication/CausalOrder.ts"
import * as Flush from "../../../services/replication/Flush.ts"
import * as Replication from "../../../services/replication/Replication.ts"
import * as Topology from "../../../services/replication/Topology.ts"
import * as Logs from "../Logs.ts"

export const layer: NodeLayer = Kafka.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const logs = Logs.make()
    /** The offsets of the latest forwarded sends, by name. */
    const forwarded = new Map<string, number>()

    const learn = (news: News) => {
      if (isList(news)) {
        const [key, offset, record, name] = news
        logs.put(key, offset, record)
        Logs.remember(forwarded, name, offset)
      } else {
        logs.commit(news)
      }
    }
    const order = CausalOrder.make<Caused>(({ news }) => learn(news))
    /** Makes an item depend on the items of this node's earlier incarnations, unless an earlier item already does. */
    const caused = (origin: Replication.Origin, news: News): Item => {
      const after = order.commit(origin).filter(([of]) => of === node.id)
      return after.length === 0 ? news : { after, news }
    }

    const replication = yield* Replication.make({
      name: "log",
      item: Item,
      topology: Topology.direct,
      flush: Flush.after("50 millis"),
      outputCommit: true,
      deliver: (item, origin) => order.receive(isCaused(item) ? item : { after: [], news: item }, origin),
      retire: order.retire,
      snapshots: {
        element: Element,
        take: () => [
          ...logs.records(),
          ...logs.commits(),
          ...forwarded,
          ...order.take().map((element) => [element] as const)
        ],
        merge: (elements) => {
          for (const element of elements) {
            if (isList(element) && element.length === 2) {
              Logs.remember(forwarded, ...element)
            } else if (!isList(element) || element.length !== 1) {
              learn(element)
            }
          }
          order.merge(elements.flatMap((element) => (isList(element) && element.length === 1 ? element : [])))
        }
      }
    })
    yield* Effect.forkScoped(replication.caughtUp)
    /** The logs to which this node has appended since it started. */
    const continued = new Set<string>()

    const append = Effect.fnUntraced(function* (key: string, record: Schema.Json, name?: string) {
      yield* Effect.timeoutOrElse(replication.caughtUp, {
        duration: catchUpWait,
        orElse: () => Effect.fail(new TemporarilyUnavailable({ text: "this node has just started" }))
      })
      let offset = name === undefined ? undefined : forwarded.get(name)
      if (offset === undefined) {
        yield* replication.appendWith((origin) => {
          offset = logs.append(key, record, continued.has(key) ? 0 : leftOut * replication.restarts)
          continued.add(key)
          Logs.remember(forwarded, name, offset)
          return caused(origin, name === undefined ? [key, offset, record] : [key, offset, record, name])
        })
      }
      yield* replication.durable
      return offset!
    })

    return {
      send: yield* forwarding(Logs.rendezvous(node.nodeIds), append),
      ...Logs.handlers(logs, {
        append: (offsets) => replication.appendWith((origin) => caused(origin, offsets)),
        durable: replication.durable
      })
    }
  })
)

/**
 * The handler of sends, which forwards each to the owner of its log, at most once. The owner calls `append`, which
 * appends a record unless a send of that name exists, and returns its offset.
 *
 * A node does not repeat a request after a timeout, because that could append the record twice. A duplicated message
 * does not append it twice either: each send has a name, and the owner remembers its offset. The name is stored with
 * the record, so a restarted owner still recognises it. While an owner starts, it rejects requests, but may accept a
 * duplicate a moment later. So a rejected send is repeated under the same name.
 */
const forwarding = Effect.fnUntraced(function* (
  ownerOf: Logs.Ownership,
  append: (key: string, record: Schema.Json, name?: string) => Effect.Effect<number, RpcError>
): Effect.fn.Return<Handler<typeof Kafka.send>, never, Node> {
  const node = yield* Node
  const nextId = yield* makeIds
  const answers = new Map<string, Deferred.Deferred<number, RpcError>>()

  // Effect's `Cache` does not fit: its lookup receives only the key, but the record is needed too.
  const once = (name: string, effect: Effect.Effect<number, RpcError>) =>
    Effect.suspend(() => {
      const known = answers.get(name)
      if (known !== undefined) {
        return Deferred.await(known)
      }
      const answer = Deferred.makeUnsafe<number, RpcError>()
      Logs.remember(answers, name, answer)
      return Effect.onExit(effect, (exit) => Deferred.done(answer, exit))
    })

  yield* node.handle(Forward, ({ key, msg, name }) =>
    Effect.map(once(name, append(key, msg, name)), (offset) => ({ offset }))
  )
  return Effect.fnUntraced(function* ({ key, msg }) {
    const owner = ownerOf(key)
    return yield* owner === node.id
      ? Effect.map(append(key, msg), (offset) => ({ offset }))
      : Policy.retry(node.call(Forward, owner, { key, msg, name: nextId() }), whileRefused)
  })
})

/** Lasts longer than a node takes to start. */
const whileRefused = Schedule.spaced("100 millis").pipe(
  Schedule.upTo({ times: 3 }),
  Schedule.setInputType<RpcError>(),
  Schedule.while(({ input }) => input._tag === "TemporarilyUnavailable")
)

/** A forwarded send with its unique name. */
const Forward = Rpc.make("forward_send", {
  request: { key: Schema.String, msg: Json, name: Schema.String },
  reply: { offset: Offset }
})

/** How long a send waits for its owner to catch up. Shorter than the forwarding node waits. */
const catchUpWait = "800 millis"

/**
 * How many offsets an owner skips for each of its restarts: more than the records of one log that it can have
 * acknowledged without sending them, in one flush or while it was cut off. The skipped range also has room for an
 * incarnation that sent nothing at all.
 */
const leftOut = 10_000

/** A record with its key and offset, and the name of its send if it was forwarded; or committed offsets. */
const News = Schema.Union([
  Schema.Tuple([Schema.String, Offset, Json]),
  Schema.Tuple([Schema.String, Offset, Json, Schema.String]),
  Schema.Record(Schema.String, Offset)
])
type News = typeof News.Type

/** News that depends on items from an earlier incarnation of the same node. */
const Caused = Schema.Struct({ after: CausalOrder.After, news: News })
type Caused = typeof Caused.Type

/** An item of the replicated log. */
const Item = Schema.Union([Caused, News])
type Item = typeof Item.Type

const isCaused = (item: Item): item is Caused => "after" in item && Array.isArray(item.after)

/**
 * An element of a snapshot: a record or committed offsets, the name of a forwarded send with the offset of its record,
 * or a position in the causal order.
 */
const Element = Schema.Union([News, Schema.Tuple([Schema.String, Offset]), Schema.Tuple([CausalOrder.Element(Caused)])])
