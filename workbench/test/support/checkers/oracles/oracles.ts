/**
 * Oracles: for each workload tiny random histories, and a judge that follows the definition and tries everything. It is
 * too slow for real histories, and too simple to be wrong.
 */
import type { Anomaly } from "../../../../checkers/Verdict.ts"
import { calls, type History } from "../../../../record/History.ts"
import * as Draw from "../../../../world/time/Draw.ts"
import * as Seeds from "../../../../world/time/Seeds.ts"
import { check, type WorkloadName } from "../../../../workloads/Workloads.ts"
import { type TinyEntry, tinyHistory } from "../../record/tinyHistory.ts"
import { isSerializable, isSnapshotIsolated, type Objects, tinyTransactions } from "./transactions.ts"

/** A judge that follows the definition, and the checker that must agree with it. */
export interface Oracle {
  readonly name: string
  readonly history: (seed: number) => History
  /** Whether the history is right. */
  readonly isRight: (history: History) => boolean
  /** The checker's anomalies. */
  readonly findings: (history: History) => ReadonlyArray<Anomaly>
}

const findings =
  (workload: WorkloadName, options: Parameters<typeof check>[2] = {}, ignored: ReadonlyArray<string> = []) =>
  (history: History): ReadonlyArray<Anomaly> => {
    const { anomalies, warnings } = check(workload, history, { concurrency: 5, nodeCount: 5, ...options })
    return [...anomalies, ...warnings].filter(({ name }) => !ignored.includes(name))
  }

/** Findings about the run as a whole, of which the definitions say nothing. */
const general = ["never-succeeded", "empty-transaction-graph"]

const transactions = (over: Objects, model: "serializable" | "strict-serializable" | "snapshot-isolation"): Oracle => ({
  name: `${model} ${over}`,
  history: (seed) => tinyTransactions(seed, over),
  isRight: (history) =>
    model === "snapshot-isolation"
      ? isSnapshotIsolated(history, over)
      : isSerializable(history, { over, realtime: model === "strict-serializable" }),
  findings: findings(over === "lists" ? "txn-list-append" : "txn-rw-register", { consistencyModels: [model] }, general)
})

/** Runs operations concurrently, each in a process of its own. `answer` has the end of each. */
const concurrently = (
  seed: number,
  operations: ReadonlyArray<readonly [invocation: TinyEntry, completion: TinyEntry]>
): History => {
  const random = Seeds.random(String(seed), "order")
  const pending = [...operations]
  const running: Array<TinyEntry> = []
  const entries: Array<TinyEntry> = []
  while (pending.length + running.length > 0) {
    const next = running.length === 0 || (pending.length > 0 && Draw.chance(random, 0.5)) ? pending.shift() : undefined
    if (next === undefined) {
      entries.push(...running.splice(Draw.integerBelow(random, running.length), 1))
    } else {
      entries.push(next[0])
      running.push(next[1])
    }
  }
  return tinyHistory(...entries)
}

const linKv: Oracle = {
  name: "lin-kv",
  history: (seed) => {
    const random = Seeds.random(String(seed), "lin-kv")
    const value = () => Draw.integerBelow(random, 3)
    return concurrently(
      seed,
      Array.from({ length: 5 }, (_, process) => {
        const f = Draw.pick(random, ["read", "read", "write", "cas"])
        const asked = f === "read" ? null : f === "write" ? value() : [value(), value()]
        const type = Draw.chance(random, 0.2) ? "info" : "ok"
        const answered = f === "read" && type === "ok" ? value() : asked
        return [
          [process, "invoke", f, [0, asked]],
          [process, type, f, [0, answered]]
        ]
      })
    )
  },
  isRight: (history) => {
    const search = (left: ReturnType<typeof calls>, content: unknown): boolean =>
      left.every(({ completion }) => completion?.type !== "ok") ||
      left.some((call) => {
        const others = left.filter((other) => other !== call)
        const isNext = others.every(
          ({ completion }) => completion?.type !== "ok" || completion.index > call.invocation.index
        )
        const [, value] = (call.completion ?? call.invocation).value as readonly [number, unknown]
        const isOk = call.completion?.type === "ok"
        switch (isNext ? call.invocation.f : "") {
          case "read":
            return (!isOk || content === value) && search(others, content)
          case "write":
            return search(others, value)
          case "cas": {
            const [from, to] = value as readonly [unknown, unknown]
            return content === from ? search(others, to) : !isOk && search(others, content)
          }
          default:
            return false
        }
      })
    return search(calls(history), null)
  },
  findings: findings("lin-kv", {}, general)
}

const counter: Oracle = {
  name: "pn-counter",
  history: (seed) => {
    const random = Seeds.random(String(seed), "counter")
    const adds = Array.from({ length: 4 }, (_, process): ReadonlyArray<TinyEntry> => {
      const delta = Draw.integerBelow(random, 7) - 3
      return [
        [process, "invoke", "add", delta],
        [process, Draw.pick(random, ["ok", "ok", "info", "fail"]), "add", delta]
      ]
    })
    const sum = Draw.integerBelow(random, 9) - 4
    return tinyHistory(
      ...adds.flat(),
      [4, "invoke", "read", null, { final: true }],
      [4, "ok", "read", sum, { final: true }]
    )
  },
  isRight: (history) => {
    const adds = calls(history).filter(
      ({ completion, invocation }) => invocation.f === "add" && completion?.type !== "fail"
    )
    let sums: ReadonlyArray<number> = [0]
    for (const { completion, invocation } of adds) {
      const after = sums.map((sum) => sum + Number(invocation.value))
      sums = completion?.type === "ok" ? after : [...sums, ...after]
    }
    return sums.includes(Number(history.at(-1)!.value))
  },
  findings: findings("pn-counter", {}, general)
}

const broadcast: Oracle = {
  name: "broadcast",
  history: (seed) => {
    const random = Seeds.random(String(seed), "broadcast")
    return concurrently(
      seed,
      Array.from({ length: 7 }, (_, process) =>
        process < 3
          ? [
              [process, "invoke", "broadcast", process],
              [process, Draw.chance(random, 0.8) ? "ok" : "info", "broadcast", process]
            ]
          : [
              [process, "invoke", "read"],
              [process, "ok", "read", [0, 1, 2].filter(() => Draw.chance(random, 0.8))]
            ]
      )
    )
  },
  // A value is lost if the read that began last lacks it, though it was acknowledged or read before that began.
  isRight: (history) =>
    [0, 1, 2].every((value) => {
      const all = calls(history)
      const reads = all
        .filter(({ invocation }) => invocation.f === "read")
        .map(({ completion, invocation }) => ({
          began: invocation.index,
          ended: completion!.index,
          has: (completion!.value as ReadonlyArray<number>).includes(value)
        }))
      const added = all.find(({ completion, invocation }) => invocation.value === value && completion?.type === "ok")
      const known = Math.min(
        added?.completion?.index ?? Infinity,
        ...reads.filter(({ has }) => has).map(({ ended }) => ended)
      )
      const last = reads.toSorted((left, right) => left.began - right.began).at(-1)!
      return last.has || last.began < known
    }),
  findings: (history) => findings("broadcast")(history).filter(({ name }) => name === "lost")
}

const uniqueIds: Oracle = {
  name: "unique-ids",
  history: (seed) => {
    const random = Seeds.random(String(seed), "ids")
    return tinyHistory(
      ...Array.from({ length: 5 }, (_, process): ReadonlyArray<TinyEntry> => [
        [process, "invoke", "generate"],
        [process, "ok", "generate", Draw.pick(random, [1, "1", [1], 2, 3, 4, 5, 6, { a: 1 }, 7.5])]
      ]).flat()
    )
  },
  isRight: (history) => {
    const ids = history.filter(({ type }) => type === "ok").map(({ value }) => JSON.stringify(value))
    return ids.every((id, place) => ids.indexOf(id) === place)
  },
  findings: findings("unique-ids")
}

type Records = ReadonlyArray<readonly [offset: number, value: number]>

/**
 * A log of one key. Two clients read it from the beginning while records are sent, and one of the polls may go wrong.
 */
const kafka: Oracle = {
  name: "kafka",
  history: (seed) => {
    const random = Seeds.random(String(seed), "kafka")
    const log: Array<readonly [number, number]> = []
    const positions = [0, 0]
    const entries: Array<TinyEntry> = [0, 1].flatMap((process): ReadonlyArray<TinyEntry> => [
      [process, "invoke", "assign", ["k"], { "seek-to-beginning": true }],
      [process, "ok", "assign", ["k"], { "seek-to-beginning": true }]
    ])
    const wrong = Draw.integerBelow(random, 12)
    for (let step = 0; step < 10; step++) {
      const client = Draw.integerBelow(random, 2)
      if (step < 6 && Draw.chance(random, 0.5)) {
        const offset = log.length
        log.push([offset, step])
        entries.push([2, "invoke", "send", [["send", "k", step]]], [2, "ok", "send", [["send", "k", [offset, step]]]])
        continue
      }
      const records = log.slice(positions[client], positions[client]! + 1 + Draw.integerBelow(random, 3))
      positions[client]! += records.length
      const damaged = (): Records => {
        switch (Draw.pick(random, ["first", "last", "order", "offset", "value"])) {
          case "first":
            return records.slice(1)
          case "last":
            return records.slice(0, -1)
          case "order":
            return records.toReversed()
          case "offset":
            return records.map(([offset, value]) => [offset + 1, value])
          case "value":
            return records.map(([offset, value]) => [offset, value + 100])
        }
      }
      const polled = step === wrong ? damaged() : records
      entries.push([client, "invoke", "poll", [["poll"]]], [client, "ok", "poll", [["poll", { k: polled }]]])
    }
    return tinyHistory(...entries)
  },
  isRight: (history) => {
    const polls = history.flatMap(({ f, index, process, type, value }) =>
      f === "poll" && type === "ok"
        ? [{ began: index - 1, process, records: (value as [[string, { readonly k: Records }]])[0][1].k }]
        : []
    )
    const sent = history.flatMap(({ f, index, type, value }) =>
      f === "send" && type === "ok"
        ? [{ ended: index, record: (value as [[string, string, Records[number]]])[0][2] }]
        : []
    )
    const all = [...sent.map(({ record }) => record), ...polls.flatMap(({ records }) => records)]
    const known = [...new Map(all).keys()].toSorted((left, right) => left - right)
    const isOneLog = all.every(([offset, value]) =>
      all.every((other) => (other[0] === offset) === (other[1] === value))
    )
    const wasSent = polls.every(({ began, records }) =>
      records.every(([, value]) => sent.some(({ ended, record }) => record[1] === value && ended < began))
    )
    const wasRead = sent.every(({ record }) =>
      polls.some(({ records }) => records.some(([, value]) => value === record[1]))
    )
    return (
      isOneLog &&
      wasSent &&
      wasRead &&
      // Each client gets all records in order, and an empty poll only if no records are left.
      [0, 1].every((client) => {
        const own = polls.filter(({ process }) => process === client)
        const offsets = own.flatMap(({ records }) => records.map(([offset]) => offset))
        const last = own.at(-1)
        const isAtEnd = sent.every(({ ended, record }) => offsets.includes(record[0]) || ended > (last?.began ?? 0))
        return offsets.every((offset, place) => offset === known[place]) && (last?.records.length !== 0 || isAtEnd)
      })
    )
  },
  findings: findings("kafka", {}, general)
}

export const oracles: ReadonlyArray<Oracle> = [
  ...(["registers", "lists"] as const).flatMap((over) =>
    (["snapshot-isolation", "serializable", "strict-serializable"] as const).map((model) => transactions(over, model))
  ),
  linKv,
  counter,
  broadcast,
  uniqueIds,
  kafka
]

/** The seeds on which a checker and its oracle disagree, and how many histories were right and wrong. */
export const compare = (
  { findings, history, isRight }: Oracle,
  seeds: { readonly from: number; readonly to: number }
) => {
  const disagreements: Array<{
    readonly seed: number
    readonly isRight: boolean
    readonly found: ReadonlyArray<string>
  }> = []
  const count = { right: 0, wrong: 0 }
  for (let seed = seeds.from; seed < seeds.to; seed++) {
    const tiny = history(seed)
    const right = isRight(tiny)
    count[right ? "right" : "wrong"]++
    const found = findings(tiny)
    if (right !== (found.length === 0)) {
      disagreements.push({ seed, isRight: right, found: found.map(({ message, name }) => `${name}: ${message}`) })
    }
  }
  return { ...count, disagreements }
}
