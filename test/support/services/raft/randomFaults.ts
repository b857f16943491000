/**
 * Random schedules of faults for bare Raft servers: loss, duplication, reordering, delay, cut links, crashes and
 * restarts.
 */
import { assert } from "@effect/vitest"
import * as Chance from "./Chance.ts"
import * as Machines from "./Machines.ts"

/** Runs servers under the schedule of a seed, and checks the invariants after each step. */
export const runWithFaults = (seed: string, setting: Partial<Machines.Setting> = {}): Machines.Machines => {
  const chance = Chance.make(seed)
  const size = setting.size ?? chance.pick([1, 2, 3, 3, 3, 4, 5, 5])
  const cluster = Machines.make({ chance, ...setting, size })
  const { machines } = cluster
  const all = [...machines.keys()]
  const up = () => all.filter((index) => machines[index]!.life > 0)
  const leaders = () => up().filter((index) => machines[index]!.server.role._tag === "Leader")

  const cut = (some: ReadonlyArray<number>, ways: "out" | "in" | "both") => {
    const rest = all.filter((index) => !some.includes(index))
    if (ways !== "in") {
      cluster.cutLinks(some, rest)
    }
    if (ways !== "out") {
      cluster.cutLinks(rest, some)
    }
  }

  for (let round = 0; round < 25; round++) {
    if (chance.happens(0.9)) {
      // The next fault then hits a new leader that has reached only some of its peers.
      const { length } = leaders()
      cluster.pass(2_000, () => leaders().length > length)
      cluster.pass(chance.below(30))
    }
    const what = chance.pick(["isolate", "isolate", "isolate", "cut", "crash", "crash of all", "heal"])
    const newest = leaders().toSorted((a, b) => machines[b]!.server.term - machines[a]!.server.term)
    if (what === "crash") {
      up()
        .filter(() => chance.happens(0.4))
        .forEach(cluster.crash)
    } else if (what === "crash of all") {
      up().forEach(cluster.crash)
    }
    if (what !== "cut") {
      cluster.heal()
    }
    if (what === "isolate") {
      cut(newest.slice(0, 1), "both")
    } else if (what === "cut") {
      const some = all.filter(() => chance.happens(0.4))
      cut(some, chance.pick(["out", "in", "both"]))
    }
    cluster.setFaults({
      loss: chance.below(0.3),
      duplicate: chance.below(0.3),
      delay: chance.below(20),
      syncDelay: chance.below(20)
    })
    for (let request = chance.integerBelow(12); request > 0; request--) {
      cluster.pass(chance.below(100))
      for (const index of up().filter(() => chance.happens(0.3))) {
        cluster[chance.pick(["submit", "submit", "read", "giveUp"])](index)
      }
    }
  }
  return cluster
}

/** Ends all faults, and checks that the servers elect a leader, answer every client, and agree on one state. */
export const assertRecovers = (cluster: Machines.Machines, seed: string): void => {
  const { machines } = cluster
  cluster.heal()
  assert.isBelow(cluster.pass(10_000, cluster.isLed), 2_000, `seed ${seed}: a leader is found within 2 s of a heal`)
  cluster.pass(3_000)
  for (const { pending, reads, server, state } of machines) {
    assert.strictEqual(pending.size + server.pending.size, 0, `seed ${seed}: all commands are answered`)
    assert.strictEqual(reads.size, 0, `seed ${seed}: all reads are answered`)
    assert.deepStrictEqual(state, machines[0]!.state, `seed ${seed}: all have one state`)
  }
}
