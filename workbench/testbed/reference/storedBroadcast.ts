/**
 * Broadcast on one node that keeps its values on its disk: a value is acknowledged, and shown to anybody, once it is
 * synced. Every so often a checkpoint takes the place of the log.
 */
import { Effect, Schema } from "effect"
import { makeKnown } from "./KnownValues.ts"
import { Broadcast } from "../../../src/protocol/WorkloadCalls.ts"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import { Storage } from "../../../src/services/storage/Storage.ts"
import { StorageError } from "../../../src/services/storage/StorageError.ts"
import type { StorageLog } from "../../../src/services/storage/LogFile.ts"

/** The log that the node writes its values to. */
type Log = StorageLog<Schema.Json>

/** After how many values the log is replaced by a checkpoint. */
const checkpointEvery = 20

interface Options {
  /** Puts another log in place of the node's. */
  readonly alter?: (log: Log) => Log
  /** Whether a checkpoint has all values of the log, or only the values that readers may see. */
  readonly checkpointsAll?: boolean
}

/** A correct node, unless the options add a bug. */
export const make = ({ alter = (log) => log, checkpointsAll = true }: Options = {}): NodeLayer =>
  Broadcast.toLayer(
    Effect.gen(function* () {
      const { log: own, recovered } = yield* (yield* Storage).open("values", Schema.Json)
      const log = alter(own)
      const logged = makeKnown()
      const shown = makeKnown()
      for (const value of recovered) {
        logged.add(value)
        shown.add(value)
      }
      let sinceCheckpoint = 0

      return {
        topology: () => Effect.succeed({}),
        broadcast: Effect.fnUntraced(function* ({ message }) {
          log.append(message)
          logged.add(message)
          if (++sinceCheckpoint === checkpointEvery) {
            sinceCheckpoint = 0
            yield* log.replace(checkpointsAll ? logged.values : [...shown.values, message])
          } else {
            yield* log.sync
          }
          shown.add(message)
          return {}
        }, Effect.mapError(StorageError.toCrash)),
        read: () => Effect.sync(() => ({ messages: [...shown.values] }))
      }
    })
  )

export const layer = make()
