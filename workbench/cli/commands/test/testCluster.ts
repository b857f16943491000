/** `glomers test`: tests local nodes, or with `--transport` a running cluster on NATS. */
import { Effect, Option, Schedule } from "effect"
import { find } from "../../../../src/challenges/registry.ts"
import * as NatsCluster from "../../../nats/NatsCluster.ts"
import * as Settings from "../../../nats/Settings.ts"
import type { ClusterNodes, TestPlan } from "../../../plan/TestPlan.ts"
import * as NatsFlags from "../../command-flags/NatsFlags.ts"
import * as IgnoredFlags from "../../output/IgnoredFlags.ts"
import { remark } from "../../output/Output.ts"
import * as OfficialLimits from "../../../plan/OfficialLimits.ts"
import { excluding, nameOf } from "../../../plan/test-flags/TestFlags.ts"
import { type CannotRun, cannotRun } from "../../../plan/CannotRun.ts"
import { planFor, type Request } from "../../../plan/TestRequest.ts"
import { plans, type TestInput } from "../../testing/TestInput.ts"
import { runTests } from "../../testing/runTests.ts"
import { findStrategy } from "../../../../src/challenges/Challenge.ts"

/** Runs the tests of a command line and prints the results. Fails with `Invalid` if any run is not valid. */
export const testHereOrOnCluster = Effect.fn("glomers.test")(function* (input: TestInput) {
  if (Option.isNone(input.transport) && Option.isNone(input.cluster)) {
    return yield* runTests(input, { plan: (request) => Effect.tap(plans(request), IgnoredFlags.ofTest) })
  }
  const cluster = Option.getOrElse(input.cluster, () => NatsFlags.usualCluster)
  const address = yield* NatsFlags.orUsual(input.transport)
  const server = Settings.show(address)
  const planned = Effect.fnUntraced(function* ({ challenge }: Request) {
    const record = yield* Effect.mapError(Effect.retry(NatsCluster.read(cluster), startingUp), ({ text }) =>
      cannotRun(
        `${text}: glomers cluster up ${challenge ?? "5b"} --nodes 3 --cluster ${cluster} --transport ${server} starts one`
      )
    )
    const all = [yield* plan(input, challenge, { server, cluster, record })]
    yield* remark(OfficialLimits.remarks(all))
    return all
  })
  return yield* Effect.provide(
    runTests(input, { plan: (request) => Effect.tap(planned(request), IgnoredFlags.ofTest) }),
    NatsFlags.layer(address, input.login)
  )
})

/** Waits for up to a second until a cluster that was just started is registered. */
const startingUp = Schedule.upTo(Schedule.spaced("100 millis"), { duration: "1 second" })

/**
 * The plan of a command line. `asked` is the challenge that it names, if any. Fails with `CannotRun` if it is invalid.
 */
export const plan = (
  input: TestInput,
  asked: string | undefined,
  { cluster, record, server }: Pick<ClusterNodes, "cluster" | "server"> & { readonly record: NatsCluster.ClusterRecord }
): Effect.Effect<TestPlan, CannotRun> => {
  const { nodes, strategy } = record
  const challenge = find(record.challenge)
  const flag = refused(input)
  const runs = `the cluster ${cluster} runs ${NatsCluster.programOf(record)} on ${nodes.length} nodes`
  if (Option.isSome(input.seeds)) {
    return cannotRun("a cluster runs one test at a time: use --seed and --test-count instead of --seeds")
  }
  const machineFault = Option.getOrUndefined(input.nemesis)?.find((kind) => kind === "clock" || kind === "disk")
  if (machineFault !== undefined) {
    return cannotRun(`--nemesis ${machineFault} requires simulated time, so it cannot be used on a cluster`)
  }
  if (flag !== undefined) {
    return cannotRun(`${flag} cannot be combined with --transport`)
  }
  if (record.challenge === NatsCluster.noChallenge) {
    return cannotRun(`${runs}; to test it, create it with a challenge, as in glomers bridge 3b`)
  }
  if (challenge === undefined) {
    return cannotRun(`${runs}, which this glomers does not know`)
  }
  if (asked !== undefined && find(asked) !== challenge) {
    return cannotRun(`${runs}, and not ${asked}`)
  }
  if (Option.exists(input.strategy, (name) => name !== strategy)) {
    return cannotRun(`${runs}; remove --strategy`)
  }
  if (Option.exists(input.nodeCount, (count) => count !== nodes.length)) {
    return cannotRun(`${runs}; remove --node-count`)
  }
  return planFor(
    { ...input, challenge: challenge.id, seed: Option.getOrUndefined(input.seed), nodeNames: Option.some(nodes) },
    {
      challenge,
      strategy: findStrategy(challenge, strategy),
      workload: Option.getOrElse(input.workload, () => challenge.workload),
      nodes: { kind: "cluster", server, cluster, strategy }
    }
  )
}

/** The first given flag that is fixed by the cluster or requires a simulation. */
const refused = (input: TestInput): string | undefined => {
  const { bin, logStderr, node, nodes, nodesFile, search } = input
  const flags = { bin, search, node: node.length > 0, nodes, nodesFile, logStderr }
  const found = Object.entries(flags).find(([, given]) =>
    Option.isOption(given) ? Option.isSome<unknown>(given) : given
  )
  return found === undefined ? excluding("cluster", input) : `--${nameOf(found[0])}`
}
