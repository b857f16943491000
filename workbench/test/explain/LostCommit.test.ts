import { assert, describe, it } from "@effect/vitest"
import { Record } from "effect"
import { canonical } from "../../data/JsonValue.ts"
import { script } from "../support/explain/script.ts"

type Offsets = Readonly<Record<string, number>>

/** A way to store commits. It gives the key and the value that a node writes after it has changed a log's offset. */
type Form = (log: string, offsets: Offsets, node: string) => readonly [key: unknown, value: unknown]

const forms: Readonly<Record<string, Form>> = {
  "the key commit_1": (log, offsets) => [`commit_${log}`, offsets[log]],
  "the key commit-1": (log, offsets) => [`commit-${log}`, offsets[log]],
  "the key offsets/1": (log, offsets) => [`offsets/${log}`, offsets[log]],
  "a key that is a list": (log, offsets) => [["commit", log], offsets[log]],
  "a key that names a node too": (log, offsets) => [`n1/${log}`, offsets[log]],
  "a key with a version": (log, offsets) => [`v1/${log}`, offsets[log]],
  "a key that names the challenge": (log, offsets) => [`5b/commit/${log}`, offsets[log]],
  "a key that begins with 5b_": (log, offsets) => [`5b_commit_${log}`, offsets[log]],
  "a key that names a shard": (log, offsets) => [`shard0/commit/${log}`, offsets[log]],
  "a key that spells out a node": (log, offsets) => [`node1/${log}`, offsets[log]],
  "a key with a tuple": (log, offsets) => [`log_${log}`, [16, offsets[log]]],
  "a key with text": (log, offsets) => [log, `${offsets[log]}`],
  "a key with other fields": (log, offsets, by) => [log, { offset: offsets[log], by, records: [20, 21] }],
  "one object": (_, offsets) => ["commits", offsets],
  "an object of a node": (_, offsets) => ["commits_n1", offsets],
  "an object of shard 0": (_, offsets) => ["commits_0", offsets],
  "an object of shard 1": (_, offsets) => ["shard_1", { offsets }],
  "the object commit_shard_0": (_, offsets) => ["commit_shard_0", offsets],
  "the object commits/shard/0": (_, offsets) => ["commits/shard/0", offsets],
  "the object node-0-commits": (_, offsets) => ["node-0-commits", offsets],
  "an object with prefixes": (_, offsets) => ["state", Record.mapKeys(offsets, (log) => `commit_${log}`)],
  "an object with texts": (_, offsets) => ["commits", Record.map(offsets, String)],
  "a nested object": (_, offsets) => ["state", { offsets, next: Record.map(offsets, () => 30) }],
  "JSON text": (_, offsets) => ["commits", JSON.stringify({ offsets })],
  "a list of pairs": (_, offsets) => ["commits", Object.entries(offsets).toSorted(([, a], [, b]) => a - b)],
  "pairs of numbers": (_, offsets) => [
    "commits",
    Record.collect(offsets, (log, offset) => [Number(log) || log, offset])
  ],
  "a list of objects": (_, offsets) => ["commits", Record.collect(offsets, (log, offset) => ({ log, offset }))]
}

/** A new offset of a log. The two nodes take turns, so each write replaces a value that its node has not read. */
type Change = readonly [log: string, offset: number]

const fall = (log: string, to = 12): ReadonlyArray<Change> => [15, to].map((offset) => [log, offset])
const rise = (log: string): ReadonlyArray<Change> => fall(log).toReversed()

/**
 * Explains that n0 lists offset 12 of a log, although it has acknowledged offset 15. The nodes store the changes in
 * between. If `stale` is given, n0 reads the value of that change while it lists the offset.
 */
const explainLoss = (form: Form, log: string, changes: ReadonlyArray<Change>, stale?: number) => {
  const { ask, call, explain } = script("kafka")
  const offsets: Record<string, number> = {}
  const writes = changes.map(([changed, offset], at) => {
    const node = `n${at % 2}`
    const [key, value] = form(changed, { ...Object.assign(offsets, { [changed]: offset }) }, node)
    return { node, key, value }
  })
  const committed = Record.map(offsets, () => 15)
  const commit = call(0, { type: "commit_offsets", offsets: committed }, [committed, 12], {}, undefined, {}, () => {
    writes.forEach(({ key }) => ask("n0", "seq-kv", { type: "read", key }, { type: "error", code: 20 }))
    writes.forEach(({ key, node, value }) => ask(node, "seq-kv", { type: "write", key, value }, { type: "write_ok" }))
  })
  const request = { type: "list_committed_offsets", keys: [log] }
  const list = call(0, request, [log], { offsets: { [log]: 12 } }, undefined, {}, () => {
    if (stale !== undefined) {
      ask("n0", "seq-kv", { type: "read", key: writes[stale]!.key }, { type: "read_ok", value: writes[stale]!.value })
    }
  })
  const facts = { key: log, committed: "15", listed: "12", since: commit.index, entry: list.index }
  const { cause } = explain({ kind: "lost-commit", node: "n0", acknowledger: "n0", ...facts }, [commit, list])
  /** The facts that a cause has if it names the change at an index. */
  const naming = (at: number) => ({
    key: canonical(writes[at]!.key),
    newer: { node: writes[at]!.node, value: canonical(writes[at]!.value) }
  })
  return { cause, naming }
}

const grid = Object.keys(forms).flatMap((name) => [
  { name, log: "1", other: "11" },
  { name, log: "k1", other: "k2" }
])

describe.each(grid)("a lost commit of log $log in $name", ({ log, name, other }) => {
  const form = forms[name]!

  it("is blamed on the write that lowered its offset, and not on a write that lowered another log's", () => {
    const { cause, naming } = explainLoss(form, log, [...fall(other), ...fall(log)])
    assert.containSubset(cause, { kind: "blind-write", ...naming(3) })
  })

  it("is not blamed on a write whose loss a later write repaired", () => {
    const { cause, naming } = explainLoss(form, log, [...fall(log, 11), ...fall(log)])
    assert.containSubset(cause, { kind: "blind-write", ...naming(3) })
  })

  it("has no cause if only another log's offset was lowered", () => {
    assert.isUndefined(explainLoss(form, log, [[log, 12], ...fall(other)]).cause)
  })

  it("is blamed on a stale read only if that read missed the commit", () => {
    const { cause, naming } = explainLoss(form, log, rise(log), 0)
    assert.containSubset(cause, { kind: "stale-read", ...naming(1) })
    assert.isUndefined(explainLoss(form, log, [[log, 12], ...rise(other)], 1).cause)
  })
})

it.each([
  { what: "a key", form: (log, offsets) => [`record/${log}/1`, offsets[log]] },
  { what: "a field", form: (log, offsets) => [`records/${log}`, { 1: offsets[log] }] },
  { what: "a field in a shard", form: (log, offsets) => [`shard_0/records/${log}`, { 1: offsets[log] }] },
  { what: "a field of a node", form: (log, offsets) => [`records/${log}/node_0`, { 1: offsets[log] }] },
  { what: "a pair", form: (log, offsets) => [`node0/commitlog_${log}`, [[1, offsets[log]]]] },
  { what: "a commit", form: (log, offsets) => [`commit_${log}`, { offset: offsets[log], node: "1" }] }
])("a lost commit of log 1 is not blamed on $what of another log that has the number 1", ({ form }) => {
  assert.isUndefined(explainLoss(form, "1", fall("8")).cause)
})

it.each([
  { what: "its lock", form: (log, offsets) => [`lock_${log}`, offsets[log] === 15 ? 1_700_000_000 : 0] },
  { what: "its records", form: (log, offsets) => [`log_${log}`, [1, 2, 3, 4, offsets[log]]] },
  { what: "its records with their offsets", form: (log, offsets) => [`log_${log}`, [[14, offsets[log]]]] }
])("a lost commit of a log is not blamed on a write of $what", ({ form }) => {
  assert.isUndefined(explainLoss(form, "1", fall("1")).cause)
})
