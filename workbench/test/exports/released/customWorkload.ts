import { Effect, Schema } from "effect"
import { Node, Rpc, Rpcs, OneWay } from "glomers"
import { CustomWorkload, Draw, InProcessTest, TestOptions, TestResult } from "glomers/workbench"
const Ticket = Rpcs.make(Rpc.make("ticket", { request: { client: Schema.Int }, reply: { number: Schema.Int } }))
const Seen = OneWay.make("seen", { number: Schema.Int })
const layer = Ticket.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const index = node.nodeIds.indexOf(node.id)
    let next = 0,
      seen = 0
    yield* node.receive(Seen, ({ number }) => Effect.sync(() => void (seen = Math.max(seen, number))))
    return {
      ticket: () =>
        Effect.gen(function* () {
          const number = next++ * node.nodeIds.length + index
          yield* Effect.forEach(node.peers, (peer) => node.send(Seen, peer, { number }))
          return { number }
        })
    }
  })
)
interface Take {
  readonly f: "take"
  readonly value: number
}
const workload = CustomWorkload.make<Take, number>({
  name: "tickets",
  rpcs: Ticket,
  functions: ["take"],
  generator: (_, random) => ({ next: () => ({ f: "take", value: Draw.integerBelow(random, 9) }) }),
  invoke: ({ value }, connection) =>
    Effect.map(connection.call(Ticket.ticket, { client: value }), ({ number }) => number),
  check: (operations) => {
    const seen = new Set<number>()
    return operations.flatMap(({ ended, entries }) => {
      const output = ended?.output
      if (output === undefined || !seen.has(output as number)) {
        seen.add(output as number)
        return []
      }
      return [{ name: "twice", message: `${output} twice`, operations: entries }]
    })
  }
})
const options = TestOptions.make({ nodeCount: 3, rate: 50, timeLimit: "3 seconds" })
const record = await Effect.runPromise(InProcessTest.run(layer, workload, options))
const result = TestResult.judgeBy(workload, options, record)
console.log(JSON.stringify({ valid: result.valid, anomalies: result.anomalies }))
