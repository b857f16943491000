/** The lists that transactions read and append to, as an immutable value. */
import { Array, Chunk, HashMap, Option, Result, Schema } from "effect"
import { checkReplyLength, RpcError } from "../../index.ts"
import { Json, type Key, keyOf } from "../../protocol.ts"
import { type CompletedListOperation, type ListOperation, maxReadElements, MessageBudget } from "../../internal.ts"

/** The lists by key. Keys are JSON, and are compared by content. */
export type Lists = HashMap.HashMap<Key, { readonly key: Schema.Json; readonly list: Chunk.Chunk<Schema.Json> }>

export type Transaction = ReadonlyArray<ListOperation>

/** A transaction with the lists that it has read, or an error if that reply would be too long to send. */
export type Completion = Result.Result<ReadonlyArray<CompletedListOperation>, RpcError.MalformedRequest>

export const empty: Lists = HashMap.empty()

/** The list of a key. It is empty if nothing has been appended to it. */
export const get = (lists: Lists, key: Schema.Json): Chunk.Chunk<Schema.Json> =>
  Option.match(HashMap.get(lists, keyOf(key)), { onNone: Chunk.empty, onSome: ({ list }) => list })

/** Runs a transaction, in which each read sees the appends before it. A refused transaction changes nothing. */
export const execute = (
  lists: Lists,
  txn: Transaction,
  maxElements: number = maxReadElements
): readonly [Completion, Lists] => {
  const [next, seen] = Array.mapAccum(txn, lists, (before, operation) => [
    apply(before, operation),
    operation[0] === "r" ? get(before, operation[1]) : Chunk.empty()
  ])
  const outcome = complete(txn, seen, maxElements)
  return [outcome, Result.isSuccess(outcome) ? next : lists]
}

/** Applies an append. A read changes nothing. */
export const apply = (lists: Lists, [f, key, element]: ListOperation): Lists =>
  f === "r" ? lists : HashMap.set(lists, keyOf(key), { key, list: Chunk.append(get(lists, key), element) })

/** Fills in the reads of a transaction, given the list that each operation has seen. An empty list reads as null. */
export const complete = (
  txn: Transaction,
  seen: ReadonlyArray<Chunk.Chunk<Schema.Json>>,
  maxElements: number = maxReadElements
): Completion => {
  // A short transaction can read a list thousands of times, so the elements are counted before any list is copied.
  if (seen.reduce((sum, { length }) => sum + length, 0) > maxElements) {
    return Result.fail(
      new RpcError.MalformedRequest({ text: `the reads would return more than ${maxElements} elements` })
    )
  }
  const completed = Array.zipWith(txn, seen, (operation, list): CompletedListOperation => {
    const [f, key] = operation
    return f === "r" ? [f, key, Chunk.isEmpty(list) ? null : Chunk.toReadonlyArray(list)] : operation
  })
  return checkReplyLength(completed)
}

/** A key, and its list or a part of its list. */
export const Entry = Schema.Tuple([Json, Schema.Array(Json)])
export type Entry = typeof Entry.Type

/** Converts all lists to entries. A list that is too long for one message is split into consecutive entries. */
export const toEntries = (lists: Lists, budget: MessageBudget.MessageBudget): ReadonlyArray<Entry> =>
  HashMap.toValues(lists).flatMap(({ key, list }) =>
    MessageBudget.partsOf(Chunk.toReadonlyArray(list), budget).map((part): Entry => [key, part])
  )

export const fromEntries = (entries: ReadonlyArray<Entry>): Lists =>
  entries.reduce(
    (lists, [key, part]) =>
      HashMap.set(lists, keyOf(key), { key, list: Chunk.appendAll(get(lists, key), Chunk.fromIterable(part)) }),
    empty
  )
