/**
 * `npm run bench -- linearizability`: how long the search for a linearization takes.
 *
 * The histories are those of registers that are right: operations of a client follow one another, each takes place at a
 * random instant between its beginning and its end, and every third one is a read, a write, or a compare-and-set.
 */
import { Console, Effect } from "effect"
import { Command } from "effect/cli"
import * as Text from "../plan/Text.ts"
import { linearize } from "../checkers/linearizability/Linearizability.ts"
import {
  type Content,
  type Input,
  type ObjectOperation,
  type Output,
  register
} from "../checkers/linearizability/SequentialObject.ts"
import * as Draw from "../world/time/Draw.ts"
import * as Seeds from "../world/time/Seeds.ts"
import { summary } from "./Summary.ts"

export const linearizability = Command.make("linearizability", {}, () =>
  Effect.gen(function* () {
    const rows = [
      { operations: 100_000, keys: 20, clients: 10 },
      { operations: 100_000, keys: 20, clients: 100 },
      { operations: 100_000, keys: 1, clients: 10 }
    ].map(measure)
    yield* Console.log(`Processor time of ${runs} runs after a warm-up, min/median/max\n`)
    yield* Console.log(Text.table(["operations", "keys", "clients", "seconds"], rows))
  })
).pipe(Command.withDescription("Measure how long the search for a linearization takes"))

const runs = 5

interface Setting {
  readonly operations: number
  readonly keys: number
  readonly clients: number
}

const measure = (setting: Setting): ReadonlyArray<string> => {
  const histories = historiesOf(setting)
  const seconds = Array.from({ length: runs + 1 }, () => {
    const before = process.cpuUsage()
    if (histories.some((operations) => linearize(register, operations).verdict !== "linearizable")) {
      throw new Error("These registers are linearizable.")
    }
    return process.cpuUsage(before).user / 1e6
  })
  const { max, median, min } = summary(seconds.slice(1))
  return [
    ...[setting.operations, setting.keys, setting.clients].map((count) => count.toLocaleString("en")),
    [min, median, max].map((time) => time.toFixed(2)).join(" / ")
  ]
}

/** A history of each key. */
const historiesOf = ({
  clients,
  keys,
  operations
}: Setting): ReadonlyArray<ReadonlyArray<ObjectOperation<Input, Output>>> => {
  const random = Seeds.random("0", "linearizability")
  const now = Array.from({ length: clients }, () => 0)
  const pass = (client: number) => (now[client]! += random.nextDoubleUnsafe())
  const asked = Array.from({ length: operations }, (_, index) => {
    const client = index % clients
    return { key: Draw.integerBelow(random, keys), began: pass(client), at: pass(client), endedAt: pass(client) }
  })
  const contents = Array.from({ length: keys }, (): Content => register.initial)
  const histories = contents.map((): Array<ObjectOperation<Input, Output>> => [])
  for (const { began, endedAt, key } of asked.toSorted((left, right) => left.at - right.at)) {
    const input = inputOf(random)
    const content = contents[key]!
    const output = input.f === "read" ? content : input.f === "write" || input.from === content ? "done" : "refused"
    contents[key] = register.step(content, input, output)!
    histories[key]!.push({ input, began, ended: { at: endedAt, output } })
  }
  return histories
}

const inputOf = (random: ReturnType<typeof Seeds.random>): Input => {
  const value = () => Draw.integerBelow(random, 5)
  const f = Draw.pick(random, ["read", "write", "cas"])
  return f === "read" ? { f } : f === "write" ? { f, value: value() } : { f, from: value(), to: value() }
}
