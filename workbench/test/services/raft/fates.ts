/**
 * Random schedules of faults for bare Raft servers: loss, duplication, reordering, delay, cut links, crashes and
 * restarts.
 */
import * as Draw from "../../../world/time/Draw.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import * as Machines from "./Machines.ts"

/** Runs servers under the schedule of a seed, and checks the invariants after each step. */
export const suffer = (seed: string, setting: Partial<Machines.Setting> = {}): Machines.Machines => {
  const random = Seeds.random(seed, "raft")
  const size = setting.size ?? Draw.pick(random, [1, 2, 3, 3, 3, 4, 5, 5])
  const cluster = Machines.make({ random, ...setting, size })
  const { machines } = cluster
  const upTo = (most: number) => random.nextDoubleUnsafe() * most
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
    if (Draw.chance(random, 0.9)) {
      // The next fault then hits a new leader that has reached only some of its peers.
      const { length } = leaders()
      cluster.pass(2_000, () => leaders().length > length)
      cluster.pass(upTo(30))
    }
    const what = Draw.pick(random, ["isolate", "isolate", "isolate", "cut", "crash", "crash of all", "heal"])
    const newest = leaders().toSorted((a, b) => machines[b]!.server.term - machines[a]!.server.term)
    if (what === "crash") {
      up()
        .filter(() => Draw.chance(random, 0.4))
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
      const some = Draw.shuffle(random, all).slice(0, Draw.integerBelow(random, size))
      cut(some, Draw.pick(random, ["out", "in", "both"]))
    }
    cluster.setFaults({ loss: upTo(0.3), duplicate: upTo(0.3), delay: upTo(20), syncDelay: upTo(20) })
    for (let request = Draw.integerBelow(random, 12); request > 0; request--) {
      cluster.pass(upTo(100))
      for (const index of up().filter(() => Draw.chance(random, 0.3))) {
        cluster[Draw.pick(random, ["submit", "submit", "read", "giveUp"])](index)
      }
    }
  }
  return cluster
}
