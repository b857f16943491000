/** Makes the values of a workload long on their way to a node, and short again on their way back. */
import { Effect, Predicate, Record } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Connection } from "../../world/clients/Client.ts"

interface Padding {
  /** Returns a connection that pads the values of its requests, and removes the padding from its replies. */
  wrap(connection: Connection): Connection
  /** Describes each padded value that a node has returned, although no client has sent exactly that value. */
  readonly damaged: ReadonlySet<string>
}

/** `nextLength` gives the number of characters with which the next value is padded. */
export const make = (nextLength: () => number): Padding => {
  const sent = new Set<string>()
  const damaged = new Set<string>()

  const pad = (value: unknown): unknown => {
    const length = nextLength()
    if (length === 0) {
      return value
    }
    const padded = `${JSON.stringify(value)}${mark}${"x".repeat(length)}`
    sent.add(padded)
    return padded
  }
  /** A compare-and-set has to repeat a value exactly. */
  const ofRegisters = new Map<string, unknown>()
  const padAsBefore = (key: unknown, value: unknown): unknown => {
    const name = JSON.stringify([key, value])
    return ofRegisters.get(name) ?? ofRegisters.set(name, pad(value)).get(name)
  }
  const padField = (key: unknown, field: string, value: any): unknown => {
    switch (field) {
      case "echo":
      case "message":
      case "element":
      case "msg":
        return pad(value)
      case "value":
      case "from":
      case "to":
        return padAsBefore(key, value)
      case "txn":
        return value.map(([f, key, written]: ReadonlyArray<unknown>) => [f, key, f === "r" ? written : pad(written)])
      default:
        return value
    }
  }

  const unpad = (node: NodeId, json: any): any => {
    if (Predicate.isString(json) && json.includes(mark)) {
      const value = json.slice(0, json.indexOf(mark))
      if (!sent.has(json)) {
        damaged.add(
          `${node} has returned the value ${value} as a text of ${json.length} characters that no client has sent`
        )
      }
      return JSON.parse(value)
    }
    if (Array.isArray(json)) {
      return json.map((element) => unpad(node, element))
    }
    const isRecord = Predicate.isObject(json) && Object.getPrototypeOf(json) === Object.prototype
    return isRecord ? Record.map(json, (field) => unpad(node, field)) : json
  }

  const wrap = (connection: Connection): Connection => ({
    ...connection,
    call: (rpc, request: any) => {
      const padded: any = Record.map(request, (value, field) => padField(request.key, field, value))
      return Effect.map(connection.call(rpc, padded), (reply) => unpad(connection.node, reply))
    }
  })
  return { wrap, damaged }
}

const mark = " padded with "
