/**
 * Figures of an earlier commit that those of this one are compared with, and the machine that they were measured on.
 *
 * CPU time is in yardsticks, so that figures from different machines can be compared.
 */
import { Effect, FileSystem, Schema } from "effect"

/** `reference.json`, beside this file. */
export const Reference = Schema.Struct({
  commit: Schema.String,
  date: Schema.String,
  machine: Schema.Struct({
    processor: Schema.String,
    cores: Schema.Int,
    node: Schema.String,
    /** CPU milliseconds of the yardstick: the median of all measurements. */
    yardstick: Schema.Finite
  }),
  /** Notes on the runs that differ between the two commits. */
  differences: Schema.Array(Schema.String),
  /** One run of each challenge, the median of several. */
  runs: Schema.Record(
    Schema.String,
    Schema.Struct({ simulate: Schema.Finite, check: Schema.Finite, store: Schema.Finite, together: Schema.Finite })
  ),
  /** The program, with all challenges. */
  start: Schema.Finite,
  /** The program, with `--seeds` of a challenge, from 1 to the given number. */
  sweeps: Schema.Record(Schema.String, Schema.Struct({ seeds: Schema.Int, cpu: Schema.Finite })),
  /** The program, checking a history of a workload with the given number of operations. */
  histories: Schema.Record(
    Schema.String,
    Schema.Record(Schema.String, Schema.Struct({ cpu: Schema.Finite, peakMegabytes: Schema.Finite }))
  )
})
export interface Reference extends Schema.Schema.Type<typeof Reference> {}

/** Reads the stored figures. */
export const load = Effect.gen(function* () {
  const fileSystem = yield* FileSystem.FileSystem
  const text = yield* fileSystem.readFileString("workbench/bench/reference.json")
  return yield* Schema.decodeEffect(Schema.fromJsonString(Reference))(text)
})

/** The ratio of a figure to the stored figure, if there is one. */
export const ratio = (figure: number, stored: number | undefined): string =>
  stored === undefined ? "-" : (figure / stored).toFixed(2)

/** Describes the origin of the stored figures. */
export const describe = ({ commit, date, differences, machine }: Reference): string =>
  [
    `Ratios are to ${commit}, measured on ${date}: ${machine.processor}, ${machine.cores} cores, Node ${machine.node}, ` +
      `${machine.yardstick} ms a yardstick.`,
    ...differences
  ].join("\n")
