/** Lets a node in this process use stdin and stdout, as it would in a process of its own. */
import { Effect, Layer, Queue, Sink, Stdio, Stream } from "effect"
import { parseJson } from "../../../src/protocol/Json.ts"
import type { Message } from "../../../src/protocol/Message.ts"
import { Transport } from "../../../src/services/transport/Transport.ts"

/** Passes the messages of the host's transport through lines of JSON, and through a stdout of this speed. */
export const throughStdio = (charactersPerSecond: number): Layer.Layer<Transport, never, Transport> => {
  const stdio = Effect.gen(function* () {
    const host = yield* Transport
    const stdin = yield* Queue.unbounded<Uint8Array>()
    yield* Effect.forkScoped(
      host.run(({ body, dest, src }) => {
        Queue.offerUnsafe(stdin, encoder.encode(`${JSON.stringify({ src, dest, body })}\n`))
        return Effect.void
      })
    )
    const send = (line: string) => host.sendUnsafe(parseJson(line) as Message)
    const sendSlowly = (line: string) =>
      Effect.map(Effect.sleep((1000 * line.length) / charactersPerSecond), () => send(line))
    const stdout = Sink.forEach((text: string | Uint8Array) => {
      const lines = String(text).split("\n").slice(0, -1)
      return charactersPerSecond === Infinity
        ? Effect.sync(() => lines.forEach(send))
        : Effect.forEach(lines, sendSlowly, { discard: true })
    })
    return Stdio.layerTest({ stdin: Stream.fromQueue(stdin), stdout: () => stdout })
  })
  return Layer.provide(Transport.layerStdio, Layer.unwrap(stdio))
}

const encoder = new TextEncoder()
