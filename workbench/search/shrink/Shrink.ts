/**
 * Shrinks a failing test to the smallest one that fails in the same way. Simulated runs are repeatable, so their random
 * choices can be removed one by one, see `Scenario`.
 */
import { Clock, Duration, Effect, Equal, Hash, Option, Predicate, Schedule } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Anomaly } from "../../checkers/Verdict.ts"
import { type History, invocations, isClientOperation, pairs } from "../../record/History.ts"
import { isStrike } from "../../world/faults/Intervention.ts"
import { reliable } from "../../world/network/Network.ts"
import * as Script from "../../run/Script.ts"
import { nodesOf, type TestOptions } from "../../run/TestOptions.ts"
import type { TestRecord } from "../../run/TestProgram.ts"
import * as CpuTime from "../../world/time/CpuTime.ts"
import type { AnyWorkload, Written } from "../../workloads/Workload.ts"
import * as FixedChoices from "./FixedChoices.ts"
import { deposedLeader } from "./deposedLeader.ts"
import { lastFaults } from "./lastFaults.ts"
import * as Simpler from "./Simpler.ts"
import type { Size } from "../../run/Figures.ts"

/** The smallest run, and the number of runs tried. */
export interface Shrunk {
  readonly run: Run
  readonly size: Size
  readonly tried: number
  /** Whether nothing more can be removed. False if the time was up. */
  readonly isMinimal: boolean
  /** For each node that was renamed, its name in the whole run. */
  readonly formerNames?: ReadonlyMap<NodeId, NodeId> | undefined
}

/**
 * Shrinks a run that has the anomaly `options.name`. The result must fail without gaps in the names of its nodes too,
 * because gaps break a correct node that computes its place in a ring or a tree from its name. If it passes
 * without them, a second search starts from the whole run, and removes only the last nodes. Each search has its own
 * time limit.
 */
export const shrink = Effect.fn("Shrink.shrink")(function* <R>(whole: Run, options: Options<R>) {
  // A node's name decides its random numbers, so the nodes keep their names until the run is small.
  const shrunk = yield* reduce(whole, options, "any")
  const renamed = Simpler.withFirstNames(shrunk.run.options, nodesOf(whole.options))
  if (renamed === undefined) {
    return shrunk
  }
  const search = yield* startSearch(shrunk.run, countingFrom(shrunk.tried, options))
  const failsRenamed = yield* search.firstOf(underSeeds(renamed, options.isRepeatable ? someSeeds : seedsOfProcesses))
  const tried = shrunk.tried + search.tried()
  if (!failsRenamed) {
    const again = yield* reduce(whole, countingFrom(tried, options), "last")
    return { ...again, tried: tried + again.tried }
  }
  // A run that needs its faults keeps its names, because the user may have chosen those faults by name. Its gaps can
  // still break a ring that would repair a fault, so this run may fail even after the bug is fixed.
  if (shrunk.isMinimal && shrunk.size.faults > 0) {
    return { ...shrunk, tried }
  }
  const before = nodesOf(shrunk.run.options)
  const formerNames = new Map(
    nodesOf(renamed).flatMap((node, index) => (node === before[index] ? [] : [[node, before[index]!] as const]))
  )
  return { ...shrunk, run: search.best(), size: search.size(), tried, formerNames }
})

/** The options of a search that follows others, whose runs its progress includes. */
const countingFrom = <R>(earlier: number, options: Options<R>): Options<R> => ({
  ...options,
  onTried: (size, tried, best) => options.onTried?.(size, earlier + tried, best) ?? Effect.void
})

/** Removes operations and faults from a run, and either any of its nodes or only the last nodes. */
const reduce = Effect.fnUntraced(function* <R>(whole: Run, options: Options<R>, removable: "any" | "last") {
  const search = yield* startSearch(whole, options)
  const { attempt, best, firstOf, minimize, size } = search

  // Nothing that follows an anomaly can have caused it. Without that part, every later attempt is faster too.
  if (options.isRepeatable && whole.options.schedule === undefined) {
    const endNanos = proofOf(whole, options.name).at(-1)?.time ?? Number.POSITIVE_INFINITY
    const all = FixedChoices.withOperations(whole.options, whole.record)
    yield* firstOf([...excerpts({ ...whole, options: all }, options, endNanos), Simpler.until(all, endNanos)])
    if (options.workload.needsLeader && size().operations > slowOperations) {
      const proof = proofOf(whole, options.name)
      const staged = deposedLeader(all, whole.record.history, proof, options.workload)
      yield* firstOf([
        ...(staged === undefined ? [] : underSeeds(staged, electionSeeds)),
        ...lastFaults(all, whole.record, proof, options.workload).flatMap((test) =>
          underSeeds(test, electionSeeds).map(withLongerGaps)
        )
      ])
    }
  }
  const first = best()

  // If the order of events was chosen, removing anything changes the order of everything else.
  const { changePoints: _changePoints, schedule, ...drawn } = first.options
  const scripted = FixedChoices.withOperations(drawn, first.record)
  const script = scripted.operations ?? []
  const { guesses, nearest } = likelyOperations(first, proofOf(first, options.name), script, options.workload)
  const doublings = Math.max(0, Math.ceil(Math.log2(script.length / fewOperations)))
  const sizes = Array.from({ length: doublings }, (_, index) => fewOperations * 2 ** index)

  /**
   * Looks for the anomaly among the operations that most likely cause it, and then among ever more operations around
   * them, with several seeds. Small runs are so fast that many of them are tried before a large one.
   */
  const few = Effect.gen(function* () {
    if (yield* firstOf(guesses.map((operations) => having(scripted, operations)))) {
      return
    }
    yield* attempt(FixedChoices.withFaults(scripted, first.record))
    if (yield* firstOf(guesses.map((operations) => having(best().options, operations)))) {
      return
    }
    // For a short run, removing operations is faster than finding another seed.
    const isShort = first !== whole && script.length <= someOperations
    for (const operations of isShort ? [] : [...guesses, ...sizes.map(nearest)]) {
      const seeds = Math.ceil(manyOperations / (operations.length * first.options.nodeCount))
      if (yield* firstOf(underSeeds(having(best().options, operations), Math.min(seeds, someSeeds)))) {
        return
      }
    }
    yield* attempt(scripted)
  })

  /** For runs in real time: looks for the anomaly in short runs first, without settings that may not matter. */
  const short = Effect.gen(function* () {
    const faultless = { ...scripted, nemesis: [], faults: reliable }
    const faulty = FixedChoices.withFaults(scripted, first.record)
    const settings = faulty === undefined ? [scripted] : [faultless, { ...scripted, nemesis: [] }, faulty]
    const tests = [...guesses, ...sizes.map(nearest), script].flatMap((operations) =>
      settings.map((setting) => having(setting, operations))
    )
    yield* firstOf(tests.map(Simpler.all))
  })

  const withNodes = (some: ReadonlyArray<NodeId>, othersTakeOver = false): Candidate =>
    removable === "any" ||
    nodesOf(whole.options)
      .slice(0, some.length)
      .every((node) => some.includes(node))
      ? Simpler.withNodes(best().options, some, { othersTakeOver })
      : undefined

  const fewerNodes = Effect.gen(function* () {
    // Removes many nodes at once: if only a few are missing, messages may find another way around a cut.
    const concerned = Simpler.concerned(best().options)
    const others = nodesOf(best().options).filter((node) => !concerned.includes(node))
    const guesses = [concerned, ...others.map((node) => concerned.concat(node))]
    yield* firstOf(guesses.map((some) => withNodes(some)))
    yield* minimize(nodesOf(best().options), (some) => [withNodes(some), withNodes(some, true)])
  })

  const fewerOperations = (seeds: number) =>
    minimize(best().options.operations ?? [], (operations) => underSeeds({ ...best().options, operations }, seeds))

  /** Removes operations only while the run is slow: once they are few, nodes are harder to remove. */
  const faster = Effect.suspend(() =>
    minimize(best().options.operations ?? [], (operations) =>
      underSeeds({ ...best().options, operations }, size().operations > slowOperations ? 1 : 0)
    )
  )

  const smallerTransactions = Effect.gen(function* () {
    const script = best().options.operations ?? []
    const all = options.workload.microOperations === undefined ? [] : Simpler.microOperations(script)
    yield* minimize(all, (some) => [having(best().options, Simpler.withMicroOperations(script, new Set(some)))])
  })

  const fewerFaults = (seeds: number) =>
    minimize(best().options.interventions ?? [], (interventions) =>
      underSeeds({ ...best().options, interventions }, seeds)
    )

  /** Removes as much as possible without changing the seed. */
  const smaller = Effect.gen(function* () {
    for (let before: Run | undefined; before !== best();) {
      before = best()
      // With fewer faults, fewer nodes are involved.
      yield* fewerFaults(1)
      yield* faster
      yield* fewerNodes
      yield* attempt(FixedChoices.withTimes(best().options, best().record))
      yield* fewerOperations(1)
      yield* smallerTransactions
      yield* firstOf(Simpler.earlierMessages(best().options))
      for (const simpler of Simpler.settings) {
        yield* attempt(simpler(best().options))
      }
    }
  })

  /** Looks for the anomaly with fewer operations and other seeds: a rare event may happen sooner there. */
  const lucky = Effect.gen(function* () {
    const operations = best().options.operations ?? []
    if (operations.length > readable) {
      const test = { ...best().options, operations: operations.slice(0, readable) }
      yield* firstOf(underSeeds(test, Math.min(manySeeds, Math.ceil(manyOperations / test.nodeCount))))
    }
    if (size().operations > fewOperations && size().operations <= readable) {
      yield* fewerOperations(someSeeds)
    }
    if (size().faults > fewFaults) {
      yield* fewerFaults(someSeeds)
    }
  })

  // An explored run is small, and does not fail in another order.
  if (schedule === undefined || !(yield* attempt(FixedChoices.withLatencies(first.options, first.record)))) {
    yield* options.isRepeatable ? few : short
  }
  yield* attempt(FixedChoices.withFaults(best().options, best().record))
  if (best().options.changePoints !== undefined) {
    yield* attempt(FixedChoices.withOperations(best().options, best().record))
    yield* attempt(FixedChoices.withLatencies(best().options, best().record))
  }
  yield* smaller
  for (let before: Run | undefined; options.isRepeatable && before !== best();) {
    before = best()
    yield* lucky
    yield* before === best() ? Effect.void : smaller
  }
  const shrunk: Shrunk = { run: best(), size: size(), tried: search.tried(), isMinimal: !search.isOver() }
  return shrunk
})

/**
 * The operations behind the proof of a long run without faults, moved to the start. A race between them depends on
 * their gaps and on the phase of the nodes' timers, so both vary.
 */
const excerpts = <R>(run: Run, { name, workload }: Options<R>, endNanos: number): ReadonlyArray<TestOptions> => {
  const script = (run.options.operations ?? []).filter(({ time }) => time <= endNanos)
  if (script.length <= manyOperations || sizeOf(run).faults > 0) {
    return []
  }
  const { prepared } = likelyOperations(run, proofOf(run, name), script, workload)
  const seeds =
    prepared.length > someOperations
      ? 0
      : Math.min(someSeeds, Math.floor(script.length / (prepared.length + someOperations)))
  return underSeeds(Simpler.all(having(run.options, prepared)), seeds).map((test, index) =>
    Simpler.all(Simpler.stretched({ ...test, timeLimit: run.options.timeLimit }, 1 + (index % 3) / 2))
  )
}

/** Doubles the gaps in two of three tests, since the election of another seed may take longer than the original. */
const withLongerGaps = (test: TestOptions, index: number): TestOptions =>
  index % 3 === 0 ? test : Simpler.stretched({ ...test, timeLimit: Duration.times(test.timeLimit, 2) }, 2)

/** Thresholds: few faults, few operations, and runs that are readable, slow, short, or need only one seed. */
const fewFaults = 2
const fewOperations = 4
const readable = 12
const slowOperations = 50
const someOperations = 100
const manyOperations = 1000

/** The number of seeds for a smaller run, and for the first run that is short enough to read. */
const someSeeds = 24
const manySeeds = 500

/** The number of seeds for a renamed test of processes, each of whose runs takes seconds. */
const seedsOfProcesses = 4

/** Among so many seeds, one usually elects the leader that the faults strike. */
const electionSeeds = 12

const having = (options: TestOptions, operations: Operations): TestOptions => ({ ...options, operations })

/** Returns `count` copies of a test: the first with the test's own seed, the rest with other seeds. */
const underSeeds = (options: TestOptions, count: number): ReadonlyArray<TestOptions> =>
  options.operations?.length === 0
    ? []
    : Array.from({ length: count }, (_, luck) =>
        luck === 0 ? options : { ...options, seed: String((Number(options.seed) || 0) + luck) }
      )

export interface Run {
  readonly options: TestOptions
  readonly record: TestRecord
  readonly anomalies: ReadonlyArray<Anomaly>
}

export interface Options<R> {
  readonly workload: AnyWorkload
  /** The anomaly that a smaller test must keep. A different anomaly would be a different bug. */
  readonly name: string
  /** Runs and judges a test. A test without a verdict has no anomalies. */
  readonly run: (options: TestOptions) => Effect.Effect<Run, never, R>
  /** Whether a test always runs the same, as in simulated time. */
  readonly isRepeatable: boolean
  /** The CPU time after which each search is cut off; real time if tests are not repeatable, as those mostly wait. */
  readonly atMost: Duration.Duration
  /** Called after each attempt, with the smallest run so far. */
  readonly onTried?: (size: Size, tried: number, best: Run) => Effect.Effect<void, never, R>
}

/** A test that may fail in the same way. Undefined if there is nothing to remove. */
export type Candidate = TestOptions | undefined

/** Keeps the smallest failing run, starting with `first`, and tries smaller ones. */
export const startSearch = Effect.fnUntraced(function* <R>(
  first: Run,
  { atMost, isRepeatable, name, onTried, run }: Omit<Options<R>, "workload">
) {
  const clock = yield* Clock.Clock
  const now = isRepeatable ? yield* CpuTime.CpuTime : () => clock.currentTimeMillisUnsafe()
  const endMillis = now() + Duration.toMillis(atMost)
  let best = first
  let tried = 0
  let isOver = false
  /** Hashes of the tests that did not show the anomaly. */
  const inVain = new Set<string>()

  const checkTime = Effect.sync(() => (isOver ||= now() >= endMillis))
  const timeIsUp = Effect.as(Effect.repeat(checkTime, { until: Boolean, schedule: Schedule.spaced(200) }), undefined)

  const runOnce = Effect.fnUntraced(function* (options: TestOptions) {
    if (yield* checkTime) {
      return undefined
    }
    const text = JSON.stringify(options)
    const key = `${text.length} ${Hash.string(text)}`
    if (inVain.has(key)) {
      return undefined
    }
    tried += 1
    const candidate = yield* Effect.raceFirst(run(options), timeIsUp)
    if (candidate?.anomalies.some((anomaly) => anomaly.name === name) === true) {
      best = candidate
    } else {
      inVain.add(key)
    }
    yield* onTried?.(sizeOf(best), tried, best) ?? Effect.void
    return candidate
  })

  const attempt = Effect.fnUntraced(function* (options: Candidate) {
    if (options === undefined) {
      return false
    }
    const { interventions = [] } = options
    const before = best
    let candidate = yield* runOnce(options)
    // Without some operations, later messages have other numbers, so the interventions would strike other messages.
    const [times, mark] = isRepeatable ? ([2, "time"] as const) : ([1, "text"] as const)
    for (let time = 0; time < times && candidate !== undefined && candidate !== best; time++) {
      const same = FixedChoices.renumber(interventions, before.record, candidate.record, mark)
      if (Equal.equals(same, candidate.options.interventions ?? [])) {
        break
      }
      candidate = yield* runOnce({ ...options, interventions: same })
    }
    return best !== before
  })

  const firstOf = (candidates: Iterable<Candidate>) => Effect.map(Effect.findFirst(candidates, attempt), Option.isSome)

  return {
    best: () => best,
    size: () => sizeOf(best),
    tried: () => tried,
    /** Whether the time is up. Nothing more is tried then. */
    isOver: () => isOver,
    /** Runs a test, and keeps it if it shows the anomaly. Returns whether it was kept. */
    attempt,
    /** Tries tests until one shows the anomaly. Returns whether any did. */
    firstOf,
    minimize: <A>(items: ReadonlyArray<A>, without: (part: ReadonlyArray<A>) => Iterable<Candidate>) =>
      minimize(items, (part) => firstOf(without(part)))
  }
})

export const sizeOf = ({ options, record }: Pick<Run, "options" | "record">): Size => ({
  nodes: options.nodeCount,
  operations: options.operations?.length ?? invocations(record.history).length,
  faults: options.nemesis.length + (options.interventions ?? []).filter(isStrike).length
})

type Operations = ReadonlyArray<Script.ScriptedOperation>

/** The smallest proof of an anomaly. */
const proofOf = ({ anomalies }: Run, name: string): History =>
  anomalies
    .flatMap((anomaly) => (anomaly.name === name ? [anomaly.operations] : []))
    .toSorted((left, right) => left.length - right.length)[0] ?? []

/** Selects the operations of a run that most likely cause its anomaly, starting from the smallest proof. */
const likelyOperations = (
  { options: { concurrency }, record: { history } }: Run,
  smallest: History,
  operations: Operations,
  { written = () => [] }: AnyWorkload
) => {
  const counterparts = pairs(history)
  const began = smallest
    .filter(isClientOperation)
    .map((entry) => (entry.type === "invoke" ? entry : (counterparts.get(entry) ?? entry)))
  const proving = new Set(began.map(({ process, time }) => `${time} ${process % concurrency}`))
  const isProving = ({ client, time }: Script.ScriptedOperation) => proving.has(`${time} ${client}`)
  const mentioned = new Set(smallest.flatMap(({ value }) => scalars(value)))
  const isMentioned = ({ key, value }: Written) => mentioned.has(String(key ?? value))
  const distance = ({ time }: Script.ScriptedOperation) =>
    began.reduce((least, each) => Math.min(least, Math.abs(each.time - time)), Number.POSITIVE_INFINITY)
  const byDistance = Array.from(operations, (each) => [distance(each), each] as const).toSorted(
    ([left], [right]) => left - right
  )
  const isRelated = (each: Script.ScriptedOperation) =>
    isProving(each) || written(Script.invocation(each)).some(isMentioned)
  const preparing = new Set(
    operations
      .filter(isProving)
      .slice(0, readable)
      .flatMap(({ client, f, time }) => {
        const earlier = operations.filter((each) => each.client === client && each.time < time && each.f !== f)
        return Array.from(Map.groupBy(earlier, (each) => each.f).values(), (alike) => alike.at(-1))
      })
  )
  return {
    /** The operations of the smallest proof, alone and with all operations that wrote one of its values. */
    guesses: [operations.filter(isProving), operations.filter(isRelated)],
    /** The latter, and the last operation of each other kind by a client of the proof: a poll needs its `assign`. */
    prepared: operations.filter((each) => isRelated(each) || preparing.has(each)),
    /** The given number of operations that began closest in time to one in the proof. */
    nearest: (count: number): Operations => {
      const near = new Set(byDistance.slice(0, count).map(([, each]) => each))
      return operations.filter((each) => near.has(each))
    }
  }
}

/** All texts and numbers in a value, and the keys of its objects, as texts. */
const scalars = (value: unknown): ReadonlyArray<string> =>
  Predicate.isObjectOrArray(value)
    ? [...(Array.isArray(value) ? [] : Object.keys(value)), ...Object.values(value).flatMap(scalars)]
    : [String(value)]

/**
 * Delta debugging (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", 2002): returns a part of
 * `items` with which the test still fails, and from which no single item can be removed. It removes large pieces first,
 * and late ones first, because late events matter least often. `fails` is never called with all items.
 */
export const minimize = Effect.fnUntraced(function* <A, E, R>(
  items: ReadonlyArray<A>,
  fails: (part: ReadonlyArray<A>) => Effect.Effect<boolean, E, R>
) {
  let left = items
  for (let size = left.length; size > 0 && left.length > 0;) {
    const before = left.length
    for (let end = left.length; end > 0; end -= size) {
      const part = [...left.slice(0, Math.max(0, end - size)), ...left.slice(end)]
      if (yield* fails(part)) {
        left = part
      }
    }
    // Removing one item may have made another one unnecessary.
    const isLast = size === 1 && left.length === before
    size = isLast ? 0 : Math.max(1, Math.floor(Math.min(size, left.length) / 2))
  }
  return left
})
