/** A check that every kind of store must pass. */
import { assert } from "@effect/vitest"
import { Effect, Schema } from "effect"
import type { Kv } from "../../../../src/services/kv/Kv.ts"

const fields = { owner: Schema.Int, note: Schema.optional(Schema.String) }

class Lease extends Schema.Class<Lease>("Lease")(fields) {}

const kinds = [
  { schema: Schema.Struct(fields), wrap: (lease) => lease },
  { schema: Lease, wrap: (lease) => new Lease(lease) },
  { schema: Schema.Array(Schema.Struct({ lease: Schema.Struct(fields) })), wrap: (lease) => [{ lease }] }
]

/** Asserts that each operation takes an optional field that is `undefined`, and stores the value without that field. */
export const assertStoresOptionalFields = Effect.fnUntraced(function* (kv: Kv) {
  const raw = kv.collection({ key: Schema.Int, value: Schema.Json })
  for (const [key, { schema, wrap }] of kinds.entries()) {
    const leases = kv.collection({ key: Schema.Int, value: schema })
    const leaseOf = (owner) => wrap({ owner, note: undefined })
    const operations = [
      leases.createIfNotExists(key, leaseOf(0)),
      leases.write(key, leaseOf(1)),
      leases.cas(key, leaseOf(1), leaseOf(2)),
      leases.update(key, () => leaseOf(3))
    ]
    for (const [owner, operation] of operations.entries()) {
      yield* operation
      assert.deepStrictEqual(yield* leases.read(key), wrap({ owner }))
      assert.strictEqual(JSON.stringify(yield* raw.read(key)), JSON.stringify(wrap({ owner })))
    }
  }
})
