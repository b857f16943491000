/** Registers as a `PagedLog` of their writes in `lin-kv`, and this node's replica of them. */
import { Context, Effect, HashMap, Layer, Option, Ref, Schema } from "effect"
import { idGenerator, LinKv, type Node, Policy, type RpcError } from "../../../index.ts"
import { canonicalText, NodeLimits, Reconnections } from "../../../internal.ts"
import * as Registers from "../Registers.ts"
import type * as Optimistic from "../../shared/Optimistic.ts"
import * as PagedLog from "./PagedLog.ts"

/** The stored registers and this node's replica. The caller must run only one operation at a time. */
export class StoredRegisters extends Context.Service<
  StoredRegisters,
  {
    /** This node's replica, which may be stale. None until the node has read the root since its last reconnection. */
    readonly replica: Effect.Effect<Option.Option<Replica>>
    /** Reads the root from the store, and applies the batches that this node's replica lacks. */
    readonly catchUp: Effect.Effect<Replica, RpcError>
    /** Prepares the compare-and-set that appends `writes` to the root of `before`. `after` has the new registers. */
    prepareWrite(
      before: Replica,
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

/** A replica of the registers, and the root that it corresponds to. */
export interface Replica {
  readonly root: PagedLog.Root
  readonly registers: Registers.Registers
  /** The count of `Reconnections` when the root was read. After a reconnection, the store may have lost that root. */
  readonly connection: number
}

const make: Effect.Effect<StoredRegisters["Service"], never, Node | LinKv> = Effect.gen(function* () {
  const kv = yield* LinKv
  const limits = (yield* NodeLimits).including(PagedLog.sizes)
  const roots = kv.collection({
    key: Schema.String,
    value: PagedLog.Root,
    hasLongValues: true,
    schedule: Policy.resendUntilTimeout
  })
  const pages = kv.collection({
    key: Schema.String,
    value: PagedLog.Page,
    hasLongValues: true,
    schedule: Policy.resendUntilAnswered
  })
  /**
   * Caches the pages that a catch-up has read, so that an interrupted catch-up need not read them again. Afterwards
   * only the last page is kept, for the next checkpoint. A page never changes.
   */
  const kept = yield* Ref.make(HashMap.empty<string, PagedLog.Page>())
  const currentConnection = Effect.sync(yield* Reconnections)
  const nextId = yield* idGenerator
  const latest = yield* Ref.make(Option.none<Replica>())

  const replica = Effect.zipWith(Ref.get(latest), currentConnection, (known, now) =>
    Option.filter(known, ({ connection }) => connection === now)
  )

  const readPage = Effect.fnUntraced(function* (name: string) {
    const page =
      Option.getOrUndefined(HashMap.get(yield* Ref.get(kept), name)) ??
      (yield* Effect.retry(pages.read(name), Policy.retryUntilSuccess))
    yield* Ref.update(kept, HashMap.set(name, page))
    return page
  })

  /** Reads the root without a timeout, since a long root can be slow. The batch that reads it has a deadline. */
  const readRoot = roots.readOption(rootKey, { schedule: Policy.resendUntilAnswered })

  /** Advances the replica to the stored root. Also returns the names of all batches that the replica lacked. */
  const advance = Effect.gen(function* () {
    const connection = yield* currentConnection
    const root = Option.getOrElse(yield* readRoot, () => PagedLog.empty)
    const older = Option.getOrElse(yield* replica, () => ({ root: PagedLog.empty, registers: Registers.empty }))
    const missing = PagedLog.since(root, older.root)
    const read = yield* Effect.forEach(missing.pages, ({ name }) => readPage(name), { concurrency: limits.readAhead })
    yield* Ref.update(
      kept,
      HashMap.filter((_, name) => name === root.pages.at(-1)?.name)
    )
    const registers = [...read, ...missing.batches].map(({ writes }) => writes).reduce(Registers.write, older.registers)
    const newer: Replica = { root, registers, connection }
    yield* Ref.set(latest, Option.some(newer))
    return { newer, names: [...read.flatMap(({ names }) => names), ...missing.batches.map(({ name }) => name)] }
  })

  /** Stores the oldest batches of a root in a page, and returns the root that refers to it. */
  const checkpoint = Effect.fnUntraced(function* (root: PagedLog.Root) {
    const last = root.pages.at(-1)
    const name = yield* nextId
    const [shorter, page] = PagedLog.checkpoint(limits, root, last && (yield* readPage(last.name)), name)
    yield* Effect.retry(pages.write(name, page), Policy.retryUntilSuccess)
    yield* Ref.set(kept, HashMap.make([name, page]))
    return shorter
  })

  return {
    replica,
    catchUp: Effect.map(advance, ({ newer }) => newer),
    prepareWrite: Effect.fnUntraced(function* (before, writes, after) {
      const name = yield* nextId
      const longer = PagedLog.append(before.root, { name, writes })
      const root = PagedLog.isOverfull(limits, longer) ? yield* checkpoint(longer) : longer
      const replaceRoot =
        before.root === PagedLog.empty ? roots.createIfNotExists(rootKey, root) : roots.cas(rootKey, before.root, root)
      const written: Replica = { root, registers: after, connection: before.connection }
      return {
        compareAndSet: Effect.andThen(replaceRoot, Ref.set(latest, Option.some(written))),
        check: Effect.map(advance, ({ names, newer }) => ({
          isApplied: names.includes(name),
          hasMoved: canonicalText(newer.root) !== canonicalText(before.root)
        }))
      }
    })
  }
})

const rootKey = "root"
