/** What a handler can do with a state that Raft replicates. */
import type { Effect, Option, Stream } from "effect"
import type { NodeId } from "../../protocol/NodeId.ts"
import type { RpcError } from "../../protocol/RpcError.ts"

/**
 * A state that all nodes share. It is available while a majority of the nodes is up and connected.
 *
 * A node never goes past a command or a snapshot that its schemas refuse. It stays behind until it is upgraded, and
 * `submit` and `get` fail there with `TemporarilyUnavailable`.
 *
 * `Id` is `string` if the fold has a schema `result`. Otherwise `submit` takes no id.
 */
export interface ReplicatedState<State, C, A, Id extends string = never> {
  /**
   * Applies a command, unless a command with the same id was applied before. Either way it succeeds with the result of
   * the first command, as the schema `result` reads it. The id alone decides, so it must be unique across all clients
   * and commands of this fold. It has 1 to 1,000 characters, and is forgotten after the fold's `keepIdsFor`.
   *
   * It fails as without an id, and a definite error then says nothing about earlier attempts. It fails with `Crash` if
   * the result does not fit its schema, or has more than 16 million characters. The command is then applied, and its
   * repeats fail too.
   */
  submit(command: C, options: { readonly commandId: Id | undefined }): Effect.Effect<A, RpcError>
  /**
   * Applies a command once, and succeeds with the result of `apply` on this node.
   *
   * After `Policy.RpcTimeout` it fails with `TemporarilyUnavailable` if there was no leader to send the command to, so
   * it will never be applied, and otherwise with `Timeout`. It fails at once with `TemporarilyUnavailable` while
   * `raftWaiters` commands wait, the disk is too far behind or the journal is full, and with `MalformedRequest` if the
   * command does not fit its schema, could not be read back, or is too deep or too long for a message.
   */
  submit(command: C): Effect.Effect<A, RpcError>

  /**
   * A linearizable read. Fails with `TemporarilyUnavailable` after `Policy.RpcTimeout`, or at once while `raftWaiters`
   * reads wait or the disk is too far behind.
   */
  readonly get: Effect.Effect<State, RpcError>
  /**
   * Reads this node's replica, which includes every command that this node has answered or shown. It needs no message,
   * but a node that has restarted with its disk first waits, without a timeout, for one successful {@link get}.
   */
  readonly getLocal: Effect.Effect<State>
  /**
   * The result of {@link getLocal}, and then this node's newest state whenever it has changed. A reader can miss states
   * in between, above all a slow reader, which holds nothing up.
   */
  readonly changes: Stream.Stream<State>
  /** This node's current view of the cluster. It needs no message, and never waits. */
  readonly status: Effect.Effect<Status>
}

/** One node's view of the cluster. A node that is cut off keeps an old view, so a leader here proves no majority. */
export interface Status {
  /** The node that leads in `term`, if this node knows one. */
  readonly leader: Option.Option<NodeId>
  readonly term: number
  /** The index of the last entry of the log that this node's state includes. Raft's own entries have indexes too. */
  readonly applied: number
}
