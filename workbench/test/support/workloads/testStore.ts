import { Effect, type Schema } from "effect"
import { KeyValue } from "../../../../src/protocol/Services.ts"
import { KeyDoesNotExist, PreconditionFailed } from "../../../../src/protocol/RpcError.ts"
import { answering } from "./testRun.ts"

/** The answers of a correct store. */
export const testStore = () => {
  const values = new Map<Schema.Json, Schema.Json>()
  const absent = Effect.fail(new KeyDoesNotExist({ text: "not found" }))
  return [
    answering(KeyValue.read, ({ key }) => {
      const value = values.get(key)
      return value === undefined ? absent : Effect.succeed({ value })
    }),
    answering(KeyValue.write, ({ key, value }) => Effect.sync(() => void values.set(key, value)).pipe(Effect.as({}))),
    answering(KeyValue.cas, ({ from, key, to }) => {
      const value = values.get(key)
      if (value === undefined) {
        return absent
      }
      if (value !== from) {
        return Effect.fail(new PreconditionFailed({ text: `expected ${from}, had ${value}` }))
      }
      values.set(key, to)
      return Effect.succeed({})
    })
  ]
}
