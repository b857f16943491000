import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { linKv } from "../../../../src/challenges/lin-kv/challenge.ts"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { linksOf, periods } from "../../../record/FaultsInForce.ts"
import { isBetweenServers } from "../../../record/Trace.ts"
import type * as TestOptions from "../../../run/TestOptions.ts"
import * as Roles from "../../../world/faults/Roles.ts"
import * as Network from "../../../world/network/Network.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import { run } from "../../support/challenges/runs.ts"

const cluster = () => {
  const events: Array<() => void> = []
  const timeline = { nowNanos: () => 0, after: (_delay: number, event: () => void) => void events.push(event) }
  const network = Network.make(timeline, Seeds.random("1", "network"), {
    latency: 0,
    latencyDistribution: "constant"
  })
  const ids = [0, 1, 2].map((index) => NodeId.make(`n${index}`))
  ids.forEach((id) => network.attach(id, () => undefined))
  const send = (src: number, dests: ReadonlyArray<number>, body: { type: string; in_reply_to?: number }) => {
    dests.forEach((dest) => network.send({ src: ids[src]!, dest: ids[dest]!, body }))
    while (events.length > 0) {
      events.shift()!()
    }
  }
  return { network, ids, send, roles: Roles.watch(network, ids) }
}

describe("the primary", () => {
  it("is the node that sends one type of message to all others, apart from replies", () => {
    const { roles, send } = cluster()
    send(0, [1], { type: "one" })
    send(0, [2], { type: "other" })
    send(1, [0, 2], { type: "one_ok", in_reply_to: 1 })
    assert.isUndefined(roles.primary())
    send(2, [0, 1], { type: "one" })
    assert.strictEqual(roles.primary(), "n2")
  })

  it("is not a former primary that keeps sending while it is cut off", () => {
    const { ids, network, roles, send } = cluster()
    send(0, [1, 2], { type: "beat" })
    ids.forEach((id) => network.drop(ids[0]!, id))
    send(1, [0, 2], { type: "beat" })
    send(0, [1, 2], { type: "beat" })
    assert.strictEqual(roles.primary(), "n1")
  })
})

const raft = (settings: TestOptions.Settings) =>
  run(linKv.strategies["raft"]!.layer, "lin-kv", {
    nodeCount: 3,
    concurrency: 6,
    rate: 5,
    timeLimit: "20 seconds",
    nemesisInterval: "2 seconds",
    latency: "5 millis",
    ...settings
  })

describe("an aimed fault", () => {
  type Run = Effect.Success<ReturnType<typeof raft>>
  const before = ({ journal, originNanos }: Run, time: number) =>
    journal.filter((entry) => isBetweenServers(entry) && entry.timeNanos - originNanos < time)

  it.effect("cuts off the node that sends most, after a calm beginning", () =>
    Effect.gen(function* () {
      for (const seed of ["1", "2"]) {
        const record = yield* raft({ nemesis: ["partition"], nemesisTargets: ["primaries"], seed })
        const [first] = periods(record.history)
        const sent = Map.groupBy(before(record, first!.from), ({ message }) => message.src)
        const [leader] = [...sent].toSorted(([, left], [, right]) => right.length - left.length)[0]!
        assert.isAtLeast(first!.from, 4e9)
        assert.lengthOf(linksOf(first!), 4)
        assert.isTrue(linksOf(first!).every((link) => link.includes(leader)))
      }
    })
  )

  it.effect.each(["primaries", "new-primary", "replier"] as const)("begins even in a short run, with %s", (target) =>
    Effect.gen(function* () {
      const short = { timeLimit: "2 seconds", nemesisInterval: "10 seconds", recovery: "0 seconds" } as const
      for (const kind of ["partition", "pause", "crash", "crash-for-good"] as const) {
        for (const seed of ["0", "1", "2"]) {
          const { history } = yield* raft({ ...short, nemesis: [kind], nemesisTargets: [target], seed })
          assert.isNotEmpty(periods(history), `${kind}, seed ${seed}`)
        }
      }
    })
  )

  it.effect("leaves a run valid in which no cas found its value", () =>
    Effect.gen(function* () {
      const operations = [
        { time: 3e9, client: 0, f: "write", value: [0, 1] },
        ...Array.from({ length: 30 }, (_, index) => ({
          time: 3.1e9 + index * 3e7,
          client: 0,
          f: "cas",
          value: [0, [2, 3]]
        }))
      ]
      const settings = { operations, timeLimit: "5 seconds" } as const
      assert.isFalse((yield* raft(settings)).valid)
      assert.isTrue((yield* raft({ ...settings, nemesisTargets: ["primaries"] })).valid)
    })
  )

  it.effect("follows an election within microseconds, and interventions repeat it exactly", () =>
    Effect.gen(function* () {
      const record = yield* raft({ nemesis: ["partition", "crash"], nemesisTargets: ["new-primary", "replier"] })
      const prompt = periods(record.history).filter(({ from }) =>
        before(record, from).some(({ timeNanos }) => timeNanos - record.originNanos > from - 3000)
      )
      assert.sameMembers([...new Set(prompt.map(({ name }) => name))], ["partition", "crash"])
      for (const { from, nodes } of prompt.filter(({ name }) => name === "crash")) {
        const latest = before(record, from).filter(({ timeNanos }) => timeNanos - record.originNanos > from - 3000)
        assert.isTrue(latest.some(({ event, message }) => event === "send" && message.src === nodes[0]))
      }

      const cut = yield* raft({ nemesis: ["partition"], nemesisTargets: ["new-primary"] })
      const again = yield* raft({ nemesisTargets: ["new-primary"], interventions: cut.drawnFaults! })
      assert.isTrue(JSON.stringify(before(again, 20e9)) === JSON.stringify(before(cut, 20e9)))
    })
  )
})
