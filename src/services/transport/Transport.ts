/** Carries the messages of a node: over stdin and stdout, a simulated network, or in a test. */
import { Context, Effect, Layer, Stdio } from "effect"
import { HasFakePeers } from "../TestHooks.ts"
import type { Connection } from "./Connection.ts"
import * as Pipes from "./Pipes.ts"
import * as StdioTransport from "./StdioTransport.ts"
import { make as makeTest, type TestPeers, TestTransport } from "./TestTransport.ts"

/**
 * The connection of a node to its network. The code of a node uses `Node` instead; only `NodeProgram.run` uses this.
 * Provide another transport to run nodes elsewhere.
 *
 * ```ts
 * Effect.provide(NodeProgram.run(layer), Layer.provide(Transport.layerStdio, NodeStdio.layer))
 * ```
 */
export class Transport extends Context.Service<Transport, Connection>()("glomers/services/Transport") {
  /**
   * Lines of JSON on stdin and stdout, as Maelstrom uses them.
   *
   * Incoming chunks may end anywhere, even within a character. A line has up to `maxLineLength` characters. A line that
   * is not a message is logged and dropped. Messages that wait while stdout is busy are written together. When too many
   * wait, stdin is not read until there is room again, and senders wait too. Behind `overfullCharacters`, messages wait
   * without being encoded. If `blockedMessages` senders wait there, a further message is lost, unless it is a reply. A
   * call's request is not repeated while its last transmission waits. Closing the layer's scope writes the waiting
   * messages first, unless stdout accepts nothing for `Policy.OutputGrace`.
   */
  static readonly layerStdio: Layer.Layer<Transport, never, Stdio.Stdio> = Layer.effect(
    Transport,
    Stdio.Stdio.use((stdio) => Effect.flatMap(Pipes.fromStdio(stdio), StdioTransport.make))
  )

  /**
   * A test delivers and receives the messages, by `TestTransport`. Each of `peers` answers the messages sent to it. Use
   * a `Simulation` for several nodes, or for time that passes by itself.
   */
  static readonly layerTest = (peers: TestPeers = {}): Layer.Layer<Transport | TestTransport> =>
    Layer.effectContext(
      Effect.map(makeTest(peers), ({ connection, test }) =>
        Context.make(Transport, connection).pipe(Context.add(TestTransport, test), Context.add(HasFakePeers, true))
      )
    )
}
