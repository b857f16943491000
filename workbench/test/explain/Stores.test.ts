import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { claimOf } from "../support/explain/claims.ts"
import { explain } from "../support/explain/mistakes.ts"
import { script } from "../support/explain/script.ts"

describe("a store", () => {
  it.effect("is not blamed for a stale read that the node repeated", () =>
    Effect.gen(function* () {
      const { all } = yield* explain("files-keys-by-node", "txn-list-append", { rate: 100 })
      assert.isTrue(
        all.some(({ explanation }) => explanation!.steps.some(({ notes }) => /OUT OF DATE/.test(`${notes}`)))
      )
      assert.deepStrictEqual(
        all.flatMap(({ cause }) => cause ?? []),
        []
      )
      assert.notMatch(all.flatMap(({ explanation }) => explanation!.facts).join(), /lww-kv answered/)
    })
  )

  it.effect("is shown to have passed on a write that a transaction missed", () =>
    Effect.gen(function* () {
      const operations = [
        ["append", 9, 1],
        ["r", 9, null]
      ].map((step, client) => ({ time: client * 1e8, client, f: "txn", value: [step] }))
      const { all } = yield* explain("files-keys-by-node", "txn-list-append", { operations, finalReads: false })
      assert.containSubset(claimOf(all[0]!.explanation!.facts[0]!), { kind: "relayed", node: "n1", src: "n0" })
    })
  )

  it.effect("is only observed if the failure is not about the value that a node missed there", () =>
    Effect.gen(function* () {
      const { all } = yield* explain("adds-alone-with-statistics", "g-counter", { kv: "stale" })
      const { cause, explanation } = all.find(({ name }) => name === "final-read-unacceptable")!
      assert.isUndefined(cause)
      assert.includeMembers(
        explanation!.facts.map((fact) => claimOf(fact).kind),
        ["observed", "stalest"]
      )
    })
  )

  it.each([
    { values: [null], idle: 0 },
    { values: [undefined], idle: 0 },
    { values: [0, null], idle: 0 },
    { values: [null, null], idle: 1 },
    { values: [null, undefined], idle: 1 }
  ])("has $idle writes without a change among $values", ({ idle, values }) => {
    const { ask, call, explain } = script("g-counter")
    const first = call(0, { type: "read" }, null, { value: 8 }, 8)
    const second = call(0, { type: "read" }, null, { value: 7 }, 7, {}, () =>
      values.forEach((value) => ask("n0", "seq-kv", { type: "write", key: "mark", value }, { type: "write_ok" }))
    )
    const { explanation } = explain({ kind: "went-back", node: "n0", before: 8, returned: 7 }, [first, second])
    const writes = explanation!.steps.filter(({ message }) => message?.type === "write")
    assert.isNotEmpty(writes)
    assert.lengthOf(
      writes.filter(({ notes }) => /NO CHANGE/.test(`${notes}`)),
      idle
    )
  })

  it.each([
    { written: 7, cause: "blind-write" },
    { written: 9, cause: undefined }
  ])("gives the cause $cause for a total that went back if $written replaced 8", ({ cause, written }) => {
    const { call, explain, store } = script("g-counter")
    call(0, { type: "add", delta: 9 }, 9, {})
    const first = call(0, { type: "read" }, null, { value: 8 }, 8)
    const second = call(0, { type: "read" }, null, { value: 7 }, 7, {}, () => {
      store.read("n1", "sum", 6)
      store.write("n0", "sum", 8)
      store.write("n1", "sum", written)
    })
    const facts = { node: "n0", before: 8, returned: 7 }
    assert.strictEqual(explain({ kind: "went-back", ...facts }, [first, second]).cause?.kind, cause)
  })
})

/** n0 acknowledges key 6 = 16, which a final read lacks. Meanwhile, `during` accesses the store. */
const lostWrite = (during) => {
  const { call, explain, store } = script("txn-rw-register")
  const txn = [
    ["w", 6, 16],
    ["w", 7, 13]
  ]
  const write = call(0, { type: "txn", txn }, txn, { txn }, txn, {}, () => during(store))
  const result = [["r", 6, 13]]
  const read = call(1, { type: "txn" }, [["r", 6, null]], { txn: result }, result, { final: true })
  return explain({ kind: "undone-write", over: "registers", key: 6, value: 16, read: 13 }, [write, read])
}

/** n1 reads `basis`, n0 writes `replaced`, and then n1 writes `written`. */
const race = ({ read, write }, key, [basis, replaced, written]) => {
  read("n1", key, basis)
  write("n0", key, replaced)
  write("n1", key, written)
}

/** Both nodes read `basis`, and then write the same value. */
const equalUpdates = (store, key, basis, written) => {
  store.read("n0", key, basis)
  race(store, key, [basis, written, written])
}

/** The ways in which a node may store the values of the keys 6 and 7 in one key. */
const formats = Object.entries({
  fields: (six, seven) => ({ 6: six, 7: seven }),
  "nested fields": (six, seven) => ({ data: { k6: { value: six }, k7: { value: seven } } }),
  pairs: (six, seven) => [
    [6, six],
    [7, seven]
  ],
  records: (six, seven) => [
    { key: 6, value: six },
    { key: 7, value: seven }
  ],
  "JSON text": (six, seven) => JSON.stringify({ 6: six, 7: seven })
})

describe("an overwrite", () => {
  it.each(formats)("is the cause if it removed the lost value from %s", (_name, db) => {
    const { cause } = lostWrite((store) => race(store, "db", [db(13, 1), db(16, 13), db(13, 16)]))
    assert.strictEqual(cause?.kind, "blind-write")
  })

  it.each(formats)("is only observed if it removed the same number from another key of %s", (_name, db) => {
    const { cause, explanation } = lostWrite((store) => race(store, "db", [db(13, 1), db(13, 16), db(13, 2)]))
    assert.isUndefined(cause)
    assert.include(explanation.facts.join(), "does not show that the failure depends on this")
  })

  it.each([
    { what: "stored the lost value", values: [{}, { 6: 13 }, { 6: 16 }] },
    { what: "removed only another write of the same transaction", values: [{}, { 6: 16, 7: 13 }, { 6: 16 }] },
    { what: "removed a list of another key that looks like a pair", values: [{}, { 7: [6, 16] }, { 7: [] }] },
    { what: "replaced a value that its node had read", values: [{ 6: 16 }, { 6: 16, 7: 13 }, { 6: 17 }] }
  ])("is not the cause if it $what", ({ values }) =>
    assert.isUndefined(lostWrite((store) => race(store, "db", values)).cause)
  )

  it.each([
    { key: "register-6", cause: "blind-write" },
    { key: "register-7", cause: undefined }
  ])("of the store's key $key gives the cause $cause for a lost write to key 6", ({ cause, key }) =>
    assert.strictEqual(lostWrite((store) => race(store, key, [1, 16, 13])).cause?.kind, cause)
  )

  it.each([
    { key: "shard-0", values: [{}, { 6: 16 }, { 8: 1 }], cause: "blind-write" },
    { key: "shard_6", values: [{}, { 8: 16 }, { 8: 1 }], cause: undefined }
  ])("of the shard $key gives the cause $cause by the shard's fields", ({ cause, key, values }) =>
    assert.strictEqual(lostWrite((store) => race(store, key, values)).cause?.kind, cause)
  )

  it("is the cause if it repeats a cas that its node has not seen", () => {
    const { call, explain, store } = script("lin-kv")
    const cas = [0, [1, 3]]
    const first = call(0, { type: "cas" }, cas, {}, cas, {}, () => equalUpdates(store, "0", 1, 3))
    const second = call(1, { type: "cas" }, cas, {}, cas)
    const facts = { key: 0, f: "cas", value: [1, 3], isRefused: false, entry: second.index, held: [[3]], before: 2 }
    assert.strictEqual(explain({ kind: "nonlinearizable", ...facts }, [first, second]).cause?.kind, "blind-write")
  })

  it("is the cause if it removed an element of one of two lists that disagree", () => {
    const { call, explain, store } = script("txn-list-append")
    const reading = (node, list, during) => {
      const txn = [["r", 8, list]]
      return call(node, { type: "txn" }, [["r", 8, null]], { txn }, txn, {}, during)
    }
    const reads = [reading(0, [1, 2], () => race(store, "db", [{}, { 8: [1, 2] }, { 8: [3] }])), reading(1, [3])]
    const finding = { kind: "incompatible-order", over: "lists", key: 8, read: [1, 2], other: [3] }
    const transactions = reads.map(({ index }) => index)
    assert.strictEqual(explain({ ...finding, transactions }, reads).cause?.kind, "blind-write")
  })

  it.each([
    { counter: (last) => last, cause: "blind-write" },
    { counter: (last) => ({ first: 1, last }), cause: "blind-write" },
    { counter: (last) => Array.from({ length: last }, (_, index) => index + 1), cause: undefined }
  ])("of a log's offset counts only if the value is a counter, which does not grow: $cause", ({ cause, counter }) => {
    const { call, explain, store } = script("kafka")
    const sending = (node, msg, during) =>
      call(node, { type: "send" }, [["send", "10", msg]], { offset: 5 }, [["send", "10", [5, msg]]], {}, during)
    const sends = [sending(0, 70, () => equalUpdates(store, "meta_10", counter(4), counter(5))), sending(1, 71)]
    const finding = { kind: "inconsistent-offsets", key: "10", offset: 5, values: [70, 71] }
    assert.strictEqual(explain(finding, sends).cause?.kind, cause)
  })

  it("is not the cause if a later write brought the value back", () => {
    const { cause } = lostWrite((store) => {
      race(store, "db", [{}, { 6: 16 }, { 7: 1 }])
      race(store, "db", [{ 7: 1 }, { 6: 16, 7: 2 }, { 7: 3 }])
    })
    assert.containSubset(cause, { kind: "blind-write", newer: { value: '{"7":3}' } })
  })

  it.each([
    { overtaking: 4, cause: undefined },
    { overtaking: 6, cause: "overtaken-write" }
  ])("of a total from 4 to 5 gives the cause $cause if it arrives after $overtaking", ({ cause, overtaking }) => {
    const { call, explain, send, store } = script("g-counter")
    call(0, { type: "add", delta: 9 }, 9, {}, 9, {}, () => {
      store.read("n0", "sum", 4)
      const deliver = send("n0", "lin-kv", { type: "write", key: "sum", value: 5, msg_id: 99 }, false, 0)
      store.read("n0", "sum", 4)
      store.write("n0", "sum", overtaking)
      deliver()
      send("lin-kv", "n0", { type: "write_ok", in_reply_to: 99 })
    })
    const read = call(0, { type: "read" }, null, { value: 5 }, 5, { final: true })
    const finding = { kind: "final-read-unacceptable", node: "n0", returned: 5, expected: [[9, 9]] }
    assert.strictEqual(explain(finding, [read]).cause?.kind, cause)
  })
})

/** n0 acknowledges the record 6 of log 8 at offset 5, which a poll lacks. Meanwhile, `during` accesses the store. */
const lostRecord = (during) => {
  const { call, explain, store } = script("kafka")
  const request = { type: "send", key: "8", msg: 6 }
  const sent = call(0, request, [["send", "8", 6]], { offset: 5 }, [["send", "8", [5, 6]]], {}, () => during(store))
  const msgs = { 8: [[6, 7]] }
  const poll = call(1, { type: "poll", offsets: { 8: 5 } }, [["poll"]], { msgs }, [["poll", msgs]])
  return explain({ kind: "lost-record", key: "8", value: 6, entry: poll.index }, [sent, poll])
}

/** The ways in which a node may store the pairs `[offset, message]` of a log. */
const logs = Object.entries({
  "a plain list": (pairs) => pairs.map(([, msg]) => msg),
  pairs: (pairs) => pairs,
  "pairs that begin with the message": (pairs) => pairs.map((pair) => pair.toReversed()),
  records: (pairs) => pairs.map(([offset, msg]) => ({ offset, msg })),
  "a map by offset": (pairs) => Object.fromEntries(pairs),
  "a map by message": (pairs) => Object.fromEntries(pairs.map((pair) => pair.toReversed())),
  "JSON text": (pairs) => JSON.stringify(pairs),
  "a field of pairs": (pairs) => ({ msgs: pairs }),
  "a version and pairs": (pairs) => [pairs.length, pairs]
})

describe("an overwrite of a log", () => {
  const [first, lost, next, last] = [4, 5, 6, 7].map((offset) => [offset, offset + 1])

  it.each(logs)("is the cause if it removed a record from %s, although it adds an equal offset", (_name, log) => {
    const { cause } = lostRecord((store) => race(store, "log_8", [[first], [first, lost], [first, next]].map(log)))
    assert.strictEqual(cause?.kind, "blind-write")
  })

  it.each(logs)("is the cause if it removed a record from %s, although an equal offset follows", (_name, log) => {
    const { cause } = lostRecord((store) => {
      race(store, "log_8", [[first], [first, lost], [first, last]].map(log))
      store.read("n0", "log_8", log([first, last]))
      store.write("n0", "log_8", log([first, last, next]))
    })
    assert.strictEqual(cause?.kind, "blind-write")
  })

  it.each(logs)("is only observed if it kept the lost record in %s, and removed another", (_name, log) => {
    const values = [[lost], [lost, last], [lost, [8, 9]]]
    const { cause, explanation } = lostRecord((store) => race(store, "log_8", values.map(log)))
    assert.isUndefined(cause)
    assert.include(explanation.facts.join(), "does not show that the failure depends on this")
  })

  it.each(logs)("is only observed if a later write appended the record to %s again", (_name, log) => {
    const { cause, explanation } = lostRecord((store) => {
      race(store, "log_8", [[first], [first, lost], [first, last]].map(log))
      store.read("n0", "log_8", log([first, last]))
      store.write("n0", "log_8", log([first, last, lost]))
    })
    assert.isUndefined(cause)
    assert.include(explanation.facts.join(), "does not show that the failure depends on this")
  })
})

describe("an overwrite of a set", () => {
  it.each([
    { form: "a list", set: (values) => values },
    { form: "the keys of an object", set: (values) => Object.fromEntries(values.map((value) => [value, true])) }
  ])("is the cause only if it removed the lost value from $form", ({ set }) => {
    const causeOf = (...values) => {
      const { call, explain, store } = script("broadcast")
      const sent = call(0, { type: "broadcast", message: 7 }, 7, {}, 7, {}, () => race(store, "all", values.map(set)))
      const read = call(1, { type: "read" }, null, { messages: [1] }, [1], { final: true })
      const facts = { node: "n1", value: 7, known: sent.index, began: read.index - 1, alike: undefined }
      return explain({ kind: "lost", wasAcknowledged: true, ...facts }, [sent, read]).cause?.kind
    }
    assert.strictEqual(causeOf([1], [1, 7], [1, 8]), "blind-write")
    assert.isUndefined(causeOf([1, 7], [1, 7, 9], [1, 7, 8]))
  })
})
