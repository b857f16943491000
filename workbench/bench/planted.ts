/**
 * `npm run bench -- planted`: how many of the bugs in workbench/test/engine/planted each kind of test finds. The table is in
 * README.md.
 *
 * A test has found a bug if it is invalid with the wrong node, and valid with the right one.
 */
import type { NodeServices } from "@effect/platform-node/NodeServices"
import { Clock, Console, Duration, Effect, Option } from "effect"
import { Command } from "effect/cli"
import { planOf as explorationOf, usualGaps } from "../cli/explore/exploreChallenge.ts"
import type { NodeLayer } from "../../src/services/NodeProgram.ts"
import type { TestPlan } from "../runner/TestPlan.ts"
import * as Text from "../runner/Text.ts"
import { explore } from "../engine/search/explore.ts"
import { type Bug, bugs } from "../test/engine/nodes/broken/planted.ts"
import * as ProcessorClock from "./ProcessorClock.ts"
import { planOf, problems, rightNode, withSeed } from "../test/engine/planted/run.ts"

/** Whether a run is invalid with the wrong node alone, with one of the seeds from 1. */
const isFound = Effect.fnUntraced(function* (plan: TestPlan, { plant }: Bug, seeds: number) {
  const right = rightNode(plan)
  const wrong = plant(right)
  for (let seed = 1; seed <= seeds; seed++) {
    const run = withSeed(plan, seed)
    if ((yield* problems(run, wrong)).length > 0 && (yield* problems(run, right)).length === 0) {
      return true
    }
  }
  return false
})

/** The seconds of processor time for the exploration of one node. */
const atMostSeconds = 2

const exploration = `--crashes 1 --at-most ${atMostSeconds}`

/** Whether `glomers explore` finds something. */
const isWrongInSomeOrder = Effect.fnUntraced(function* (challenge: string, node: NodeLayer) {
  const none = Option.none()
  const bounds = { operations: 3, crashes: 1, drops: 0, waits: none, atMost: atMostSeconds }
  const nodes = { strategy: none, nodes: none, bin: none, simulated: false }
  const { at } = yield* explorationOf({ challenge, args: [], gap: none, seed: 0, out: "", ...bounds, ...nodes })
  const endMillis = (yield* Clock.currentTimeMillis) + atMostSeconds * 1000
  for (const [index, gap] of usualGaps.entries()) {
    const leftMillis = endMillis - (yield* Clock.currentTimeMillis)
    const { found } = yield* explore({
      crashes: 1,
      drops: 0,
      waits: 0,
      atMost: Duration.millis(leftMillis / (usualGaps.length - index)),
      run: (order) =>
        Effect.map(problems(at(gap), node, { order }), (found) =>
          found.filter(({ name, operations }) => operations.length > 0 && name !== "never-succeeded")
        )
    })
    if (found !== undefined) {
      return true
    }
  }
  return false
})

const isFoundByExploring = Effect.fnUntraced(function* (challenge: string, { plant }: Bug) {
  const right = rightNode(yield* planOf(challenge))
  return (yield* isWrongInSomeOrder(challenge, plant(right))) && !(yield* isWrongInSomeOrder(challenge, right))
})

/** The second command of docs/find-failures.md. The first is `--strict` with `--seeds`. */
const withCrashes =
  "--strict --time-limit 5 --availability 0 --nemesis crash --nemesis-targets one,all --nemesis-interval 1 --durability synced"

const withFaults =
  "--strict --availability 0 --durability synced --nemesis partition,crash,clock --nemesis-interval 1 --time-limit 3"

/** Each kind of test by its flags, behind the challenge. */
const tests: {
  readonly [flags: string]: (challenge: string, bug: Bug) => Effect.Effect<boolean, unknown, NodeServices>
} = {
  "test, official flags": (challenge, bug) => Effect.flatMap(planOf(challenge, false), (plan) => isFound(plan, bug, 1)),
  "test --strict --time-limit 3 --seeds 1..5": (challenge, bug) =>
    Effect.flatMap(planOf(`${challenge} --strict --time-limit 3`), (plan) => isFound(plan, bug, 5)),
  [`test ${withCrashes} --seeds 1..5`]: (challenge, bug) =>
    Effect.flatMap(planOf(`${challenge} ${withCrashes}`), (plan) => isFound(plan, bug, 5)),
  [`test ${withFaults} --seeds 1..5`]: (challenge, bug) =>
    Effect.flatMap(planOf(`${challenge} ${withFaults}`), (plan) => isFound(plan, bug, 5)),
  [`explore ${exploration}`]: isFoundByExploring
}

export const planted = Command.make(
  "planted",
  {},
  Effect.fn("bench.planted")(function* () {
    const found = new Map(Object.keys(tests).map((test) => [test, 0]))
    for (const bug of bugs) {
      const [challenge] = bug.test.split(" ")
      const by: Array<string> = []
      for (const [test, find] of Object.entries(tests)) {
        if (yield* find(challenge!, bug)) {
          by.push(test)
          found.set(test, found.get(test)! + 1)
        }
      }
      yield* Console.error(`${challenge}, a node that ${bug.bug}: ${by.join("; ")}`)
    }
    yield* Console.log(
      Text.table(
        ["", `found, of ${bugs.length}`],
        Array.from(found, ([test, count]) => [test, String(count)])
      )
    )
  }, ProcessorClock.provide)
).pipe(Command.withDescription("Count the planted bugs that each kind of test finds"))
