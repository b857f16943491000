/** Makes the values of a workload long on their way to a node, and short again on their way back. */
import { Effect, Predicate, Record } from "effect"
import type { Connection } from "../../world/clients/Client.ts"

/** Returns a connection whose written values get this many more characters. */
export const make = (nextLength: () => number): ((connection: Connection) => Connection) => {
  const pad = (value: unknown): unknown => {
    const length = nextLength()
    return length === 0 ? value : `${JSON.stringify(value)}${mark}${"x".repeat(length)}`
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

  return (connection) => ({
    ...connection,
    call: (rpc, request: any) => {
      const padded: any = Record.map(request, (value, field) => padField(request.key, field, value))
      return Effect.map(connection.call(rpc, padded), unpad)
    }
  })
}

const mark = " padded with "

const unpad = (json: any): any => {
  if (Predicate.isString(json)) {
    return json.includes(mark) ? JSON.parse(json.slice(0, json.indexOf(mark))) : json
  }
  if (Array.isArray(json)) {
    return json.map(unpad)
  }
  return Predicate.isObject(json) && Object.getPrototypeOf(json) === Object.prototype ? Record.map(json, unpad) : json
}
