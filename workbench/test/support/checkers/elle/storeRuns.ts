import type { History, Operation } from "../../../../record/History.ts"
import type { Objects } from "../../../../checkers/elle/Transaction.ts"
import * as Draw from "../../../../world/time/Draw.ts"
import * as Seeds from "../../../../world/time/Seeds.ts"

interface Settings {
  readonly seed: string
  readonly transactions: number
  readonly clients: number
  /** The probability that a read returns the key's value from before the last write. */
  readonly stale?: number
  readonly over?: Objects
}

type Content = number | ReadonlyArray<number> | null
type MicroOperation = readonly [f: "r" | "w" | "append", key: number, value: Content]

/**
 * The history of many clients of a store that runs transactions one at a time, each at some instant between its start
 * and its end. Some transactions fail, and some have an unknown outcome. Keys come and go.
 */
export const storeRuns = ({ clients, over = "registers", seed, stale = 0, transactions }: Settings): History => {
  const random = Seeds.random(seed, "store")
  const store = new Map<number, Content>()
  const earlier = new Map<number, Content>()
  const history: Array<Operation> = []
  let written = 0
  let begun = 0

  const record = (type: Operation["type"], process: number, value: ReadonlyArray<MicroOperation>) =>
    history.push({ index: history.length, time: history.length, type, process, f: "txn", value })

  const microOperation = (): MicroOperation => {
    const key = Math.floor(begun / 100) + Draw.integerBelow(random, 4)
    return Draw.chance(random, 0.5) ? ["r", key, null] : [over === "lists" ? "append" : "w", key, ++written]
  }
  const run = (asked: ReadonlyArray<MicroOperation>) =>
    asked.map(([f, key, value]): MicroOperation => {
      const current = store.get(key) ?? null
      if (f === "r") {
        return [f, key, (Draw.chance(random, stale) ? earlier.get(key) : current) ?? null]
      }
      earlier.set(key, current)
      store.set(key, f === "append" ? [current ?? [], value!].flat() : value)
      return [f, key, value]
    })
  // The steps of a client, one for each of its turns.
  const client = function* (first: number): Generator<undefined> {
    for (let process = first; begun < transactions; begun++) {
      const asked = Array.from({ length: 1 + Draw.integerBelow(random, 4) }, microOperation)
      const outcome = Draw.pick(random, ["fail", "info", ...Array.from({ length: 20 }, () => "ok" as const)] as const)
      record("invoke", process, asked)
      yield
      const isRun = outcome === "ok" || (outcome === "info" && Draw.chance(random, 0.5))
      const done = isRun ? run(asked) : asked
      yield
      record(outcome, process, outcome === "ok" ? done : asked)
      process += outcome === "info" ? clients : 0
      yield
    }
  }
  const running = Array.from({ length: clients }, (_, process) => client(process))
  while (running.length > 0) {
    const turn = Draw.integerBelow(random, running.length)
    if (running[turn]!.next().done === true) {
      running.splice(turn, 1)
    }
  }
  return history
}
