/**
 * Transactions over lists like Datomic's, after Maelstrom's guide. All lists are one immutable value, a tree whose
 * nodes are stored in `lww-kv`. Its root is a key in `lin-kv`.
 *
 * Why it is correct: to run transactions, a node reads the root and the lists that they use, runs them, stores the new
 * tree nodes, and replaces the root by compare-and-set. That succeeds only if no other node has replaced the root
 * meanwhile. So transactions are ordered like the roots, and take effect between request and reply: strictly
 * serializable. A read-only transaction needs only the root. A tree node is written once under a new name, so it does
 * not matter that the last writer wins in `lww-kv`; a replica that lacks the node is asked again. Each node of the
 * cluster adds the name of its last batch to the root. If its compare-and-set was refused or timed out, the root shows
 * whether the batch was applied.
 *
 * Cost for each batch: two round trips to `lin-kv`, and a few to `lww-kv` for tree nodes that are not cached. They
 * never change, so they can be cached forever. Transactions that arrive while a batch is in flight share the next one.
 *
 * Not guaranteed: progress of a single node, since only one of several concurrent writers succeeds; and a reply without
 * the stores. Old tree nodes are never deleted.
 */
import { Cache, Effect, Option, Schema } from "effect"
import { Json } from "../../protocol/Json.ts"
import { NodeId } from "../../protocol/NodeId.ts"
import type { RpcError } from "../../protocol/RpcError.ts"
import { ListAppend, type ListOperation } from "../../protocol/WorkloadCalls.ts"
import { makeIds } from "../../services/Incarnation.ts"
import { LinKv, LwwKv } from "../../services/Kv.ts"
import { Node } from "../../services/Node.ts"
import type { NodeLayer } from "../../services/NodeProgram.ts"
import * as Policy from "../../services/Policy.ts"
import { fnv1a } from "../../services/replication/hash.ts"
import { optimistic } from "../6-transactions/further/optimistic.ts"
import * as Lists from "./Lists.ts"

/** A node's only state is its cache of tree nodes. */
export const layer: NodeLayer = ListAppend.toLayer(
  Effect.gen(function* () {
    const { id } = yield* Node
    const roots = (yield* LinKv).collection({ key: Schema.String, value: Root })
    const stored = (yield* LwwKv).collection({ key: Schema.String, value: TreeNode })
    const nextId = yield* makeIds
    const known = yield* Cache.make({
      capacity: 10_000,
      lookup: (name: string) => Policy.retryForever(stored.read(name))
    })
    const nodes: Nodes = {
      read: (name) => Cache.get(known, name),
      write: Effect.fnUntraced(function* (node) {
        const name = nextId()
        yield* Policy.retryForever(stored.write(name, node))
        yield* Cache.set(known, name, node)
        return name
      })
    }
    const readRoot = Effect.map(
      roots.readOption(rootKey),
      Option.getOrElse(() => noRoot)
    )

    const attempt = Effect.fnUntraced(function* (batch: string, txns: ReadonlyArray<ReadonlyArray<ListOperation>>) {
      const before = yield* readRoot
      const keys = txns.flat().map(([, key]) => key)
      const lists = Lists.make(yield* readLists(nodes, before.tree, keys))
      const completed = txns.map((txn) => lists.execute(txn))
      const appended = new Set(txns.flat().flatMap(([f, key]) => (f === "append" ? [textOf(key)] : [])))
      if (appended.size === 0) {
        return completed
      }
      const changed = lists.entries().filter(([key]) => appended.has(textOf(key)))
      const after = {
        tree: yield* writeLists(nodes, before.tree, changed),
        batches: { ...before.batches, [id]: batch }
      }
      yield* Policy.idempotent(
        before === noRoot ? roots.createIfNotExists(rootKey, after) : roots.cas(rootKey, before, after)
      ).pipe(
        Effect.catch((error) =>
          Effect.flatMap(readRoot, ({ batches }) => (batches[id] === batch ? Effect.void : Effect.fail(error)))
        )
      )
      return completed
    })

    return { txn: yield* optimistic(nextId, attempt, ["PreconditionFailed", "KeyAlreadyExists"]) }
  })
)

/** The tree, and the last batch of each node that it contains. */
const Root = Schema.Struct({
  tree: Schema.NullOr(Schema.String),
  batches: Schema.Record(NodeId, Schema.String)
})
type Root = typeof Root.Type

/** The root before the first transaction. */
const noRoot: Root = { tree: null, batches: {} }

const rootKey = "root of lists"

// The tree is a persistent hash trie: a change creates new nodes along its paths and shares all others (Bagwell, "Ideal
// Hash Trees", 2001).

/**
 * A leaf with lists and their keys, or an inner node: the names of sixteen nodes, by the next four bits of the keys'
 * hashes.
 */
const TreeNode = Schema.Union([
  Schema.Struct({ lists: Schema.Array(Schema.Tuple([Json, Schema.Array(Json)])) }),
  Schema.Struct({ children: Schema.Array(Schema.NullOr(Schema.String)) })
])
type TreeNode = typeof TreeNode.Type

/** Stores tree nodes by name. */
interface Nodes {
  read(name: string): Effect.Effect<TreeNode, RpcError>
  /** Stores a new node and returns its name. */
  write(node: TreeNode): Effect.Effect<string, RpcError>
}

/** The lists of those keys that exist in the tree with this root. `null` is the empty tree. */
const readLists = Effect.fnUntraced(function* (
  nodes: Nodes,
  name: string | null,
  keys: ReadonlyArray<Schema.Json>,
  depth: number = 0
): Effect.fn.Return<Lists.Entries, RpcError> {
  if (name === null || keys.length === 0) {
    return []
  }
  const node = yield* nodes.read(name)
  if ("lists" in node) {
    const wanted = new Set(keys.map(textOf))
    return node.lists.filter(([key]) => wanted.has(textOf(key)))
  }
  const below = node.children.map((child, index) => {
    const keysBelow = keys.filter((key) => slotOf(key, depth) === index)
    return readLists(nodes, child, keysBelow, depth + 1)
  })
  return (yield* Effect.all(below, { concurrency: "unbounded" })).flat()
})

/** Replaces these lists in the tree with this root. Returns the root of the new tree. */
const writeLists = (
  nodes: Nodes,
  name: string | null,
  lists: Lists.Entries,
  depth = 0
): Effect.Effect<string | null, RpcError> =>
  lists.length === 0
    ? Effect.succeed(name)
    : Effect.gen(function* () {
        const node: TreeNode = name === null ? { lists: [] } : yield* nodes.read(name)
        const written = new Set(lists.map(([key]) => textOf(key)))
        const kept = "lists" in node ? node.lists.filter(([key]) => !written.has(textOf(key))) : []
        const all = [...kept, ...lists]
        if ("lists" in node && (all.length <= mostInLeaf || depth === deepest)) {
          return yield* nodes.write({ lists: all })
        }
        const children = "lists" in node ? Array.from({ length: 16 }, () => null) : node.children
        const below = children.map((child, index) => {
          const listsBelow = all.filter(([key]) => slotOf(key, depth) === index)
          return writeLists(nodes, child, listsBelow, depth + 1)
        })
        return yield* nodes.write({ children: yield* Effect.all(below, { concurrency: "unbounded" }) })
      })

const slotOf = (key: Schema.Json, depth: number): number => (fnv1a(textOf(key)) >>> (4 * depth)) & 15

const textOf = (key: Schema.Json): string => JSON.stringify(key)

/** The maximum number of lists in a leaf, unless the hashes of their keys have no more bits. */
const mostInLeaf = 8
const deepest = 8
