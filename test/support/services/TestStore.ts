import { Effect, type Schema } from "effect"
import { canonicalText } from "../../../src/protocol/Json.ts"
import type { TestBody, TestPeer } from "../../../src/services/transport/TestTransport.ts"

/** A linearizable key-value service for all nodes. */
export interface TestStore {
  readonly peer: TestPeer
  /** The bodies of all requests, without their ids. */
  readonly requests: ReadonlyArray<TestBody>
  /** Values by the JSON text of their key. */
  readonly values: Map<string, unknown>
  /** The number of compare-and-sets that failed because of another value. */
  readonly conflicts: () => number
}

export const make = (): TestStore => {
  const values = new Map<string, unknown>()
  const requests: Array<TestBody> = []
  let conflicts = 0

  const answer = (body: TestBody): TestBody => {
    const key = textOf(body.key)
    switch (body.type) {
      case "read":
        return values.has(key) ? { type: "read_ok", value: values.get(key) } : missing
      case "write":
        values.set(key, body.value)
        return { type: "write_ok" }
      case "cas":
        if (!values.has(key) && body.create_if_not_exists !== true) {
          return missing
        }
        if (values.has(key) && textOf(values.get(key)) !== textOf(body.from)) {
          conflicts += 1
          return { type: "error", code: 22, text: `not ${JSON.stringify(body.from)}` }
        }
        values.set(key, body.to)
        return { type: "cas_ok" }
      default:
        return { type: "error", code: 10, text: body.type }
    }
  }

  return {
    peer: ({ body }) =>
      Effect.sync(() => {
        const { msg_id: _msgId, ...request } = body
        requests.push(request as TestBody)
        return answer(request as TestBody)
      }),
    requests,
    values,
    conflicts: () => conflicts
  }
}

const textOf = (value: unknown) => canonicalText(value as Schema.Json)

const missing = { type: "error", code: 20, text: "key does not exist" }
