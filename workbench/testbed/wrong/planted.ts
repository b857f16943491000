/**
 * Bugs that programmers make, each planted into a right node: one handler that answers differently, or a node of a few
 * lines in its place.
 */
import { Clock, Effect, Layer, MutableHashMap, Option, Schema } from "effect"
import * as simpleBroadcast from "../../../src/challenges/3-broadcast/simple.ts"
import * as simpleCounter from "../../../src/challenges/4-counter/simple.ts"
import * as simpleLog from "../../../src/challenges/5-log/simple.ts"
import type { AnyRpc } from "../../../src/protocol/Rpc.ts"
import { PreconditionFailed, TemporarilyUnavailable } from "../../../src/protocol/RpcError.ts"
import { type Handler, RpcServer } from "../../../src/protocol/Rpcs.ts"
import { KeyValue } from "../../../src/protocol/Services.ts"
import {
  Broadcast,
  Counter,
  Echo,
  GrowOnlySet,
  Kafka,
  ListAppend,
  Txn,
  UniqueIds
} from "../../../src/protocol/WorkloadCalls.ts"
import { Node } from "../../../src/services/Node.ts"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import { Storage } from "../../../src/services/storage/Storage.ts"
import { StorageError } from "../../../src/services/storage/StorageError.ts"
import type { BrokenNode } from "./BrokenNode.ts"
import * as registers from "../reference/registers.ts"
import * as replicatedRegisters from "../reference/replicatedRegisters.ts"

export interface Bug extends Pick<BrokenNode, "bug" | "finds"> {
  /** The arguments of `glomers test` that find it, without `--seeds 1..20`. They also name the right node. */
  readonly test: string
  /** Whether the bug is found quickly enough for `npm test`. */
  readonly isQuick?: true
  /** Makes the wrong node of the right one. */
  readonly plant: (right: NodeLayer) => NodeLayer
}

/** Replaces the handler of one call. The wrong handler receives the right handler. */
const alter =
  <R extends AnyRpc>(rpc: R, wrong: (answer: Handler<R>, node: Node["Service"]) => Handler<R>) =>
  (right: NodeLayer): NodeLayer =>
    Layer.unwrap(
      Effect.gen(function* () {
        const server = yield* RpcServer
        const node = yield* Node
        const change: (answer: any, node: Node["Service"]) => any = wrong
        const handle: RpcServer["Service"]["handle"] = (other, answer) =>
          server.handle(other, other.type === rpc.type ? change(answer, node) : answer)
        return Layer.provide(right, Layer.succeed(RpcServer, { handle }))
      })
    )

const isSecond = ({ id, nodeIds }: Node["Service"]): boolean => id === nodeIds[1]

/** Handles one request at a time, and answers those that arrive in the meantime by `otherwise`. */
const onlyOne = <R extends AnyRpc>(answer: Handler<R>, otherwise: ReturnType<Handler<R>>): Handler<R> => {
  let isBusy = false
  return (...request) => {
    if (isBusy) {
      return otherwise
    }
    isBusy = true
    return Effect.ensuring(
      answer(...request),
      Effect.sync(() => {
        isBusy = false
      })
    )
  }
}

const busy = Effect.fail(new TemporarilyUnavailable({ text: "busy" }))

/** Refuses every nth request. */
const refuseEvery =
  (nth: number) =>
  <R extends AnyRpc>(answer: Handler<R>): Handler<R> => {
    let count = 0
    return (...request) => (++count % nth === 0 ? busy : answer(...request))
  }

/** Sends messages before the state that they report is on the disk. Replies to clients still wait for the disk. */
const sendingBeforeSync = (right: NodeLayer): NodeLayer =>
  Layer.unwrap(
    Effect.gen(function* () {
      const storage = yield* Storage
      let synced: Effect.Effect<void, StorageError> = Effect.void
      const open: Storage["Service"]["open"] = (name, record, fold) =>
        Effect.map(storage.open(name, record, fold), ({ log, recovered }) => {
          synced = log.sync
          const early = { ...log, sync: Effect.asVoid(Effect.forkDetach(log.sync)) }
          return { log: Object.defineProperty(early, "length", { get: () => log.length }), recovered }
        })
      const confirm =
        <R extends AnyRpc>(answer: Handler<R>): Handler<R> =>
        (...request) =>
          Effect.tap(answer(...request), () => Effect.mapError(synced, StorageError.toCrash))
      const confirmed = alter(Kafka.commit_offsets, confirm)(alter(Kafka.send, confirm)(right))
      return Layer.provide(confirmed, Layer.succeed(Storage, { open }))
    })
  )

/** Reports an unconfirmed request as definitely failed. */
const unconfirmedAsFailed =
  <R extends AnyRpc>(answer: Handler<R>): Handler<R> =>
  (...request) =>
    Effect.catchTag(answer(...request), "Timeout", ({ text }) => Effect.fail(new TemporarilyUnavailable({ text })))

type Records = typeof Kafka.poll.reply.Type.msgs

/** The second node omits records from its replies to polls. */
const secondShows = (change: (msgs: Records) => Records) =>
  alter(
    Kafka.poll,
    (answer, node) =>
      (...request) =>
        Effect.map(answer(...request), ({ msgs }) => ({ msgs: isSecond(node) ? change(msgs) : msgs }))
  )

/** Reads of lists that return a changed list. */
const showingLists = (change: (list: ReadonlyArray<Schema.Json>) => ReadonlyArray<Schema.Json>) =>
  alter(
    ListAppend.txn,
    (answer) =>
      (...request) =>
        Effect.map(answer(...request), ({ txn }) => ({
          txn: txn.map((operation) =>
            operation[0] === "r" ? ["r", operation[1], change(operation[2] ?? [])] : operation
          )
        }))
  )

/** Ids of a prefix and a count from 1. */
const ids = (prefix: Effect.Effect<string | number, never, Node>) => () =>
  UniqueIds.toLayer(
    Effect.gen(function* () {
      const { id } = yield* Node
      const start = yield* prefix
      let count = 0
      return { generate: () => Effect.sync(() => ({ id: `${id}-${start}-${++count}` })) }
    })
  )

const afterCrash = "--availability 0 --nemesis crash"

export const bugs: ReadonlyArray<Bug> = [
  {
    bug: "answers with the text of the latest request",
    test: "1 --strict --rate 100",
    finds: "wrong-echo",
    plant: () =>
      Echo.toLayer(
        Effect.sync(() => {
          let latest: Schema.Json = null
          return {
            echo: ({ echo }) => {
              latest = echo
              return Effect.map(Effect.sleep("5 millis"), () => ({ echo: latest }))
            }
          }
        })
      )
  },
  {
    bug: "counts its ids from 1 again after a restart",
    test: `2 ${afterCrash} --nemesis-interval 2 --time-limit 10 --strict`,
    finds: "duplicated",
    plant: ids(Effect.succeed(""))
  },
  {
    bug: "marks its ids with the second in which it started",
    test: `2 ${afterCrash} --nemesis-interval 0.3 --time-limit 10`,
    finds: "duplicated",
    plant: ids(Effect.map(Clock.currentTimeMillis, (millis) => Math.floor(millis / 1000)))
  },
  {
    bug: "reads its last id, and stores the next one a moment later",
    test: "2 --strict",
    finds: "duplicated",
    plant: () =>
      UniqueIds.toLayer(
        Effect.map(Node, (node) => {
          let last = 0
          return {
            generate: Effect.fnUntraced(function* () {
              const next = last + 1
              yield* Effect.sleep("1 milli")
              last = next
              return { id: `${node.id}-${next}` }
            })
          }
        })
      )
  },
  {
    bug: "refuses every second broadcast",
    test: "3b --strict",
    finds: "refused",
    isQuick: true,
    plant: alter(Broadcast.broadcast, refuseEvery(2))
  },
  {
    bug: "throws an exception for every third broadcast",
    test: "3b --strict",
    finds: "unknown-outcome",
    isQuick: true,
    plant: alter(Broadcast.broadcast, (answer) => {
      let count = 0
      return (...request) => (++count % 3 === 0 ? Effect.die(new TypeError("x is undefined")) : answer(...request))
    })
  },
  {
    bug: "has room for one value while it writes",
    test: "3b --strict --rate 1000",
    finds: "lost",
    plant: alter(Broadcast.broadcast, (answer) => {
      let buffer: Schema.Json = null
      return ({ message }, request) => {
        buffer = message
        return Effect.delay(
          Effect.suspend(() => answer({ message: buffer }, request)),
          "5 millis"
        )
      }
    })
  },
  {
    bug: "never requests the values that it lost in a crash",
    test: `3c ${afterCrash} --durability synced`,
    finds: "lost",
    plant: () => simpleBroadcast.layer
  },
  {
    bug: "counts additions twice while they are written",
    test: "4 --strict",
    finds: "impossible-read",
    plant: (right) =>
      Layer.suspend(() => {
        let pending = 0
        const add = alter(Counter.add, (answer) => ({ delta }, request) => {
          pending += delta
          return Effect.tap(answer({ delta }, request), () =>
            Effect.sync(() => {
              pending -= delta
            })
          )
        })
        const read = alter(
          Counter.read,
          (answer) =>
            (...request) =>
              Effect.map(answer(...request), ({ value }) => ({ value: value + 2 * pending }))
        )
        return add(read(right))
      })
  },
  {
    bug: "mistakes an addition for a duplicate of the addition that it is writing",
    test: "4 --strict",
    finds: "final-read-unacceptable",
    plant: alter(Counter.add, (answer) => onlyOne(answer, Effect.succeed({})))
  },
  {
    bug: "refuses an addition while it writes another",
    // With random priorities the store is late, which is a reason to refuse.
    test: "4 --strict --search random",
    finds: "refused",
    plant: alter(Counter.add, (answer) => onlyOne(answer, busy))
  },
  {
    bug: "counts from 0 after a restart, and writes that over its total",
    test: `4 ${afterCrash} --nemesis-interval 2 --time-limit 10`,
    finds: "final-read-unacceptable",
    plant: () => simpleCounter.layer("grow-only")
  },
  {
    bug: "subtracts nothing while it writes another delta",
    test: "pn-counter --strict",
    finds: "final-read-unacceptable",
    plant: alter(Counter.add, (answer) => {
      const alone = onlyOne(answer, Effect.succeed({}))
      return (...request) => (request[0].delta < 0 ? alone(...request) : answer(...request))
    })
  },
  {
    bug: "keeps every tenth addition to itself, and refuses it",
    test: "pn-counter --strict --time-limit 3",
    finds: "final-reads-disagree",
    isQuick: true,
    plant: (right) =>
      Layer.suspend(() => {
        let count = 0
        let own = 0
        const add = alter(Counter.add, (answer) => (...request) => {
          if (++count % 10 > 0) {
            return answer(...request)
          }
          own += request[0].delta
          return busy
        })
        const read = alter(
          Counter.read,
          (answer) =>
            (...request) =>
              Effect.map(answer(...request), ({ value }) => ({ value: value + own }))
        )
        return add(read(right))
      })
  },
  {
    bug: "refuses every tenth record",
    test: "5a --strict",
    finds: "refused",
    plant: alter(Kafka.send, refuseEvery(10))
  },
  {
    bug: "keeps its logs in memory, and loses them in a crash",
    test: `5b ${afterCrash} --nemesis-interval 2 --time-limit 10 --rate 200 --strict`,
    finds: "lost-write",
    isQuick: true,
    plant: () => simpleLog.layer
  },
  {
    bug: "sends records and watermarks to others before they are on its disk",
    test:
      "5c --durability synced --strict --availability 0 --nemesis disk,crash,clock --nemesis-interval 0.5 " +
      "--search random --clock-skew 60000 --latency 50 --rate 200 --time-limit 24",
    finds: "poll-skip",
    plant: sendingBeforeSync
  },
  {
    bug: "shows no record, if it is the second node",
    test: "5c --strict --time-limit 5",
    finds: "hidden-records",
    plant: secondShows(() => ({}))
  },
  {
    bug: "hides the newest record of each log, if it is the second node",
    test: "5c --strict --time-limit 5",
    finds: "hidden-records",
    plant: secondShows((msgs) =>
      Object.fromEntries(Object.entries(msgs).map(([key, records]) => [key, records.slice(0, -1)]))
    )
  },
  {
    bug: "lacks every second log, if it is the second node",
    test: "5c --strict --time-limit 5",
    finds: "hidden-records",
    plant: secondShows((msgs) => Object.fromEntries(Object.entries(msgs).filter(([key]) => Number(key) % 2 === 0)))
  },
  {
    bug: "has no committed offsets, if it is the second node",
    test: "5c --strict --time-limit 5",
    finds: "lost-commit",
    plant: alter(Kafka.list_committed_offsets, (answer, node) =>
      isSecond(node) ? () => Effect.succeed({ offsets: {} }) : answer
    )
  },
  {
    bug: "interleaves the operations of transactions",
    test: "6a --strict --time-limit 5",
    finds: "G-single-item",
    plant: () =>
      registers.make(
        (values) => (transaction) =>
          Effect.forEach(transaction, (operation) => Effect.as(registers.think, registers.apply(values, operation)))
      )
  },
  {
    bug: "answers reads from a copy that is up to 100 ms old",
    test: "6a --strict --time-limit 5",
    finds: "G-single-item-realtime",
    plant: () =>
      registers.make((values) => {
        let copy: registers.Registers = new Map()
        let copiedAt = 0
        return Effect.fnUntraced(function* (transaction) {
          const now = yield* Clock.currentTimeMillis
          if (now >= copiedAt + 100) {
            copy = new Map(values)
            copiedAt = now
          }
          const isRead = transaction.every(([f]) => f === "r")
          return transaction.map((operation) => registers.apply(isRead ? copy : values, operation))
        })
      })
  },
  {
    bug: "keeps nothing of one writing transaction in 100",
    test: "6a --strict --time-limit 2",
    finds: "cyclic-versions",
    plant: alter(Txn.txn, (answer) => {
      let count = 0
      return ({ txn }, request) => {
        const writes = txn.filter((operation) => operation[0] === "w")
        return writes.length === txn.length && ++count % 100 === 0
          ? Effect.succeed({ txn: writes })
          : answer({ txn }, request)
      }
    })
  },
  {
    bug: "applies the writes of another node one after the other",
    test: "6c --strict --time-limit 2",
    finds: "observed-transaction-vanishes",
    plant: () =>
      replicatedRegisters.make({
        receive: (replica) => (writeSet) =>
          Effect.forEach(
            writeSet.writes,
            (write) =>
              Effect.andThen(
                registers.think,
                Effect.sync(() => replica.apply({ ...writeSet, writes: [write] }))
              ),
            { discard: true }
          )
      })
  },
  {
    bug: "applies transactions as they arrive, whatever they depend on",
    test: "6c --strict --time-limit 2",
    finds: "missing-read-write-dependency",
    plant: () => replicatedRegisters.layer
  },
  {
    bug: "orders writes by its own clock alone",
    test: "6c --strict --time-limit 5 --rate 200 --nemesis clock --nemesis-interval 1 --search random",
    finds: "causal-violation",
    isQuick: true,
    plant: () =>
      replicatedRegisters.make({
        transactOn: (replica) => {
          let latest = 0
          return Effect.fnUntraced(function* (transaction) {
            const { done, writes } = replica.execute(transaction)
            latest = Math.max(latest + 1, yield* Clock.currentTimeMillis)
            const writeSet = { ...replica.order(writes), count: latest }
            replica.apply(writeSet)
            yield* replica.tellOthers(writeSet)
            return done
          })
        }
      })
  },
  {
    bug: "neither replicates nor keeps the appends of one writing transaction in 100",
    test: "append-available --strict --time-limit 10",
    finds: "lost-write",
    plant: alter(ListAppend.txn, (answer) => {
      let count = 0
      return ({ txn }, request) => {
        const appends = txn.filter((operation) => operation[0] === "append")
        return appends.length === txn.length && ++count % 20 === 0
          ? Effect.succeed({ txn: appends })
          : answer({ txn }, request)
      }
    })
  },
  {
    bug: "shows the appends of a transaction one after another",
    test: "append-available --strict --time-limit 10",
    finds: "G1b",
    plant: showingLists((list) => list.slice(0, -1))
  },
  {
    bug: "begins each list with its second element",
    test: "append-available --strict --time-limit 10",
    finds: "torn-transaction",
    plant: showingLists((list) => list.slice(1))
  },
  {
    bug: "hides the newest element, if it is the second node",
    test: "g-set --strict",
    finds: "final-reads-disagree",
    plant: alter(
      GrowOnlySet.read,
      (answer, node) =>
        (...request) =>
          Effect.map(answer(...request), ({ value }) => ({ value: isSecond(node) ? value.slice(0, -1) : value }))
    )
  },
  {
    bug: "refuses every second element",
    test: "g-set --strict",
    finds: "refused",
    isQuick: true,
    plant: alter(GrowOnlySet.add, refuseEvery(2))
  },
  {
    bug: "reports an unconfirmed write as definitely failed",
    test:
      "lin-kv --strict --availability 0 --nemesis partition --nemesis-interval 4 --time-limit 20 " +
      "--rate 100 --concurrency 10n --latency 50 --search random",
    finds: "nonlinearizable",
    plant: (right) => alter(KeyValue.cas, unconfirmedAsFailed)(alter(KeyValue.write, unconfirmedAsFailed)(right))
  },
  {
    bug: "answers reads with its own last write",
    test: "lin-kv --strict --time-limit 10 --nemesis-interval 3",
    finds: "nonlinearizable",
    isQuick: true,
    plant: (right) =>
      Layer.suspend(() => {
        const written = MutableHashMap.empty<Schema.Json, Schema.Json>()
        const read = alter(
          KeyValue.read,
          (answer) =>
            (...request) =>
              Option.match(MutableHashMap.get(written, request[0].key), {
                onNone: () => answer(...request),
                onSome: (value) => Effect.succeed({ value })
              })
        )
        const write = alter(
          KeyValue.write,
          (answer) =>
            (...request) =>
              Effect.tap(answer(...request), () =>
                Effect.sync(() => MutableHashMap.set(written, request[0].key, request[0].value))
              )
        )
        return read(write(right))
      })
  },
  {
    bug: "acknowledges a write before it is committed",
    test: "lin-kv --strict --time-limit 10 --nemesis-interval 3",
    finds: "nonlinearizable",
    isQuick: true,
    plant: alter(
      KeyValue.write,
      (answer) =>
        (...request) =>
          Effect.as(Effect.forkDetach(answer(...request)), {})
    )
  },
  {
    bug: "writes a value again when the acknowledgement takes long",
    test: "lin-kv --strict --time-limit 10 --nemesis-interval 3",
    finds: "nonlinearizable",
    plant: alter(
      KeyValue.write,
      (answer) =>
        (...request) =>
          Effect.tap(answer(...request), () => Effect.forkDetach(Effect.delay(answer(...request), "50 millis")))
    )
  },
  {
    bug: "refuses a compare-and-set while it waits for another",
    test: "lin-kv --strict --time-limit 10 --nemesis-interval 3",
    finds: "wrong-refusal",
    plant: alter(KeyValue.cas, (answer) => onlyOne(answer, Effect.fail(new PreconditionFailed({ text: "locked" }))))
  }
]
