/** Stores that are not linearizable, or that wrongly refuse requests. */
import { Effect } from "effect"
import { KeyDoesNotExist, PreconditionFailed, TemporarilyUnavailable } from "../../../src/protocol/RpcError.ts"
import { think } from "../reference/registers.ts"
import { layer, make, type Values } from "../reference/store.ts"
import { type Trial, sometimes } from "./BrokenNode.ts"

export const store: Trial = {
  name: "lin-kv",
  workload: "lin-kv",
  options: {
    nodeCount: 3,
    concurrency: 12,
    rate: 200,
    timeLimit: "3 seconds",
    latency: "2 millis",
    nemesis: ["partition"],
    nemesisInterval: "1 second",
    recovery: "1 second",
    finalReads: true
  },
  control: layer,
  broken: [
    {
      bug: "now and then acknowledges a write and drops it",
      finds: "nonlinearizable",
      besides: ["wrong-refusal"],
      layer: make((store) => ({
        ...store,
        write: (key, value) => sometimes(0.05, Effect.void, store.write(key, value))
      }))
    },
    {
      bug: "reads from a copy that it renews for every twentieth read",
      finds: "nonlinearizable",
      besides: ["wrong-refusal"],
      layer: make((store, values) => {
        let copy: Values = new Map()
        let reads = 0
        return {
          ...store,
          read: (key) =>
            Effect.suspend(() => {
              if (reads++ % 20 === 0) {
                copy = new Map(values)
              }
              const value = copy.get(key)
              return value === undefined ? store.read(key) : Effect.succeed(value)
            })
        }
      })
    },
    {
      bug: "compares first, and sets when others may have written",
      finds: "nonlinearizable",
      besides: ["wrong-refusal"],
      layer: make((store, values) => ({
        ...store,
        cas: (key, from, to) =>
          Effect.flatMap(store.read(key), (value) =>
            value === from
              ? Effect.andThen(
                  think,
                  Effect.sync(() => void values.set(key, to))
                )
              : Effect.fail(new PreconditionFailed({ text: "another value" }))
          )
      }))
    },
    {
      bug: "refuses a write as temporarily unavailable, but applies it",
      finds: "nonlinearizable",
      besides: ["refused", "wrong-refusal"],
      layer: make((store) => ({
        ...store,
        write: (key, value) =>
          Effect.andThen(
            store.write(key, value),
            sometimes(0.05, Effect.fail(new TemporarilyUnavailable({ text: "busy" })), Effect.void)
          )
      }))
    },
    {
      bug: "sets now and then without comparing",
      finds: "nonlinearizable",
      besides: ["wrong-refusal"],
      layer: make((store) => ({
        ...store,
        cas: (key, from, to) => sometimes(0.05, store.write(key, to), store.cas(key, from, to))
      }))
    },
    {
      bug: "now and then refuses to replace a matching value",
      finds: "wrong-refusal",
      layer: make((store) => ({
        ...store,
        cas: (key, from, to) =>
          sometimes(0.1, Effect.fail(new PreconditionFailed({ text: "another value" })), store.cas(key, from, to))
      }))
    },
    {
      bug: "now and then does not find an existing key",
      finds: "wrong-refusal",
      layer: make((store) => ({
        ...store,
        read: (key) => sometimes(0.1, Effect.fail(new KeyDoesNotExist({ text: "not found" })), store.read(key))
      }))
    }
  ]
}
