/**
 * Lists by key in a persistent hash trie, whose nodes are stored by name. A change creates new nodes along its paths
 * and shares all others (Bagwell, "Ideal Hash Trees", 2001).
 *
 * A path follows the hash of a key's JSON text. Lists are written under the canonical form of their key, in which the
 * fields of objects are sorted. A stored trie may also have a list under a key with unsorted fields, so a read follows
 * the key's given form too.
 */
import { Array, Effect, Schema } from "effect"
import type { RpcError } from "../../index.ts"
import { keyOf } from "../../protocol.ts"
import { canonicalText, fnv1a, parseJson } from "../../internal.ts"
import { Entry } from "./Lists.ts"

/** The name under which a trie's root node is stored, or null for the empty trie. */
export const Name = Schema.NullOr(Schema.String)
export type Name = typeof Name.Type

/** A leaf with lists, or a branch with sixteen subtries, which the next four bits of a key's hash choose between. */
export const TrieNode = Schema.Union([
  Schema.Struct({ lists: Schema.Array(Entry) }),
  Schema.Struct({ children: Schema.Array(Name) })
])
export type TrieNode = typeof TrieNode.Type

/** The storage of trie nodes, which are read by name. */
export interface Nodes {
  read(name: string): Effect.Effect<TrieNode, RpcError>
  /** Stores a new trie node, and returns its name. */
  write(node: TrieNode): Effect.Effect<string, RpcError>
}

/** Looks up the lists of these keys. Returns one entry for each key that the trie has. */
export const get = Effect.fnUntraced(function* (
  nodes: Nodes,
  root: Name,
  keys: ReadonlyArray<Schema.Json>
): Effect.fn.Return<ReadonlyArray<Entry>, RpcError> {
  const found = yield* getBelow(nodes, root, [...new Set([...keys, ...keys.map(canonical)])], 0)
  const written = found.filter(([key]) => JSON.stringify(key) === JSON.stringify(canonical(key)))
  return [...new Map([...found, ...written].map((entry) => [keyOf(entry[0]), entry])).values()]
})

/** Stores these lists under their keys, and returns the name of the new trie's root. */
export const set = (nodes: Nodes, root: Name, lists: ReadonlyArray<Entry>): Effect.Effect<Name, RpcError> =>
  setBelow(
    nodes,
    root,
    lists.map(([key, list]) => [canonical(key), list]),
    0
  )

const getBelow = Effect.fnUntraced(function* (
  nodes: Nodes,
  name: Name,
  keys: ReadonlyArray<Schema.Json>,
  depth: number
): Effect.fn.Return<ReadonlyArray<Entry>, RpcError> {
  if (name === null || keys.length === 0) {
    return []
  }
  const node = yield* nodes.read(name)
  if ("lists" in node) {
    const wanted = new Set(keys.map(keyOf))
    return node.lists.filter(([key]) => wanted.has(keyOf(key)))
  }
  const bySlot = Array.groupBy(keys, (key) => slotOf(key, depth))
  const below = node.children.map((child, slot) => getBelow(nodes, child, bySlot[slot] ?? [], depth + 1))
  return (yield* Effect.all(below, { concurrency: "unbounded" })).flat()
})

const setBelow = Effect.fnUntraced(function* (
  nodes: Nodes,
  name: Name,
  lists: ReadonlyArray<Entry>,
  depth: number
): Effect.fn.Return<Name, RpcError> {
  if (lists.length === 0) {
    return name
  }
  const node = name === null ? { lists: [] } : yield* nodes.read(name)
  const replaced = new Set(lists.map(([key]) => keyOf(key)))
  const all = "lists" in node ? [...node.lists.filter(([key]) => !replaced.has(keyOf(key))), ...lists] : lists
  if ("lists" in node && (all.length <= maxListsInLeaf || depth === maxDepth)) {
    return yield* nodes.write({ lists: all })
  }
  const children = "lists" in node ? Array.replicate(null, 16) : node.children
  const bySlot = Array.groupBy(all, ([key]) => slotOf(key, depth))
  const below = children.map((child, slot) => setBelow(nodes, child, bySlot[slot] ?? [], depth + 1))
  return yield* nodes.write({ children: yield* Effect.all(below, { concurrency: "unbounded" }) })
})

const slotOf = (key: Schema.Json, depth: number): string => String((fnv1a(JSON.stringify(key)) >>> (4 * depth)) & 15)

const canonical = (key: Schema.Json): Schema.Json =>
  typeof key === "object" ? (parseJson(canonicalText(key)) as Schema.Json) : key

/** A leaf with more lists than this is split, unless all bits of the keys' hashes are used up. */
const maxListsInLeaf = 8
const maxDepth = 8
