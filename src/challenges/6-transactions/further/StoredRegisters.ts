/** Registers as a `PagedLog` of their writes in `lin-kv`, and this node's copy of them. */
import { Cache, Context, Effect, Layer, Option, Ref, Schema } from "effect"
import { canonicalText, type RpcError } from "../../../protocol/index.ts"
import { idGenerator, LinKv, type Node, NodeLimits, Policy, Reconnections } from "../../../services/index.ts"
import * as Registers from "../Registers.ts"
import type * as Optimistic from "../../shared/Optimistic.ts"
import * as PagedLog from "./PagedLog.ts"

/** Only one operation may run at a time. */
export class StoredRegisters extends Context.Service<
  StoredRegisters,
  {
    /** This node's copy, which may be stale. There is none until the node has read the root on this connection. */
    readonly copy: Effect.Effect<Option.Option<Copy>>
    /** Reads the root, and advances the copy to it. */
    readonly catchUp: Effect.Effect<Copy, RpcError>
    /** Returns the compare-and-set that appends a batch to the root of `before`. `after` is the batch's result. */
    prepareWrite(
      before: Copy,
      writes: Registers.Writes,
      after: Registers.Registers
    ): Effect.Effect<Optimistic.Write, RpcError>
  }
>()("glomers/challenges/transactions/StoredRegisters") {
  static readonly layer: Layer.Layer<StoredRegisters, never, Node | LinKv> = Layer.effect(
    StoredRegisters,
    Effect.suspend(() => make)
  )
}

/** A copy of the registers, and the root that it corresponds to. */
export interface Copy {
  readonly root: PagedLog.Root
  readonly registers: Registers.Registers
  /** The connection on which the root was read. On a later connection, the store may have lost that root. */
  readonly connection: number
}

const make: Effect.Effect<StoredRegisters["Service"], never, Node | LinKv> = Effect.gen(function* () {
  const kv = yield* LinKv
  const limits = yield* NodeLimits
  const roots = kv.collection({ key: Schema.String, value: PagedLog.Root })
  const pages = kv.collection({ key: Schema.String, value: PagedLog.Page })
  // A page never changes. The next checkpoint needs the last page again, so that page is kept.
  const cache = yield* Cache.make({ capacity: 1, lookup: (name: string) => Policy.retryForever(pages.read(name)) })
  const currentConnection = Effect.sync(yield* Reconnections)
  const nextId = yield* idGenerator
  const latest = yield* Ref.make(Option.none<Copy>())

  const copy = Effect.zipWith(Ref.get(latest), currentConnection, (known, now) =>
    Option.filter(known, ({ connection }) => connection === now)
  )

  /** Advances the copy to the stored root. Also returns the names of all batches that the copy lacked. */
  const advance = Effect.gen(function* () {
    const connection = yield* currentConnection
    const root = Option.getOrElse(yield* roots.readOption(rootKey), () => PagedLog.empty)
    const older = Option.getOrElse(yield* copy, () => ({ root: PagedLog.empty, registers: Registers.empty }))
    const missing = PagedLog.since(root, older.root)
    const read = yield* Effect.forEach(missing.pages, ({ name }) => Cache.get(cache, name), {
      concurrency: "unbounded"
    })
    const registers = [...read, ...missing.batches].map(({ writes }) => writes).reduce(Registers.write, older.registers)
    const newer: Copy = { root, registers, connection }
    yield* Ref.set(latest, Option.some(newer))
    return { newer, names: [...read.flatMap(({ names }) => names), ...missing.batches.map(({ name }) => name)] }
  })

  /** Stores the oldest batches of a root in a page, and returns the root that refers to it. */
  const checkpoint = Effect.fnUntraced(function* (root: PagedLog.Root) {
    const last = root.pages.at(-1)
    const name = yield* nextId
    const [shorter, page] = PagedLog.checkpoint(limits, root, last && (yield* Cache.get(cache, last.name)), name)
    yield* Policy.idempotent(pages.write(name, page))
    yield* Cache.set(cache, name, page)
    return shorter
  })

  const replaceRoot = (from: PagedLog.Root, to: PagedLog.Root): Effect.Effect<void, RpcError> =>
    from === PagedLog.empty ? roots.createIfNotExists(rootKey, to) : roots.cas(rootKey, from, to)

  return {
    copy,
    catchUp: Effect.map(advance, ({ newer }) => newer),
    prepareWrite: Effect.fnUntraced(function* (before, writes, after) {
      const name = yield* nextId
      const longer = PagedLog.append(before.root, { name, writes })
      const root = PagedLog.isOverfull(limits, longer) ? yield* checkpoint(longer) : longer
      const written: Copy = { root, registers: after, connection: before.connection }
      return {
        compareAndSet: Effect.andThen(replaceRoot(before.root, root), Ref.set(latest, Option.some(written))),
        check: Effect.map(advance, ({ names, newer }) => ({
          isApplied: names.includes(name),
          hasMoved: canonicalText(newer.root) !== canonicalText(before.root)
        }))
      }
    })
  }
})

const rootKey = "root"
