/**
 * Sends a node valid requests in the midst of hostile input, and looks whether each is answered once.
 *
 * The node runs the transport of a process on `RandomPipes`, in simulated time, so a seed repeats a run. It has a
 * store, and peers that send only forgeries: the node's own messages to them, changed at random.
 */
import { Cause, Effect, Layer, Logger, Queue } from "effect"
import type { Message } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { KeyValue } from "../../../src/protocol/Services.ts"
import * as NodeProgram from "../../../src/services/node/NodeProgram.ts"
import * as StdioTransport from "../../../src/services/transport/StdioTransport.ts"
import { Transport } from "../../../src/services/transport/Transport.ts"
import { keyValueStore, linearizable, timestampOracle } from "../../world/stores/Services.ts"
import * as Draw from "../../world/time/Draw.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import * as VirtualTime from "../../world/time/VirtualTime.ts"
import type { WorkloadName } from "../../workloads/Workloads.ts"
import * as HostileLines from "./HostileLines.ts"
import * as RandomPipes from "./RandomPipes.ts"
import * as Requests from "./Requests.ts"

/** The findings of a run. */
export interface Findings {
  readonly characters: number
  /** Requests with no reply or with several, and fibers that died. */
  readonly problems: ReadonlyArray<string>
}

/** Sends a number of requests to a strategy's node, each after a hostile line. */
export const run = (
  layer: NodeProgram.NodeLayer,
  workload: WorkloadName,
  seed: string,
  requests: number
): Effect.Effect<Findings> => {
  const time = VirtualTime.make()
  return time.run(
    Effect.provide(program(layer, workload, seed, requests), time.layer({ random: Seeds.random(seed, "node") }))
  )
}

const program = Effect.fnUntraced(function* (
  layer: NodeProgram.NodeLayer,
  workload: WorkloadName,
  seed: string,
  requests: number
) {
  const random = Seeds.random(seed, "fuzzer")
  const input = yield* Queue.unbounded<string>()
  const answers = new Map<number, number>()
  const problems: Array<string> = []
  /** A sample of the messages that the node has sent to its peers. */
  const sent: Array<Message> = []
  const service = makeStore()

  const take = (message: Message) => {
    const { body, dest, src } = message
    if (dest === client && body.in_reply_to !== undefined) {
      answers.set(body.in_reply_to, (answers.get(body.in_reply_to) ?? 0) + 1)
    } else if (dest.includes("-")) {
      const answer = { ...service(body), in_reply_to: body.msg_id }
      Queue.offerUnsafe(input, `${JSON.stringify({ src: dest, dest: src, body: answer })}\n`)
    } else if (sent.length < 100) {
      sent.push(message)
    } else {
      sent[Draw.integerBelow(random, sent.length)] = message
    }
  }

  let begun = ""
  const onOutput = (text: string) => {
    const lines = (begun + text).split("\n")
    begun = lines.pop()!
    for (const line of lines) {
      take(JSON.parse(line) as Message)
    }
  }
  const pipes = yield* RandomPipes.make(input, onOutput, problems, Seeds.random(seed, "pipes"))
  const transport = Layer.effect(Transport, StdioTransport.make(pipes))
  const deaths = Logger.make(({ cause, message }) => {
    const text = [message].flat().map(String).join(" ")
    if (/died/i.test(text)) {
      problems.push(`${text} ${Cause.pretty(cause)}`)
    }
  })

  const node = yield* NodeProgram.run(layer).pipe(
    Effect.provide(Layer.mergeAll(transport, Logger.layer([deaths]))),
    Effect.forkChild
  )
  const ask = (id: number, body: object) => ({ src: client, dest: self, body: { ...body, msg_id: id } })
  const write = (line: string) => Queue.offer(input, `${line}\n`)
  yield* write(JSON.stringify(ask(0, { type: "init", node_id: self, node_ids: [self, "n1", "n2"] })))
  yield* Effect.sleep("10 seconds")

  let characters = 0
  for (let id = 1; id <= requests; id++) {
    const body = Requests.draw(workload, random)
    const line = JSON.stringify(ask(id, body))
    // Templates come from no waiting client, so a changed copy is not a second request with the same id.
    const template = sent.length > 0 && Draw.chance(random, 0.5) ? forged(Draw.pick(random, sent)) : stranger(body)
    const hostile = HostileLines.draw(random, template)
    characters += line.length + hostile.length
    yield* write(`${hostile}\n${line}`)
    if (id % 10 === 0) {
      yield* Effect.sleep(Draw.integerBelow(random, 100))
    }
  }
  yield* Effect.sleep("60 seconds")
  for (let id = 0; id <= requests; id++) {
    const count = answers.get(id) ?? 0
    if (count !== 1) {
      problems.push(`request ${id} has ${count} answers`)
    }
  }
  if (node.pollUnsafe() !== undefined) {
    problems.push("the node has ended")
  }
  return { characters, problems }
}, Effect.scoped)

const self = "n0"
const client = "c1"

const stranger = (body: object) => ({ src: "c2", dest: self, body: { ...body, msg_id: 1 } })

const forged = ({ body, dest }: Message) => ({ src: dest, dest: self, body })

/** One linearizable store that stands in for all of Maelstrom's services. */
const makeStore = () => {
  const [store, oracle] = [linearizable(keyValueStore), linearizable(timestampOracle)]
  return (body: Message["body"]): object => (body.type in KeyValue ? store : oracle).handle(NodeId.make(self), body)
}
