import * as Services from "../world/stores/Services.ts"
import { nodesOf, type TestOptions } from "./TestOptions.ts"

/** Describes the first of these names that belongs to no node and no service of a test. Undefined if all are known. */
export const unknownName = (
  names: ReadonlyArray<string>,
  options: Pick<TestOptions, "nodeCount" | "nodeNames">
): string | undefined => {
  const known: ReadonlyArray<string> = [...nodesOf(options), ...Services.names]
  const unknown = names.find((name) => !known.includes(name))
  return unknown === undefined ? undefined : `${unknown}, expected one of ${known.join(", ")}`
}
