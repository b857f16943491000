/** A node that is wrong on purpose, and the anomaly by which the workbench must find it. */
import { Effect, Random } from "effect"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import type { Settings } from "../../run/TestOptions.ts"
import type { WorkloadName } from "../../workloads/Workloads.ts"

export interface BrokenNode {
  /** The node's bug, as the end of a sentence that begins with "a node that". */
  readonly bug: string
  readonly layer: NodeLayer
  /** The name of the anomaly that this bug is known by. */
  readonly finds: string
  /** Other anomalies that the same bug may cause. Any further anomaly would be found for the wrong reason. */
  readonly besides?: ReadonlyArray<string>
  /** The finding is a warning, so only `--strict` fails the node. */
  readonly strict?: true
}

/** A test, a node that passes it, and nodes that do not. */
export interface Trial {
  readonly name: string
  readonly workload: WorkloadName
  readonly options: Settings
  readonly control: NodeLayer
  /** Further nodes that pass the test, by their behaviour. */
  readonly controls?: { readonly [does: string]: NodeLayer }
  readonly broken: ReadonlyArray<BrokenNode>
}

/** Runs the alternative in a share of all cases, drawn from the node's own random source. */
export const sometimes = <A, E, R, B, F, S>(
  share: number,
  otherwise: Effect.Effect<A, E, R>,
  usually: Effect.Effect<B, F, S>
): Effect.Effect<A | B, E | F, R | S> =>
  Effect.flatMap(Random.next, (draw): Effect.Effect<A | B, E | F, R | S> => (draw < share ? otherwise : usually))
