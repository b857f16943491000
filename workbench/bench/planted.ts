/**
 * `npm run bench -- planted`: how many of the bugs in workbench/testbed/wrong/planted.ts each command finds. The table is in
 * workbench/docs/measurements.md.
 *
 * A command has found a bug if a seed is invalid with the wrong node, and valid with the right one.
 */
import { Array as Arr, Clock, Console, Duration, Effect, Option } from "effect"
import { Command, Flag } from "effect/cli"
import { planOf as explorationOf, usualGaps } from "../cli/commands/explore/exploreChallenge.ts"
import type { NodeLayer } from "../../src/services/node/NodeProgram.ts"
import * as Text from "../plan/Text.ts"
import { explore } from "../search/explore.ts"
import { type Bug, bugs } from "../testbed/wrong/planted.ts"
import { recommended } from "../testbed/planted/recommended.ts"
import * as ProcessorClock from "./ProcessorClock.ts"
import { planOf, problems, resultOf, rightNode, withSeed } from "../testbed/planted/run.ts"

export const planted = Command.make(
  "planted",
  { only: Flag.Boolean("recommended").pipe(Flag.withDefault(false), Flag.withDescription("Skip all other commands")) },
  Effect.fn("bench.planted")(function* ({ only }) {
    const rows = yield* Effect.forEach(recommended, measure)
    const together = {
      name: "both",
      found: Arr.dedupeWith(
        rows.flatMap(({ found }) => found),
        Object.is
      ),
      blamed: rows.reduce((sum, { blamed }) => sum + blamed, 0),
      seconds: rows.reduce((sum, { seconds }) => sum + seconds, 0)
    }
    const all = [...rows, together, ...(only ? [] : [yield* measure("")])]
    const explored = only
      ? []
      : [[`explore ${exploration}`, (yield* Effect.filter(bugs, isFoundByExploring)).length, "", ""]]
    const cells = all.map(({ blamed, found, name, seconds }) => [name, found.length, blamed, seconds.toFixed(0)])
    yield* Console.log(
      Text.table(
        ["", `found, of ${bugs.length}`, "runs of right nodes that are not valid", "their CPU seconds"],
        [...cells, ...explored].map((row) => row.map(String))
      )
    )
  }, ProcessorClock.provide)
).pipe(Command.withDescription("Count the planted bugs that each command finds"))

const challengeOf = ({ test }: Bug): string => test.split(" ")[0]!

/** Runs `glomers test` with these flags for each challenge: first with its right node, then with each wrong one. */
const measure = Effect.fnUntraced(function* (command: string) {
  const [, flags, lastSeed] = /^(.*?)(?: --seeds 1\.\.(\d+))?$/.exec(command)!
  const total = { name: `test ${command || "with official flags"}`, found: [] as Array<Bug>, blamed: 0, seconds: 0 }
  for (const [challenge, planted] of Map.groupBy(bugs, challengeOf)) {
    const plan = yield* planOf(`${challenge} ${flags}`.trim(), lastSeed !== undefined)
    const runs = Arr.range(1, Number(lastSeed ?? 1)).map((seed) => withSeed(plan, seed))
    const right = rightNode(plan)
    const [duration, valid] = yield* Effect.timed(
      Effect.filter(runs, (run) => Effect.map(resultOf(run, right), ({ valid }) => valid))
    )
    total.blamed += runs.length - valid.length
    total.seconds += Duration.toSeconds(duration)
    yield* Console.error(`${challenge} ${command}: ${valid.length} of ${runs.length} valid with the right node`)
    for (const bug of planted) {
      const failing = yield* Effect.findFirst(valid, (run) =>
        Effect.map(resultOf(run, bug.plant(right)), ({ results, valid }) => !valid && results.validity !== "unknown")
      )
      total.found.push(...(Option.isSome(failing) ? [bug] : []))
      yield* Console.error(`  ${Option.isSome(failing) ? `seed ${failing.value.options.seed}` : "missed"}: ${bug.bug}`)
    }
  }
  return total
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

const isFoundByExploring = Effect.fnUntraced(function* (bug: Bug) {
  const challenge = challengeOf(bug)
  const right = rightNode(yield* planOf(challenge))
  return (yield* isWrongInSomeOrder(challenge, bug.plant(right))) && !(yield* isWrongInSomeOrder(challenge, right))
})
