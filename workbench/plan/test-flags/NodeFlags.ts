/** `--node`, `--nodes` and `--nodes-file`: the names of a test's nodes, joined as Jepsen and Maelstrom join them. */
import { Effect, Option } from "effect"
import { type Command, Flag } from "effect/cli"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { isClient } from "../../record/isClient.ts"
import * as Services from "../../world/stores/Services.ts"
import { nodeIds } from "../../run/TestOptions.ts"
import { type CannotRun, cannotRun } from "../CannotRun.ts"
import * as Flags from "./Flags.ts"

export const nodeFlags = {
  node: Flag.String("node").pipe(
    Flag.withAlias("n"),
    Flag.withDescription("Name of a node; may be repeated"),
    Flag.atLeast(0)
  ),
  nodes: Flag.String("nodes").pipe(
    Flag.map((text) => text.split(/,\s*/)),
    Flag.withDescription("Names of nodes, separated by commas"),
    Flag.optional
  ),
  nodesFile: Flag.String("nodes-file").pipe(
    Flag.withDescription("File with the names of nodes, one per line"),
    Flag.optional
  )
}

/** The values of the flags that name nodes, and of `--node-count`. */
export interface NodeFlags extends Pick<Command.Command.Config.Infer<typeof nodeFlags>, "node" | "nodes"> {
  readonly nodeCount: Option.Option<number>
}

/**
 * The {@link joined} names for a new test or verdict. Also fails with `CannotRun` if the only given name is a number,
 * because `--nodes 3` means three nodes in the commands for clusters.
 */
export const names = (
  flags: NodeFlags,
  listed: ReadonlyArray<string> = []
): Effect.Effect<Option.Option<ReadonlyArray<NodeId>>, CannotRun> => {
  const ofNodes = Option.isSome(flags.nodeCount) ? [] : Option.getOrElse(flags.nodes, () => [])
  const [first = "", ...others] = [...listed, ...ofNodes, ...flags.node]
  return others.length === 0 && /^\d+$/.test(first)
    ? Effect.fail(
        cannotRun(`${first} would be the name of one node: to set the number of nodes, use --node-count ${first}`)
      )
    : joined(flags, listed)
}

/**
 * Returns the given names: those `listed` in a file, then those of `--nodes` (or default names, if `--node-count` is
 * given), then each `--node`. Returns none if only `--node-count` is given. Fails with `CannotRun` if a name is
 * invalid, or if there are too many.
 */
export const joined = (
  { node, nodeCount, nodes }: NodeFlags,
  listed: ReadonlyArray<string> = []
): Effect.Effect<Option.Option<ReadonlyArray<NodeId>>, CannotRun> => {
  if (node.length === 0 && Option.isNone(nodes) && listed.length === 0) {
    return Effect.succeedNone
  }
  const usual = Option.match(nodeCount, { onNone: () => Option.getOrElse(nodes, () => []), onSome: nodeIds })
  const all = [...listed, ...usual, ...node]
  const problem = problemOfNames(all)
  return problem === undefined
    ? Effect.succeedSome(all.map((name) => NodeId.make(name)))
    : Effect.fail(cannotRun(problem))
}

/** Returns the reason if a test cannot have nodes with these names. A node's name is also that of its log file. */
export const problemOfNames = (all: ReadonlyArray<string>): string | undefined =>
  excessOfNames(all) ??
  all.map(problemOf).find((text) => text !== undefined) ??
  all.filter((name, index) => all.indexOf(name) !== index).map((name) => `two nodes are named ${name}`)[0]

/** Returns the reason if there are more names than `--node-count` allows. */
export const excessOfNames = ({ length }: ReadonlyArray<string>): string | undefined =>
  length > Flags.nodeCount.max ? `${length} nodes are named, expected at most ${Flags.nodeCount.max}` : undefined

/** Why a name is invalid for a node; undefined if it is valid. */
const problemOf = (name: string): string | undefined => {
  if (!/^[^\s/\\]+$/.test(name) || name === "." || name === "..") {
    return `expected the name of a node, without spaces and slashes, got ${JSON.stringify(name)}`
  }
  // Maelstrom has the same rule, but does not report it.
  if (isClient(NodeId.make(name))) {
    return `${name} cannot be the name of a node: names that begin with c are those of clients`
  }
  return Services.names.some((service) => service === name)
    ? `${name} cannot be the name of a node: it is that of a service`
    : undefined
}
